/* Describes a file in pax headers, with GNU tar's records for extended attributes and sparse files. tar cannot write a header without its data. */
#include "pieces.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/limits.h>
#include <sys/xattr.h>
#include <tar.h>

/* The limit of Muster's own reader. */
#define RECORDS_BYTES_MAX 1000000

static void add_attributes(struct tar_writer *writer, const char *path)
{
	static char names[XATTR_LIST_MAX];
	static char value[XATTR_SIZE_MAX];
	/* The length is asked first, because the kernel allocates a buffer as large as the caller's. */
	ssize_t length = llistxattr(path, NULL, 0);
	if (length > 0)
		length = llistxattr(path, names, sizeof names);
	require(length >= 0 || errno == ENOTSUP, "listing extended attributes");
	for (ssize_t at = 0; at < length; at += strlen(names + at) + 1) {
		char key[16 + 3 * XATTR_NAME_MAX];
		char *end = stpcpy(key, "SCHILY.xattr.");
		for (const char *letter = names + at; *letter != '\0'; letter++)
			end += sprintf(end, *letter == '%' || *letter == '=' ? "%%%02X" : "%c", *letter);
		ssize_t size = lgetxattr(path, names + at, value, sizeof value);
		require(size >= 0, "reading an extended attribute");
		tar_add_record(writer, key, value, size);
	}
}

/* GNU tar's sparse format 1.0. An empty range at the end gives the file its length. */
static void format_map(struct tar_writer *writer, Buffer *map, const struct tar_entry *entry)
{
	char line[48];
	tar_add_number(writer, "GNU.sparse.major", 1);
	tar_add_number(writer, "GNU.sparse.minor", 0);
	tar_add_record(writer, "GNU.sparse.name", entry->path, strlen(entry->path));
	tar_add_number(writer, "GNU.sparse.realsize", entry->size);
	append(map, line, sprintf(line, "%zu\n", entry->data->count + 1));
	for (size_t i = 0; i <= entry->data->count; i++) {
		struct range range = i < entry->data->count ? entry->data->items[i] : (struct range){ entry->size, 0 };
		append(map, line, sprintf(line, "%" PRId64 "\n%" PRId64 "\n", range.offset, range.length));
	}
	pad(map);
}

static char type_of(mode_t mode)
{
	switch (mode & S_IFMT) {
	case S_IFDIR: return DIRTYPE;
	case S_IFLNK: return SYMTYPE;
	case S_IFCHR: return CHRTYPE;
	case S_IFBLK: return BLKTYPE;
	case S_IFIFO: return FIFOTYPE;
	default: return REGTYPE;
	}
}

/* Appends all that precedes the entry's data. */
void format_headers(Buffer *out, const struct tar_entry *entry, const struct statx *found)
{
	static unsigned char bytes[RECORDS_BYTES_MAX + 3 * TAR_BLOCK];
	struct tar_writer writer = { .bytes = bytes, .capacity = sizeof bytes };
	char type = entry->link != NULL ? LNKTYPE : type_of(found->stx_mode);
	char text[PATH_MAX + 1];
	Buffer map = { 0 };

	snprintf(text, sizeof text, type == DIRTYPE ? "%s/" : "%s", entry->path);
	tar_set_name(&writer, type, text);
	if (type == SYMTYPE) {
		ssize_t length = readlink(entry->path, text, PATH_MAX);
		require(length >= 0, "reading a symbolic link");
		text[length] = '\0';
		tar_set_link(&writer, text);
	}
	if (type == LNKTYPE)
		tar_set_link(&writer, entry->link);
	else
		add_attributes(&writer, entry->path);
	tar_set_owner(&writer, found->stx_mode, found->stx_uid, found->stx_gid);
	tar_set_device(&writer, found->stx_rdev_major, found->stx_rdev_minor);
	tar_set_mtime(&writer, found->stx_mtime.tv_sec, found->stx_mtime.tv_nsec);
	if (entry->data != NULL)
		format_map(&writer, &map, entry);
	size_t length = tar_finish(&writer, map.count + count_data(entry, (struct range){ 0, entry->size }));
	if (length == 0)
		refuse("it has a file with more than 1 MB of extended attributes");
	append(out, bytes, length);
	append(out, map.items, map.count);
	free(map.items);
}
