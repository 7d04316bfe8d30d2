#ifndef TAR_HEADER_H
#define TAR_HEADER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define TAR_BLOCK 512

struct tar_header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], sum[8], type, link[100];
	char magic[6], version[2], owner_names[64], major[8], minor[8], prefix[155], rest[12];
};
_Static_assert(sizeof(struct tar_header) == TAR_BLOCK, "a header fills a block");

/*
 * Builds the headers of one entry. Pax records appear in the order of the calls. Start with zeros, except for `bytes` and
 * `capacity`, which must be at least three blocks.
 */
struct tar_writer {
	unsigned char *bytes;
	size_t capacity, record_bytes;
	struct tar_header header;
	/* The form that `checkPulledTree` of every release requires: a checksum of six digits, and no empty number. */
	bool is_strict;
};

unsigned tar_checksum(const struct tar_header *header);
void tar_add_record(struct tar_writer *writer, const char *key, const void *value, size_t length);
void tar_add_number(struct tar_writer *writer, const char *key, int64_t value);
void tar_set_name(struct tar_writer *writer, char type, const char *name);
void tar_set_link(struct tar_writer *writer, const char *target);
void tar_set_owner(struct tar_writer *writer, mode_t mode, uid_t uid, gid_t gid);
void tar_set_device(struct tar_writer *writer, unsigned major, unsigned minor);
void tar_set_mtime(struct tar_writer *writer, int64_t seconds, unsigned nanoseconds);
/* Returns the length of the headers in `bytes`, or 0 if the records did not fit. */
size_t tar_finish(struct tar_writer *writer, uint64_t size);

#endif
