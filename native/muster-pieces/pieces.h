#ifndef PIECES_H
#define PIECES_H

#define _GNU_SOURCE
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../shared/tar-header.h"

/* A larger file is cut into windows of this size. */
#define WINDOW_BYTES ((int64_t)4 << 20)
#define FINGERPRINT_BYTES 16

#define ARRAY(type)                     \
	struct {                        \
		type *items;            \
		size_t count, capacity; \
	}
/* Appends an element, and evaluates to its address. */
#define PUSH(array) \
	((array).items = reserve((array).items, &(array).capacity, (array).count + 1, sizeof *(array).items), &(array).items[(array).count++])

struct range {
	int64_t offset, length;
};
typedef ARRAY(struct range) Ranges;
typedef ARRAY(unsigned char) Buffer;

/* How the pool tells which data has changed: see extents.c. */
enum tracking { BY_BTRFS, BY_DEVICE, BY_INODE };

struct tar_entry {
	/* Begins with a dot, as in the tarball. */
	const char *path;
	/* The first name of a file that has several. */
	const char *link;
	/* Of the content that the tarball has for this entry. */
	int64_t size;
	/* The parts that are not holes; NULL if there are no holes. */
	Ranges *data;
	bool is_device;
};

/* What one backup remembers of a piece for the next. */
struct record {
	unsigned char fingerprint[FINGERPRINT_BYTES];
	/* The piece's mtime in nanoseconds: when it was last read. restic skips a file whose mtime its parent snapshot has. */
	int64_t version;
	/* For a window of a device: a bit for each 64 KiB that are not zeros. */
	uint64_t used_blocks;
	uint64_t crc;
};

/* A part of the tarball: consecutive entries, a window of one entry, or fixed bytes. */
struct piece {
	const char *name;
	size_t first, count;
	/* The offset of the window, or -1. */
	int64_t window;
	const Buffer *bytes;
	int64_t size;
	/* The pool has reported a write to it. */
	bool is_changed;
	/* The CRC is that of its content, from this backup or an earlier one. */
	bool has_crc;
	struct record record;
};

/* A position in a piece, which can only be read from start to end. */
struct cursor {
	struct piece *piece;
	size_t loaded, taken;
	int64_t position;
	uint32_t crc;
	Buffer buffer;
};

extern struct source {
	int root;
	/* The raw disk that has the content of ./root.img, or -1. */
	int device;
	enum tracking tracking;
	ARRAY(struct tar_entry) entries;
	ARRAY(struct piece) pieces;
} source;

/* common.c */
void require(bool is_ok, const char *doing);
_Noreturn void refuse(const char *reason);
void *reserve(void *items, size_t *capacity, size_t count, size_t item_size);
char *format(const char *pattern, ...) __attribute__((format(printf, 1, 2)));
unsigned char *extend(Buffer *buffer, size_t length);
void append(Buffer *buffer, const void *bytes, size_t length);
void pad(Buffer *buffer);
bool load_file(const char *path, Buffer *buffer);
size_t find_range(const void *items, size_t count, size_t item_size, int64_t offset);
struct range clip(struct range range, struct range bounds);
void hash(const void *bytes, size_t length);
#define HASH_NUMBERS(...) hash((int64_t[]){ __VA_ARGS__ }, sizeof((int64_t[]){ __VA_ARGS__ }))
void finish_hash(unsigned char *fingerprint);

/* progress.c */
extern struct progress {
	bool is_shown;
	int64_t done, total;
} progress;
void report_progress(void);

/* walk.c */
typedef void Visitor(int directory, const char *path, const struct statx *found);
void walk(Visitor *visit);
int open_file(const char *path);
void stat_path(int directory, const char *path, struct statx *found);

/* headers.c */
void format_headers(Buffer *out, const struct tar_entry *entry, const struct statx *found);

/* extents.c */
void load_changes(const char *path);
void load_extents(int directory, const char *path, const struct statx *found);
void load_device_extents(void);
bool has_extents(struct range range);
bool hash_extents(struct range range);

/* holes.c */
Ranges *map_file(const char *path, int64_t size);
uint64_t scan_device(struct range window);
void map_device_window(struct tar_entry *entry, struct range window, uint64_t used_blocks);
const Ranges *list_data(const struct tar_entry *entry, struct range bounds);
int64_t count_data(const struct tar_entry *entry, struct range bounds);

/* state.c */
void load_state(const char *path);
void forget_state(void);
void look_up(struct piece *piece);
bool is_in_sample(const struct piece *piece);
void save_state(const char *path);

/* cut.c */
void cut_tree(const Buffer *head);
bool is_split(const struct tar_entry *entry);
struct range window_of(const struct piece *piece);

/* content.c */
void read_exactly(int file, void *bytes, struct range range);
const unsigned char *read_piece(struct cursor *cursor, size_t *length);
void prefetch_after(const struct piece *piece);
bool matches_source(struct piece *piece);

/* serve.c */
int serve_to(const char *mount_point, char **command);

/* list.c */
typedef void FingerprintVisitor(const char *key, const char *fingerprint);
void list_fingerprints(FingerprintVisitor *visitor);

/* pairs.c */
void load_source_list(const char *path);
FingerprintVisitor print_verdict, add_pair;

#endif
