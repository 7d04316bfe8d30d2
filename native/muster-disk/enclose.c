/* A root directory for a program that reads an untrusted stream: it has the host's /usr, one root file system, and no network. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/mount.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "disk.h"

#define READ_ONLY (MOUNT_ATTR_RDONLY | MOUNT_ATTR_NOSUID)

/* The first line of an ID map, which is that of the container's root. */
struct root_id {
	unsigned inside, outside;
};

static struct root_id read_root(const char *map)
{
	struct root_id id = { 0, 0 };
	(void)!sscanf(map, "%u %u", &id.inside, &id.outside);
	return id;
}

static int clone_tree(const char *path, unsigned flags, unsigned attributes)
{
	struct mount_attr set = { .attr_set = attributes };
	int tree = syscall(SYS_open_tree, AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | flags);
	if (tree < 0 || syscall(SYS_mount_setattr, tree, "", AT_EMPTY_PATH | (flags & AT_RECURSIVE), &set, sizeof set) < 0)
		fail("opening", path);
	return tree;
}

static void attach(int tree, const char *path, mode_t type)
{
	if ((type == S_IFDIR ? mkdir(path, 0755) : mknod(path, 0644, 0)) < 0 ||
	    syscall(SYS_move_mount, tree, "", AT_FDCWD, path, MOVE_MOUNT_F_EMPTY_PATH) < 0)
		fail("mounting", path);
}

/* The container's root need not have the ID 0 in the namespace, and only ambient capabilities survive an exec then. */
static void become(int namespace, unsigned user, unsigned group)
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct sets[2];
	const int needed[] = { CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_FSETID, CAP_SETFCAP };
	if (setns(namespace, CLONE_NEWUSER) < 0 || setgroups(0, NULL) < 0 || setresgid(group, group, group) < 0 ||
	    setresuid(user, user, user) < 0 || syscall(SYS_capget, &header, sets) < 0)
		fail("entering", "a user namespace");
	sets[0].inheritable = sets[0].permitted;
	if (syscall(SYS_capset, &header, sets) < 0)
		fail("keeping", "capabilities");
	for (size_t i = 0; i < sizeof needed / sizeof *needed; i++)
		if (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, needed[i], 0, 0) < 0)
			fail("keeping", "capabilities");
}

void enclose(const char *rootfs, bool is_writable, const char *uids, const char *gids, const char *library)
{
	const char *links[][2] = { { "usr/bin", "bin" }, { "usr/lib", "lib" }, { "usr/lib64", "lib64" } };
	struct root_id user = read_root(uids), group = read_root(gids);
	struct mount_attr closed = { .attr_set = READ_ONLY };
	int namespace = uids[0] == '\0' ? -1 : open_mapped_namespace(uids, gids), disk, usr, null, preload;
	mode_t mask = umask(022);
	char options[128];
	if (unshare(CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		fail("leaving", "the mounts of the host");
	disk = clone_tree(rootfs, AT_SYMLINK_NOFOLLOW,
			  MOUNT_ATTR_NOSYMFOLLOW | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC | (is_writable ? 0 : READ_ONLY));
	usr = clone_tree("/usr", AT_RECURSIVE, READ_ONLY);
	null = clone_tree("/dev/null", 0, READ_ONLY);
	preload = clone_tree(library, 0, READ_ONLY);
	/* Every host has /run, and all that is needed from the host is open by now. */
	snprintf(options, sizeof options, "mode=700,size=16m,nr_inodes=4096,uid=%u,gid=%u", user.outside, group.outside);
	if (mount("enclosure", "/run", "tmpfs", 0, "mode=755") < 0 || chdir("/run") < 0 || mkdir("dev", 0755) < 0 ||
	    mkdir("volume", 0755) < 0 ||
	    mount("volume", "volume", "tmpfs", MS_NOSYMFOLLOW | MS_NODEV | MS_NOEXEC | MS_NOSUID, options) < 0)
		fail("creating", "a root directory");
	for (size_t i = 0; i < sizeof links / sizeof *links; i++)
		if (symlink(links[i][0], links[i][1]) < 0)
			fail("creating", links[i][1]);
	attach(disk, "volume/rootfs", S_IFDIR);
	attach(usr, "usr", S_IFDIR);
	attach(null, "dev/null", S_IFREG);
	attach(preload, "preload", S_IFREG);
	if (syscall(SYS_mount_setattr, AT_FDCWD, ".", 0, &closed, sizeof closed) < 0 || syscall(SYS_pivot_root, ".", ".") < 0 ||
	    umount2(".", MNT_DETACH) < 0 || chdir("/") < 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		fail("entering", "a root directory");
	umask(mask);
	if (namespace >= 0)
		become(namespace, user.inside, group.inside);
}
