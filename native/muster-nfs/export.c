/*
 * Exposes the disk as one FUSE file, for a loop device. A loop device directly on the NFS file would report a short write,
 * which a full server causes, as complete. Here a write either succeeds completely or fails.
 */
#include "nfs.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

/* The number of concurrent requests to the server. */
#define WORKERS 16
#define REQUEST_MAX (256 * 1024)
#define PAGE 4096

static int fuse;

static void reply(const struct fuse_in_header *request, int error, const void *body, size_t length)
{
	struct fuse_out_header header = { sizeof header + (error ? 0 : length), -error, request->unique };
	struct iovec parts[] = { { &header, sizeof header }, { (void *)body, length } };
	/* ENOENT: the request was aborted. */
	if (writev(fuse, parts, error ? 1 : 2) < 0 && errno != ENOENT)
		_exit(1);
}

static void reply_init(const struct fuse_in_header *request, const struct fuse_init_in *offer)
{
	struct fuse_init_out terms = {
		.major = 7,
		.minor = 31,
		/* With ASYNC_DIO, an error in any part of a large write fails all of it. */
		.flags = offer->flags & (FUSE_ASYNC_DIO | FUSE_ASYNC_READ | FUSE_BIG_WRITES | FUSE_MAX_PAGES),
		.max_background = 4 * WORKERS,
		.congestion_threshold = 4 * WORKERS,
		.max_write = REQUEST_MAX,
		.max_pages = REQUEST_MAX / PAGE,
	};
	reply(request, 0, &terms, sizeof terms);
}

static void reply_read(const struct fuse_in_header *request, struct fuse_read_in range, char *data)
{
	off_t left = size_of_disk() - (off_t)range.offset;
	size_t length = left < 0 ? 0 : left < range.size ? left : range.size;
	reply(request, length > REQUEST_MAX ? EINVAL : read_disk(data, length, range.offset), data, length);
}

static void answer(const struct fuse_in_header *request, char *data)
{
	const void *body = request + 1;
	const struct fuse_write_in *write = body;
	const struct fuse_fallocate_in *hole = body;
	off_t size = size_of_disk();
	switch (request->opcode) {
	case FUSE_INIT:
		return reply_init(request, body);
	case FUSE_GETATTR:
		return reply(request, 0, &(struct fuse_attr_out){ .attr = { .ino = 1, .size = size, .mode = S_IFREG | 0600, .nlink = 1 } },
			     sizeof(struct fuse_attr_out));
	case FUSE_STATFS:
		return reply(request, 0, &(struct fuse_statfs_out){ .st = { .bsize = PAGE, .frsize = PAGE } }, sizeof(struct fuse_statfs_out));
	case FUSE_OPEN:
		return reply(request, 0, &(struct fuse_open_out){ .open_flags = FOPEN_DIRECT_IO }, sizeof(struct fuse_open_out));
	case FUSE_READ:
		return reply_read(request, *(const struct fuse_read_in *)body, data);
	case FUSE_WRITE:
		return reply(request, write_disk(data, write->size, write->offset), &(struct fuse_write_out){ .size = write->size },
			     sizeof(struct fuse_write_out));
	case FUSE_FALLOCATE:
		return reply(request, hole->mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE) ? discard_disk(hole->length, hole->offset) : EOPNOTSUPP,
			     NULL, 0);
	case FUSE_FSYNC:
		return reply(request, flush_disk(), NULL, 0);
	case FUSE_RELEASE:
		return reply(request, 0, NULL, 0);
	case FUSE_FORGET:
	case FUSE_BATCH_FORGET:
	case FUSE_INTERRUPT:
		return;
	default:
		return reply(request, ENOSYS, NULL, 0);
	}
}

static void *work(void *buffer)
{
	/* The data of a write then starts at a page. */
	char *data = (char *)buffer + PAGE, *request = data - sizeof(struct fuse_in_header) - sizeof(struct fuse_write_in);
	for (;;) {
		if (read(fuse, request, data + REQUEST_MAX - request) > 0)
			answer((struct fuse_in_header *)request, data);
		else if (errno != EINTR && errno != ENOENT)
			_exit(1);
	}
	return NULL;
}

void export_disk(const char *place)
{
	char options[128];
	pthread_attr_t small;
	pthread_t thread;
	fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC);
	if (fuse < 0)
		fail("opening", "/dev/fuse");
	snprintf(options, sizeof options, "fd=%d,rootmode=%o,user_id=0,group_id=0,max_read=%d", fuse, S_IFREG, REQUEST_MAX);
	if (mknod(place, S_IFREG | 0600, 0) < 0 || mount("muster-nfs", place, "fuse", MS_NOSUID | MS_NODEV | MS_NOATIME, options) < 0)
		fail("mounting", place);
	pthread_attr_init(&small);
	pthread_attr_setstacksize(&small, 256 * 1024);
	for (int count = 0; count < WORKERS; count++) {
		void *buffer = aligned_alloc(PAGE, PAGE + REQUEST_MAX);
		if (buffer == NULL || (errno = pthread_create(&thread, &small, work, buffer)) != 0)
			fail("starting", "a thread");
	}
}
