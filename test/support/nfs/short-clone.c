/*
 * Preloaded, it acts as Linux's NFS server on a file system that clones only the start of a file: the request fails only if it
 * named a length.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <linux/fs.h>
#include <unistd.h>

int ioctl(int to, unsigned long request, void *argument)
{
	static char start[4096] __attribute__((aligned(4096)));
	struct file_clone_range range = { .src_fd = (long)argument };

	errno = EINVAL;
	if (request == FICLONERANGE)
		range = *(struct file_clone_range *)argument;
	else if (request != FICLONE)
		return -1;
	if (pread(range.src_fd, start, sizeof start, 0) < 0 || pwrite(to, start, sizeof start, 0) < 0)
		return -1;
	return range.src_length == 0 ? 0 : -1;
}
