/* The pieces of the last backup, or the pairs of a replica. The file is a cache: if it is missing or damaged, everything is read. */
#include "pieces.h"

#include <time.h>
#include <zlib.h>

/* Raise it whenever the same fingerprint would stand for other bytes. */
#define FORMAT 1
/* Each piece is compared with the source once in so many runs. */
#define SAMPLE_RUNS 50

/* The records follow, sorted by their fingerprints. */
struct preamble {
	uint64_t format, runs, crc;
};

static const struct record *known;
static size_t known_count;
static uint64_t runs;
static int64_t this_version;

static int compare_records(const void *a, const void *b)
{
	return memcmp(a, b, FINGERPRINT_BYTES);
}

void load_state(const char *path)
{
	static Buffer file;
	struct preamble preamble;
	struct timespec now;
	clock_gettime(CLOCK_REALTIME, &now);
	this_version = now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
	if (!load_file(path, &file) || file.count < sizeof preamble)
		return;
	memcpy(&preamble, file.items, sizeof preamble);
	size_t length = file.count - sizeof preamble;
	if (preamble.format != FORMAT || preamble.crc != crc32_z(0, file.items + sizeof preamble, length))
		return;
	runs = preamble.runs;
	known = (const struct record *)(file.items + sizeof preamble);
	known_count = length / sizeof *known;
}

void forget_state(void)
{
	known_count = 0;
}

/* Completes the record of a piece that has its fingerprint. */
void look_up(struct piece *piece)
{
	bool may_be_known = !piece->is_changed && known_count > 0;
	const struct record *found = may_be_known ? bsearch(&piece->record, known, known_count, sizeof *known, compare_records) : NULL;
	piece->has_crc = found != NULL;
	if (found != NULL)
		piece->record = *found;
	else
		piece->record.version = this_version;
}

bool is_in_sample(const struct piece *piece)
{
	uint32_t number;
	memcpy(&number, piece->record.fingerprint, sizeof number);
	return (number + runs) % SAMPLE_RUNS == 0;
}

void save_state(const char *path)
{
	ARRAY(struct record) records = { 0 };
	for (size_t i = 0; i < source.pieces.count; i++)
		*PUSH(records) = source.pieces.items[i].record;
	require(records.items != NULL, "saving the list of pieces");
	qsort(records.items, records.count, sizeof *records.items, compare_records);
	size_t length = records.count * sizeof *records.items;
	struct preamble preamble = { FORMAT, runs + 1, crc32_z(0, (const unsigned char *)records.items, length) };
	FILE *file = fopen(path, "w");
	require(file != NULL && fwrite(&preamble, sizeof preamble, 1, file) == 1 && fwrite(records.items, length, 1, file) == 1 &&
			fclose(file) == 0,
		"saving the list of pieces");
	free(records.items);
}
