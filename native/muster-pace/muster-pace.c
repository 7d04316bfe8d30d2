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

/* Passes on the result of a write. The final flush reports any error of the disk. */
static ssize_t pace(int file, ssize_t written)
{
	static size_t pending;

	if (written > 0 && (pending += written) >= CHUNK_BYTES) {
		pending = 0;
		/* Waits for the previous chunk and starts this one. It does not wait for this one, so that the disk stays busy. */
		(void)sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE);
	}
	return written;
}

ssize_t copy_file_range(int from, off64_t *from_at, int to, off64_t *to_at, size_t size, unsigned int flags)
{
	size_t chunk = size < CHUNK_BYTES ? size : CHUNK_BYTES;

	return pace(to, syscall(SYS_copy_file_range, from, from_at, to, to_at, chunk, flags));
}

/* cp uses this for a sparse file, such as the disk of a VM. */
ssize_t write(int file, const void *bytes, size_t size)
{
	return pace(file, syscall(SYS_write, file, bytes, size));
}
