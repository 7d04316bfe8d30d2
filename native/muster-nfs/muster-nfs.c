/*
 * muster-nfs: all access to the disks of an NFS pool. A disk is a directory that contains the sparse file "disk".
 *
 * These commands touch the server. Each first takes a slot in the local file GATE, which limits how many can hang at once.
 *   muster-nfs GATE run PROGRAM ARGUMENT...
 *   muster-nfs GATE create DISK BYTES
 *   muster-nfs GATE copy FROM TO
 *       Fills the new disk TO. Exits with 4 if another member wrote to FROM meanwhile.
 *   muster-nfs GATE rename DISK TO
 *       Exits with 3 if a member has the disk, and with 5 if TO exists. With the same name twice, it only checks.
 *   muster-nfs GATE serve DISK PLACE holder|joiner SECONDS
 *       Locks the disk, exposes it as the file PLACE, and stays in the background. SECONDS above 0 make it a takeover, which waits
 *       that long. Exits with 3 if another member has the role.
 *
 * These are requests to the process that serves PLACE.
 *   muster-nfs PLACE hold SECONDS
 *       Makes a joiner the holder; otherwise like serve.
 *   muster-nfs PLACE resize BYTES
 *   muster-nfs PLACE snapshot TO
 *       Fills the new disk TO with the present state, while writes continue. PLACE.copying exists from when that state is fixed.
 *   muster-nfs PLACE stop DEVICE
 *       Detaches the loop device, unless that is "", releases the locks and removes PLACE. Exits with 3 if the device is open.
 */
#include "nfs.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/loop.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define SLOTS 32

void fail(const char *doing, const char *what)
{
	fprintf(stderr, "muster-nfs: %s %s: %s\n", doing, what, strerror(errno));
	exit(1);
}

int read_fully(int file, char *buffer, size_t length, off_t offset)
{
	for (ssize_t count; length > 0; buffer += count, offset += count, length -= count)
		if ((count = pread(file, buffer, length, offset)) <= 0)
			return count < 0 ? errno : EIO;
	return 0;
}

int write_fully(int file, const char *buffer, size_t length, off_t offset)
{
	for (ssize_t count; length > 0; buffer += count, offset += count, length -= count)
		if ((count = pwrite(file, buffer, length, offset)) <= 0)
			return count < 0 ? errno : EIO;
	return 0;
}

static char *append(char path[PATH_MAX], const char *start, const char *end)
{
	snprintf(path, PATH_MAX, "%s%s", start, end);
	return path;
}

/* A process that the kernel cannot kill keeps its slot. One that waits here can always be killed. */
static int take_slot(const char *gate)
{
	int file = open(gate, O_RDWR | O_CREAT, 0600);
	if (file < 0)
		fail("opening", gate);
	for (;; usleep(20000))
		for (int slot = 0; slot < SLOTS; slot++)
			if (fcntl(file, F_OFD_SETLK, &(struct flock){ .l_type = F_WRLCK, .l_start = slot, .l_len = 1 }) == 0)
				return file;
}

static int create(const char *disk, off_t size)
{
	char path[PATH_MAX];
	int file;
	if (mkdir(disk, 0700) < 0)
		return errno;
	file = open(append(path, disk, "/disk"), O_WRONLY | O_CREAT | O_EXCL, 0600);
	return file < 0 || ftruncate(file, size) < 0 || fsync(file) < 0 || close(file) < 0 ? errno : 0;
}

static struct statx_timestamp read_change_time(int file, const char *path)
{
	struct statx status;
	if (statx(file, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, STATX_CTIME, &status) < 0)
		fail("reading the times of", path);
	return status.stx_ctime;
}

static int copy_unmapped(const char *disk, const char *target)
{
	char path[PATH_MAX];
	struct statx_timestamp before, after;
	struct copy copy;
	int from = open(append(path, disk, "/disk"), O_RDONLY | O_DIRECT | O_NOFOLLOW), error;
	if (from < 0)
		return errno;
	before = read_change_time(from, disk);
	/* Longer than a tick of the server's clock, so that a write during the copy gets a later time. */
	usleep(20000);
	error = begin_copy(&copy, from, append(path, target, "/disk"));
	if (error == 0 && !clone_on_server(&copy) && (error = copy_rest(&copy, -1, NULL)) == 0) {
		after = read_change_time(from, disk);
		if (after.tv_sec != before.tv_sec || after.tv_nsec != before.tv_nsec)
			exit(EXIT_CHANGED);
	}
	end_copy(&copy);
	return error;
}

/* NFS has no RENAME_NOREPLACE, but a directory never replaces one that has a file in it. */
static int rename_disk(const char *disk, const char *to)
{
	char path[PATH_MAX];
	int file = open(append(path, disk, "/disk"), O_RDWR | O_NOFOLLOW), error;
	/* An interrupted create leaves no file. */
	if (file < 0 && errno != ENOENT)
		return errno;
	error = file < 0 ? 0 : take_alone(file);
	if (error != 0)
		return error;
	if (strcmp(disk, to) != 0 && rename(disk, to) < 0)
		error = errno == ENOTEMPTY ? EEXIST : errno;
	if (file >= 0)
		release_roles(file);
	return error;
}

static bool is_bound(const char *device, const char *place)
{
	char path[PATH_MAX], backing[PATH_MAX] = "";
	int file;
	snprintf(path, sizeof path, "/sys/block%s/loop/backing_file", strrchr(device, '/'));
	file = open(path, O_RDONLY);
	bool is_same = read(file, backing, sizeof backing - 1) > 0 && strncmp(backing, place, strlen(place)) == 0;
	close(file);
	return is_same;
}

/* For an open device, the kernel only sets a flag to detach it at its last close. That is undone, so its path stays valid. */
static int detach_loop(const char *device, const char *place)
{
	struct loop_info64 status;
	int loop = open(device, O_RDONLY);
	if (loop < 0 || ioctl(loop, LOOP_CLR_FD) < 0)
		return errno == ENXIO ? 0 : errno;
	close(loop);
	/* udev opens a device for a moment, and the mounts of a container outlast its last process. */
	for (int tries = 0; tries < 100 && is_bound(device, place); tries++)
		usleep(20000);
	loop = open(device, O_RDONLY);
	if (!is_bound(device, place) || ioctl(loop, LOOP_GET_STATUS64, &status) < 0)
		return 0;
	status.lo_flags &= ~LO_FLAGS_AUTOCLEAR;
	return ioctl(loop, LOOP_SET_STATUS64, &status) < 0 ? errno : EAGAIN;
}

static int stop(const char *place, const char *device)
{
	char path[PATH_MAX];
	int error = *device == '\0' ? 0 : detach_loop(device, place);
	if (error != 0)
		return error;
	/* The result is ignored, because the serving process may have exited. */
	ask(place, "stop", "");
	umount2(place, MNT_DETACH | UMOUNT_NOFOLLOW);
	unlink(append(path, place, ".sock"));
	unlink(append(path, place, ".pid"));
	return unlink(place) < 0 && errno != ENOENT ? errno : 0;
}

static int ask_for_size(const char *place, const char *verb, const char *argument)
{
	struct stat status;
	int error = ask(place, verb, argument);
	/* The kernel learns the new size from this. */
	return error == 0 && stat(place, &status) < 0 ? errno : error;
}

static int run(int argc, char **argv)
{
	char path[PATH_MAX];
	const char *verb = argv[2];
	int slot;
	if (argc == 4 && (strcmp(verb, "hold") == 0 || strcmp(verb, "resize") == 0))
		return ask_for_size(argv[1], verb, argv[3]);
	if (argc == 4 && strcmp(verb, "snapshot") == 0)
		return ask(argv[1], "copy", append(path, argv[3], "/disk"));
	if (argc == 4 && strcmp(verb, "stop") == 0)
		return stop(argv[1], argv[3]);
	slot = take_slot(argv[1]);
	if (strcmp(verb, "run") == 0)
		return execvp(argv[3], argv + 3), errno;
	if (argc == 5 && strcmp(verb, "create") == 0)
		return create(argv[3], atoll(argv[4]));
	if (argc == 5 && strcmp(verb, "copy") == 0)
		return copy_unmapped(argv[3], argv[4]);
	if (argc == 5 && strcmp(verb, "rename") == 0)
		return rename_disk(argv[3], argv[4]);
	if (argc == 7 && strcmp(verb, "serve") == 0)
		serve(append(path, argv[3], "/disk"), argv[4], strcmp(argv[5], "joiner") == 0, atoi(argv[6]), slot);
	return EINVAL;
}

int main(int argc, char **argv)
{
	if (argc < 4 || argv[1][0] != '/') {
		fprintf(stderr, "muster-nfs: use it as native/muster-nfs/muster-nfs.c says\n");
		return 2;
	}
	umask(077);
	errno = run(argc, argv);
	if (errno == EAGAIN || errno == EEXIST)
		return errno == EAGAIN ? EXIT_LOCKED : EXIT_EXISTS;
	if (errno != 0)
		fail(argv[2], argv[3]);
	return 0;
}
