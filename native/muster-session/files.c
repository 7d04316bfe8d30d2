/* File operations that run inside the container, so that no symlink there can lead outside. */
#include "session.h"
#include "files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHUNK_BYTES 65536

/* The temporary name of a file until it is complete. The SIGTERM handler removes it too. */
static char unfinished[PATH_MAX];

bool write_all(int fd, const void *bytes, size_t length)
{
	const char *at = bytes;
	while (length > 0) {
		ssize_t written = write(fd, at, length);
		if (written < 0 && errno == EINTR)
			continue;
		if (written < 0)
			return false;
		at += written;
		length -= (size_t)written;
	}
	return true;
}

ssize_t read_full(int fd, void *bytes, size_t length)
{
	size_t have = 0;
	while (have < length) {
		ssize_t read_now = read(fd, (char *)bytes + have, length - have);
		if (read_now < 0 && errno == EINTR)
			continue;
		if (read_now < 0)
			return -1;
		if (read_now == 0)
			break;
		have += (size_t)read_now;
	}
	return (ssize_t)have;
}

bool make_directories(char *path)
{
	for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		mkdir(path, 0755);
		*slash = '/';
	}
	return mkdir(path, 0755) == 0 || errno == EEXIST;
}

static const char *name_type(mode_t mode)
{
	return S_ISREG(mode) ? "file" : S_ISDIR(mode) ? "directory" : S_ISLNK(mode) ? "symlink" : "other";
}

static bool describe(const struct stat *found, const char *name)
{
	char line[PATH_MAX + 128];
	int length = snprintf(line, sizeof line, "%s %o %u %u %lld %lld %s", name_type(found->st_mode),
			      found->st_mode & 07777, found->st_uid, found->st_gid, (long long)found->st_size,
			      (long long)found->st_mtime, name);
	return length < (int)sizeof line && write_all(1, line, (size_t)length + 1);
}

static bool copy(int from, int to)
{
	static char chunk[CHUNK_BYTES];
	ssize_t length;
	while ((length = read_full(from, chunk, sizeof chunk)) > 0)
		if (!write_all(to, chunk, (size_t)length))
			return false;
	return length == 0;
}

static int list(int fd)
{
	DIR *directory = fdopendir(fd);
	struct dirent *entry;
	struct stat found;
	if (directory == NULL)
		return errno;
	while ((entry = readdir(directory)) != NULL) {
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		/* An entry that has just been removed is skipped. */
		if (fstatat(fd, entry->d_name, &found, AT_SYMLINK_NOFOLLOW) == 0 && !describe(&found, entry->d_name))
			return errno;
	}
	return 0;
}

static int get(const char *path)
{
	struct stat found;
	int fd;
	/* Check the type first: opening a device can have side effects, and opening a FIFO blocks until its other end is opened. */
	if (stat(path, &found) < 0)
		return errno;
	if (!S_ISREG(found.st_mode) && !S_ISDIR(found.st_mode))
		return EINVAL;
	fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &found) < 0)
		return errno;
	/* Check again, because the file may have been replaced since. */
	if (!S_ISREG(found.st_mode) && !S_ISDIR(found.st_mode))
		return EINVAL;
	if (!describe(&found, path))
		return errno;
	if (S_ISDIR(found.st_mode))
		return list(fd);
	return copy(fd, 1) ? 0 : errno;
}

static int look(const char *path)
{
	char target[PATH_MAX];
	struct stat found;
	if (lstat(path, &found) < 0)
		return errno;
	if (!S_ISLNK(found.st_mode))
		return get(path);
	found.st_size = readlink(path, target, sizeof target);
	return found.st_size >= 0 && describe(&found, path) && write_all(1, target, (size_t)found.st_size) ? 0 : errno;
}

static void give_up_unfinished(int signal)
{
	unlink(unfinished);
	_exit(128 + signal);
}

static const char *if_required(const char *id)
{
	return id[0] == '+' ? id : NULL;
}

static id_t read_id(const char *id)
{
	return id == NULL ? (id_t)-1 : (id_t)strtoul(id, NULL, 10);
}

/* Asks the kernel with a pipe, because a stopped container has no /proc to read the ID map from. */
static int check_mapped(const char *user, const char *group)
{
	int ends[2], error;
	if (pipe(ends) < 0)
		return errno;
	error = fchown(ends[0], read_id(user), read_id(group)) < 0 && errno == EINVAL ? ERANGE : 0;
	close(ends[0]);
	close(ends[1]);
	return error;
}

/* An ID that is not required is skipped if it cannot be set: a local file's owner often does not exist in the container. */
static bool own(int fd, const char *user, const char *group)
{
	return (fchown(fd, read_id(user), (gid_t)-1) == 0 || if_required(user) == NULL) &&
	       (fchown(fd, (uid_t)-1, read_id(group)) == 0 || if_required(group) == NULL);
}

/* `path` is already resolved, so a symlink to the file stays a symlink. */
static int put(const char *path, const char *mode, const char *user, const char *group)
{
	const char *slash = strrchr(path, '/');
	int fd, length = snprintf(unfinished, sizeof unfinished, "%.*s.muster-%d", slash == NULL ? 0 : (int)(slash - path) + 1,
				  path, (int)getpid());
	struct stat found;
	if (length >= (int)sizeof unfinished)
		return ENAMETOOLONG;
	if (stat(path, &found) == 0 && !S_ISREG(found.st_mode))
		return S_ISDIR(found.st_mode) ? EISDIR : EINVAL;
	fd = open(unfinished, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return errno;
	signal(SIGTERM, give_up_unfinished);
	if (copy(0, fd) && own(fd, user, group) && fchmod(fd, (mode_t)strtoul(mode, NULL, 8)) == 0 && close(fd) == 0 &&
	    rename(unfinished, path) == 0)
		return 0;
	length = errno;
	unlink(unfinished);
	return length;
}

static int put_where_it_is(char *path, char **words)
{
	/* NULL also if the file does not exist yet. */
	char *real = realpath(path, NULL), *slash = strrchr(path, '/');
	if (real == NULL && words[3] != NULL && slash != NULL && slash != path) {
		*slash = '\0';
		if (!make_directories(path))
			return errno;
		*slash = '/';
	}
	return put(real == NULL ? path : real, words[0], words[1], words[2]);
}

static int update(char *path, char **words)
{
	char mode[16], user[16], group[16];
	struct stat found;
	if (stat(path, &found) < 0)
		return put_where_it_is(path, words);
	snprintf(mode, sizeof mode, "%o", found.st_mode & 07777);
	snprintf(user, sizeof user, "%u", found.st_uid);
	snprintf(group, sizeof group, "%u", found.st_gid);
	return put_where_it_is(path, (char *[]){mode, user, group, NULL});
}

static int append(const char *path)
{
	struct stat found;
	int fd;
	if (stat(path, &found) < 0)
		return errno;
	if (!S_ISREG(found.st_mode))
		return S_ISDIR(found.st_mode) ? EISDIR : EINVAL;
	fd = open(path, O_WRONLY | O_APPEND | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	return fd >= 0 && copy(0, fd) && close(fd) == 0 ? 0 : errno;
}

static int create_directory(const char *path, char **words)
{
	struct stat found;
	int fd;
	if (stat(path, &found) == 0)
		return S_ISDIR(found.st_mode) ? 0 : EEXIST;
	if (mkdir(path, 0700) < 0 || (fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)) < 0)
		return errno;
	return own(fd, words[1], words[2]) && fchmod(fd, (mode_t)strtoul(words[0], NULL, 8)) == 0 ? 0 : errno;
}

static int create_symlink(const char *path, const char *target)
{
	char present[PATH_MAX];
	ssize_t length = readlink(path, present, sizeof present);
	if (length == (ssize_t)strlen(target) && memcmp(present, target, (size_t)length) == 0)
		return 0;
	return symlink(target, path) == 0 ? 0 : errno;
}

int (*loaded_sftp_server)(char **words);

int exec_sftp_server(char **words)
{
	static const char *const programs[] = {
		"/usr/lib/openssh/sftp-server",
		"/usr/libexec/openssh/sftp-server",
		"/usr/lib/ssh/sftp-server",
		"/usr/libexec/ssh/sftp-server",
	};
	for (size_t i = 0; i < sizeof programs / sizeof *programs; i++)
		execv(programs[i], words);
	return ENOSYS;
}

static int serve_sftp(bool is_read_only)
{
	char *words[] = {"sftp-server", "-e", "-u022", is_read_only ? "-R" : NULL, NULL};
	if (loaded_sftp_server != NULL)
		return loaded_sftp_server(words);
#ifdef IN_GUEST
	return exec_sftp_server(words);
#else
	return ENOSYS;
#endif
}

static int remove_one(const char *path, const struct stat *found, int type, struct FTW *place)
{
	(void)found, (void)type, (void)place;
	return remove(path) == 0 ? 0 : errno;
}

static const char *read_optional(const char *word)
{
	return strcmp(word, "-") == 0 ? NULL : word;
}

static int unpack_as(const char *path, const char *user, const char *group, const char *mode)
{
	int error = check_mapped(user, group);
	return error != 0 ? error : unpack(path, user, group, mode);
}

int serve_files(char **words)
{
	size_t n = 0;
	while (words[n] != NULL)
		n++;
#ifdef IN_GUEST
	if (n == 2 && strcmp(words[0], "freeze") == 0)
		return freeze_file_systems(atoi(words[1]));
#endif
	if (n == 2 && strcmp(words[0], "get") == 0)
		return get(words[1]);
	if ((n == 5 || n == 6) && strcmp(words[0], "put") == 0) {
		int error = check_mapped(if_required(words[3]), if_required(words[4]));
		return error != 0 ? error : put_where_it_is(words[1], words + 2);
	}
	if (n == 2 && strcmp(words[0], "look") == 0)
		return look(words[1]);
	if (n == 5 && (strcmp(words[0], "update") == 0 || strcmp(words[0], "mkdir") == 0)) {
		int error = check_mapped(if_required(words[3]), if_required(words[4]));
		if (error != 0)
			return error;
		return strcmp(words[0], "mkdir") == 0 ? create_directory(words[1], words + 2) : update(words[1], words + 2);
	}
	if (n == 2 && strcmp(words[0], "append") == 0)
		return append(words[1]);
	if (n == 3 && strcmp(words[0], "symlink") == 0)
		return create_symlink(words[1], words[2]);
	if ((n == 1 || n == 2) && strcmp(words[0], "sftp") == 0)
		return serve_sftp(n == 2);
	if (n == 2 && strcmp(words[0], "delete") == 0)
		return remove(words[1]) == 0 ? 0 : errno;
	if (n == 3 && strcmp(words[0], "delete") == 0) {
		int error = nftw(words[1], remove_one, 32, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
		return error < 0 ? errno : error;
	}
	if (n == 2 && strcmp(words[0], "pack") == 0)
		return pack(words[1]);
	if ((n == 2 || n == 4) && strcmp(words[0], "unpack") == 0)
		return unpack_as(words[1], words[2], n == 4 ? words[3] : NULL, NULL);
	if (n == 5 && strcmp(words[0], "unpack") == 0)
		return unpack_as(words[1], read_optional(words[2]), read_optional(words[3]), read_optional(words[4]));
	return EINVAL;
}
