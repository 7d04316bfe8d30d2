/* What the files of muster-session share; `main.c` says what it is. */
#ifndef MUSTER_SESSION_H
#define MUSTER_SESSION_H

#define _GNU_SOURCE
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* The most that is passed on at once. */
#define RELAY_BYTES (256 * 1024)

struct request {
	/* Width and height of a new terminal; without one the program gets pipes. */
	bool has_terminal;
	unsigned short columns, rows;
	/* A container of liblxc, by its directory and name; without one the program runs on the host. */
	const char *containers, *container;
	uid_t user;
	gid_t group;
	/* NULL: the user's home. */
	char *directory;
	/* NAME=VALUE, closed by NULL. The program has no other environment. */
	char **environment;
	/* Closed by NULL. Nothing: the user's login shell. */
	char **arguments;
	/* No program, but the console of the container. */
	bool is_console;
	/* No program, but a connection to this port at the loopback of the place. */
	unsigned short port;
	/* No program, but ourselves, with what `files.h` says. */
	bool is_files;
	/* For the files of a container that does not run: where they are, and which ids of the host are its own. */
	const char *rootfs;
	unsigned first_id, id_count;
};

/* A program that runs, and our ends of its streams. A terminal is `in` and `out` in one, and `err` is -1; so is a
 * connection. That and a console have no `pid`. */
struct program {
	pid_t pid;
	int in, out, err;
	/* It removes what it has half made when it is asked to end. */
	bool is_files;
};

/* To musterd. */
struct sockets {
	int in, out, err, orders;
};

/* False when it has said on standard error what is wrong. */
bool start_program(const struct request *request, struct program *program);

/* Moves bytes until the program has ended and what it wrote has been taken. Answers its status, as waitpid has it. */
int relay(const struct program *program, const struct sockets *sockets);

/* Kills it, if it still runs, and answers its status. */
int end_program(const struct program *program);

void complain(const char *doing, int error);

#endif
