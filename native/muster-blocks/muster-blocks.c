/*
 * muster-blocks: makes a sparse file like another one, and reads the holes of neither. Each side's output is the other's input.
 *
 *   muster-blocks receive FOLDER NAME OWNER
 *       Tells the digest of each block that the file has, and takes those that differ. File and folder are made, and become the owner's.
 *   muster-blocks send FOLDER NAME
 *       Answers with the blocks that differ, and then with the size and the time of the file.
 *
 * Both are root of the host in a folder of a tenant, so they touch only a plain file that has this one name.
 */
#define _GNU_SOURCE
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/sha.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLOCK_BYTES 65536
#define PAGE_BYTES 4096
#define SILENT_BLOCKS_MAX 256
#define NOWHERE INT64_MAX

enum kind { HAVE, DATA /* the block follows */, HOLE, END /* the offset is the size */, NO_FILE, ALIVE };

/* Little-endian on the way. Offsets rise. */
struct record {
	int64_t kind, offset, seconds, nanoseconds;
	unsigned char digest[SHA256_DIGEST_LENGTH];
};

struct disk {
	int file;
	off_t size;
};

static _Thread_local unsigned char block[BLOCK_BYTES];
static unsigned char zeros[BLOCK_BYTES];

static void require(bool is_well, const char *doing)
{
	if (is_well)
		return;
	fprintf(stderr, "muster-blocks: %s: %s\n", doing, strerror(errno));
	_exit(1);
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

/* Looked at before it is opened: it may be a device. */
static int open_plain(int folder, const char *name, int flags, struct stat *found)
{
	char path[32];
	int place = openat(folder, name, O_PATH | O_NOFOLLOW);
	if (place < 0 || fstat(place, found) < 0 || !S_ISREG(found->st_mode) || found->st_nlink != 1)
		return -1;
	snprintf(path, sizeof path, "/proc/self/fd/%d", place);
	int file = open(path, flags);
	require(file >= 0, "opening the disk");
	return file;
}

/* The first block from here on that is not all hole. */
static off_t find_data(int file, off_t from, off_t size)
{
	if (from >= size)
		return NOWHERE;
	off_t found = lseek(file, from, SEEK_DATA);
	require(found >= 0 || errno == ENXIO, "looking for data");
	return found < 0 || found >= size ? NOWHERE : found - found % BLOCK_BYTES;
}

static struct record read_block(int file, off_t offset)
{
	struct record record = { .kind = HAVE, .offset = offset };
	size_t filled = 0;
	for (ssize_t length = 1; length > 0 && filled < sizeof block; filled += length) {
		length = pread(file, block + filled, sizeof block - filled, offset + filled);
		require(length >= 0, "reading the disk");
	}
	memset(block + filled, 0, sizeof block - filled);
	SHA256(block, sizeof block, record.digest);
	return record;
}

static void send_file(int folder, const char *name)
{
	struct stat found = { 0 };
	int file = open_plain(folder, name, O_RDONLY, &found);
	struct record theirs = take();
	if (file < 0) {
		while (theirs.kind == HAVE)
			theirs = take();
		put((struct record){ .kind = NO_FILE });
		return;
	}
	unsigned compared = 0;
	for (off_t own = find_data(file, 0, found.st_size); own != NOWHERE || theirs.offset != NOWHERE;) {
		off_t offset = own < theirs.offset ? own : theirs.offset;
		struct record record = read_block(file, offset);
		record.kind = memcmp(block, zeros, sizeof block) == 0 ? HOLE : DATA;
		if (offset != theirs.offset || memcmp(record.digest, theirs.digest, sizeof record.digest) != 0)
			put(record);
		/* The digests of gigabytes fit into the buffers of a connection, which is given up when nothing moves on it. */
		if (++compared % SILENT_BLOCKS_MAX == 0) {
			put((struct record){ .kind = ALIVE });
			flush();
		}
		if (offset == theirs.offset)
			theirs = take();
		if (offset == own)
			own = find_data(file, own + BLOCK_BYTES, found.st_size);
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

/* The first page from here on that is all zeros, or else the end of the block. */
static size_t find_empty_page(const unsigned char *bytes, size_t from)
{
	while (from < BLOCK_BYTES && memcmp(bytes + from, zeros, PAGE_BYTES) != 0)
		from += PAGE_BYTES;
	return from;
}

/* Empty pages become holes: the file must fit where its source does. */
static void write_block(int file, struct record record)
{
	unsigned char digest[SHA256_DIGEST_LENGTH];
	const unsigned char *bytes = record.kind == HOLE ? zeros : block;
	SHA256(bytes, BLOCK_BYTES, digest);
	errno = EBADMSG;
	require(memcmp(digest, record.digest, sizeof digest) == 0, "a block failed verification");
	bool is_emptied = find_empty_page(bytes, 0) < BLOCK_BYTES &&
			  fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, record.offset, BLOCK_BYTES) == 0;
	for (size_t from = 0, to; from < BLOCK_BYTES; from = to + PAGE_BYTES) {
		to = is_emptied ? find_empty_page(bytes, from) : BLOCK_BYTES;
		write_all(file, bytes + from, to - from, record.offset + from);
	}
}

/* In a thread, so that neither half of the receiver outlives the other. */
static void *tell_digests(void *argument)
{
	const struct disk *disk = argument;
	for (off_t offset = 0; (offset = find_data(disk->file, offset, disk->size)) != NOWHERE; offset += BLOCK_BYTES)
		put(read_block(disk->file, offset));
	put((struct record){ .kind = END, .offset = NOWHERE });
	flush();
	return NULL;
}

static void receive_file(int folder, const char *name, uid_t owner)
{
	struct stat found;
	struct record record;
	require(mknodat(folder, name, S_IFREG | 0600, 0) == 0 || errno == EEXIST, "making the disk");
	/* Whatever else has the name is left to rsync. */
	int file = open_plain(folder, name, O_RDWR, &found);
	require(fchown(folder, owner, owner) == 0 && (file < 0 || fchown(file, owner, owner) == 0), "setting the owner");
	struct disk disk = { file, file < 0 ? 0 : found.st_size };
	/* No block comes before its digest, or that of a later one, has left. So the two never meet. */
	pthread_t teller;
	errno = pthread_create(&teller, NULL, tell_digests, &disk);
	require(errno == 0, "starting a thread");
	while ((record = take()).kind != END && record.kind != NO_FILE)
		if (file >= 0 && record.kind != ALIVE)
			write_block(file, record);
	pthread_join(teller, NULL);
	struct timespec times[] = { { .tv_nsec = UTIME_OMIT }, { record.seconds, record.nanoseconds } };
	if (file >= 0 && record.kind == END)
		require(ftruncate(file, record.offset) == 0 && futimens(file, times) == 0, "sizing the disk");
}

int main(int argc, char **argv)
{
	if (argc == 4 && strcmp(argv[1], "send") == 0) {
		send_file(open(argv[2], O_DIRECTORY | O_NOFOLLOW), argv[3]);
	} else if (argc == 5 && strcmp(argv[1], "receive") == 0) {
		require(mkdir(argv[2], 0700) == 0 || errno == EEXIST, "creating the directory");
		receive_file(open(argv[2], O_DIRECTORY | O_NOFOLLOW), argv[3], strtoul(argv[4], NULL, 10));
	} else {
		fprintf(stderr, "muster-blocks: use it as native/muster-blocks/muster-blocks.c says\n");
		return 2;
	}
	flush();
	return 0;
}
