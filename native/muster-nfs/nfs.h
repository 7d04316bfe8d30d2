#ifndef NFS_H
#define NFS_H

#define _GNU_SOURCE
#include <pthread.h>
#include <stdbool.h>
#include <sys/types.h>

/* Exit codes that the caller tells apart. */
enum { EXIT_LOCKED = 3, EXIT_CHANGED = 4, EXIT_EXISTS = 5 };

_Noreturn void fail(const char *doing, const char *what);
/* These return 0 or an errno, as do the functions below. */
int read_fully(int file, char *buffer, size_t length, off_t offset);
int write_fully(int file, const char *buffer, size_t length, off_t offset);

/* locks.c; each role is a lock on one byte of the disk's file. EAGAIN means that another client has it. */
enum role { HOLDER, JOINER, TAKER };
int take_role(int file, enum role role);
int take_alone(int file);
int become_holder(int file, bool is_joiner, int takeover_seconds);
bool is_takeover_requested(int file);
void release_roles(int file);

/* copy.c */
struct copy {
	int from, to, error;
	off_t size;
	/* One bit for each chunk that has been copied. */
	unsigned char *done;
	char *buffer;
	pthread_mutex_t mutex;
};
int begin_copy(struct copy *copy, int from, const char *path);
bool clone_on_server(struct copy *copy);
void preserve_range(struct copy *copy, off_t offset, off_t length);
int copy_rest(struct copy *copy, int caller, const char *marker);
void end_copy(struct copy *copy);

/* disk.c: the one disk that a serving process has open. */
int open_disk(const char *path, bool is_joiner, int takeover_seconds);
off_t size_of_disk(void);
int read_disk(char *buffer, size_t length, off_t offset);
int write_disk(const char *buffer, size_t length, off_t offset);
int discard_disk(off_t length, off_t offset);
int flush_disk(void);
int hold_disk(int takeover_seconds);
int resize_disk(off_t size);
int copy_disk(const char *path, int caller, const char *marker);
bool must_give_up_disk(void);
void close_disk(void);

/* export.c */
void export_disk(const char *place);

/* serve.c */
void serve(const char *path, const char *place, bool is_joiner, int takeover_seconds, int slot);
int ask(const char *place, const char *verb, const char *argument);

#endif
