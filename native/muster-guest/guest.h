/* Shared declarations of muster-guest, which `main.c` describes. */
#ifndef MUSTER_GUEST_H
#define MUSTER_GUEST_H

#include "../muster-session/session.h"

#define CHUNK_BYTES 49152
#define MESSAGE_BYTES (4 * CHUNK_BYTES)

/* line.c */
extern int port;
void say(char type, unsigned id, const void *bytes, size_t length);
/* Calls `hear` for each complete message. Returns false if the host side is not connected. */
bool read_port(void (*hear)(char type, unsigned id, char *bytes, size_t length));

/* machine.c */
int open_port(void);
void tell_addresses(unsigned id);
int watch_hardware(void);
void use_new_hardware(int events);

/* program.c: returns the exit code. */
int run_program(char *fields, size_t length, const struct sockets *sockets);

#endif
