/*
 * Prints "PATH:0:0 FINGERPRINT" for each regular file, and "PATH:OFFSET:LENGTH FINGERPRINT" for the ranges of a large one. On one
 * host, the same fingerprint means the same content. Paths are percent-encoded.
 */
#include "pieces.h"

#include <ctype.h>
#include <inttypes.h>

/* Each changed file of this size costs a request of its own. */
#define LARGE_BYTES (8 << 20)
/* A multiple of the block size of muster-blocks. */
#define RANGE_BYTES_MIN (256 << 10)
#define RANGES_MAX 65536

static void print_line(const char *path, struct range shown, struct range hashed)
{
	uint64_t fingerprint[FINGERPRINT_BYTES / 8];
	hash_extents(hashed);
	finish_hash((unsigned char *)fingerprint);
	for (const unsigned char *letter = (const unsigned char *)path + strlen("./"); *letter != '\0'; letter++) {
		if (isalnum(*letter) || strchr("/._-", *letter) != NULL)
			putchar(*letter);
		else
			printf("%%%02X", *letter);
	}
	printf(":%" PRId64 ":%" PRId64 " %016" PRIx64 "%016" PRIx64 "\n", shown.offset, shown.length, fingerprint[0], fingerprint[1]);
}

static void list_entry(int directory, const char *path, const struct statx *found)
{
	struct range whole = { 0, found->stx_size };
	struct range range = { 0, RANGE_BYTES_MIN };
	if (!S_ISREG(found->stx_mode))
		return;
	load_extents(directory, path, found);
	HASH_NUMBERS(found->stx_ctime.tv_sec, found->stx_ctime.tv_nsec);
	print_line(path, (struct range){ 0, 0 }, whole);
	/* A file with several names cannot be updated in place, because they may no longer belong together. */
	if (whole.length < LARGE_BYTES || found->stx_nlink > 1)
		return;
	while (whole.length / range.length > RANGES_MAX)
		range.length *= 2;
	for (; range.offset < whole.length; range.offset += range.length)
		if (has_extents(range))
			print_line(path, range, clip(range, whole));
}

void list_fingerprints(void)
{
	walk(list_entry);
}
