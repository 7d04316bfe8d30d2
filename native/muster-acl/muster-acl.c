/*
 * muster-acl: a library that is preloaded into tar when it packs a disk.
 *
 * Linux 6.1 translates the IDs of an ACL on an idmapped mount only if the size of the caller's buffer is a valid size
 * for an ACL. GNU tar passes 1,024 bytes, and would store -1 for each named user and group.
 */
#define _GNU_SOURCE
#include <linux/posix_acl_xattr.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

static size_t round_down(const char *name, size_t size)
{
	static const char prefix[] = "system.posix_acl_";
	const size_t header = sizeof(struct posix_acl_xattr_header);

	if (size < header || strncmp(name, prefix, sizeof prefix - 1) != 0)
		return size;
	return size - (size - header) % sizeof(struct posix_acl_xattr_entry);
}

ssize_t getxattr(const char *path, const char *name, void *value, size_t size)
{
	return syscall(SYS_getxattr, path, name, value, round_down(name, size));
}

ssize_t lgetxattr(const char *path, const char *name, void *value, size_t size)
{
	return syscall(SYS_lgetxattr, path, name, value, round_down(name, size));
}

ssize_t fgetxattr(int file, const char *name, void *value, size_t size)
{
	return syscall(SYS_fgetxattr, file, name, value, round_down(name, size));
}
