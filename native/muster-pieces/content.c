/* Reads the bytes of pieces from the snapshot. */
#include "pieces.h"

#include <errno.h>
#include <zlib.h>

#define PREFETCH_BYTES (16 << 20)
/* The kernel limits each request to read ahead. */
#define ADVICE_BYTES (1 << 20)

void read_exactly(int file, void *bytes, struct range range)
{
	for (int64_t done = 0; done < range.length;) {
		errno = ENODATA;
		ssize_t length = pread(file, (char *)bytes + done, range.length - done, range.offset + done);
		require(length > 0, "reading a file");
		done += length;
	}
}

/* Returns the part of the entry's content that is in this piece. */
static struct range content_in(const struct piece *piece, const struct tar_entry *entry)
{
	return piece->window >= 0 ? window_of(piece) : (struct range){ 0, is_split(entry) ? 0 : entry->size };
}

static int open_entry(const struct tar_entry *entry)
{
	return entry->is_device ? dup(source.device) : open_file(entry->path);
}

static void load_entry(Buffer *out, const struct piece *piece, const struct tar_entry *entry)
{
	struct range bounds = content_in(piece, entry);
	if (piece->window < 0) {
		struct statx found;
		stat_path(source.root, entry->path, &found);
		format_headers(out, entry, &found);
	}
	if (bounds.length == 0)
		return;
	int file = open_entry(entry);
	const Ranges *data = list_data(entry, bounds);
	/* The kernel would read ahead into windows that have not changed. */
	if (piece->window >= 0)
		posix_fadvise(file, 0, 0, POSIX_FADV_RANDOM);
	for (size_t i = 0; i < data->count; i++)
		read_exactly(file, extend(out, data->items[i].length), data->items[i]);
	/* Leaves the page cache to the instances. */
	if (piece->window >= 0)
		posix_fadvise(file, bounds.offset, bounds.length, POSIX_FADV_DONTNEED);
	close(file);
	pad(out);
}

/* Returns the next bytes: at most `length`, which gets their number. That is 0 only at the end. */
const unsigned char *read_piece(struct cursor *cursor, size_t *length)
{
	const struct piece *piece = cursor->piece;
	Buffer *buffer = &cursor->buffer;
	if (cursor->taken == buffer->count) {
		cursor->taken = 0;
		buffer->count = 0;
		for (; cursor->loaded < piece->count && buffer->count < *length; cursor->loaded++) {
			if (piece->bytes != NULL)
				append(buffer, piece->bytes->items, piece->bytes->count);
			else
				load_entry(buffer, piece, &source.entries.items[piece->first + cursor->loaded]);
		}
	}
	*length = MIN(*length, buffer->count - cursor->taken);
	if (*length == 0)
		return NULL;
	const unsigned char *bytes = buffer->items + cursor->taken;
	cursor->crc = crc32(cursor->crc, bytes, *length);
	cursor->taken += *length;
	cursor->position += *length;
	return bytes;
}

static void prefetch(const struct piece *piece)
{
	for (size_t i = 0; i < piece->count && piece->bytes == NULL; i++) {
		const struct tar_entry *entry = &source.entries.items[piece->first + i];
		struct range bounds = content_in(piece, entry);
		if (bounds.length == 0 || piece->size == 0)
			continue;
		int file = open_entry(entry);
		for (int64_t at = 0; at < bounds.length; at += ADVICE_BYTES)
			posix_fadvise(file, bounds.offset + at, MIN(ADVICE_BYTES, bounds.length - at), POSIX_FADV_WILLNEED);
		close(file);
	}
}

/* Keeps the disk busy with the next changed pieces, because requests are served one at a time. */
void prefetch_after(const struct piece *piece)
{
	static size_t next;
	static int64_t requested;
	for (next = MAX(next, (size_t)(piece - source.pieces.items)); next < source.pieces.count; next++) {
		if (requested > progress.done + PREFETCH_BYTES)
			return;
		if (source.pieces.items[next].has_crc)
			continue;
		prefetch(&source.pieces.items[next]);
		requested += source.pieces.items[next].size;
	}
}

bool matches_source(struct piece *piece)
{
	struct cursor cursor = { .piece = piece };
	if (piece->window >= 0 && source.entries.items[piece->first].is_device && scan_device(window_of(piece)) != piece->record.used_blocks)
		return false;
	prefetch(piece);
	for (size_t length = 1; length > 0; report_progress()) {
		length = WINDOW_BYTES;
		read_piece(&cursor, &length);
	}
	free(cursor.buffer.items);
	return cursor.crc == piece->record.crc;
}
