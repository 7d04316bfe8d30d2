/* Allocates the disk space for dqlite's next log segment. dqlite calls libc's posix_fallocate, which is interposed here. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "reserve.h"

#define PIECE_BYTES (256 * 1024)

static bool writes_in_place(int fd)
{
	struct statfs status;
	return fstatfs(fd, &status) == 0 && (status.f_type == EXT4_SUPER_MAGIC || status.f_type == XFS_SUPER_MAGIC);
}

/* Reopens the file without the flag for synchronous writes, and with direct I/O. */
static int reopen_directly(int fd)
{
	char path[32];
	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	return open(path, O_WRONLY | O_DIRECT | O_CLOEXEC);
}

/*
 * The first write to a block that was only reserved also commits the file system's journal, and takes 50% longer. Zeroing the
 * blocks beforehand, on the threads that prepare segments, leaves only data to write in a commit. If this fails, the segment
 * is still reserved, and a disk problem shows in the next write.
 */
static void write_zeros(int fd, off_t offset, off_t length)
{
	int direct = reopen_directly(fd);
	void *zeros = NULL;

	if (direct < 0)
		return;
	if (posix_memalign(&zeros, 4096, PIECE_BYTES) == 0) {
		memset(zeros, 0, PIECE_BYTES);
		for (off_t end = offset + length; offset < end; offset += PIECE_BYTES) {
			size_t size = end - offset < PIECE_BYTES ? (size_t)(end - offset) : PIECE_BYTES;
			if (pwrite(direct, zeros, size, offset) != (ssize_t)size)
				break;
		}
		/* Sync now rather than with the first entry: until then, the file system treats the blocks as unwritten. */
		fdatasync(direct);
	}
	close(direct);
	free(zeros);
}

int posix_fallocate(int fd, off_t offset, off_t length)
{
	int failure;

	do {
		failure = fallocate(fd, 0, offset, length) == 0 ? 0 : errno;
	} while (failure == ENOSPC && reserve_give_up(length));
	reserve_leave_room_for_snapshot();
	if (failure == 0 && writes_in_place(fd))
		write_zeros(fd, offset, length);
	if (failure == EOPNOTSUPP) {
		int (*next)(int, off_t, off_t);
		*(void **)&next = dlsym(RTLD_NEXT, "posix_fallocate");
		return next == NULL ? EOPNOTSUPP : next(fd, offset, length);
	}
	return failure;
}
