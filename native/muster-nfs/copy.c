/* A sparse copy of a disk. The writer copies each range before it changes it, so the copy shows the disk as at its start. */
#include "nfs.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHUNK (1024 * 1024)
#define BLOCK (64 * 1024)

/* The target exists and is empty. `end_copy` must follow, also after an error. */
int begin_copy(struct copy *copy, int from, const char *path)
{
	struct stat status;
	*copy = (struct copy){ .from = from, .mutex = PTHREAD_MUTEX_INITIALIZER };
	copy->to = open(path, O_WRONLY | O_DIRECT | O_NOFOLLOW | O_CLOEXEC);
	if (copy->to < 0 || fstat(from, &status) < 0 || ftruncate(copy->to, status.st_size) < 0)
		return errno;
	copy->size = status.st_size;
	copy->done = calloc(copy->size / CHUNK / 8 + 1, 1);
	copy->buffer = aligned_alloc(4096, CHUNK);
	return copy->done == NULL || copy->buffer == NULL ? ENOMEM : 0;
}

/* Linux's server reports a short clone, as ZFS 2.2.0 to 2.2.2 produces, only if the request has a length. FICLONE sends none. */
bool clone_on_server(struct copy *copy)
{
	return ioctl(copy->to, FICLONERANGE, &(struct file_clone_range){ .src_fd = copy->from, .src_length = copy->size }) == 0;
}

static bool is_zero(const char *bytes, size_t length)
{
	return bytes[0] == 0 && memcmp(bytes, bytes + 1, length - 1) == 0;
}

static int copy_nonzero(struct copy *copy, off_t offset, size_t length)
{
	int error = read_fully(copy->from, copy->buffer, length, offset);
	for (size_t start = 0, at = 0; error == 0 && start < length; at += BLOCK) {
		size_t end = at < length ? at : length;
		if (end < length && !is_zero(copy->buffer + end, length - end < BLOCK ? length - end : BLOCK))
			continue;
		if (end > start)
			error = write_fully(copy->to, copy->buffer + start, end - start, offset + start);
		start = at + BLOCK;
	}
	return error;
}

static int copy_chunk(struct copy *copy, off_t chunk, bool is_all_data)
{
	off_t offset = chunk * CHUNK, in = offset, out = offset;
	ssize_t length = copy->size - offset < CHUNK ? copy->size - offset : CHUNK;
	int error;
	pthread_mutex_lock(&copy->mutex);
	if (copy->error == 0 && !(copy->done[chunk / 8] & 1 << chunk % 8)) {
		/* With NFS 4.2 the data stays on the server. */
		if (!is_all_data || copy_file_range(copy->from, &in, copy->to, &out, length, 0) != length)
			copy->error = copy_nonzero(copy, offset, length);
		copy->done[chunk / 8] |= 1 << chunk % 8;
	}
	error = copy->error;
	pthread_mutex_unlock(&copy->mutex);
	return error;
}

/* An error fails the copy, and not the write that follows. */
void preserve_range(struct copy *copy, off_t offset, off_t length)
{
	for (off_t chunk = offset / CHUNK; chunk * CHUNK < offset + length && chunk * CHUNK < copy->size; chunk++)
		copy_chunk(copy, chunk, false);
}

/* Stops if `caller`, a socket or -1, is closed. Touches the file `marker`, if any, to show progress. */
int copy_rest(struct copy *copy, int caller, const char *marker)
{
	struct pollfd hangup = { .fd = caller, .events = POLLRDHUP };
	off_t hole = 0;
	int error = 0;
	for (off_t offset = 0; error == 0 && offset < copy->size; offset += CHUNK) {
		if (offset >= hole) {
			off_t data = lseek(copy->from, offset, SEEK_DATA);
			if (data < 0 && errno == ENXIO)
				break;
			if (data < 0 || (hole = lseek(copy->from, data, SEEK_HOLE)) < 0)
				return errno;
			if (data >= copy->size)
				break;
			offset = data - data % CHUNK;
		}
		if (marker != NULL)
			utimensat(AT_FDCWD, marker, NULL, 0);
		/* A server that cannot find holes reports one at the end. */
		error = poll(&hangup, 1, 0) > 0 ? ECANCELED : copy_chunk(copy, offset / CHUNK, hole < copy->size && offset + CHUNK <= hole);
	}
	pthread_mutex_lock(&copy->mutex);
	error = error != 0 ? error : copy->error;
	/* Writers have nothing left to preserve. */
	copy->error = ECANCELED;
	pthread_mutex_unlock(&copy->mutex);
	return error == 0 && fsync(copy->to) < 0 ? errno : error;
}

void end_copy(struct copy *copy)
{
	if (copy->to >= 0)
		close(copy->to);
	free(copy->done);
	free(copy->buffer);
}
