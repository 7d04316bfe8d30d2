/*
 * Finds what a replica still has in common with its source. A pair is the source's fingerprint and the replica's, for the same
 * content. Pairs are recorded, looked up and sampled like the pieces of a backup: see state.c.
 *
 * The source's list is not trusted. It only ever decides whether a file of the replica is compared.
 */
#include "pieces.h"

/* Whatever the source lists beyond this is compared. */
#define SOURCE_LINES_MAX (4 << 20)
#define LINE_BYTES_MAX 11000

struct source_line {
	unsigned char key[FINGERPRINT_BYTES], whole[FINGERPRINT_BYTES];
};

static ARRAY(struct source_line) lines;

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, FINGERPRINT_BYTES);
}

void load_source_list(const char *path)
{
	static char text[LINE_BYTES_MAX];
	FILE *file = fopen(path, "re");
	require(file != NULL, "opening the source's list");
	while (lines.count < SOURCE_LINES_MAX && fgets(text, sizeof text, file) != NULL) {
		size_t key_length = strcspn(text, " ");
		/* A space, the digits and a newline. */
		if (strlen(text + key_length) != 2 * FINGERPRINT_BYTES + 2)
			continue;
		struct source_line *line = PUSH(lines);
		hash(text, key_length);
		finish_hash(line->key);
		hash(text, strlen(text));
		finish_hash(line->whole);
	}
	fclose(file);
	if (lines.count > 0)
		qsort(lines.items, lines.count, sizeof *lines.items, compare_keys);
}

/* Returns false if the source has not listed the key. */
static bool identify_pair(struct piece *pair, const char *key, const char *fingerprint)
{
	unsigned char wanted[FINGERPRINT_BYTES];
	hash(key, strlen(key));
	finish_hash(wanted);
	const struct source_line *line = lines.count == 0 ? NULL : bsearch(wanted, lines.items, lines.count, sizeof *line, compare_keys);
	if (line == NULL)
		return false;
	hash(line->whole, sizeof line->whole);
	hash(fingerprint, strlen(fingerprint));
	finish_hash(pair->record.fingerprint);
	look_up(pair);
	return true;
}

/* The key follows a tab if it needs no comparison. */
void print_verdict(const char *key, const char *fingerprint)
{
	struct piece pair = { 0 };
	bool is_skipped = identify_pair(&pair, key, fingerprint) && pair.has_crc && !is_in_sample(&pair);
	printf("%s%s\n", is_skipped ? "\t" : "", key);
}

void add_pair(const char *key, const char *fingerprint)
{
	struct piece pair = { 0 };
	if (identify_pair(&pair, key, fingerprint))
		*PUSH(source.pieces) = pair;
}
