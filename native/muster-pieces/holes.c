/* Finds the parts of files and raw disks that the tarball has to store. */
#include "pieces.h"

#include <errno.h>

#define BLOCK_BYTES (WINDOW_BYTES / 64)
/* Muster's reader accepts four million. */
#define RANGES_MAX 3900000

static void add_range(Ranges *ranges, struct range range)
{
	struct range *last = ranges->count == 0 ? NULL : &ranges->items[ranges->count - 1];
	if (last != NULL && last->offset + last->length >= range.offset)
		last->length = range.offset + range.length - last->offset;
	else if (ranges->count == RANGES_MAX)
		refuse("it has a file with millions of holes");
	else
		*PUSH(*ranges) = range;
}

/* Returns NULL for a file without holes. */
Ranges *map_file(const char *path, int64_t size)
{
	int file = open_file(path);
	Ranges *data = NULL;
	if (lseek(file, 0, SEEK_HOLE) < size)
		require((data = calloc(1, sizeof *data)) != NULL, "allocating memory");
	for (int64_t end = 0; data != NULL && end < size; report_progress()) {
		int64_t start = lseek(file, end, SEEK_DATA);
		if (start < 0 && errno == ENXIO)
			break;
		require(start >= 0 && (end = lseek(file, start, SEEK_HOLE)) > start, "looking for holes");
		/* GNU tar reads each range in whole blocks. */
		start -= start % TAR_BLOCK;
		end = MIN(size, roundup(end, TAR_BLOCK));
		add_range(data, (struct range){ start, end - start });
	}
	close(file);
	return data;
}

/* A device cannot report holes, so it is read. See `record.used_blocks`. */
uint64_t scan_device(struct range window)
{
	static unsigned char bytes[WINDOW_BYTES];
	static unsigned char zeros[BLOCK_BYTES];
	uint64_t used = 0;
	read_exactly(source.device, bytes, window);
	for (int64_t at = 0; at < window.length; at += BLOCK_BYTES)
		if (memcmp(bytes + at, zeros, MIN(BLOCK_BYTES, window.length - at)) != 0)
			used |= (uint64_t)1 << at / BLOCK_BYTES;
	return used;
}

/* On a large disk, short runs of zeros count as data, so that the number of ranges is bounded. */
void map_device_window(struct tar_entry *entry, struct range window, uint64_t used_blocks)
{
	int64_t end = -1;
	for (int64_t start = window.offset; used_blocks != 0; start += BLOCK_BYTES, used_blocks >>= 1) {
		if ((used_blocks & 1) == 0)
			continue;
		int64_t from = end >= 0 && start - end <= entry->size >> 20 ? end : start;
		end = MIN(start + BLOCK_BYTES, entry->size);
		add_range(entry->data, (struct range){ from, end - from });
	}
}

/* The result is valid until the next call. */
const Ranges *list_data(const struct tar_entry *entry, struct range bounds)
{
	static Ranges parts;
	const Ranges whole = { .items = &(struct range){ 0, entry->size }, .count = 1 };
	const Ranges *data = entry->data != NULL ? entry->data : &whole;
	parts.count = 0;
	for (size_t i = find_range(data->items, data->count, sizeof *data->items, bounds.offset); i < data->count; i++) {
		struct range part = clip(data->items[i], bounds);
		if (part.length <= 0)
			break;
		*PUSH(parts) = part;
	}
	return &parts;
}

int64_t count_data(const struct tar_entry *entry, struct range bounds)
{
	const Ranges *parts = list_data(entry, bounds);
	int64_t bytes = 0;
	for (size_t i = 0; i < parts->count; i++)
		bytes += parts->items[i].length;
	return bytes;
}
