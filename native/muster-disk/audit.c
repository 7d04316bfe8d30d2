/*
 * Finds what cp, tar and rsync would lose or fail on in a user namespace. They cannot find it themselves: the kernel shows them
 * unmapped owners as "nobody" and hides trusted.* attributes. None of them knows the immutable and append-only flags, so those
 * are listed, set and cleared here. Follows no link and enters no mount.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <sysexits.h>
#include <unistd.h>

#include "disk.h"

/* Leaves room for the path of the pool within PATH_MAX. */
#define LONGEST_PLAIN_PATH 3500
/* These bound the memory and the descriptors of a walk. */
#define LONGEST_PATH 65536
#define DEEPEST_LEVEL 4096
#define SHOWN_BYTES 200
#define KEPT_FLAGS (FS_IMMUTABLE_FL | FS_APPEND_FL)

enum finding { ID, ATTRIBUTE, DEVICE, DEV, FLAGS, DEEP, PATH, FINDINGS };
static const char *const finding_names[FINDINGS] = { "id", "attribute", "device", "dev", "flags", "deep", "path" };
static struct {
	char path[SHOWN_BYTES + 2], detail[SHOWN_BYTES + 2];
} findings[FINDINGS];

static char path[LONGEST_PATH + NAME_MAX + 2];
static unsigned long first_id, highest_id;
/* Called for each entry of the working directory. Without it, only paths are measured. */
static void (*visit)(const char *name, const struct statx *found);

/* A container chooses these names, and they end up on a terminal. */
static void print_name(const char *name)
{
	for (int index = 0; name[index] != '\0' && index < SHOWN_BYTES; index++)
		putchar((unsigned char)name[index] < ' ' || name[index] == 0x7f ? '?' : name[index]);
	puts(strlen(name) > SHOWN_BYTES ? "..." : "");
}

static void note(enum finding kind, const char *detail)
{
	if (*findings[kind].path != '\0' && kind != ID)
		return;
	snprintf(findings[kind].path, sizeof findings[kind].path, "%.*s", SHOWN_BYTES + 1, *path == '\0' ? "/" : path);
	snprintf(findings[kind].detail, sizeof findings[kind].detail, "%.*s", SHOWN_BYTES + 1, detail);
}

static void check_id(unsigned long id)
{
	char digits[24];
	if (id < first_id || id - first_id <= highest_id)
		return;
	highest_id = id - first_id;
	snprintf(digits, sizeof digits, "%lu", highest_id);
	note(ID, digits);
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
			check_id(le32toh(entry.e_id));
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
			note(ATTRIBUTE, names + at);
		if (starts_with(names + at, "system.posix_acl_"))
			check_acl(name, names + at);
	}
}

static int flags_of(const struct statx *found)
{
	return (found->stx_attributes & STATX_ATTR_IMMUTABLE ? FS_IMMUTABLE_FL : 0) |
	       (found->stx_attributes & STATX_ATTR_APPEND ? FS_APPEND_FL : 0);
}

static void check_entry(const char *name, const struct statx *found)
{
	check_id(found->stx_uid);
	check_id(found->stx_gid);
	/* Any user may create a whiteout, and a container gets a new /dev at each start. */
	if (S_ISBLK(found->stx_mode) || (S_ISCHR(found->stx_mode) && (found->stx_rdev_major | found->stx_rdev_minor) != 0))
		note(starts_with(path, "/dev/") ? DEV : DEVICE, "");
	if (flags_of(found) != 0)
		note(FLAGS, "");
	check_attributes(name);
}

/* Returns whether the entry is a directory. */
static bool visit_entry(const char *name, unsigned char type)
{
	struct statx found;
	if (visit == NULL && type != DT_UNKNOWN)
		return type == DT_DIR;
	if (statx(AT_FDCWD, name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT, STATX_TYPE | STATX_UID | STATX_GID, &found) < 0) {
		fail_unless_gone();
		return false;
	}
	if (visit != NULL)
		visit(name, &found);
	return S_ISDIR(found.stx_mode);
}

static void enter(int folder)
{
	if (fchdir(folder) < 0)
		fail("entering", "a directory of a disk");
}

/* Closes the directory, whose path is the first `length` bytes of `path`. */
static void walk_folder(int folder, size_t length, int level)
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
		if (end > LONGEST_PLAIN_PATH)
			note(DEEP, "");
		if (end > LONGEST_PATH || level == DEEPEST_LEVEL) {
			note(PATH, "");
			continue;
		}
		if (!visit_entry(name, entry->d_type))
			continue;
		int inner = open_in(folder, name, O_DIRECTORY);
		if (inner < 0)
			fail_unless_gone();
		else
			walk_folder(inner, end, level + 1);
		enter(folder);
	}
	if (errno != 0)
		fail_unless_gone();
	closedir(entries);
}

static void walk(const char *rootfs)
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
	enter(top);
	visit_entry(".", DT_DIR);
	walk_folder(top, 0, 0);
}

void audit(const char *rootfs, const char *base)
{
	if (base != NULL) {
		first_id = strtoul(base, NULL, 10);
		visit = check_entry;
	}
	walk(rootfs);
	for (int kind = 0; kind < FINDINGS; kind++) {
		if (*findings[kind].path == '\0')
			continue;
		puts(finding_names[kind]);
		print_name(findings[kind].path);
		print_name(findings[kind].detail);
	}
}

static void list_entry(const char *name, const struct statx *found)
{
	(void)name;
	if (flags_of(found) != 0)
		printf("%d%s/%c", flags_of(found), path, '\0');
}

void list_flags(const char *rootfs)
{
	visit = list_entry;
	walk(rootfs);
}

static bool change_flags(int file, int wanted)
{
	struct stat found;
	int flags;
	if (fstat(file, &found) < 0 || !(S_ISREG(found.st_mode) || S_ISDIR(found.st_mode)) || ioctl(file, FS_IOC_GETFLAGS, &flags) < 0)
		return false;
	flags = (flags & ~KEPT_FLAGS) | (wanted & KEPT_FLAGS);
	return ioctl(file, FS_IOC_SETFLAGS, &flags) == 0;
}

/* Errors are ignored here: the removal that follows reports the files that stay flagged. */
static void clear_entry(const char *name, const struct statx *found)
{
	int file = flags_of(found) == 0 ? -1 : open_in(AT_FDCWD, name, O_RDONLY);
	if (file < 0)
		return;
	change_flags(file, 0);
	close(file);
}

void clear_flags(const char *folder)
{
	visit = clear_entry;
	walk(folder);
}

/* One name at a time, because the path may be longer than PATH_MAX. */
static int open_listed(const char *rootfs, char *names)
{
	int file = open(rootfs, O_DIRECTORY | O_NOFOLLOW);
	for (char *name = strtok(names, "/"); name != NULL && file >= 0; name = strtok(NULL, "/")) {
		int above = file, error;
		errno = EINVAL;
		file = strcmp(name, "..") == 0 ? -1 : open_in(above, name, O_RDONLY);
		error = errno;
		close(above);
		errno = error;
	}
	return file;
}

void set_flags(const char *rootfs)
{
	char *line = NULL, *names;
	for (size_t size = 0; getdelim(&line, &size, '\0', stdin) > 0;) {
		int flags = strtol(line, &names, 10), file = open_listed(rootfs, names);
		/* It was deleted between the listing and the copy, or is left out of images. */
		if (file < 0 && errno == ENOENT)
			continue;
		if (file < 0 || !change_flags(file, flags)) {
			perror("muster-disk: cannot keep the immutable or append-only flag of a file");
			exit(EX_DATAERR);
		}
		close(file);
	}
	free(line);
}
