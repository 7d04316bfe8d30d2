/*
 * A reserve of disk space, allocated while there is plenty, in a file whose blocks are never written.
 *
 * dqlite stops permanently if it cannot allocate its next log segment. So the reserve is released here, within the call
 * that found the disk full, rather than at the next periodic check: whatever else fills the disk has no time to take
 * that space too. Old segments are removed after the next snapshot, for which space is left with each new segment; a
 * snapshot that finds none is retried after the next entry. musterd refills the reserve when there is space again.
 */
#define _GNU_SOURCE
#include "reserve.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "complain.h"

#define MEBIBYTE (1024 * 1024)
/* A file system also needs some blocks for the metadata of those that it allocates. */
#define MARGIN_BYTES (64 * 1024)
/* How much larger the next snapshot may be than the earlier ones. */
#define SNAPSHOT_GROWTH_BYTES (4 * MEBIBYTE)

static const char *database_dir;
static const char *reserve_path;

void reserve_use(const char *path, const char *dir)
{
	reserve_path = path;
	database_dir = dir;
}

/* Locked for as long as it is open: segments are prepared by several threads, and the command is another process. */
static int open_locked(const char *path, int flags, off_t *size)
{
	struct stat status;
	int fd = open(path, O_WRONLY | O_CLOEXEC | flags, 0600);

	if (fd >= 0 && flock(fd, LOCK_EX) == 0 && fstat(fd, &status) == 0) {
		*size = status.st_size;
		return fd;
	}
	if (fd >= 0)
		close(fd);
	return -1;
}

bool reserve_give_up(off_t bytes)
{
	off_t size = 0, left;
	int fd = reserve_path == NULL ? -1 : open_locked(reserve_path, 0, &size);
	bool given;

	if (fd < 0)
		return false;
	left = size > bytes + MARGIN_BYTES ? size - bytes - MARGIN_BYTES : 0;
	given = size > 0 && ftruncate(fd, left) == 0;
	close(fd);
	if (!given)
		return false;
	/* Tells musterd to check the disk before it admits the next write. */
	puts("{\"state\":\"full\"}");
	fflush(stdout);
	complain("the disk is full: using %lld KiB of the reserved space, with %lld MiB left",
		 (long long)(size - left) / 1024, (long long)left / MEBIBYTE);
	return true;
}

/* Root may use ext4's reserved blocks. On other file systems, the difference between the two counts means something else. */
static off_t free_bytes(void)
{
	struct statfs status;

	if (statfs(database_dir, &status) != 0)
		return 0;
	return (off_t)(status.f_type == EXT4_SUPER_MAGIC && geteuid() == 0 ? status.f_bfree : status.f_bavail) *
	       (off_t)status.f_bsize;
}

static off_t biggest_snapshot(void)
{
	DIR *stream = opendir(database_dir);
	struct dirent *entry;
	struct stat status;
	off_t biggest = 0;

	while (stream != NULL && (entry = readdir(stream)) != NULL) {
		if (strncmp(entry->d_name, "snapshot-", 9) == 0 &&
		    fstatat(dirfd(stream), entry->d_name, &status, 0) == 0 && status.st_size > biggest)
			biggest = status.st_size;
	}
	if (stream != NULL)
		closedir(stream);
	return biggest;
}

void reserve_leave_room_for_snapshot(void)
{
	off_t missing;

	if (reserve_path == NULL)
		return;
	missing = biggest_snapshot() + SNAPSHOT_GROWTH_BYTES - free_bytes();
	if (missing > 0)
		reserve_give_up(missing);
}

int reserve_grow(const char *path, unsigned long long bytes)
{
	off_t size = 0;
	int fd = open_locked(path, O_CREAT, &size);
	int failure = 0;

	if (fd < 0) {
		complain("opening %s failed: %s", path, strerror(errno));
		return EXIT_FAILURE;
	}
	/* Not posix_fallocate, which falls back to writing zeros: on a compressing file system, those reserve no space. */
	if ((off_t)bytes > size && fallocate(fd, 0, size, (off_t)bytes - size) != 0) {
		failure = errno;
		complain("setting %llu MiB aside failed: %s", bytes / MEBIBYTE, strerror(failure));
		/* Free the blocks that were allocated beyond the end before the disk became full. */
		if (ftruncate(fd, size) != 0)
			complain("giving it back failed: %s", strerror(errno));
	}
	close(fd);
	return failure == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
