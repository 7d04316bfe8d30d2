/* All I/O of a mapped disk goes through one open file, which has the locks. With O_DIRECT, NFS commits each write before it returns. */
#include "nfs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

static int file;
static _Atomic off_t size;
static _Atomic bool is_holder;
static struct copy *running_copy;
/* Writers share it. It is taken exclusively for a moment without writes in flight. */
static pthread_rwlock_t writing = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;
static pthread_mutex_t locking = PTHREAD_MUTEX_INITIALIZER, copying = PTHREAD_MUTEX_INITIALIZER;

static int read_size(void)
{
	struct statx status;
	if (statx(file, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, STATX_SIZE, &status) < 0)
		return errno;
	size = status.stx_size;
	return 0;
}

int open_disk(const char *path, bool is_joiner, int takeover_seconds)
{
	struct stat opened, named;
	int error;
	file = open(path, O_RDWR | O_DIRECT | O_NOFOLLOW | O_CLOEXEC);
	if (file < 0)
		return errno;
	error = is_joiner ? take_role(file, JOINER) : become_holder(file, false, takeover_seconds);
	if (error != 0)
		return error;
	is_holder = !is_joiner;
	/* The previous holder may have replaced or removed it in the meantime. */
	if (fstat(file, &opened) < 0 || stat(path, &named) < 0)
		return errno;
	return opened.st_ino == named.st_ino ? read_size() : ESTALE;
}

off_t size_of_disk(void)
{
	return size;
}

int read_disk(char *buffer, size_t length, off_t offset)
{
	return read_fully(file, buffer, length, offset);
}

/* Without a buffer, it punches a hole. */
static int change(const char *buffer, off_t length, off_t offset)
{
	int error;
	pthread_rwlock_rdlock(&writing);
	if (running_copy != NULL)
		preserve_range(running_copy, offset, length);
	if (buffer != NULL)
		error = write_fully(file, buffer, length, offset);
	else
		error = fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, length) < 0 ? errno : 0;
	pthread_rwlock_unlock(&writing);
	/* The block layer knows only ENOSPC, on which QEMU pauses. */
	return error == EDQUOT ? ENOSPC : error;
}

int write_disk(const char *buffer, size_t length, off_t offset)
{
	return change(buffer, length, offset);
}

int discard_disk(off_t length, off_t offset)
{
	return change(NULL, length, offset);
}

int flush_disk(void)
{
	return fdatasync(file) < 0 ? errno : 0;
}

static bool is_lock_lost(void)
{
	_Alignas(4096) char block[4096];
	return pread(file, block, sizeof block, 0) < 0 && (errno == EIO || errno == ESTALE);
}

/* A holder returns at once, without contacting the server. */
int hold_disk(int takeover_seconds)
{
	int error = 0;
	if (is_holder)
		return 0;
	pthread_mutex_lock(&locking);
	if (!is_holder) {
		error = is_lock_lost() ? EIO : become_holder(file, true, takeover_seconds);
		is_holder = error == 0;
	}
	pthread_mutex_unlock(&locking);
	return error != 0 ? error : read_size();
}

int resize_disk(off_t wanted)
{
	int error = 0;
	pthread_mutex_lock(&copying);
	if (ftruncate(file, wanted) < 0 || fsync(file) < 0)
		error = errno;
	else
		size = wanted;
	pthread_mutex_unlock(&copying);
	return error;
}

int copy_disk(const char *path, int caller, const char *marker)
{
	struct copy copy;
	int error;
	pthread_mutex_lock(&copying);
	error = begin_copy(&copy, file, path);
	if (error == 0) {
		/* Writes wait during a clone, because not every server makes that atomic. */
		pthread_rwlock_wrlock(&writing);
		running_copy = clone_on_server(&copy) ? NULL : &copy;
		pthread_rwlock_unlock(&writing);
		close(creat(marker, 0600));
		error = running_copy == NULL ? 0 : copy_rest(&copy, caller, marker);
		unlink(marker);
		pthread_rwlock_wrlock(&writing);
		running_copy = NULL;
		pthread_rwlock_unlock(&writing);
	}
	end_copy(&copy);
	pthread_mutex_unlock(&copying);
	return error;
}

bool must_give_up_disk(void)
{
	bool must;
	pthread_mutex_lock(&locking);
	must = is_lock_lost() || is_takeover_requested(file);
	pthread_mutex_unlock(&locking);
	return must;
}

/* No write starts after this; the process has to exit. */
void close_disk(void)
{
	pthread_rwlock_wrlock(&writing);
	release_roles(file);
}
