/*
 * Identifies a file's data by where it is stored, so that no timestamp has to be trusted.
 *
 * btrfs never overwrites an extent that a snapshot has seen, even without copy-on-write and after that snapshot is gone. So
 * its address and generation identify its content. Other pools supply lines of "OBJECT OFFSET LENGTH VERSION". The object is an
 * inode, or 0 for the device. The version identifies the range's content; -1 means that it was written since the last backup.
 */
#include "pieces.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <linux/btrfs.h>
#include <linux/btrfs_tree.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <zlib.h>

#define WRITTEN (-1)
#define EVERYTHING ((struct range){ 0, INT64_MAX })
#define SEARCH_BYTES (256 << 10)
#define BTRFS_ITEM_MAX (64 << 10)
#define FIEMAP_COUNT 512

struct extent {
	struct range range;
	/* Added to an offset in the file, it gives the offset in the object or in btrfs' extent. */
	int64_t shift;
	int64_t address, generation, kind;
};

struct change {
	struct range range;
	int64_t object, version;
};

static ARRAY(struct change) changes;

/* The file that was last loaded. */
static struct {
	int64_t object, identity[3];
	bool is_untracked;
	ARRAY(struct extent) extents;
} file;

static int compare_changes(const void *first, const void *second)
{
	const struct change *a = first;
	const struct change *b = second;
	if (a->object != b->object)
		return a->object < b->object ? -1 : 1;
	return (a->range.offset > b->range.offset) - (a->range.offset < b->range.offset);
}

void load_changes(const char *path)
{
	struct change next;
	int fields;
	size_t last = 0;
	FILE *input = fopen(path, "r");
	require(input != NULL, "opening the list of changes");
	while ((fields = fscanf(input, "%" SCNd64 "%" SCNd64 "%" SCNd64 "%" SCNd64, &next.object, &next.range.offset, &next.range.length,
				&next.version)) == 4) {
		if (next.range.length > 0)
			*PUSH(changes) = next;
		report_progress();
	}
	if (fields != EOF || ferror(input))
		refuse("the pool's list of changes cannot be read");
	fclose(input);
	if (changes.count == 0)
		return;
	qsort(changes.items, changes.count, sizeof *changes.items, compare_changes);
	/* ZFS reports a range as freed, and then parts of it as written. */
	for (size_t i = 1; i < changes.count; i++) {
		struct change *kept = &changes.items[last];
		next = changes.items[i];
		if (next.object == kept->object && clip(next.range, kept->range).length > 0) {
			kept->range.length = MAX(kept->range.length, next.range.offset - kept->range.offset + next.range.length);
			kept->version = WRITTEN;
		} else {
			changes.items[++last] = next;
		}
	}
	changes.count = last + 1;
}

/* Returns the index of the first change of this object or a later one. */
static size_t find_object(int64_t object)
{
	size_t low = 0;
	for (size_t high = changes.count; low < high;) {
		size_t middle = low + (high - low) / 2;
		if (changes.items[middle].object < object)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool hash_changes(struct range bounds)
{
	bool is_written = false;
	size_t start = find_object(file.object);
	size_t end = find_object(file.object + 1);
	if (start == end)
		return false;
	for (size_t i = start + find_range(changes.items + start, end - start, sizeof *changes.items, bounds.offset); i < end; i++) {
		struct range part = clip(changes.items[i].range, bounds);
		if (part.length <= 0)
			break;
		if (changes.items[i].version == WRITTEN)
			is_written = true;
		else
			HASH_NUMBERS(part.offset, part.length, changes.items[i].version);
	}
	return is_written;
}

static void add_btrfs_extent(const struct btrfs_ioctl_search_header *header, const unsigned char *bytes)
{
	struct btrfs_file_extent_item item = { 0 };
	memcpy(&item, bytes, MIN(header->len, sizeof item));
	struct extent extent = { .range.offset = header->offset, .generation = le64toh(item.generation), .kind = item.type };
	if (item.type == BTRFS_FILE_EXTENT_INLINE) {
		/* The item holds the data itself. */
		extent.range.length = le64toh(item.ram_bytes);
		extent.address = crc32(0, bytes, header->len);
	} else if (item.disk_bytenr != 0) {
		extent.range.length = le64toh(item.num_bytes);
		extent.address = le64toh(item.disk_bytenr);
		extent.shift = le64toh(item.offset) - header->offset;
	}
	if (extent.range.length > 0)
		*PUSH(file.extents) = extent;
}

/* FIEMAP has no generations, and btrfs reuses addresses. */
static void search_btrfs(int directory, uint64_t inode)
{
	static struct btrfs_ioctl_search_args_v2 *search;
	if (search == NULL)
		require((search = malloc(sizeof *search + SEARCH_BYTES)) != NULL, "allocating memory");
	search->key = (struct btrfs_ioctl_search_key){
		.min_objectid = inode,
		.max_objectid = inode,
		.min_type = BTRFS_EXTENT_DATA_KEY,
		.max_type = BTRFS_EXTENT_DATA_KEY,
		.max_offset = UINT64_MAX,
		.max_transid = UINT64_MAX,
	};
	for (size_t used = SEARCH_BYTES; SEARCH_BYTES - used < BTRFS_ITEM_MAX; report_progress()) {
		search->key.nr_items = UINT32_MAX;
		search->buf_size = SEARCH_BYTES;
		if (ioctl(directory, BTRFS_IOC_TREE_SEARCH_V2, search) < 0)
			refuse("btrfs does not list the extents of its files");
		used = 0;
		for (uint32_t i = 0; i < search->key.nr_items; i++) {
			struct btrfs_ioctl_search_header header;
			const unsigned char *bytes = (const unsigned char *)search->buf + used;
			memcpy(&header, bytes, sizeof header);
			add_btrfs_extent(&header, bytes + sizeof header);
			used += sizeof header + header.len;
			search->key.min_offset = header.offset + 1;
		}
	}
}

static void map_to_device(const char *path)
{
	static struct fiemap *map;
	int opened = open_file(path);
	if (map == NULL)
		require((map = malloc(sizeof *map + FIEMAP_COUNT * sizeof *map->fm_extents)) != NULL, "allocating memory");
	*map = (struct fiemap){ .fm_length = FIEMAP_MAX_OFFSET, .fm_extent_count = FIEMAP_COUNT };
	do {
		if (ioctl(opened, FS_IOC_FIEMAP, map) < 0)
			refuse("its file system does not list the extents of its files");
		for (uint32_t i = 0; i < map->fm_mapped_extents; i++) {
			const struct fiemap_extent *found = &map->fm_extents[i];
			uint32_t flags = found->fe_flags & ~(FIEMAP_EXTENT_LAST | FIEMAP_EXTENT_MERGED);
			file.is_untracked |= (flags & ~FIEMAP_EXTENT_UNWRITTEN) != 0;
			*PUSH(file.extents) = (struct extent){
				.range = { found->fe_logical, found->fe_length },
				.shift = found->fe_physical - found->fe_logical,
				.kind = flags,
			};
			map->fm_start = found->fe_logical + found->fe_length;
		}
		report_progress();
	} while (map->fm_mapped_extents == FIEMAP_COUNT);
	close(opened);
}

void load_extents(int directory, const char *path, const struct statx *found)
{
	file.extents.count = 0;
	file.object = source.tracking == BY_INODE ? found->stx_ino : 0;
	/* Two file systems may use the same addresses, but they do not create a file in the same nanosecond. */
	memcpy(file.identity, (int64_t[]){ found->stx_ino, found->stx_btime.tv_sec, found->stx_btime.tv_nsec }, sizeof file.identity);
	/* Beside a raw disk, the list of changes is about that disk. */
	file.is_untracked = source.device >= 0;
	if (file.is_untracked || source.tracking == BY_INODE)
		*PUSH(file.extents) = (struct extent){ .range = EVERYTHING };
	else if (source.tracking == BY_BTRFS)
		search_btrfs(directory, found->stx_ino);
	else
		map_to_device(path);
}

void load_device_extents(void)
{
	free(file.extents.items);
	memset(&file, 0, sizeof file);
	*PUSH(file.extents) = (struct extent){ .range = EVERYTHING };
}

static size_t find_extent(int64_t offset)
{
	return find_range(file.extents.items, file.extents.count, sizeof *file.extents.items, offset);
}

bool has_extents(struct range bounds)
{
	size_t first = find_extent(bounds.offset);
	return first < file.extents.count && clip(file.extents.items[first].range, bounds).length > 0;
}

/* Adds a part of the loaded file to the hash. Returns true if it must be read even though the hash is known. */
bool hash_extents(struct range bounds)
{
	bool is_written = file.is_untracked;
	hash(file.identity, sizeof file.identity);
	HASH_NUMBERS(bounds.offset, bounds.length);
	for (size_t i = find_extent(bounds.offset); i < file.extents.count; i++) {
		const struct extent *extent = &file.extents.items[i];
		struct range part = clip(extent->range, bounds);
		if (part.length <= 0)
			break;
		HASH_NUMBERS(part.offset, part.length, extent->shift, extent->address, extent->generation, extent->kind);
		is_written |= hash_changes((struct range){ part.offset + extent->shift, part.length });
	}
	return is_written;
}
