/*
 * The locks belong to the open file, so the Linux client sends their state ID with each read and write. Once the server has
 * ended the client's lease, it rejects that ID, and the client fails all further I/O on this open file with EIO.
 */
#include "nfs.h"

#include <errno.h>
#include <fcntl.h>
#include <time.h>
#include <unistd.h>

static int set_lock(int file, short type, off_t start, off_t length)
{
	struct flock lock = { .l_type = type, .l_whence = SEEK_SET, .l_start = start, .l_len = length };
	if (fcntl(file, F_OFD_SETLK, &lock) == 0)
		return 0;
	return errno == EACCES ? EAGAIN : errno;
}

static time_t read_seconds(void)
{
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec;
}

int take_role(int file, enum role role)
{
	return set_lock(file, F_WRLCK, role, 1);
}

/* All roles in one request: it succeeds only if no other client has any. */
int take_alone(int file)
{
	return set_lock(file, F_WRLCK, HOLDER, 3);
}

/* A takeover asks the present users to give up, and otherwise waits until the server has ended their leases. */
int become_holder(int file, bool is_joiner, int takeover_seconds)
{
	time_t until = read_seconds() + takeover_seconds;
	bool is_asking = false;
	int error;
	while ((error = is_joiner ? take_role(file, HOLDER) : take_alone(file)) == EAGAIN && read_seconds() < until) {
		is_asking = is_asking || take_role(file, TAKER) == 0;
		usleep(250000);
	}
	if (error == 0)
		return set_lock(file, F_UNLCK, JOINER, 2);
	if (is_asking)
		set_lock(file, F_UNLCK, TAKER, 1);
	return error;
}

bool is_takeover_requested(int file)
{
	struct flock lock = { .l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = TAKER, .l_len = 1 };
	return fcntl(file, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

/* Unlike a close, this waits for the server, so the next member finds the disk free. */
void release_roles(int file)
{
	set_lock(file, F_UNLCK, HOLDER, 3);
}
