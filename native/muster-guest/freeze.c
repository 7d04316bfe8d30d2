/* Freezes the guest's file systems for a snapshot. The process that freezes them also thaws them, so no thaw request can be lost. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <mntent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "../muster-session/files.h"

#define MOUNTS_MAX 512

static bool is_among(const char *device, char *const *devices, int count)
{
	for (int at = 0; at < count; at++) {
		if (devices[at] != NULL && strcmp(devices[at], device) == 0)
			return true;
	}
	return false;
}

/*
 * Opens the first writable mount of each block device, in the order in which they were mounted. Returns their number, or -1.
 * Through a later bind mount, a file system would be frozen before a loop device on it, whose freeze would then never return.
 */
static int open_mounts(int *mounts)
{
	char *devices[MOUNTS_MAX];
	int count = 0;
	FILE *table = setmntent("/proc/self/mounts", "re");

	if (table == NULL)
		return -1;
	for (struct mntent *entry; count < MOUNTS_MAX && (entry = getmntent(table)) != NULL;) {
		if (strncmp(entry->mnt_fsname, "/dev/", 5) != 0 || hasmntopt(entry, MNTOPT_RW) == NULL)
			continue;
		if (is_among(entry->mnt_fsname, devices, count))
			continue;
		mounts[count] = open(entry->mnt_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (mounts[count] >= 0)
			devices[count++] = strdup(entry->mnt_fsname);
	}
	for (int at = 0; at < count; at++)
		free(devices[at]);
	endmntent(table);
	return count;
}

/* Prints a line once they are frozen. Thaws them on SIGTERM, which ends a session, at the end of the input, or after `most_ms`. */
int freeze_file_systems(int most_ms)
{
	int mounts[MOUNTS_MAX];
	sigset_t all, ending;

	/* No signal may end this process between the freeze and the thaw. */
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	sigemptyset(&ending);
	sigaddset(&ending, SIGTERM);
	struct pollfd ends[] = { { .fd = 0, .events = POLLIN }, { .fd = signalfd(-1, &ending, SFD_CLOEXEC), .events = POLLIN } };
	int count = ends[1].fd < 0 ? -1 : open_mounts(mounts);
	if (count < 0)
		return errno;
	/* In reverse, because a loop device writes to an earlier mount. This fails for what is frozen already, or cannot be. */
	for (int at = count - 1; at >= 0; at--) {
		if (ioctl(mounts[at], FIFREEZE, 0) < 0)
			mounts[at] = -1;
	}
	if (write_all(1, "frozen\n", 7))
		poll(ends, 2, most_ms);
	for (int at = 0; at < count; at++) {
		if (mounts[at] >= 0)
			ioctl(mounts[at], FITHAW, 0);
	}
	return 0;
}
