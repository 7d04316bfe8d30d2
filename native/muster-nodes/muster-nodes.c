/*
 * muster-nodes: a library that is preloaded into an rsync that receives the disk of an unprivileged container.
 *
 * Many images have device nodes in /dev, which a user namespace cannot create and a container never sees. A receiving rsync
 * cannot skip a file without failing the sender, so it gets a whiteout, which anybody may create. Its caller deletes those.
 *
 * While a container runs, Incus gives the directory above its rootfs to an ID of the host, which the user namespace cannot
 * express. That directory is not part of the disk, so its owner is left as it is.
 */
#define _GNU_SOURCE
#include <errno.h>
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

int fchownat(int directory, const char *path, uid_t user, gid_t group, int flags)
{
	struct stat target, top;
	int result = syscall(SYS_fchownat, directory, path, user, group, flags);
	if (result == 0 || errno != EINVAL)
		return result;
	if (fstatat(directory, path, &target, flags) == 0 && stat("/volume", &top) == 0 && target.st_dev == top.st_dev &&
	    target.st_ino == top.st_ino)
		return 0;
	errno = EINVAL;
	return -1;
}

int lchown(const char *path, uid_t user, gid_t group)
{
	return fchownat(AT_FDCWD, path, user, group, AT_SYMLINK_NOFOLLOW);
}

int fchown(int descriptor, uid_t user, gid_t group)
{
	return fchownat(descriptor, "", user, group, AT_EMPTY_PATH);
}
