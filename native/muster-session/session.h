/* Shared declarations of muster-session, which `main.c` describes. */
#ifndef MUSTER_SESSION_H
#define MUSTER_SESSION_H

#define _GNU_SOURCE
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* The most bytes that are relayed at once. */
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
	/* NAME=VALUE, NULL-terminated. The program has no other environment. */
	char **environment;
	/* NULL-terminated. If empty, the user's login shell is run. */
	char **arguments;
	/* Attach to the container's console instead of running a program. */
	bool is_console;
	/* Connect to this port on the target's loopback instead of running a program. */
	unsigned short port;
	/* Run a file operation of `files.h` instead of a program. */
	bool is_files;
	/* For the files of a stopped container: its root directory, and its range of host IDs. */
	const char *rootfs;
	unsigned first_id, id_count;
};

/* A running program, and our ends of its streams. For a terminal or a connection, `in` and `out` are the same and `err` is
 * -1. A connection and a console have no `pid`. */
struct program {
	pid_t pid;
	int in, out, err;
	/* It gets SIGTERM rather than SIGKILL, so that it can remove a partial file. */
	bool is_files;
};

/* The connections to musterd. */
struct sockets {
	int in, out, err, orders;
};

/* Returns false after printing the error to standard error. */
bool start_program(const struct request *request, struct program *program);

/* Relays until the program has ended and its output has been delivered. Returns its status in the format of waitpid. */
int relay(const struct program *program, const struct sockets *sockets);

/* Kills the program if it still runs, and returns its status. */
int end_program(const struct program *program);

void complain(const char *doing, int error);

#endif
