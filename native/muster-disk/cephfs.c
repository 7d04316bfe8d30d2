/*
 * The kernel cannot idmap a ceph-fuse mount, so bindfs shifts the IDs. It works by path and as root, which is safe only on
 * trees that no other process can change. In such a pool, only drafts and snapshots are packed, unpacked or sent.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/magic.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "disk.h"

#define START_MS 20000
#define LOOK_MS 5

int is_in_ceph_fuse(const char *directory)
{
	struct statfs found;
	return statfs(directory, &found) == 0 && found.f_type == FUSE_SUPER_MAGIC && getxattr(directory, "ceph.dir.entries", NULL, 0) > 0;
}

static dev_t device_of(const char *path)
{
	struct stat found;
	if (stat(path, &found) < 0)
		fail("looking at", path);
	return found.st_dev;
}

/*
 * Returns in a child that is killed when `process` exits. PR_SET_PDEATHSIG alone would not do, because that process has
 * dropped the privilege to send the signal by then.
 */
static void live_with(int process)
{
	pid_t child = fork();
	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
		return;
	}
	struct pollfd ends[] = { { process, POLLIN, 0 }, { syscall(SYS_pidfd_open, child, 0), POLLIN, 0 } };
	if (process < 0 || ends[1].fd < 0)
		fail("watching", "bindfs");
	poll(ends, 2, -1);
	kill(child, SIGKILL);
	_exit(waitpid(child, NULL, 0) < 0);
}

static void run_bindfs(int user, const char *directory, long offset)
{
	char users[48], groups[48];
	int nothing = open("/dev/null", O_RDWR);
	snprintf(users, sizeof users, "--uid-offset=%ld", offset);
	snprintf(groups, sizeof groups, "--gid-offset=%ld", offset);
	dup2(nothing, STDIN_FILENO);
	dup2(nothing, STDOUT_FILENO);
	live_with(user);
	execlp("bindfs", "bindfs", "-f", users, groups, directory, directory, NULL);
	fail("starting", "bindfs");
}

/* Call it in a private mount namespace. Returns a detached mount, which is served for as long as this process lives. */
int open_shifted(const char *directory, long offset)
{
	struct stat entry;
	dev_t before = device_of(directory);
	int self = syscall(SYS_pidfd_open, getpid(), 0);
	pid_t child = fork();
	if (child == 0)
		run_bindfs(self, directory, offset);
	for (int waited_ms = 0; device_of(directory) == before; waited_ms += LOOK_MS) {
		errno = EIO;
		if (waited_ms > START_MS || waitpid(child, NULL, WNOHANG) != 0)
			fail("having bindfs map the ids of", directory);
		usleep(LOOK_MS * 1000);
	}
	int tree = open_tree(AT_FDCWD, directory, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
	/* A snapshot is a symlink into its volume, which only root may traverse. For this process, replace it with a directory. */
	if (lstat(directory, &entry) == 0 && S_ISLNK(entry.st_mode) &&
	    (mount("none", dirname(strdup(directory)), "tmpfs", 0, "mode=711") < 0 || mkdir(directory, 0700) < 0))
		fail("creating a directory in", directory);
	return tree;
}
