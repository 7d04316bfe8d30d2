/* Reports the usage that the kernel already tracks for a volume's directory, or nothing if it tracks none. Walks no tree. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/btrfs_tree.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "disk.h"

static bool read_qgroups(const char *uuid, const char *group, const char *name, unsigned long long *number)
{
	char path[160];
	snprintf(path, sizeof path, "/sys/fs/btrfs/%s/qgroups/%s/%s", uuid, group, name);
	FILE *file = fopen(path, "r");
	if (file == NULL)
		return false;
	bool is_read = fscanf(file, "%llu", number) == 1;
	fclose(file);
	return is_read;
}

/* Simple quotas count only what a subvolume has written itself. With them, the file "mode" contains "squota". */
static bool has_simple_quotas(const char *uuid)
{
	char path[96], mode = '\0';
	snprintf(path, sizeof path, "/sys/fs/btrfs/%s/qgroups/mode", uuid);
	int file = open(path, O_RDONLY | O_CLOEXEC);
	bool is_simple = file >= 0 && read(file, &mode, 1) == 1 && mode == 's';
	close(file);
	return is_simple;
}

static bool count_subvolume(int folder, struct space *space)
{
	struct btrfs_ioctl_ino_lookup_args tree = { .objectid = BTRFS_FIRST_FREE_OBJECTID };
	struct btrfs_ioctl_fs_info_args system = { 0 };
	char uuid[37], group[32], *end = uuid;
	unsigned long long is_inconsistent;
	if (ioctl(folder, BTRFS_IOC_INO_LOOKUP, &tree) < 0 || ioctl(folder, BTRFS_IOC_FS_INFO, &system) < 0)
		return false;
	for (int at = 0; at < BTRFS_FSID_SIZE; at++)
		end += sprintf(end, at == 4 || at == 6 || at == 8 || at == 10 ? "-%02x" : "%02x", system.fsid[at]);
	snprintf(group, sizeof group, "0_%llu", (unsigned long long)tree.treeid);
	return read_qgroups(uuid, ".", "inconsistent", &is_inconsistent) && !is_inconsistent && !has_simple_quotas(uuid) &&
	       read_qgroups(uuid, group, "referenced", &space->used) &&
	       read_qgroups(uuid, group, "max_referenced", &space->limit);
}

static bool count(int folder, const struct statfs *room, struct space *space)
{
	struct statx own;
	if (statx(folder, "", AT_EMPTY_PATH, STATX_INO, &own) < 0)
		return false;
	if (room->f_type == BTRFS_SUPER_MAGIC)
		return own.stx_ino == BTRFS_FIRST_FREE_OBJECTID && count_subvolume(folder, space);
	if ((own.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0)
		return count_project(folder, space);
	space->used = (unsigned long long)(room->f_blocks - room->f_bfree) * room->f_frsize;
	space->limit = (unsigned long long)room->f_blocks * room->f_frsize;
	return true;
}

void print_space(const char *path)
{
	int folder = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct statfs room;
	struct space space;
	if (folder >= 0 && fstatfs(folder, &room) == 0 && count(folder, &room, &space))
		printf("%llu %llu %llu", space.used, space.limit, (unsigned long long)room.f_bavail * room.f_frsize);
	putchar('\n');
	close(folder);
}
