/*
 * muster-nodes: a library that is preloaded into an rsync that receives the disk of an unprivileged container.
 *
 * Many images have device nodes in /dev, which a user namespace cannot create and a container never sees. A receiving rsync
 * cannot skip a file without failing the sender, so it gets a whiteout, which anybody may create. Its caller deletes those.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* There is no /proc to ask for the path of a descriptor: see native/muster-disk/enclose.c. */
static bool is_in_dev(int directory, const char *path)
{
	static const char dev[] = "/volume/rootfs/dev/";
	char parent[PATH_MAX], whole[2 * PATH_MAX];
	int before = open(".", O_PATH | O_CLOEXEC);
	bool is_known = before >= 0 && (directory == AT_FDCWD || fchdir(directory) == 0) && getcwd(parent, sizeof parent) != NULL;
	if (before >= 0 && (fchdir(before) < 0 || close(before) < 0))
		_exit(1);
	return is_known && snprintf(whole, sizeof whole, "%s/%s", parent, path) > 0 && strncmp(whole, dev, sizeof dev - 1) == 0;
}

int mknodat(int directory, const char *path, mode_t mode, dev_t device)
{
	if ((S_ISCHR(mode) || S_ISBLK(mode)) && is_in_dev(directory, path))
		return syscall(SYS_mknodat, directory, path, S_IFCHR | (mode & ~S_IFMT), 0);
	return syscall(SYS_mknodat, directory, path, mode, (unsigned)device);
}

int mknod(const char *path, mode_t mode, dev_t device)
{
	return mknodat(AT_FDCWD, path, mode, device);
}
