/* Deletes a btrfs subvolume that has no nested ones. The name and the content are removed in one step. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <libgen.h>
#include <linux/btrfs.h>
#include <linux/btrfs_tree.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "disk.h"

void delete_subvolume(char *path)
{
	const char *name = basename(path);
	const char *folder = dirname(path);
	struct btrfs_ioctl_ino_lookup_args tree = { .objectid = BTRFS_FIRST_FREE_OBJECTID };
	struct btrfs_ioctl_vol_args order = { 0 };
	int parent = open(folder, O_DIRECTORY), subvolume = openat(parent, name, O_DIRECTORY | O_NOFOLLOW);
	if (subvolume < 0 || ioctl(subvolume, BTRFS_IOC_INO_LOOKUP, &tree) < 0)
		fail("opening", name);
	close(subvolume);
	strncpy(order.name, name, sizeof order.name - 1);
	if (ioctl(parent, BTRFS_IOC_SNAP_DESTROY, &order) < 0)
		fail("deleting", name);
	/* Debian 12's kernel would keep the quota group for ever. Later ones refuse this, and delete it themselves. */
	ioctl(parent, BTRFS_IOC_QGROUP_CREATE, &(struct btrfs_ioctl_qgroup_create_args){ .qgroupid = tree.treeid });
}
