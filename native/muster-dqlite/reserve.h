#ifndef MUSTER_RESERVE_H
#define MUSTER_RESERVE_H

#include <stdbool.h>
#include <sys/types.h>

/* Sets the file whose space is released when the disk of the database in `dir` is full. */
void reserve_use(const char *path, const char *dir);

/* Releases that many bytes after a call has failed for lack of space. Returns false if the reserve is exhausted. */
bool reserve_give_up(off_t bytes);

/* Releases as much as the next snapshot needs in addition to the free space. */
void reserve_leave_room_for_snapshot(void);

/* The "reserve" command: grows the file to at least this size. */
int reserve_grow(const char *path, unsigned long long bytes);

#endif
