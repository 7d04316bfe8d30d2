/*
 * muster-blocks: synchronizes a sparse file with another, without reading holes. Each side's output is the other's input.
 *
 *   muster-blocks receive FOLDER NAME OWNER [DEVICE blank|used]
 *       Sends the digest of each block of the file, and writes the blocks that differ. Creates the file and directory for OWNER.
 *   muster-blocks update FOLDER NAME
 *       Like receive, for an existing file. The input begins with lines of "START END" and an empty line: the ranges, in
 *       ascending order, that neither side reads.
 *   muster-blocks send FOLDER NAME [DEVICE]
 *       Sends the blocks that differ, and then the size and the modification time of the file.
 *   muster-blocks map DEVICE
 *       Prints the size, and then a line with the offset and the length of each extent that is not zeros.
 *   muster-blocks read DEVICE | FOLDER NAME
 *       Writes the bytes of the extents that are listed on standard input.
 *   muster-blocks write FOLDER NAME "SIZE OWNER GROUP MODE MTIME" [DEVICE]
 *       Fills a new file or a blank device. The input has a line of "OFFSET LENGTH" before the bytes of each extent.
 *
 * Both sides run as the host's root in a tenant's directory, so they open only a regular file with a single hard link.
 * NAME is a percent-encoded path, which may have no symbolic link.
 * With DEVICE, the data is on the device, and the file holds only the size and the time. A device cannot report holes, so
 * all of it is read. The exit code is 3 if the device is too small.
 */
#define _GNU_SOURCE
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <openssl/sha.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define BLOCK_BYTES 65536
#define PAGE_BYTES 4096
#define SILENT_BLOCKS_MAX 256
#define EXTENTS_MAX (1 << 20)
#define SKIPS_MAX (1 << 17)
#define WRITEBACK_BYTES (32 << 20)
#define NOWHERE INT64_MAX
#define EXIT_TOO_SMALL 3

enum kind { HAVE, DATA /* the block follows */, HOLE, END /* the offset is the size */, NO_FILE, ALIVE, SKIP /* up to `seconds` */ };

/* Little-endian on the wire. Records are sent in ascending order of offset. */
struct record {
	int64_t kind, offset, seconds, nanoseconds;
	unsigned char digest[SHA256_DIGEST_LENGTH];
};

struct disk {
	int file;
	off_t size;
	bool is_device;
};

static _Thread_local unsigned char block[BLOCK_BYTES];
static unsigned char zeros[BLOCK_BYTES];

static struct {
	long long start, end;
} skips[SKIPS_MAX];
static size_t skip_count;

static void require(bool is_well, const char *doing)
{
	if (is_well)
		return;
	fprintf(stderr, "muster-blocks: %s: %s\n", doing, strerror(errno));
	_exit(1);
}

static void require_room(int64_t needed, int64_t size)
{
	if (needed <= size)
		return;
	fputs("muster-blocks: the disk is larger than the volume\n", stderr);
	_exit(EXIT_TOO_SMALL);
}

static struct record swap_bytes(struct record record)
{
	record.kind = htole64(record.kind);
	record.offset = htole64(record.offset);
	record.seconds = htole64(record.seconds);
	record.nanoseconds = htole64(record.nanoseconds);
	return record;
}

static void put(struct record record)
{
	struct record sent = swap_bytes(record);
	require(fwrite(&sent, sizeof sent, 1, stdout) == 1 && (record.kind != DATA || fwrite(block, sizeof block, 1, stdout) == 1),
		"writing to the other side");
}

static void flush(void)
{
	require(fflush(stdout) == 0, "writing to the other side");
}

static struct record take(void)
{
	struct record record;
	errno = EPIPE;
	require(fread(&record, sizeof record, 1, stdin) == 1 && (le64toh(record.kind) != DATA || fread(block, sizeof block, 1, stdin) == 1),
		"reading from the other side");
	return swap_bytes(record);
}

/* Checks the type before opening the file, because it may be a device. */
static int open_plain(int folder, const char *name, int flags, struct stat *found)
{
	char path[32];
	struct open_how how = { .flags = O_PATH, .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV };
	int place = syscall(SYS_openat2, folder, name, &how, sizeof how);
	if (place < 0 || fstat(place, found) < 0 || !S_ISREG(found->st_mode) || found->st_nlink != 1)
		return -1;
	snprintf(path, sizeof path, "/proc/self/fd/%d", place);
	int file = open(path, flags);
	require(file >= 0, "opening the disk");
	return file;
}

/* QEMU bypasses the page cache, so what an earlier pass has left there is stale. */
static struct disk open_device(const char *path, int flags)
{
	struct disk disk = { .file = open(path, flags), .is_device = true };
	require(disk.file >= 0 && (disk.size = lseek(disk.file, 0, SEEK_END)) >= 0, "opening the device");
	posix_fadvise(disk.file, 0, 0, POSIX_FADV_DONTNEED);
	posix_fadvise(disk.file, 0, 0, POSIX_FADV_SEQUENTIAL);
	return disk;
}

/* Returns the first block at or after `from` that is not entirely a hole. */
static off_t find_data(const struct disk *disk, off_t from)
{
	if (from >= disk->size)
		return NOWHERE;
	if (disk->is_device)
		return from;
	off_t found = lseek(disk->file, from, SEEK_DATA);
	require(found >= 0 || errno == ENXIO, "looking for data");
	return found < 0 || found >= disk->size ? NOWHERE : found - found % BLOCK_BYTES;
}

/* Returns whether the block has anything but zeros. */
static bool load_block(int file, off_t offset)
{
	size_t filled = 0;
	for (ssize_t length = 1; length > 0 && filled < sizeof block; filled += length) {
		length = pread(file, block + filled, sizeof block - filled, offset + filled);
		require(length >= 0, "reading the disk");
	}
	memset(block + filled, 0, sizeof block - filled);
	return memcmp(block, zeros, sizeof block) != 0;
}

static struct record digest_block(enum kind kind, off_t offset)
{
	struct record record = { .kind = kind, .offset = offset };
	SHA256(block, sizeof block, record.digest);
	return record;
}

static void send_file(int folder, const char *name, const char *device)
{
	struct stat found = { 0 };
	int file = open_plain(folder, name, device == NULL ? O_RDONLY : O_RDWR, &found);
	struct disk disk = device == NULL ? (struct disk){ file, found.st_size, false } : open_device(device, O_RDONLY);
	/* rsync comes next, and would replace the receiver's disk with a file of another size. */
	errno = ENOENT;
	if (device != NULL)
		require(file >= 0 && (found.st_size == disk.size || (ftruncate(file, disk.size) == 0 && fstat(file, &found) == 0)),
			"sizing the file that stands in for the disk");
	struct record theirs = take();
	if (file < 0) {
		while (theirs.kind == HAVE || theirs.kind == SKIP)
			theirs = take();
		put((struct record){ .kind = NO_FILE });
		return;
	}
	unsigned compared = 0;
	for (off_t own = find_data(&disk, 0); own != NOWHERE || theirs.offset != NOWHERE;) {
		if (theirs.kind == SKIP && own >= theirs.offset) {
			/* The kernel would read ahead into the skipped ranges. */
			posix_fadvise(disk.file, 0, 0, POSIX_FADV_RANDOM);
			if (own < theirs.seconds)
				own = find_data(&disk, theirs.seconds);
			theirs = take();
			continue;
		}
		off_t offset = own < theirs.offset ? own : theirs.offset;
		bool has_data = load_block(disk.file, offset);
		if (has_data || offset == theirs.offset) {
			struct record record = digest_block(has_data ? DATA : HOLE, offset);
			if (offset != theirs.offset || memcmp(record.digest, theirs.digest, sizeof record.digest) != 0)
				put(record);
		}
		/* A keepalive: the digests of gigabytes fit into the socket buffers, and an idle connection would be closed. */
		if (++compared % SILENT_BLOCKS_MAX == 0) {
			put((struct record){ .kind = ALIVE });
			flush();
		}
		if (offset == theirs.offset)
			theirs = take();
		if (offset == own)
			own = find_data(&disk, own + BLOCK_BYTES);
	}
	put((struct record){ .kind = END, .offset = found.st_size, .seconds = found.st_mtim.tv_sec, .nanoseconds = found.st_mtim.tv_nsec });
}

static void write_all(int file, const unsigned char *bytes, size_t count, off_t offset)
{
	for (size_t done = 0; done < count;) {
		ssize_t length = pwrite(file, bytes + done, count - done, offset + done);
		require(length > 0, "writing the disk");
		done += length;
	}
}

/* Returns the first page at or after `from` that is all zeros, or else the end of the block. */
static size_t find_empty_page(const unsigned char *bytes, size_t from)
{
	while (from < BLOCK_BYTES && memcmp(bytes + from, zeros, PAGE_BYTES) != 0)
		from += PAGE_BYTES;
	return from;
}

/* Zero pages become holes, so that the file needs no more space than its source. */
static void write_block(const struct disk *disk, struct record record)
{
	int file = disk->file;
	unsigned char digest[SHA256_DIGEST_LENGTH];
	const unsigned char *bytes = record.kind == HOLE ? zeros : block;
	SHA256(bytes, BLOCK_BYTES, digest);
	errno = EBADMSG;
	require(memcmp(digest, record.digest, sizeof digest) == 0, "a block failed verification");
	bool is_emptied = (disk->is_device ? record.kind == HOLE : find_empty_page(bytes, 0) < BLOCK_BYTES) &&
			  fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, record.offset, BLOCK_BYTES) == 0;
	for (size_t from = 0, to; from < BLOCK_BYTES; from = to + PAGE_BYTES) {
		to = is_emptied ? find_empty_page(bytes, from) : BLOCK_BYTES;
		write_all(file, bytes + from, to - from, record.offset + from);
	}
}

/* Like find_data, but passes over the skipped ranges, and tells the sender of them. */
static off_t find_compared(const struct disk *disk, off_t from, size_t *next)
{
	for (from = find_data(disk, from); *next < skip_count && skips[*next].start <= from; ++*next) {
		put((struct record){ .kind = SKIP, .offset = skips[*next].start, .seconds = skips[*next].end });
		if (from < skips[*next].end)
			from = find_data(disk, skips[*next].end);
	}
	return from;
}

/* Runs in a thread rather than a process, so that neither half of the receiver outlives the other. */
static void *tell_digests(void *argument)
{
	const struct disk *disk = argument;
	size_t next_skip = 0;
	if (skip_count > 0)
		posix_fadvise(disk->file, 0, 0, POSIX_FADV_RANDOM);
	for (off_t offset = 0; (offset = find_compared(disk, offset, &next_skip)) != NOWHERE; offset += BLOCK_BYTES) {
		/* The sender waits for the next digest, so one is sent now and then in a long run of zeros too. */
		bool is_due = disk->is_device && offset / BLOCK_BYTES % SILENT_BLOCKS_MAX == 0;
		if (load_block(disk->file, offset) || is_due || !disk->is_device)
			put(digest_block(HAVE, offset));
		if (is_due)
			flush();
	}
	put((struct record){ .kind = END, .offset = NOWHERE });
	flush();
	return NULL;
}

static void receive_blocks(int file, struct disk disk, bool is_blank)
{
	struct record record;
	struct disk told = { disk.file, is_blank ? 0 : disk.size, disk.is_device };
	/* A block arrives only after its digest or a later one was sent, so the two threads never work on the same block. */
	pthread_t teller;
	errno = pthread_create(&teller, NULL, tell_digests, &told);
	require(errno == 0, "starting a thread");
	while ((record = take()).kind != END && record.kind != NO_FILE)
		if (file >= 0 && record.kind != ALIVE && (!disk.is_device || record.offset < disk.size))
			write_block(&disk, record);
	pthread_join(teller, NULL);
	struct timespec times[] = { { .tv_nsec = UTIME_OMIT }, { record.seconds, record.nanoseconds } };
	if (file >= 0 && record.kind == END)
		require(ftruncate(file, record.offset) == 0 && futimens(file, times) == 0, "sizing the disk");
	errno = ENOENT;
	/* After an update of ranges, rsync trusts the file's size and mtime. */
	require(skip_count == 0 || record.kind == END, "looking for the source's file");
	if (!disk.is_device)
		return;
	require(file >= 0 && record.kind == END, "looking for the disk");
	require(fsync(disk.file) == 0, "writing the disk");
	require_room(record.offset, disk.size);
}

static void receive_file(int folder, const char *name, uid_t owner, const char *device, bool is_blank)
{
	struct stat found;
	require(mknodat(folder, name, S_IFREG | 0600, 0) == 0 || errno == EEXIST, "making the disk");
	/* If the name is not a plain file, it is left to rsync. */
	int file = open_plain(folder, name, O_RDWR, &found);
	require(fchown(folder, owner, owner) == 0 && (file < 0 || fchown(file, owner, owner) == 0), "setting the owner");
	struct disk disk = device == NULL ? (struct disk){ file, file < 0 ? 0 : found.st_size, false } : open_device(device, O_RDWR);
	receive_blocks(file, disk, is_blank);
}

static void update_file(int folder, const char *name)
{
	struct stat found;
	errno = EINVAL;
	for (char line[64]; fgets(line, sizeof line, stdin) != NULL && *line != '\n'; skip_count++)
		require(skip_count < SKIPS_MAX && sscanf(line, "%lld %lld", &skips[skip_count].start, &skips[skip_count].end) == 2,
			"reading the ranges to skip");
	int file = open_plain(folder, name, O_RDWR, &found);
	require(file >= 0, "opening the file");
	receive_blocks(file, (struct disk){ file, found.st_size, false }, false);
}

static char *decode_path(char *path)
{
	unsigned char *to = (unsigned char *)path;
	for (const char *from = path; (*to = *from++) != '\0'; to++) {
		int length = 0;
		if (*to == '%' && sscanf(from, "%2hhX%n", to, &length) == 1)
			from += length;
	}
	return path;
}

/* Short runs of zeros count as data, so that the number of extents is bounded. */
static void print_map(const char *device)
{
	struct disk disk = open_device(device, O_RDONLY);
	long long start = 0, end = 0;
	printf("%lld\n", (long long)disk.size);
	for (off_t offset = 0; offset < disk.size; offset += BLOCK_BYTES) {
		if (!load_block(disk.file, offset))
			continue;
		if (end == 0 || offset - end > disk.size / EXTENTS_MAX) {
			if (end > 0)
				printf("%lld %lld\n", start, end - start);
			start = offset;
		}
		end = offset + BLOCK_BYTES < disk.size ? offset + BLOCK_BYTES : disk.size;
	}
	if (end > 0)
		printf("%lld %lld\n", start, end - start);
}

static void print_parts(int file)
{
	require(file >= 0, "opening the disk");
	for (long long offset, left; scanf("%lld %lld", &offset, &left) == 2;) {
		for (; left > 0; left -= BLOCK_BYTES, offset += BLOCK_BYTES) {
			load_block(file, offset);
			require(fwrite(block, left < BLOCK_BYTES ? left : BLOCK_BYTES, 1, stdout) == 1, "writing to the other side");
		}
	}
}

static void write_extents(int file, long long size)
{
	long long offset, left, unflushed = 0;
	for (char line[64]; fgets(line, sizeof line, stdin) != NULL;) {
		errno = EINVAL;
		require(sscanf(line, "%lld %lld", &offset, &left) == 2 && offset >= 0 && left >= 0 && left <= size - offset, "reading an extent");
		for (size_t length; left > 0; left -= length, offset += length) {
			length = left < BLOCK_BYTES ? left : BLOCK_BYTES;
			errno = EPIPE;
			require(fread(block, length, 1, stdin) == 1, "reading from the other side");
			if (memcmp(block, zeros, length) != 0)
				write_all(file, block, length, offset);
			/* Lets the disk work meanwhile, so that little is left for the final flush. */
			if ((unflushed += length) >= WRITEBACK_BYTES) {
				sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE);
				unflushed = 0;
			}
		}
	}
	require(fsync(file) == 0, "writing the disk");
}

static void write_file(int folder, const char *name, const char *facts, const char *device)
{
	struct stat found;
	long long size, mtime;
	unsigned owner, group, mode;
	errno = EINVAL;
	require(sscanf(facts, "%lld %u %u %u %lld", &size, &owner, &group, &mode, &mtime) == 5 && size >= 0, "reading the arguments");
	require(mknodat(folder, name, S_IFREG | 0600, 0) == 0 || (errno == EEXIST && device != NULL), "making the disk");
	int file = open_plain(folder, name, O_RDWR, &found);
	require(file >= 0 && (device != NULL || ftruncate(file, size) == 0), "sizing the disk");
	struct disk disk = device == NULL ? (struct disk){ file, size, false } : open_device(device, O_RDWR);
	require_room(size, disk.size);
	write_extents(disk.file, size);
	struct timespec times[] = { { .tv_nsec = UTIME_OMIT }, { mtime, 0 } };
	require(fchown(file, owner, group) == 0 && fchmod(file, mode & 0666) == 0 && futimens(file, times) == 0, "setting the owner");
}

int main(int argc, char **argv)
{
	if ((argc == 4 || argc == 5) && strcmp(argv[1], "send") == 0) {
		send_file(open(argv[2], O_DIRECTORY | O_NOFOLLOW), decode_path(argv[3]), argc == 5 ? argv[4] : NULL);
	} else if (argc == 4 && strcmp(argv[1], "update") == 0) {
		update_file(open(argv[2], O_DIRECTORY | O_NOFOLLOW), decode_path(argv[3]));
	} else if ((argc == 5 || argc == 7) && strcmp(argv[1], "receive") == 0) {
		require(mkdir(argv[2], 0700) == 0 || errno == EEXIST, "creating the directory");
		receive_file(open(argv[2], O_DIRECTORY | O_NOFOLLOW), argv[3], strtoul(argv[4], NULL, 10), argc == 7 ? argv[5] : NULL,
			     argc == 7 && strcmp(argv[6], "blank") == 0);
	} else if (argc == 3 && strcmp(argv[1], "map") == 0) {
		print_map(argv[2]);
	} else if (argc == 3 && strcmp(argv[1], "read") == 0) {
		print_parts(open_device(argv[2], O_RDONLY).file);
	} else if (argc == 4 && strcmp(argv[1], "read") == 0) {
		print_parts(open_plain(open(argv[2], O_DIRECTORY | O_NOFOLLOW), argv[3], O_RDONLY, &(struct stat){ 0 }));
	} else if ((argc == 5 || argc == 6) && strcmp(argv[1], "write") == 0) {
		write_file(open(argv[2], O_DIRECTORY | O_NOFOLLOW), argv[3], argv[4], argc == 6 ? argv[5] : NULL);
	} else {
		fprintf(stderr, "muster-blocks: use it as native/muster-blocks/muster-blocks.c says\n");
		return 2;
	}
	flush();
	return 0;
}
