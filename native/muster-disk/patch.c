/* Updates earlier copies of large files in place, so that a freeze lasts for reading them but not for writing them. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "disk.h"

#define LARGE_BYTES (4 << 20)
#define BLOCK_BYTES (64 << 10)

/* A file with several names is left to rsync, because they may no longer belong together. */
static int open_large(int folder, const char *path, int flags, struct stat *file)
{
	if (fstatat(folder, path, file, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISREG(file->st_mode) || file->st_nlink != 1 ||
	    file->st_size < LARGE_BYTES)
		return -1;
	return openat(folder, path, flags | O_NOFOLLOW | O_NONBLOCK);
}

static off_t find_data(int file, off_t at, off_t size)
{
	off_t found = lseek(file, at, SEEK_DATA);
	if (found >= 0)
		return found;
	return errno == ENXIO ? size : at;
}

static bool patch_block(int from, int to, off_t at, ssize_t length)
{
	static char wanted[BLOCK_BYTES], present[BLOCK_BYTES], zeros[BLOCK_BYTES];
	if (pread(from, wanted, length, at) != length || pread(to, present, length, at) != length)
		return false;
	if (memcmp(wanted, present, length) == 0)
		return true;
	if (memcmp(wanted, zeros, length) == 0 && fallocate(to, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, at, length) == 0)
		return true;
	return pwrite(to, wanted, length, at) == length;
}

static bool patch_content(int from, int to, off_t size)
{
	if (ftruncate(to, size) < 0)
		return false;
	if (ioctl(to, FICLONE, from) == 0)
		return true;
	for (off_t at = 0;; at += BLOCK_BYTES) {
		off_t in_source = find_data(from, at, size);
		off_t in_copy = find_data(to, at, size);
		at = MIN(in_source, in_copy);
		if (at >= size)
			return true;
		if (!patch_block(from, to, at, MIN(BLOCK_BYTES, size - at)))
			return false;
	}
}

void patch_files(const char *source, const char *copy)
{
	int from_folder = open(source, O_DIRECTORY);
	int to_folder = open(copy, O_DIRECTORY);
	char *path = NULL;
	size_t capacity = 0;
	for (ssize_t length; (length = getdelim(&path, &capacity, '\0', stdin)) > 0;) {
		struct stat original, earlier;
		int from = open_large(from_folder, path, O_RDONLY, &original);
		int to = from < 0 ? -1 : open_large(to_folder, path, O_RDWR, &earlier);
		bool is_done = to >= 0 && patch_content(from, to, original.st_size) &&
			       futimens(to, (struct timespec[]){ original.st_atim, original.st_mtim }) == 0;
		close(from);
		if (close(to) < 0 || !is_done)
			fwrite(path, 1, length, stdout);
	}
	if (ferror(stdin) || fflush(stdout) != 0 || ferror(stdout))
		fail("listing the changes of", source);
}
