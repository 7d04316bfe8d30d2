/*
 * Snapshots a btrfs subvolume together with its nested subvolumes, which a plain snapshot leaves out.
 *
 * A container's root may have created them, and may move directories meanwhile. So their paths are queried from the file
 * system, and resolved only below the subvolume, without following links. No other process has access to the copy yet.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/openat2.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "disk.h"

/* A container can nest subvolumes to any depth, and each level costs descriptors and stack. */
#define DEPTH_MAX 100

static int open_below(int folder, const char *path)
{
	struct open_how how = {
		.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
		.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_MAGICLINKS,
	};
	return syscall(SYS_openat2, folder, *path == '\0' ? "." : path, &how, sizeof how);
}

static void copy_tree(int from, int parent, const char *name, int depth);

/* A subvolume that was removed meanwhile is skipped. */
static void copy_inner(int from, int copy, uint64_t tree, uint64_t folder, int depth)
{
	struct btrfs_ioctl_ino_lookup_user_args place = { .dirid = folder, .treeid = tree };
	if (ioctl(from, BTRFS_IOC_INO_LOOKUP_USER, &place) < 0) {
		if (errno == ENAMETOOLONG)
			fail("copying", "a nested subvolume");
		return;
	}
	int above = open_below(from, place.path), parent = open_below(copy, place.path);
	int inner = above < 0 ? -1 : open_below(above, place.name);
	/* The snapshot has an empty directory in place of the nested subvolume. */
	struct stat was;
	if (inner >= 0 && parent >= 0 && fstat(parent, &was) == 0) {
		if (unlinkat(parent, place.name, AT_REMOVEDIR) == 0)
			copy_tree(inner, parent, place.name, depth + 1);
		else if (errno == EPERM)
			fail("copying", "a nested subvolume in an immutable or append-only directory");
		futimens(parent, (struct timespec[]){ was.st_atim, was.st_mtim });
	}
	if (inner >= 0)
		close(inner);
	if (above >= 0)
		close(above);
	if (parent >= 0)
		close(parent);
}

static void copy_tree(int from, int parent, const char *name, int depth)
{
	struct btrfs_ioctl_vol_args_v2 order = { .fd = from };
	struct btrfs_ioctl_get_subvol_rootref_args inner = { 0 };
	uint64_t flags = 0;
	int found;
	if (depth > DEPTH_MAX) {
		errno = ELOOP;
		fail("copying", name);
	}
	strncpy(order.name, name, sizeof order.name - 1);
	if (ioctl(parent, BTRFS_IOC_SNAP_CREATE_V2, &order) < 0)
		fail("copying", name);
	int copy = open_below(parent, name);
	if (copy < 0)
		fail("opening", name);
	do {
		found = ioctl(from, BTRFS_IOC_GET_SUBVOL_ROOTREF, &inner);
		if (found < 0 && errno != EOVERFLOW)
			fail("looking for subvolumes in", name);
		for (int index = 0; index < inner.num_items; index++)
			copy_inner(from, copy, inner.rootref[index].treeid, inner.rootref[index].dirid, depth);
	} while (found < 0);
	/* Set last, because nothing can be created in a read-only subvolume. */
	if (ioctl(from, BTRFS_IOC_SUBVOL_GETFLAGS, &flags) == 0 && (flags & BTRFS_SUBVOL_RDONLY) != 0 &&
	    ioctl(copy, BTRFS_IOC_SUBVOL_SETFLAGS, &flags) < 0)
		fail("closing", name);
	close(copy);
}

void snapshot(const char *from, const char *folder, const char *name)
{
	int source = open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int parent = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (source < 0 || parent < 0)
		fail("opening", source < 0 ? from : folder);
	copy_tree(source, parent, name, 0);
}
