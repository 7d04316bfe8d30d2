/*
 * Computes a fingerprint of each regular file, with the key "PATH:0:0", and of the ranges of a large one, with "PATH:OFFSET:LENGTH".
 * On one host, the same fingerprint means the same content. Paths are percent-encoded.
 */
#include "pieces.h"

#include <ctype.h>
#include <inttypes.h>

/* Each changed file of this size costs a request of its own. */
#define LARGE_BYTES (8 << 20)
/* A multiple of the block size of muster-blocks. */
#define RANGE_BYTES_MIN (256 << 10)
#define RANGES_MAX 65536

static FingerprintVisitor *visit;

static void add_line(const char *path, struct range shown, struct range hashed)
{
	static Buffer key;
	char text[48];
	uint64_t fingerprint[FINGERPRINT_BYTES / 8];
	hash_extents(hashed);
	finish_hash((unsigned char *)fingerprint);
	key.count = 0;
	for (const unsigned char *letter = (const unsigned char *)path + strlen("./"); *letter != '\0'; letter++)
		append(&key, text, sprintf(text, isalnum(*letter) || strchr("/._-", *letter) != NULL ? "%c" : "%%%02X", *letter));
	append(&key, text, sprintf(text, ":%" PRId64 ":%" PRId64, shown.offset, shown.length) + 1);
	sprintf(text, "%016" PRIx64 "%016" PRIx64, fingerprint[0], fingerprint[1]);
	visit((const char *)key.items, text);
}

static void list_entry(int directory, const char *path, const struct statx *found)
{
	struct range whole = { 0, found->stx_size };
	struct range range = { 0, RANGE_BYTES_MIN };
	if (!S_ISREG(found->stx_mode))
		return;
	load_extents(directory, path, found);
	HASH_NUMBERS(found->stx_ctime.tv_sec, found->stx_ctime.tv_nsec);
	add_line(path, (struct range){ 0, 0 }, whole);
	/* A file with several names cannot be updated in place, because they may no longer belong together. */
	if (whole.length < LARGE_BYTES || found->stx_nlink > 1)
		return;
	while (whole.length / range.length > RANGES_MAX)
		range.length *= 2;
	for (; range.offset < whole.length; range.offset += range.length)
		if (has_extents(range))
			add_line(path, range, clip(range, whole));
}

void list_fingerprints(FingerprintVisitor *visitor)
{
	visit = visitor;
	walk(list_entry);
}
