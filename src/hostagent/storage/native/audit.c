/*
 * Finds what cp, tar and rsync would lose or fail on in a user namespace. They cannot find it themselves: the kernel shows them
 * unmapped owners as "nobody" and hides trusted.* attributes. Reads metadata only, follows no link and enters no mount.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "disk.h"

/* tar puts a dot in front, and the kernel counts the terminator. This also bounds the depth of the walk. */
#define LONGEST_PATH (PATH_MAX - 2)
#define SHOWN_BYTES 200

static char path[PATH_MAX + NAME_MAX + 1];
static unsigned long id_count;

/* A container chooses these names, and they end up on a terminal. */
static void print_name(const char *name)
{
	for (int index = 0; name[index] != '\0' && index < SHOWN_BYTES; index++)
		putchar((unsigned char)name[index] < ' ' || name[index] == 0x7f ? '?' : name[index]);
	puts(strlen(name) > SHOWN_BYTES ? "..." : "");
}

static _Noreturn void report(const char *kind, const char *detail)
{
	puts(kind);
	print_name(*path == '\0' ? "/" : path);
	print_name(detail);
	exit(0);
}

static void check_id(const char *kind, unsigned long id)
{
	char digits[24];
	if (id < id_count)
		return;
	snprintf(digits, sizeof digits, "%lu", id);
	report(kind, digits);
}

static bool starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool needs_host_root(const char *attribute)
{
	/* Capabilities are namespaced, XFS lists each ACL a second time, and the rest are labels that the host's kernel assigns. */
	static const char *const exempt[] = { "security.capability", "trusted.SGI_ACL_FILE", "trusted.SGI_ACL_DEFAULT",
					      "security.selinux",    "security.SMACK64",     "security.ima",
					      "security.evm" };
	for (size_t index = 0; index < sizeof exempt / sizeof *exempt; index++)
		if (strcmp(attribute, exempt[index]) == 0)
			return false;
	return starts_with(attribute, "trusted.") || starts_with(attribute, "security.");
}

/* The container may be running, so an entry can go or be replaced at any time. */
static void fail_unless_gone(void)
{
	if (errno != ENOENT && errno != ENOTDIR && errno != ELOOP && errno != EXDEV && errno != ENODATA && errno != ENOTSUP)
		fail("checking", "the files of a disk");
}

static void check_acl(const char *name, const char *attribute)
{
	static char value[XATTR_SIZE_MAX];
	struct posix_acl_xattr_entry entry;
	ssize_t length = lgetxattr(name, attribute, value, sizeof value), step = sizeof entry;
	if (length < 0)
		fail_unless_gone();
	for (ssize_t at = sizeof(struct posix_acl_xattr_header); at + step <= length; at += step) {
		memcpy(&entry, value + at, sizeof entry);
		if (le16toh(entry.e_tag) == ACL_USER || le16toh(entry.e_tag) == ACL_GROUP)
			check_id("acl", le32toh(entry.e_id));
	}
}

static void check_attributes(const char *name)
{
	static char names[XATTR_LIST_MAX + 1];
	ssize_t length = llistxattr(name, names, XATTR_LIST_MAX);
	if (length < 0)
		fail_unless_gone();
	for (ssize_t at = 0; at < length; at += strlen(names + at) + 1) {
		if (needs_host_root(names + at))
			report("attribute", names + at);
		if (starts_with(names + at, "system.posix_acl_"))
			check_acl(name, names + at);
	}
}

/* Of an entry of the working directory. Returns whether it is a directory. */
static bool check_entry(const char *name)
{
	struct stat found;
	if (lstat(name, &found) < 0) {
		fail_unless_gone();
		return false;
	}
	check_id("owner", found.st_uid);
	check_id("owner", found.st_gid);
	/* Any user may create a whiteout, and a container gets a new /dev at each start. */
	if ((S_ISBLK(found.st_mode) || (S_ISCHR(found.st_mode) && found.st_rdev != 0)) && !starts_with(path, "/dev/"))
		report("device", "");
	check_attributes(name);
	return S_ISDIR(found.st_mode);
}

static void enter(int folder)
{
	if (fchdir(folder) < 0)
		fail("entering", "a directory of a disk");
}

/* Closes the directory, whose path is the first `length` bytes of `path`. */
static void check_folder(int folder, size_t length)
{
	DIR *entries = fdopendir(folder);
	if (entries == NULL)
		fail("listing", "a directory of a disk");
	enter(folder);
	for (struct dirent *entry; errno = 0, (entry = readdir(entries)) != NULL;) {
		const char *name = entry->d_name;
		if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
			continue;
		size_t end = length + snprintf(path + length, sizeof path - length, "/%s", name);
		if (end > LONGEST_PATH)
			report("path", "");
		if (!check_entry(name))
			continue;
		int inner = open_in(folder, name, O_DIRECTORY);
		if (inner < 0)
			fail_unless_gone();
		else
			check_folder(inner, end);
		enter(folder);
	}
	if (errno != 0)
		fail_unless_gone();
	closedir(entries);
}

void audit(const char *rootfs, unsigned long count)
{
	struct rlimit files;
	int top = open(rootfs, O_DIRECTORY | O_NOFOLLOW);
	/* The copy that follows reports a tree that is missing. */
	if (top < 0 && errno == ENOENT)
		return;
	if (top < 0)
		fail("opening", rootfs);
	/* Each level holds a descriptor. */
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	id_count = count;
	enter(top);
	check_entry(".");
	check_folder(top, 0);
}
