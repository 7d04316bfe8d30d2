/*
 * The first byte chooses the side (bit 0), whether the disk exists (bit 1), and which of its first blocks have data (the rest).
 * The other bytes are the records of the other side. If a record's digest starts with an even byte, the harness computes the
 * real digest; the next two bytes say which pages of its block have data.
 */
#include "harness.h"

#include <pthread.h>

static void prepare_report(void)
{
}

#define main run_blocks
#define _exit(code) longjmp(exited, 1 + (code))
#define fprintf(...) ((void)0)
#define pthread_create(thread, attributes, run, argument) ((run)(argument), 0)
#define pthread_join(thread, result) ((void)0)
#include "../../../native/muster-blocks/muster-blocks.c"

#define DISK SCRATCH "/disk"
#define RECORDS_MAX 32

static void fill_block(unsigned pages)
{
	for (size_t page = 0; page < BLOCK_BYTES / PAGE_BYTES; page++)
		memset(block + page * PAGE_BYTES, pages >> page & 1, PAGE_BYTES);
}

static void create_disk(unsigned blocks)
{
	int file = open(DISK, O_WRONLY | O_CREAT, 0600);
	for (off_t index = 0; blocks >> index != 0; index++)
		CHECK((blocks >> index & 1) == 0 || pwrite(file, "data", 4, index * BLOCK_BYTES) == 4);
	close(file);
}

/* Returns the first record that ends a transfer, or an empty one. */
static struct record feed_records(const uint8_t *data, size_t size)
{
	struct record record, last = { 0 };
	fill_fd(STDIN_FILENO, "", 0);
	for (int count = 0; size >= sizeof record && count < RECORDS_MAX; count++, data += sizeof record, size -= sizeof record) {
		memcpy(&record, data, sizeof record);
		int64_t kind = le64toh(record.kind);
		fill_block(kind == HOLE ? 0 : record.digest[1] | record.digest[2] << 8);
		if (record.digest[0] % 2 == 0)
			SHA256(block, sizeof block, record.digest);
		CHECK(write(STDIN_FILENO, &record, sizeof record) == sizeof record);
		CHECK(kind != DATA || write(STDIN_FILENO, block, sizeof block) == sizeof block);
		if ((kind == END || kind == NO_FILE) && last.kind == 0)
			last = swap_bytes(record);
	}
	CHECK(write(STDIN_FILENO, data, size % sizeof record) >= 0 && lseek(STDIN_FILENO, 0, SEEK_SET) == 0);
	return last;
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	isolate();
	setbuf(stdin, NULL);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size == 0)
		return 0;
	bool receives = data[0] & 1;
	struct stat found;
	mark_fds();
	if (data[0] & 2)
		create_disk(data[0] >> 2);
	struct record last = feed_records(data + 1, size - 1);
	fill_fd(STDOUT_FILENO, "", 0);
	clearerr(stdin);
	if (setjmp(exited) == 0) {
		CHECK(run_blocks(receives ? 5 : 4, (char *[]){ "", receives ? "receive" : "send", SCRATCH, (char[]){ "disk" }, "0" }) == 0);
		/* A receiver succeeds only after the sender's last record, and then the disk has the size in it. */
		CHECK(!receives || last.kind == NO_FILE || (last.kind == END && stat(DISK, &found) == 0 && found.st_size == last.offset));
	}
	fflush(stdout);
	unlink(DISK);
	close_new_fds();
	return 0;
}
