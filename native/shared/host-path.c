/*
 * The one rule for links in the host's paths. A link is followed unless an instance may have made it, that is, unless
 *
 *   - its owner is an ID of 65536 or more, which is what instances write as; or
 *   - it is in a volume, a root disk or a namespace's import directory; or
 *   - it is below a directory that is granted to any instance, or ever was.
 *
 * The owner alone proves nothing, because a guest's root writes as the host's root through a shifted disk. And a link outlasts
 * the grant. So each member keeps a ledger, a directory with these files:
 *
 *   granted     a line "ACCESS IDENTITY PATH" for each directory. ACCESS is g if it was granted, s if it was mounted writable, and
 *               r if it was also shifted. The identity recognizes the directory after a rename or through a bind mount.
 *   pool-NAME   the pool's path, as written and without links
 *
 * A grant of / is not recorded: its holder can already reach every file, and no link on the host would work any more.
 *
 * Each name is opened relative to the previous one, and a mount is recorded before it is made, so no check can be overtaken.
 */
#define _GNU_SOURCE
#include "host-path.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <linux/magic.h>
#include <linux/openat2.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#define FIRST_GUEST_ID 65536
#define LINKS_MAX 40
#define IDENTITY_MAX 64
#define LINE_BYTES (PATH_MAX + IDENTITY_MAX + 8)

struct entry {
	char access;
	const char *identity, *path;
	char line[LINE_BYTES];
};

static const char *ledger;

void use_ledger(const char *directory)
{
	ledger = directory;
}

static _Noreturn void give_up(const char *doing, const char *what)
{
	fprintf(stderr, "%s %s: %s\n", doing, what, strerror(errno));
	exit(EXIT_FAILURE);
}

void refuse_host_path(const char *path)
{
	if (errno != ELOOP)
		give_up("opening", path);
	fprintf(stderr, "opening %s: it leads through a link that an instance may have made; use a path without that link\n", path);
	exit(EXIT_FAILURE);
}

static bool is_within(const char *path, const char *directory)
{
	size_t length = strlen(directory);
	return strncmp(path, directory, length) == 0 && (path[length] == '\0' || path[length] == '/');
}

static bool is_in_volume(const char *path)
{
	return fnmatch("*/instances/*/rootfs", path, FNM_LEADING_DIR) == 0;
}

/* --- The ledger ------------------------------------------------------------------------------------ */

/* Not the device number, which may change at a boot. Without a birth time, a reused inode would be mistaken for the directory. */
static void identify(int directory, char identity[IDENTITY_MAX])
{
	struct statx found;
	strcpy(identity, "-");
	if (statx(directory, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &found) == 0 && (found.stx_mask & STATX_BTIME) &&
	    found.stx_btime.tv_sec != 0)
		snprintf(identity, IDENTITY_MAX, "%llu:%lld.%u", (unsigned long long)found.stx_ino,
			 (long long)found.stx_btime.tv_sec, found.stx_btime.tv_nsec);
}

static FILE *open_in_ledger(const char *name, const char *mode)
{
	char path[PATH_MAX];
	if (ledger == NULL) {
		errno = ENOENT;
		return NULL;
	}
	snprintf(path, sizeof path, "%s/%s", ledger, name);
	if (mode[0] != 'r')
		mkdir(ledger, 0700);
	return fopen(path, mode);
}

static bool read_entry(FILE *file, struct entry *entry)
{
	while (file != NULL && fgets(entry->line, sizeof entry->line, file) != NULL) {
		char *path = strstr(entry->line, " /"), *end = strchr(entry->line, '\n');
		/* Skips what an interrupted write has left. */
		if (path == NULL || end == NULL || path < entry->line + 3)
			continue;
		*path = *end = '\0';
		entry->access = entry->line[0];
		entry->identity = entry->line + 2;
		entry->path = path + 1;
		return true;
	}
	return false;
}

static void record(char access, int directory, const char *path)
{
	char identity[IDENTITY_MAX];
	struct entry entry;
	if (ledger == NULL || strcmp(path, "/") == 0 || is_in_volume(path))
		return;
	errno = EINVAL;
	FILE *file = strchr(path, '\n') == NULL ? open_in_ledger("granted", "a+e") : NULL;
	if (file == NULL)
		give_up("recording the grant of", path);
	identify(directory, identity);
	bool is_known = false;
	/* By path alone, or an instance could fill the ledger by replacing a nested grant again and again. */
	while (!is_known && read_entry(file, &entry))
		is_known = entry.access == access && strcmp(entry.path, path) == 0;
	/* The first line break ends a line that an interrupted write has left. */
	if (!is_known && (dprintf(fileno(file), "\n%c %s %s\n", access, identity, path) < 0 || fsync(fileno(file)) < 0))
		give_up("recording the grant of", path);
	fclose(file);
}

static bool has_ancestor(int directory, const char *wanted)
{
	char identity[IDENTITY_MAX] = "", above[PATH_MAX] = ".";
	struct stat here, before = { 0 };
	while (strcmp(identity, wanted) != 0 && strlen(above) < sizeof above - 4) {
		int ancestor = openat(directory, above, O_PATH | O_CLOEXEC);
		if (ancestor < 0)
			return true;
		identify(ancestor, identity);
		bool is_root = fstat(ancestor, &here) < 0 || (here.st_dev == before.st_dev && here.st_ino == before.st_ino);
		close(ancestor);
		if (is_root)
			return false;
		before = here;
		strcat(above, "/..");
	}
	return true;
}

/* A ledger that cannot be read may list anything. */
static bool was_granted(int directory, const char *path)
{
	struct entry entry;
	FILE *file = open_in_ledger("granted", "re");
	if (file == NULL)
		return errno != ENOENT;
	bool is_found = false;
	while (!is_found && read_entry(file, &entry))
		is_found = is_within(path, entry.path) || (entry.identity[0] != '-' && has_ancestor(directory, entry.identity));
	is_found = is_found || ferror(file);
	fclose(file);
	return is_found;
}

/* --- Links ----------------------------------------------------------------------------------------- */

/* The kernel cannot shift a devtmpfs, so a grant of /dev or of /dev/serial lets no instance make a link there. */
static bool is_on_devtmpfs(const struct stat *link)
{
	struct stat devices;
	if (stat("/dev", &devices) < 0 || devices.st_dev != link->st_dev)
		return false;
	FILE *mounts = setmntent("/proc/self/mounts", "re");
	bool is_devtmpfs = false;
	for (struct mntent *mount; mounts != NULL && (mount = getmntent(mounts)) != NULL;)
		if (strcmp(mount->mnt_dir, "/dev") == 0)
			is_devtmpfs = strcmp(mount->mnt_type, "devtmpfs") == 0;
	if (mounts != NULL)
		endmntent(mounts);
	return is_devtmpfs;
}

/* The ledger is in the data directory, beside import/. */
static bool is_in_imports(const char *path)
{
	char beside[PATH_MAX], imports[PATH_MAX];
	if (ledger == NULL)
		return false;
	snprintf(beside, sizeof beside, "%s/../import", ledger);
	return realpath(beside, imports) != NULL && is_within(path, imports) && strcmp(path, imports) != 0;
}

static bool may_follow(int directory, const char *path, const struct stat *link, const char *target)
{
	struct statfs system;
	if (link->st_uid >= FIRST_GUEST_ID || is_in_volume(path) || is_in_imports(path) || fstatfs(directory, &system) < 0)
		return false;
	/* A process chooses where its links lead, such as /proc/PID/cwd. The kernel's own are relative. */
	if (system.f_type == PROC_SUPER_MAGIC)
		return target[0] != '/';
	return system.f_type == SYSFS_MAGIC || is_on_devtmpfs(link) || !was_granted(directory, path);
}

static int open_entry(int directory, const char *name)
{
	/* O_DIRECTORY triggers an automount. */
	int found = openat(directory, name, O_PATH | O_NOFOLLOW | O_DIRECTORY | O_CLOEXEC);
	return found < 0 && errno == ENOTDIR ? openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC) : found;
}

static bool join(char joined[PATH_MAX], const char *first, const char *second, const char *third)
{
	char draft[PATH_MAX];
	const char *parts[] = { first, second, third };
	size_t length = 0;
	draft[0] = '\0';
	for (unsigned index = 0; index < 3 && length < sizeof draft; index++)
		if (parts[index][0] != '\0')
			length += snprintf(draft + length, sizeof draft - length, "%s%s", parts[index][0] == '/' ? "" : "/", parts[index]);
	if (length < sizeof draft)
		return strcpy(joined, draft) != NULL;
	errno = ENAMETOOLONG;
	return false;
}

/* Replaces `rest` by the path that the link leads to. */
static bool read_link(int directory, int link, const struct stat *found, const char *resolved, const char *after, char *rest)
{
	char target[PATH_MAX] = "";
	if (readlinkat(link, "", target, sizeof target - 1) < 0)
		return false;
	if (may_follow(directory, resolved, found, target))
		return join(rest, target[0] == '/' ? "" : resolved, target, after);
	errno = ELOOP;
	return false;
}

/* Walks from the root. At a link or "..", it writes the path to walk instead into `rest`, and fails with ERESTART. */
static int walk(char rest[PATH_MAX], char resolved[PATH_MAX])
{
	int current = open("/", O_PATH | O_CLOEXEC);
	resolved[0] = '\0';
	for (char *after = rest, *name; current >= 0 && (name = strsep(&after, "/")) != NULL;) {
		const char *tail = after == NULL ? "" : after;
		struct stat found;
		int next = -1, cause;
		if (name[0] == '\0' || strcmp(name, ".") == 0)
			continue;
		if (strcmp(name, "..") == 0) {
			/* Not the kernel's "..", because an instance may have moved the directory meanwhile. */
			if (resolved[0] != '\0')
				*strrchr(resolved, '/') = '\0';
			cause = join(rest, resolved, tail, "") ? ERESTART : errno;
		} else if ((next = open_entry(current, name)) < 0 || fstat(next, &found) < 0) {
			cause = errno;
			join(resolved, resolved, name, tail);
		} else if (S_ISLNK(found.st_mode)) {
			cause = read_link(current, next, &found, resolved, tail, rest) ? ERESTART : errno;
		} else {
			cause = join(resolved, resolved, name, "") ? 0 : errno;
		}
		close(current);
		current = cause == 0 ? next : -1;
		if (cause != 0 && next >= 0)
			close(next);
		errno = cause;
	}
	return current;
}

int open_host_path(const char *path, char resolved[PATH_MAX])
{
	char rest[PATH_MAX];
	if (!join(rest, path, "", ""))
		return -1;
	for (unsigned turns = 0; turns < 4 * LINKS_MAX; turns++) {
		int found = walk(rest, resolved);
		if (found >= 0 && resolved[0] == '\0')
			strcpy(resolved, "/");
		if (found >= 0 || errno != ERESTART)
			return found;
	}
	errno = ELOOP;
	return -1;
}

void record_grant(const char *path)
{
	char resolved[PATH_MAX];
	int found = open_host_path(path, resolved);
	record('g', found, found >= 0 || errno == ENOENT ? resolved : path);
	if (found >= 0)
		close(found);
}

/* --- Pools ----------------------------------------------------------------------------------------- */

/*
 * Many programs work on a pool by its path, and follow any link. So no instance may be able to replace a directory on the way to
 * a pool, or in it. Returns whether one that has `mounted` could.
 */
static bool can_replace(const char *mounted, bool is_root, const char *pool)
{
	char path[PATH_MAX];
	struct stat found;
	if (!is_within(pool, mounted))
		return false;
	snprintf(path, sizeof path, "%s", pool);
	for (; !is_root && strlen(path) >= strlen(mounted); *strrchr(path, '/') = '\0') {
		if (lstat(path, &found) < 0)
			continue;
		if (found.st_uid >= FIRST_GUEST_ID || (S_ISDIR(found.st_mode) && (found.st_mode & (S_IWOTH | S_ISVTX)) == S_IWOTH))
			return true;
	}
	return is_root;
}

static bool exposes_pool(const char *mounted, bool is_root)
{
	char path[PATH_MAX + 1];
	DIR *files = ledger == NULL ? NULL : opendir(ledger);
	if (files == NULL)
		return ledger != NULL && errno != ENOENT;
	/* The ledger stands for the data directory, which it is in. */
	bool is_exposed = realpath(ledger, path) == NULL || can_replace(mounted, is_root, path);
	for (struct dirent *file; !is_exposed && (file = readdir(files)) != NULL;) {
		FILE *pool = strncmp(file->d_name, "pool-", 5) == 0 ? open_in_ledger(file->d_name, "re") : NULL;
		if (pool == NULL)
			continue;
		while (!is_exposed && fgets(path, sizeof path, pool) != NULL)
			is_exposed = strtok(path, "\n") != NULL && can_replace(mounted, is_root, path);
		fclose(pool);
	}
	closedir(files);
	return is_exposed;
}

/* An unchanged file is not written, so that a pool keeps working on a full disk. */
static void record_pool(const char *name, const char *path, const char *resolved)
{
	char file_name[NAME_MAX + 1], wanted[2 * PATH_MAX + 2], known[sizeof wanted] = "";
	snprintf(file_name, sizeof file_name, "pool-%s", name);
	snprintf(wanted, sizeof wanted, "%s\n%s\n", path, resolved);
	FILE *file = open_in_ledger(file_name, "re");
	if (file != NULL) {
		known[fread(known, 1, sizeof known - 1, file)] = '\0';
		fclose(file);
	}
	if (strcmp(known, wanted) == 0)
		return;
	file = open_in_ledger(file_name, "we");
	if (file == NULL || fputs(wanted, file) < 0 || fclose(file) != 0)
		give_up("recording the path of pool", name);
}

void guard_pool(const char *name, const char *path, bool is_new)
{
	char resolved[PATH_MAX];
	struct entry entry;
	int found = open_host_path(path, resolved);
	/* Any other failure is for the pool's driver to explain. */
	if (found < 0 && errno == ELOOP)
		refuse_host_path(path);
	if (found >= 0)
		close(found);
	record_pool(name, path, resolved);
	FILE *file = is_new ? open_in_ledger("granted", "re") : NULL;
	while (read_entry(file, &entry)) {
		if (entry.access == 'g' || !can_replace(entry.path, entry.access == 'r', resolved))
			continue;
		fprintf(stderr, "an instance has mounted %s and could replace the pool; choose a source outside it\n", entry.path);
		exit(EXIT_FAILURE);
	}
	if (file != NULL)
		fclose(file);
}

/* --- Mounts ---------------------------------------------------------------------------------------- */

int open_for_mount(const char *base, const char *path, enum mount_access access, bool is_optional)
{
	struct open_how how = {
		.flags = O_PATH | O_CLOEXEC,
		.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_MAGICLINKS,
	};
	char granted[PATH_MAX], asked[PATH_MAX], mounted[PATH_MAX];
	struct stat root;
	/* BASE itself may be a file, in which nothing can be looked up. */
	bool is_base = strcmp(path, ".") == 0;
	if (!join(asked, base, is_base ? "" : path, ""))
		give_up("opening", path);
	int folder = open_host_path(base, granted);
	int found = folder < 0 || is_base ? folder : syscall(SYS_openat2, folder, path, &how, sizeof how);
	if (found < 0 && errno == ENOENT && is_optional)
		return -1;
	if (found < 0 && errno == EXDEV)
		errno = ELOOP;
	if (found < 0 || fstat(found, &root) < 0)
		refuse_host_path(asked);
	if (access != READ_ONLY && S_ISDIR(root.st_mode) && !is_in_volume(granted)) {
		char own[32];
		snprintf(own, sizeof own, "/proc/self/fd/%d", found);
		ssize_t length = readlink(own, mounted, sizeof mounted - 1);
		if (length < 0)
			give_up("opening", asked);
		mounted[length] = '\0';
		/* Recorded before the check, as a pool is before its own, so that of two at once, one sees the other. */
		record(access == AS_ROOT ? 'r' : 's', folder, granted);
		if (exposes_pool(mounted, access == AS_ROOT)) {
			fprintf(stderr, "mounting %s: the instance could replace a storage pool or the member's data in it; "
					"set readOnly, or mount another directory\n", asked);
			exit(EXIT_FAILURE);
		}
	}
	if (found != folder)
		close(folder);
	return found;
}
