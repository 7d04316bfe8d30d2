/*
 * Keeps the mounts below a path while the mount at that path changes. A new mount would hide them, and an unmount would take
 * them along. They are cloned and mounted again, so a tmpfs keeps its files, and a FUSE server its connection.
 *
 * All of this runs inside the container, as its root. A clone keeps the flags that the kernel has locked.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "container.h"

static char **paths;
static int count;
/* For each path, the clone that waits to be mounted again, or -1. */
static int *trees;

void keep_nested(char **given, int given_count)
{
	paths = given;
	count = given_count;
	trees = calloc(count + 1, sizeof *trees);
	if (trees == NULL)
		fail("keeping", "the nested mounts");
	for (int index = 0; index < count; index++)
		trees[index] = -1;
}

bool is_mount_point(const char *path)
{
	struct statx found;
	int flags = AT_SYMLINK_NOFOLLOW | AT_STATX_DONT_SYNC;
	return statx(AT_FDCWD, path, flags, 0, &found) == 0 && (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

static bool is_within(const char *path, const char *directory)
{
	size_t length = strlen(directory);
	return strncmp(path, directory, length) == 0 && (path[length] == '/' || path[length] == '\0');
}

/* Also by their real paths, because /var/run/x is usually below /run. */
static bool is_nested(const char *path, const char *target)
{
	char real_path[PATH_MAX], real_target[PATH_MAX];
	if (is_within(path, target))
		return true;
	return realpath(target, real_target) != NULL && realpath(path, real_path) != NULL && is_within(real_path, real_target);
}

void lift_nested(const char *target)
{
	for (int index = 0; index < count; index++) {
		const char *path = paths[index];
		if (trees[index] >= 0 || !is_nested(path, target) || !is_mount_point(path))
			continue;
		int tree = open_tree(AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
		if (tree < 0)
			continue;
		/* Under systemd the clone is a peer of the original, whose unmount would propagate to the clone's submounts. */
		mount(NULL, path, NULL, MS_REC | MS_PRIVATE, NULL);
		if (umount2(path, MNT_DETACH) == 0)
			trees[index] = tree;
		else
			close(tree);
	}
}

static bool make_place(int index)
{
	struct stat root, place;
	if (fstat(trees[index], &root) < 0 || make_target(paths[index], S_ISDIR(root.st_mode)) < 0 ||
	    lstat(paths[index], &place) < 0)
		return false;
	errno = S_ISDIR(root.st_mode) ? ENOTDIR : EISDIR;
	return S_ISDIR(root.st_mode) == S_ISDIR(place.st_mode);
}

const char *make_nested_targets(void)
{
	for (int index = 0; index < count; index++)
		if (trees[index] >= 0 && !make_place(index))
			return paths[index];
	return NULL;
}

/* In reverse: a mount that was lifted before another one was on top of it, or below its path. */
void restore_nested(void)
{
	for (int index = count - 1; index >= 0; index--) {
		if (trees[index] < 0)
			continue;
		if (make_place(index))
			move_mount(trees[index], "", AT_FDCWD, paths[index], MOVE_MOUNT_F_EMPTY_PATH);
		close(trees[index]);
		trees[index] = -1;
	}
}

void print_lost_nested(const char *target)
{
	for (int index = 0; index < count; index++)
		if (is_within(paths[index], target) && !is_mount_point(paths[index]))
			printf("%s\n", paths[index]);
}
