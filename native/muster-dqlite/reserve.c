/*
 * Room that is set aside while there is plenty, in a file of blocks that are never written.
 *
 * dqlite stops for good when it cannot set aside its next log segment. So the reserve is given up here, within the call
 * that found the disk full, and not when somebody looks at the disk the next time: whatever else fills the disk has no
 * time to take that too. Old segments go with the next snapshot, for which room is left beside each segment; a snapshot
 * that finds none is tried again after the next entry. musterd fills the reserve up again when there is room.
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
/* A file system also needs some blocks to keep account of those that it gives away. */
#define MARGIN_BYTES (64 * 1024)
/* By which the next snapshot may be bigger than those before. */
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
	/* Whoever lets writes in should look at the disk before the next one. */
	puts("{\"state\":\"full\"}");
	fflush(stdout);
	complain("the disk is full: using %lld KiB of the reserved space, with %lld MiB left",
		 (long long)(size - left) / 1024, (long long)left / MEBIBYTE);
	return true;
}

/* Root may take the blocks that ext4 keeps for it; other file systems mean something else by the difference. */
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
	/* Not posix_fallocate, which writes zeros where this is not supported: compressed, they take no room. */
	if ((off_t)bytes > size && fallocate(fd, 0, size, (off_t)bytes - size) != 0) {
		failure = errno;
		complain("setting %llu MiB aside failed: %s", bytes / MEBIBYTE, strerror(failure));
		/* What was allocated before the disk was full lies behind the end. */
		if (ftruncate(fd, size) != 0)
			complain("giving it back failed: %s", strerror(errno));
	}
	close(fd);
	return failure == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
