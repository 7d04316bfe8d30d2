/*
 * muster-pace: a library that is preloaded into cp when it copies a disk.
 *
 * cp fills the page cache with gigabytes faster than a disk writes them. Every flush on that file system then waits
 * for all of it, including those of other tenants and of the store. With this library, cp writes a large file to the
 * disk as it goes. The copy ends with a flush anyway, so it takes no longer.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define CHUNK_BYTES (1 << 20)
/* Smaller writes are left to the kernel, which merges those of many files. */
#define SMALL_BYTES (256 << 10)

ssize_t copy_file_range(int from, off64_t *from_at, int to, off64_t *to_at, size_t size, unsigned int flags)
{
	ssize_t copied = syscall(SYS_copy_file_range, from, from_at, to, to_at, size < CHUNK_BYTES ? size : CHUNK_BYTES, flags);

	/* Waits for the previous chunk and starts this one. It does not wait for this one, so that the disk stays busy. */
	if (copied >= SMALL_BYTES && sync_file_range(to, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) != 0)
		return -1;
	return copied;
}
