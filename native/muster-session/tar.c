/* Packs and unpacks POSIX tar archives. Anything but files, directories and links is skipped. */
#include "session.h"
#include "files.h"
#include "../shared/tar-header.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The size limit of an extended header, which holds a name and other records. Paths are shorter. */
#define MOST_RECORD_BYTES 65536
#define MOST_OCTAL 077777777777

struct entry {
	char name[PATH_MAX], link[PATH_MAX];
	/* 0 unless a record has given them. */
	int64_t size, user, group;
};

static size_t padding_of(int64_t size)
{
	return (size_t)(-size & (TAR_BLOCK - 1));
}

/* --- Writing ----------------------------------------------------------------------------------------- */

static bool write_padding(int64_t size)
{
	static const char zeros[TAR_BLOCK];
	return write_all(1, zeros, padding_of(size));
}

static bool write_entry(char type, const char *name, const char *link, const struct stat *found, int64_t size)
{
	static unsigned char bytes[2 * PATH_MAX + 4 * TAR_BLOCK];
	struct tar_writer writer = {.bytes = bytes, .capacity = sizeof bytes, .is_strict = true};
	tar_set_name(&writer, type, name);
	tar_set_link(&writer, link);
	/* The client accepts neither a binary size nor a record for the time. */
	if (size > MOST_OCTAL)
		tar_add_number(&writer, "size", size);
	tar_set_owner(&writer, found->st_mode, found->st_uid, found->st_gid);
	int64_t seconds = found->st_mtime < 0 ? 0 : found->st_mtime;
	tar_set_mtime(&writer, seconds > MOST_OCTAL ? MOST_OCTAL : seconds, 0);
	size_t length = tar_finish(&writer, size & MOST_OCTAL);
	errno = ENAMETOOLONG;
	return length > 0 && write_all(1, bytes, length);
}

/* Writes exactly the announced number of bytes, even if the file changes meanwhile. */
static bool write_content(int fd, int64_t size)
{
	static char chunk[TAR_BLOCK * 128];
	for (int64_t left = size; left > 0;) {
		size_t wanted = left < (int64_t)sizeof chunk ? (size_t)left : sizeof chunk;
		ssize_t length = read_full(fd, chunk, wanted);
		if (length < 0)
			return false;
		memset(chunk + length, 0, wanted - (size_t)length);
		if (!write_all(1, chunk, wanted))
			return false;
		left -= (int64_t)wanted;
	}
	return write_padding(size);
}

static int pack_entry(int parent, const char *file, char *name);

static int pack_directory(int fd, char *name)
{
	size_t length = strlen(name);
	DIR *directory = fdopendir(fd);
	struct dirent *entry;
	int error = directory == NULL ? errno : 0;
	while (error == 0 && (entry = readdir(directory)) != NULL) {
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		if (length + strlen(entry->d_name) + 2 > PATH_MAX)
			error = ENAMETOOLONG;
		else {
			strcpy(name + length, entry->d_name);
			error = pack_entry(fd, entry->d_name, name);
		}
		name[length] = '\0';
	}
	if (directory != NULL)
		closedir(directory);
	return error;
}

static int pack_link(int parent, const char *file, const char *name, const struct stat *found)
{
	char link[PATH_MAX];
	ssize_t length = readlinkat(parent, file, link, sizeof link - 1);
	if (length < 0)
		return errno == ENOENT ? 0 : errno;
	link[length] = '\0';
	return write_entry('2', name, link, found, 0) ? 0 : errno;
}

static int pack_entry(int parent, const char *file, char *name)
{
	struct stat found;
	int fd, error;
	if (fstatat(parent, file, &found, AT_SYMLINK_NOFOLLOW) < 0)
		return errno == ENOENT ? 0 : errno;
	if (S_ISLNK(found.st_mode))
		return pack_link(parent, file, name, &found);
	if (!S_ISREG(found.st_mode) && !S_ISDIR(found.st_mode))
		return 0;
	fd = openat(parent, file, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	/* Stat again, because the file may have been replaced since. */
	if (fd < 0 || fstat(fd, &found) < 0)
		return errno;
	if (S_ISDIR(found.st_mode)) {
		strcat(name, "/");
		return write_entry('5', name, "", &found, 0) ? pack_directory(fd, name) : errno;
	}
	error = !S_ISREG(found.st_mode) || (write_entry('0', name, "", &found, found.st_size) && write_content(fd, found.st_size))
			? 0
			: errno;
	close(fd);
	return error;
}

int pack(const char *path)
{
	static const char end[2 * TAR_BLOCK];
	char name[PATH_MAX + 2], *real;
	const char *last;
	struct stat found;
	int error;
	/* A link is followed, unless it has no target: then the link itself is packed. */
	if (stat(path, &found) == 0 && !S_ISREG(found.st_mode) && !S_ISDIR(found.st_mode))
		return EINVAL;
	real = realpath(path, NULL);
	if (real == NULL && lstat(path, &found) == 0 && S_ISLNK(found.st_mode))
		real = strdup(path);
	if (real == NULL)
		return errno;
	/*
	 * Use the requested name. With a symlink, the container's root could otherwise choose the name under which it is
	 * unpacked.
	 */
	last = basename(strdupa(path));
	snprintf(name, PATH_MAX, "%s", strcmp(last, "/") == 0 || strcmp(last, "..") == 0 ? "." : last);
	error = pack_entry(AT_FDCWD, real, name);
	free(real);
	return error != 0 ? error : write_all(1, end, sizeof end) ? 0 : errno;
}

/* --- Reading ----------------------------------------------------------------------------------------- */

static int64_t read_number(const char *field, size_t length)
{
	char text[16] = {0};
	/* GNU's base-256 form for large numbers: the first bit is set, and the rest is the number. */
	if ((field[0] & 0x80) != 0) {
		int64_t number = field[0] & 0x3f;
		for (size_t i = 1; i < length; i++)
			number = (int64_t)((uint64_t)number << 8) | (unsigned char)field[i];
		return number;
	}
	memcpy(text, field, length);
	return strtoll(text, NULL, 8);
}

static bool skip(int64_t size)
{
	static char chunk[TAR_BLOCK * 128];
	for (uint64_t left = (uint64_t)size + padding_of(size); left > 0;) {
		size_t wanted = left < sizeof chunk ? (size_t)left : sizeof chunk;
		if (read_full(0, chunk, wanted) != (ssize_t)wanted)
			return false;
		left -= wanted;
	}
	return true;
}

static bool take_text(char *field, const char *text)
{
	size_t length = strlen(text);
	if (length >= PATH_MAX)
		return false;
	memcpy(field, text, length + 1);
	return true;
}

/* Reads an extended header, which precedes an entry whose fields do not fit into its own header. */
static bool read_records(char type, int64_t size, struct entry *entry)
{
	static char records[MOST_RECORD_BYTES + 1];
	char *end, *value;
	if (size < 0 || size > MOST_RECORD_BYTES || read_full(0, records, (size_t)size) != size ||
	    read_full(0, (char[TAR_BLOCK]){0}, padding_of(size)) != (ssize_t)padding_of(size))
		return false;
	records[size] = '\0';
	if (type == 'L' || type == 'K')
		return take_text(type == 'L' ? entry->name : entry->link, records);
	for (char *at = records; type == 'x' && at < records + size; at = end) {
		unsigned long length = strtoul(at, &value, 10);
		if (*value != ' ' || length == 0 || length > (size_t)(records + size - at) || at[length - 1] != '\n')
			return false;
		end = at + length;
		end[-1] = '\0';
		value++;
		if (strncmp(value, "path=", 5) == 0 && !take_text(entry->name, value + 5))
			return false;
		if (strncmp(value, "linkpath=", 9) == 0 && !take_text(entry->link, value + 9))
			return false;
		if (strncmp(value, "size=", 5) == 0)
			entry->size = strtoll(value + 5, NULL, 10);
		if (strncmp(value, "uid=", 4) == 0)
			entry->user = strtoll(value + 4, NULL, 10);
		if (strncmp(value, "gid=", 4) == 0)
			entry->group = strtoll(value + 4, NULL, 10);
	}
	return true;
}

/* Whether the name is relative and has no ".." component. */
static bool is_below(const char *name)
{
	for (const char *part = name; part != NULL; part = strchr(part, '/') == NULL ? NULL : strchr(part, '/') + 1)
		if (strncmp(part, "..", 2) == 0 && (part[2] == '/' || part[2] == '\0'))
			return false;
	return name[0] != '/';
}

static int unpack_file(const char *name, mode_t mode, int64_t size)
{
	static char chunk[TAR_BLOCK * 128];
	int error = 0, fd;
	if (unlink(name) < 0 && errno != ENOENT)
		return errno;
	fd = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return errno;
	for (int64_t left = size; left > 0 && error == 0;) {
		size_t wanted = left < (int64_t)sizeof chunk ? (size_t)left : sizeof chunk;
		ssize_t length = read_full(0, chunk, wanted);
		if (length != (ssize_t)wanted)
			error = length < 0 ? errno : EBADMSG;
		else if (!write_all(fd, chunk, wanted))
			error = errno;
		left -= (int64_t)wanted;
	}
	if (error == 0 && read_full(0, chunk, padding_of(size)) != (ssize_t)padding_of(size))
		error = EBADMSG;
	if (error == 0 && fchmod(fd, mode) < 0)
		error = errno;
	close(fd);
	return error;
}

static int unpack_entry(const struct tar_header *header, struct entry *entry)
{
	mode_t mode = (mode_t)read_number(header->mode, sizeof header->mode) & 07777;
	size_t length = strlen(entry->name);
	char *slash;
	while (length > 1 && entry->name[length - 1] == '/')
		entry->name[--length] = '\0';
	if (length == 0 || !is_below(entry->name) || (header->type == '1' && !is_below(entry->link)))
		return EBADMSG;
	slash = strrchr(entry->name, '/');
	if (slash != NULL) {
		*slash = '\0';
		if (!make_directories(entry->name))
			return errno;
		*slash = '/';
	}
	switch (header->type) {
	case '0':
	case '\0':
		return unpack_file(entry->name, mode, entry->size);
	case '5':
		return (mkdir(entry->name, 0755) == 0 || errno == EEXIST) && chmod(entry->name, mode) == 0 ? 0 : errno;
	case '2':
		return (unlink(entry->name) == 0 || errno == ENOENT) && symlink(entry->link, entry->name) == 0 ? 0 : errno;
	case '1':
		return (unlink(entry->name) == 0 || errno == ENOENT) && link(entry->link, entry->name) == 0 ? 0 : errno;
	default:
		return skip(entry->size) ? 0 : EBADMSG;
	}
}

/* An ID from the archive is skipped if it cannot be set, as in LXD. Failing to set `user` or `group` is an error. */
static int own_entry(const struct tar_header *header, const struct entry *entry, const char *user, const char *group)
{
	const char *name = entry->name;
	uid_t uid = (uid_t)(entry->user != 0 ? entry->user : read_number(header->uid, sizeof header->uid));
	gid_t gid = (gid_t)(entry->group != 0 ? entry->group : read_number(header->gid, sizeof header->gid));
	struct stat found;
	if (user != NULL)
		uid = (uid_t)strtoul(user, NULL, 10);
	if (group != NULL)
		gid = (gid_t)strtoul(group, NULL, 10);
	if (lchown(name, uid, gid) < 0) {
		/* ENOENT: the entry was skipped, as a FIFO is. */
		if (errno == ENOENT)
			return 0;
		if ((lchown(name, uid, (gid_t)-1) < 0 && user != NULL) || (lchown(name, (uid_t)-1, gid) < 0 && group != NULL))
			return errno;
	}
	/* A change of owner clears the setuid bits, so set the mode again. */
	if (lstat(name, &found) == 0 && S_ISREG(found.st_mode))
		chmod(name, (mode_t)read_number(header->mode, sizeof header->mode) & 07777);
	return 0;
}

/* A file or directory that is already there keeps its owner and mode. */
static void keep_access(struct tar_header *header, struct entry *entry)
{
	struct stat found;
	bool is_file = header->type == '0' || header->type == '\0';
	if (lstat(entry->name, &found) < 0 || !(is_file ? S_ISREG(found.st_mode) : header->type == '5' && S_ISDIR(found.st_mode)))
		return;
	snprintf(header->mode, sizeof header->mode, "%o", found.st_mode & 07777);
	memset(header->uid, 0, sizeof header->uid);
	memset(header->gid, 0, sizeof header->gid);
	entry->user = found.st_uid;
	entry->group = found.st_gid;
}

static bool is_end(const struct tar_header *header)
{
	for (size_t i = 0; i < TAR_BLOCK; i++)
		if (((const char *)header)[i] != 0)
			return false;
	return true;
}

int unpack(const char *directory, const char *user, const char *group, const char *mode)
{
	struct entry entry = {0};
	struct tar_header header;
	char path[PATH_MAX];
	snprintf(path, sizeof path, "%s", directory);
	if (!make_directories(path) || chdir(path) < 0)
		return errno;
	for (;;) {
		ssize_t length = read_full(0, &header, sizeof header);
		int error;
		if (length != sizeof header)
			return length < 0 ? errno : EBADMSG;
		if (is_end(&header))
			break;
		if ((unsigned)read_number(header.sum, sizeof header.sum) != tar_checksum(&header))
			return EBADMSG;
		if (strchr("xgLK", header.type) != NULL && header.type != '\0') {
			if (!read_records(header.type, read_number(header.size, sizeof header.size), &entry))
				return EBADMSG;
			continue;
		}
		if (entry.name[0] == '\0') {
			bool has_prefix = memcmp(header.magic, "ustar", 6) == 0 && header.prefix[0] != '\0';
			snprintf(entry.name, sizeof entry.name, "%.155s%s%.100s", has_prefix ? header.prefix : "",
				 has_prefix ? "/" : "", header.name);
		}
		if (entry.link[0] == '\0')
			snprintf(entry.link, sizeof entry.link, "%.100s", header.link);
		if (entry.size == 0)
			entry.size = read_number(header.size, sizeof header.size);
		if (entry.size < 0)
			return EBADMSG;
		keep_access(&header, &entry);
		if (mode != NULL && header.type != '5')
			snprintf(header.mode, sizeof header.mode, "%s", mode);
		error = unpack_entry(&header, &entry);
		if (error == 0)
			error = own_entry(&header, &entry, user, group);
		if (error != 0)
			return error;
		memset(&entry, 0, sizeof entry);
	}
	/* Drain the padding after the end marker, because the sender blocks until it is read. */
	while (read_full(0, &header, sizeof header) > 0)
		;
	return 0;
}
