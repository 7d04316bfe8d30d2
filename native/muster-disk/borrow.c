/* Mounts a directory of another process, which may have its own mounts and root, for this process and its children only. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/mount.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "disk.h"

struct view {
	int mounts, root;
};

static struct view open_view(const char *pid)
{
	char path[64];
	struct view view;
	snprintf(path, sizeof path, "/proc/%s/ns/mnt", pid);
	view.mounts = open(path, O_RDONLY | O_CLOEXEC);
	snprintf(path, sizeof path, "/proc/%s/root", pid);
	view.root = open(path, O_PATH | O_CLOEXEC);
	if (view.mounts < 0 || view.root < 0)
		fail("finding process", pid);
	return view;
}

static void enter(struct view view)
{
	if (setns(view.mounts, CLONE_NEWNS) < 0 || fchdir(view.root) < 0 || chroot(".") < 0)
		fail("entering", "the mounts of a process");
}

void borrow(const char *pid, const char *folder)
{
	struct mount_attr attributes = { .attr_set = MOUNT_ATTR_RDONLY | MOUNT_ATTR_NOSYMFOLLOW | MOUNT_ATTR_NODEV,
					 .propagation = MS_PRIVATE };
	struct view own = open_view("self");
	int tree;
	/* The kernel clones only mounts of the caller's own namespace. */
	enter(open_view(pid));
	/* An image can make rootfs a symlink. It is not followed, and then cannot be mounted on a directory. */
	tree = syscall(SYS_open_tree, AT_FDCWD, folder, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_SYMLINK_NOFOLLOW);
	if (tree < 0)
		fail("opening", folder);
	enter(own);
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		fail("leaving", "the mounts of the host");
	/* Every host has /run, and no program that copies files needs its content. */
	if (mount("borrowed", "/run", "tmpfs", 0, "mode=755") < 0 || mkdir("/run/rootfs", 0755) < 0 ||
	    syscall(SYS_mount_setattr, tree, "", AT_EMPTY_PATH, &attributes, sizeof attributes) < 0 ||
	    syscall(SYS_move_mount, tree, "", AT_FDCWD, "/run/rootfs", MOVE_MOUNT_F_EMPTY_PATH) < 0)
		fail("mounting", folder);
}
