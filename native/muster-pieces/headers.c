/* Writes pax headers, with GNU tar's records for extended attributes and sparse files. tar cannot write a header without its data. */
#include "pieces.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/limits.h>
#include <sys/xattr.h>
#include <tar.h>

/* The limit of Muster's own reader. */
#define RECORDS_BYTES_MAX 1000000
#define NANOSECONDS 1000000000

struct header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], sum[8], type, link[100];
	char magic[6], version[2], owner_names[64], major[8], minor[8], rest[167];
};
_Static_assert(sizeof(struct header) == TAR_BLOCK, "a header fills a block");

static Buffer records;

/* "LENGTH key=value\n", where the length counts its own digits. */
static void add_record(const char *key, const void *value, size_t length)
{
	char digits[24];
	size_t rest = strlen(key) + length + 3;
	size_t guess = rest + sprintf(digits, "%zu", rest);
	size_t whole = rest + sprintf(digits, "%zu", guess);
	append(&records, digits, sprintf(digits, "%zu ", whole));
	append(&records, key, strlen(key));
	append(&records, "=", 1);
	append(&records, value, length);
	append(&records, "\n", 1);
	if (records.count > RECORDS_BYTES_MAX)
		refuse("it has a file with more than 1 MB of extended attributes");
}

static void add_number(const char *key, int64_t value)
{
	char digits[24];
	add_record(key, digits, sprintf(digits, "%" PRId64, value));
}

/* Returns whether the number fits. Otherwise the field gets 0. */
static bool set_octal(char *field, size_t size, uint64_t value)
{
	bool fits = value >> 3 * (size - 1) == 0;
	for (size_t i = size - 1; i-- > 0; value >>= 3)
		field[i] = fits ? '0' + (value & 7) : '0';
	return fits;
}

static void set_text(char field[100], const char *key, const char *text)
{
	size_t length = strlen(text);
	memcpy(field, text, MIN(length, 100));
	if (length > 100)
		add_record(key, text, length);
}

static void set_mtime(struct header *header, struct statx_timestamp time)
{
	char text[40];
	if (set_octal(header->mtime, sizeof header->mtime, time.tv_sec) && time.tv_nsec == 0)
		return;
	/* The kernel's fraction counts up from the second before, and that of a negative decimal counts down. */
	if (time.tv_sec < 0 && time.tv_nsec != 0)
		sprintf(text, "-%lld.%09u", -(long long)(time.tv_sec + 1), NANOSECONDS - time.tv_nsec);
	else
		sprintf(text, "%lld.%09u", (long long)time.tv_sec, time.tv_nsec);
	add_record("mtime", text, strlen(text));
}

static void add_attributes(const char *path)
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
		add_record(key, value, size);
	}
}

/* GNU tar's sparse format 1.0. An empty range at the end gives the file its length. */
static void format_map(Buffer *map, const struct tar_entry *entry)
{
	char line[48];
	add_number("GNU.sparse.major", 1);
	add_number("GNU.sparse.minor", 0);
	add_record("GNU.sparse.name", entry->path, strlen(entry->path));
	add_number("GNU.sparse.realsize", entry->size);
	append(map, line, sprintf(line, "%zu\n", entry->data->count + 1));
	for (size_t i = 0; i <= entry->data->count; i++) {
		struct range range = i < entry->data->count ? entry->data->items[i] : (struct range){ entry->size, 0 };
		append(map, line, sprintf(line, "%" PRId64 "\n%" PRId64 "\n", range.offset, range.length));
	}
	pad(map);
}

static void append_header(Buffer *out, struct header header, uint64_t size)
{
	unsigned sum = 0;
	/* From 8 GiB on, the size is binary. */
	if (!set_octal(header.size, sizeof header.size, size)) {
		for (size_t i = sizeof header.size; i-- > 0; size >>= 8)
			header.size[i] = size & 0xff;
		header.size[0] = '\x80';
	}
	memcpy(header.magic, TMAGIC, TMAGLEN);
	memcpy(header.version, TVERSION, TVERSLEN);
	memset(header.sum, ' ', sizeof header.sum);
	for (size_t i = 0; i < sizeof header; i++)
		sum += ((const unsigned char *)&header)[i];
	set_octal(header.sum, sizeof header.sum, sum);
	append(out, &header, sizeof header);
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
	struct header header = { .type = entry->link != NULL ? LNKTYPE : type_of(found->stx_mode) };
	char text[PATH_MAX + 1];
	Buffer map = { 0 };

	records.count = 0;
	snprintf(text, sizeof text, header.type == DIRTYPE ? "%s/" : "%s", entry->path);
	set_text(header.name, "path", text);
	if (header.type == SYMTYPE) {
		ssize_t length = readlink(entry->path, text, PATH_MAX);
		require(length >= 0, "reading a symbolic link");
		text[length] = '\0';
		set_text(header.link, "linkpath", text);
	}
	if (header.type == LNKTYPE)
		set_text(header.link, "linkpath", entry->link);
	else
		add_attributes(entry->path);
	set_octal(header.mode, sizeof header.mode, found->stx_mode & ALLPERMS);
	if (!set_octal(header.uid, sizeof header.uid, found->stx_uid))
		add_number("uid", found->stx_uid);
	if (!set_octal(header.gid, sizeof header.gid, found->stx_gid))
		add_number("gid", found->stx_gid);
	set_octal(header.major, sizeof header.major, found->stx_rdev_major);
	set_octal(header.minor, sizeof header.minor, found->stx_rdev_minor);
	set_mtime(&header, found->stx_mtime);
	if (entry->data != NULL)
		format_map(&map, entry);
	if (records.count > 0) {
		append_header(out, (struct header){ .name = "PaxHeader", .type = 'x' }, records.count);
		append(out, records.items, records.count);
		pad(out);
	}
	append_header(out, header, map.count + count_data(entry, (struct range){ 0, entry->size }));
	append(out, map.items, map.count);
	free(map.items);
}
