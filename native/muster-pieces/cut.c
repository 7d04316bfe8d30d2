/*
 * Cuts the tarball into pieces, and computes their fingerprints. A piece is named after the file with which it begins, and
 * whether one begins there depends only on that file and the one before it. So a change leaves the other pieces as they are.
 *
 *   0-head                            the caller's bytes
 *   1-start                           the first entries
 *   2-files/PATH                      the entries from this file on
 *   2-files/PATH/0-header             for a large file: its header,
 *   2-files/PATH/1-data-NNNNNN/NN     its windows,
 *   2-files/PATH/2-next               and the entries after it
 *   3-end                             the end marker
 */
#include "pieces.h"

#include <inttypes.h>
#include <search.h>
#include <zlib.h>

/* Smaller pieces would read less around a change, but each is a file for restic. */
#define AVERAGE_BYTES (48 << 10)
#define HEADERS_BYTES (3 * TAR_BLOCK)

struct link {
	uint64_t key[3];
	const char *path;
};

static void *links;
/* The piece that gets the next entry. */
static struct piece current;
static int64_t last_size;

bool is_split(const struct tar_entry *entry)
{
	return entry->size > WINDOW_BYTES || entry->is_device;
}

struct range window_of(const struct piece *piece)
{
	return (struct range){ piece->window, MIN(WINDOW_BYTES, source.entries.items[piece->first].size - piece->window) };
}

static void identify(struct piece *piece)
{
	hash(piece->name, strlen(piece->name));
	finish_hash(piece->record.fingerprint);
	look_up(piece);
}

static void begin_piece(const char *name, size_t first)
{
	current = (struct piece){ .name = name, .first = first, .window = -1 };
}

static void end_piece(void)
{
	identify(&current);
	*PUSH(source.pieces) = current;
}

static void add_bytes(const char *name, const Buffer *bytes)
{
	current = (struct piece){ .name = name, .count = 1, .window = -1, .bytes = bytes, .size = bytes->count };
	hash(bytes->items, bytes->count);
	end_piece();
}

static void add_headers(const struct tar_entry *entry, const struct statx *found)
{
	static Buffer headers;
	headers.count = 0;
	format_headers(&headers, entry, found);
	hash(entry->path, strlen(entry->path) + 1);
	HASH_NUMBERS(headers.count, crc32_z(0, headers.items, headers.count), found->stx_ino, found->stx_ctime.tv_sec, found->stx_ctime.tv_nsec);
	/* The map of a raw disk changes without its ctime. */
	current.is_changed |= entry->is_device;
	current.size += headers.count;
	current.count++;
}

static void add_window(struct tar_entry *entry, int64_t offset)
{
	int64_t number = offset / WINDOW_BYTES;
	struct piece piece = {
		.name = format("2-files%s/1-data-%06" PRIx64 "/%02" PRIx64, entry->path + 1, number >> 8, number & 0xff),
		.first = entry - source.entries.items,
		.count = 1,
		.window = offset,
	};
	struct range window = window_of(&piece);
	piece.is_changed = hash_extents(window);
	if (entry->is_device) {
		HASH_NUMBERS(entry->size);
		identify(&piece);
		if (!piece.has_crc)
			piece.record.used_blocks = scan_device(window);
		map_device_window(entry, window, piece.record.used_blocks);
	} else {
		const Ranges *data = list_data(entry, window);
		hash(data->items, data->count * sizeof *data->items);
		identify(&piece);
	}
	piece.size = count_data(entry, window);
	piece.size = roundup(piece.size, TAR_BLOCK);
	*PUSH(source.pieces) = piece;
}

static void add_split_file(struct tar_entry *entry, const struct statx *found)
{
	size_t index = entry - source.entries.items;
	end_piece();
	/* The header is filled in last, because it has the map of all windows. */
	size_t header = source.pieces.count;
	*PUSH(source.pieces) = (struct piece){ 0 };
	for (int64_t offset = 0; offset < entry->size; offset += WINDOW_BYTES, report_progress())
		if (entry->is_device || count_data(entry, (struct range){ offset, WINDOW_BYTES }) > 0)
			add_window(entry, offset);
	begin_piece(format("2-files%s/0-header", entry->path + 1), index);
	add_headers(entry, found);
	identify(&current);
	source.pieces.items[header] = current;
	begin_piece(format("2-files%s/2-next", entry->path + 1), index + 1);
}

static void add_whole_entry(const struct tar_entry *entry, const struct statx *found)
{
	struct range whole = { 0, entry->size };
	int64_t lot = crc32(0, (const unsigned char *)entry->path, strlen(entry->path)) % AVERAGE_BYTES;
	/* The name of a directory is needed for the pieces below it. */
	if (!S_ISDIR(found->stx_mode) && (lot < HEADERS_BYTES + entry->size || last_size >= AVERAGE_BYTES)) {
		end_piece();
		begin_piece(format("2-files%s", entry->path + 1), entry - source.entries.items);
	}
	add_headers(entry, found);
	if (entry->size > 0)
		current.is_changed |= hash_extents(whole);
	int64_t data_bytes = count_data(entry, whole);
	current.size += roundup(data_bytes, TAR_BLOCK);
}

static int compare_links(const void *a, const void *b)
{
	return memcmp(a, b, sizeof((struct link *)0)->key);
}

/* Returns NULL for the first name of a file. */
static const char *find_link(const char *path, const struct statx *found)
{
	if (found->stx_nlink < 2 || S_ISDIR(found->stx_mode))
		return NULL;
	struct link *link = malloc(sizeof *link);
	require(link != NULL, "allocating memory");
	*link = (struct link){ { found->stx_dev_major, found->stx_dev_minor, found->stx_ino }, path };
	struct link **first = tsearch(link, &links, compare_links);
	require(first != NULL, "allocating memory");
	if (*first == link)
		return NULL;
	free(link);
	return (*first)->path;
}

static void add_entry(int directory, const char *path, const struct statx *found)
{
	if (S_ISSOCK(found->stx_mode))
		return;
	if (found->stx_attributes & (STATX_ATTR_IMMUTABLE | STATX_ATTR_APPEND))
		refuse("it has an immutable or append-only file");
	struct tar_entry *entry = PUSH(source.entries);
	*entry = (struct tar_entry){ .path = format("%s", path) };
	entry->link = find_link(entry->path, found);
	bool has_content = S_ISREG(found->stx_mode) && entry->link == NULL;
	if (has_content && source.device >= 0 && strcmp(path, "./root.img") == 0) {
		entry->is_device = true;
		entry->size = lseek(source.device, 0, SEEK_END);
		require(entry->size >= 0 && (entry->data = calloc(1, sizeof *entry->data)) != NULL, "measuring the raw disk");
		load_device_extents();
	} else if (has_content && found->stx_size > 0) {
		entry->size = found->stx_size;
		if (found->stx_blocks * 512 < found->stx_size)
			entry->data = map_file(path, entry->size);
		load_extents(directory, path, found);
	}
	if (is_split(entry))
		add_split_file(entry, found);
	else
		add_whole_entry(entry, found);
	if (!S_ISDIR(found->stx_mode))
		last_size = entry->size;
}

static void require_device_entry(void)
{
	for (size_t i = 0; i < source.entries.count; i++)
		if (source.entries.items[i].is_device)
			return;
	refuse("the file that stands in for its raw disk is missing");
}

void cut_tree(const Buffer *head)
{
	static unsigned char zeros[2 * TAR_BLOCK];
	static const Buffer end_marker = { .items = zeros, .count = sizeof zeros };
	source.entries.count = 0;
	source.pieces.count = 0;
	last_size = 0;
	add_bytes("0-head", head);
	begin_piece("1-start", 0);
	walk(add_entry);
	end_piece();
	add_bytes("3-end", &end_marker);
	tdestroy(links, free);
	links = NULL;
	if (source.device >= 0)
		require_device_entry();
}
