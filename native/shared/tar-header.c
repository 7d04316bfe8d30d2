/* Writes pax headers. Backups depend on the exact bytes: after a change, each piece with a header is stored again. */
#include "tar-header.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <tar.h>

#define NANOSECONDS 1000000000

unsigned tar_checksum(const struct tar_header *header)
{
	const unsigned char *bytes = (const unsigned char *)header;
	unsigned sum = 0;
	for (size_t i = 0; i < TAR_BLOCK; i++)
		sum += i >= offsetof(struct tar_header, sum) && i < offsetof(struct tar_header, type) ? ' ' : bytes[i];
	return sum;
}

/* The records have a header before them, and their padding and the entry's own header after them. */
static bool has_room(const struct tar_writer *writer)
{
	return writer->record_bytes <= writer->capacity - 3 * TAR_BLOCK;
}

static void add_bytes(struct tar_writer *writer, const void *bytes, size_t length)
{
	size_t offset = TAR_BLOCK + writer->record_bytes;
	writer->record_bytes += length;
	if (has_room(writer))
		memcpy(writer->bytes + offset, bytes, length);
}

/* "LENGTH key=value\n", where the length counts its own digits. */
void tar_add_record(struct tar_writer *writer, const char *key, const void *value, size_t length)
{
	char digits[24];
	size_t rest = strlen(key) + length + 3;
	size_t guess = rest + sprintf(digits, "%zu", rest);
	size_t whole = rest + sprintf(digits, "%zu", guess);
	add_bytes(writer, digits, sprintf(digits, "%zu ", whole));
	add_bytes(writer, key, strlen(key));
	add_bytes(writer, "=", 1);
	add_bytes(writer, value, length);
	add_bytes(writer, "\n", 1);
}

void tar_add_number(struct tar_writer *writer, const char *key, int64_t value)
{
	char digits[24];
	tar_add_record(writer, key, digits, sprintf(digits, "%" PRId64, value));
}

/* Returns whether the number fits. Otherwise the field gets 0. */
static bool set_octal(char *field, size_t size, uint64_t value)
{
	bool fits = value >> 3 * (size - 1) == 0;
	for (size_t i = size - 1; i-- > 0; value >>= 3)
		field[i] = fits ? '0' + (value & 7) : '0';
	return fits;
}

static void set_text(struct tar_writer *writer, char field[100], const char *key, const char *text)
{
	size_t length = strlen(text);
	memcpy(field, text, MIN(length, 100));
	if (length > 100)
		tar_add_record(writer, key, text, length);
}

void tar_set_name(struct tar_writer *writer, char type, const char *name)
{
	writer->header.type = type;
	set_text(writer, writer->header.name, "path", name);
}

void tar_set_link(struct tar_writer *writer, const char *target)
{
	set_text(writer, writer->header.link, "linkpath", target);
}

void tar_set_owner(struct tar_writer *writer, mode_t mode, uid_t uid, gid_t gid)
{
	struct tar_header *header = &writer->header;
	set_octal(header->mode, sizeof header->mode, mode & 07777);
	if (!set_octal(header->uid, sizeof header->uid, uid))
		tar_add_number(writer, "uid", uid);
	if (!set_octal(header->gid, sizeof header->gid, gid))
		tar_add_number(writer, "gid", gid);
}

void tar_set_device(struct tar_writer *writer, unsigned major, unsigned minor)
{
	set_octal(writer->header.major, sizeof writer->header.major, major);
	set_octal(writer->header.minor, sizeof writer->header.minor, minor);
}

void tar_set_mtime(struct tar_writer *writer, int64_t seconds, unsigned nanoseconds)
{
	char text[40];
	if (set_octal(writer->header.mtime, sizeof writer->header.mtime, seconds) && nanoseconds == 0)
		return;
	/* The kernel's fraction counts up from the second before, and that of a negative decimal counts down. */
	if (seconds < 0 && nanoseconds != 0)
		sprintf(text, "-%lld.%09u", -(long long)(seconds + 1), NANOSECONDS - nanoseconds);
	else
		sprintf(text, "%lld.%09u", (long long)seconds, nanoseconds);
	tar_add_record(writer, "mtime", text, strlen(text));
}

static void write_block(unsigned char *out, struct tar_header header, uint64_t size, bool is_strict)
{
	/* From 8 GiB on, the size is binary. */
	if (!set_octal(header.size, sizeof header.size, size)) {
		for (size_t i = sizeof header.size; i-- > 0; size >>= 8)
			header.size[i] = size & 0xff;
		header.size[0] = '\x80';
	}
	memcpy(header.magic, TMAGIC, TMAGLEN);
	memcpy(header.version, TVERSION, TVERSLEN);
	unsigned sum = tar_checksum(&header);
	header.sum[7] = is_strict ? '\0' : ' ';
	set_octal(header.sum, sizeof header.sum - is_strict, sum);
	memcpy(out, &header, sizeof header);
}

size_t tar_finish(struct tar_writer *writer, uint64_t size)
{
	size_t length = 0;
	if (!has_room(writer))
		return 0;
	if (writer->record_bytes > 0) {
		size_t end = TAR_BLOCK + writer->record_bytes;
		length = roundup(end, TAR_BLOCK);
		struct tar_writer records = { .header = { .name = "PaxHeader", .type = 'x' } };
		if (writer->is_strict) {
			tar_set_owner(&records, 0, 0, 0);
			tar_set_mtime(&records, 0, 0);
		}
		write_block(writer->bytes, records.header, writer->record_bytes, writer->is_strict);
		memset(writer->bytes + end, 0, length - end);
	}
	write_block(writer->bytes + length, writer->header, size, writer->is_strict);
	return length + TAR_BLOCK;
}
