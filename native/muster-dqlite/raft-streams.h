/* The Raft streams between members: TLS on the network, and plain sockets towards dqlite. */
#ifndef MUSTER_RAFT_STREAMS_H
#define MUSTER_RAFT_STREAMS_H

#include <stdbool.h>
#include <stddef.h>

/* To be called once, before any other. `engine` is the socket on which dqlite listens. */
void raft_streams_init(unsigned long long self, const char *engine);

/* Opens a stream to the member. Returns a socket whose data reaches that member's node, or -1 on failure. */
int raft_streams_dial(unsigned long long id);

/* Takes over a connection, of which `hello` was read already. */
void raft_streams_accept(int fd, const unsigned char *hello, size_t length);

/* Closes the streams of peers that are no longer members. */
void raft_streams_drop_strangers(void);

#endif
