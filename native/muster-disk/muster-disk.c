/*
 * muster-disk: kernel calls that the storage drivers need and that no program in Debian 12 provides.
 *
 *   muster-disk look MARK FOLDER [LEDGER]
 *       Prints the line in the file MARK, then the names in the directory. Prints nothing if there is no mark.
 *       With LEDGER, fails as "resolve" does.
 *   muster-disk resolve LEDGER PATH
 *       Prints the path without links, whether it exists or not. Fails at a link that an instance may have made: see host-path.c.
 *   muster-disk grant LEDGER PATH
 *       Records that instances may write to the directory.
 *   muster-disk guard LEDGER NAME PATH new|old
 *       Records the path of a pool, and fails if an instance may have replaced a part of it.
 *   muster-disk measure FOLDER
 *       Prints the block size, the total and the free number of blocks, and then the directory's resolved path.
 *   muster-disk space FOLDER...
 *       Prints a line for each volume: the bytes that it uses, its limit or 0, and what its file system has left. The line is
 *       empty if the kernel does not track the usage: see space.c.
 *   muster-disk give FOLDER OWNER[:GROUP] [NAME]
 *       Gives the directory to that user with mode 700, and then renames it to NAME.
 *   muster-disk exchange A B
 *       Swaps A and B atomically: both paths exist at all times, even after a power failure.
 *   muster-disk snapshot FROM FOLDER NAME
 *       Creates a copy of a btrfs subvolume in that directory: see snapshot.c.
 *   muster-disk delete-subvolume PATH
 *       Deletes a btrfs subvolume and its quota group. Fails if it holds other subvolumes.
 *   muster-disk reuse SNAPSHOT VOLUME DRAFT
 *       Gives the empty draft to the snapshot's owner, and links into it what has not changed in the volume: see reuse.c.
 *   muster-disk patch SOURCE COPY
 *       Reads relative paths, each ended by NUL. Writes the blocks that differ to the copies of large files, and prints the other paths.
 *   muster-disk audit FOLDER [BASE]
 *       Prints one file of each kind that an ordinary copy would not keep, as three lines: the kind, the path, and the id (counted
 *       from BASE) or attribute. Without BASE, only paths are checked: see audit.c.
 *   muster-disk list-flags|set-flags|clear-flags FOLDER
 *       Lists the immutable and append-only files, sets the flags of such a list on standard input, or clears them all.
 *   muster-disk remove FOLDER
 *       Removes the directory recursively, except for what is mounted in it: see remove.c.
 *   muster-disk project FOLDER
 *       Creates the directory, as its own project if the file system has project quotas: see project.c.
 *   muster-disk limit FOLDER BYTES
 *       Sets the quota of such a directory; 0 for no limit. Prints "no-quotas" or "no-project" if it cannot have one.
 *   muster-disk grow FILE BYTES
 *       Creates or enlarges a sparse file; a link is refused. Prints its previous size.
 *   muster-disk idle DEVICE
 *       Prints "busy" if the device stays mounted for a second, in any namespace, or is locked.
 *   muster-disk locked DEVICE
 *       Prints "busy" if a QEMU has the device for a second: muster-vm locks the descriptors that it passes on.
 *   muster-disk zvol DATASET SECONDS
 *       Prints the device of a ZFS volume; nothing if it has none within that time.
 *   muster-disk map FROM TO COUNT DIRECTORY PROGRAM ARGUMENT...
 *       Runs the program with a private idmapped mount of the directory: the IDs from FROM on appear as those from TO on,
 *     and the owners of new files are mapped back.
 *   muster-disk confine FROM TO COUNT DIRECTORY PROGRAM ARGUMENT...
 *       The same, and the kernel follows no symbolic link and opens no device in the directory. The program can
 *     still read and create them.
 *   muster-disk seal DIRECTORY PROGRAM ARGUMENT...
 *       Like confine without a map, and every other mount is read-only.
 *   muster-disk borrow PID FOLDER PROGRAM ARGUMENT...
 *       Runs the program, with that process's directory mounted read-only at /run/rootfs: see borrow.c.
 *   muster-disk enclose ROOTFS ro|rw UIDS GIDS LIBRARY PROGRAM ARGUMENT...
 *       Runs the program in a root directory of its own, with ROOTFS at /volume/rootfs and LIBRARY at /preload: see enclose.c.
 *     UIDS and GIDS are the maps of its user namespace, and it has the first ID of each. If they are empty, it is the host's root.
 *   muster-disk as BASE COUNT PROGRAM ARGUMENT...
 *       Runs the program as root of a new user namespace, which has the users and groups from BASE on.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/mount.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../shared/host-path.h"
#include "disk.h"

void fail(const char *doing, const char *what)
{
	fprintf(stderr, "muster-disk: %s %s: %s\n", doing, what, strerror(errno));
	exit(1);
}

static void write_map(pid_t pid, const char *name, const char *map)
{
	char path[64];
	int fd, length = strlen(map);
	snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || write(fd, map, length) != length)
		fail("writing", path);
	close(fd);
}

/* An idmapped mount takes its map from a user namespace, which lives while it has a process or an open descriptor. */
int open_mapped_namespace(const char *uids, const char *gids)
{
	char path[64];
	int fd;
	pid_t parent = getpid(), pid = syscall(SYS_clone, CLONE_NEWUSER | SIGCHLD, NULL, NULL, NULL, NULL);
	if (pid < 0)
		fail("making", "a user namespace");
	if (pid == 0) {
		/* The kernel may refuse a map, and the parent then exits without killing us. */
		prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
		if (getppid() == parent)
			pause();
		_exit(0);
	}
	write_map(pid, "uid_map", uids);
	write_map(pid, "gid_map", gids);
	snprintf(path, sizeof path, "/proc/%d/ns/user", pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		fail("opening", path);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	return fd;
}

static int open_user_namespace(char **ids)
{
	char map[128];
	snprintf(map, sizeof map, "%s %s %s", ids[0], ids[1], ids[2]);
	return open_mapped_namespace(map, map);
}

static void become_root_of(char *base, char *count)
{
	if (setns(open_user_namespace((char *[]){ "0", base, count }), CLONE_NEWUSER) < 0 || setgroups(0, NULL) < 0 ||
	    setresgid(0, 0, 0) < 0 || setresuid(0, 0, 0) < 0)
		fail("becoming user", base);
}

static void map_ids(char **ids, const char *directory, unsigned flags)
{
	struct mount_attr attributes = { .attr_set = flags };
	int is_mapped = strcmp(ids[0], ids[1]) != 0, is_shifted = is_mapped && is_in_ceph_fuse(directory), tree;
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		fail("leaving", "the mounts of the host");
	tree = is_shifted ? open_shifted(directory, atol(ids[1]) - atol(ids[0])) :
			    syscall(SYS_open_tree, AT_FDCWD, directory, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
	if (tree < 0)
		fail("opening", directory);
	/* Some file systems do not support idmapped mounts, so none is requested if the IDs are equal. */
	if (is_mapped && !is_shifted) {
		attributes.attr_set |= MOUNT_ATTR_IDMAP;
		attributes.userns_fd = open_user_namespace(ids);
	}
	if (syscall(SYS_mount_setattr, tree, "", AT_EMPTY_PATH, &attributes, sizeof attributes) < 0)
		fail("mapping the ids of", directory);
	if (syscall(SYS_move_mount, tree, "", AT_FDCWD, directory, MOVE_MOUNT_F_EMPTY_PATH) < 0)
		fail("mounting", directory);
}

static void seal(const char *directory)
{
	struct mount_attr closed = { .attr_set = MOUNT_ATTR_RDONLY }, opened = { .attr_clr = MOUNT_ATTR_RDONLY };
	map_ids((char *[]){ "0", "0" }, directory, MOUNT_ATTR_NOSYMFOLLOW | MOUNT_ATTR_NODEV);
	if (syscall(SYS_mount_setattr, AT_FDCWD, "/", AT_RECURSIVE, &closed, sizeof closed) < 0 ||
	    syscall(SYS_mount_setattr, AT_FDCWD, directory, 0, &opened, sizeof opened) < 0)
		fail("sealing", directory);
}

static void grow(const char *path, off_t bytes)
{
	int file = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK, 0600);
	off_t had = file < 0 ? -1 : lseek(file, 0, SEEK_END);
	if (had < 0 || (had < bytes && ftruncate(file, bytes) < 0) || fsync(file) < 0)
		fail("sizing", path);
	printf("%lld\n", (long long)had);
}

/* The mounts of a container are removed a moment after its last process exits. */
static void await_idle(const char *device)
{
	for (int tries = 0; tries < 50; tries++) {
		if (open(device, O_RDONLY | O_EXCL) >= 0 || errno != EBUSY)
			return;
		usleep(20000);
	}
	puts("busy");
}

static void await_unlocked(const char *device)
{
	int file = open(device, O_RDONLY);
	for (int tries = 0; tries < 50; tries++) {
		struct flock lock = { .l_type = F_WRLCK };
		if (file < 0 || fcntl(file, F_OFD_GETLK, &lock) < 0 || lock.l_type == F_UNLCK)
			return;
		usleep(20000);
	}
	puts("busy");
}

/* Returns false for a verb that does not use the ledger. */
static bool use_host_path(int argc, char **argv)
{
	char resolved[PATH_MAX];
	use_ledger(argc > 3 ? argv[2] : NULL);
	if (argc == 4 && strcmp(argv[1], "resolve") == 0) {
		if (open_host_path(argv[3], resolved) < 0 && errno != ENOENT && errno != ENOTDIR)
			refuse_host_path(argv[3]);
		fputs(resolved, stdout);
	} else if (argc == 4 && strcmp(argv[1], "grant") == 0) {
		record_grant(argv[3]);
	} else if (argc == 6 && strcmp(argv[1], "guard") == 0) {
		guard_pool(argv[3], argv[4], strcmp(argv[5], "new") == 0);
	} else {
		return false;
	}
	return true;
}

int main(int argc, char **argv)
{
	if (use_host_path(argc, argv))
		return 0;
	if ((argc == 4 || argc == 5) && strcmp(argv[1], "look") == 0) {
		char resolved[PATH_MAX];
		use_ledger(argv[4]);
		if (argc == 5 && open_host_path(argv[3], resolved) < 0 && errno == ELOOP)
			refuse_host_path(argv[3]);
		look(argv[2], argv[3]);
		return 0;
	}
	if (argc == 3 && strcmp(argv[1], "measure") == 0) {
		measure(argv[2]);
		return 0;
	}
	if (argc > 2 && strcmp(argv[1], "space") == 0) {
		for (int index = 2; index < argc; index++)
			print_space(argv[index]);
		return 0;
	}
	if ((argc == 4 || argc == 5) && strcmp(argv[1], "give") == 0) {
		give(argv[2], argv[3], argv[4]);
		return 0;
	}
	if (argc == 4 && strcmp(argv[1], "exchange") == 0) {
		if (renameat2(AT_FDCWD, argv[2], AT_FDCWD, argv[3], RENAME_EXCHANGE) < 0)
			fail("exchanging", argv[2]);
		return 0;
	}
	if (argc == 5 && strcmp(argv[1], "snapshot") == 0) {
		snapshot(argv[2], argv[3], argv[4]);
		return 0;
	}
	if (argc == 3 && strcmp(argv[1], "delete-subvolume") == 0) {
		delete_subvolume(argv[2]);
		return 0;
	}
	if (argc == 4 && strcmp(argv[1], "patch") == 0) {
		patch_files(argv[2], argv[3]);
		return 0;
	}
	if (argc == 5 && strcmp(argv[1], "reuse") == 0) {
		reuse(argv[2], argv[3], argv[4]);
		return 0;
	}
	if ((argc == 3 || argc == 4) && strcmp(argv[1], "audit") == 0) {
		audit(argv[2], argv[3]);
		return 0;
	}
	if (argc == 3 && strcmp(argv[1], "list-flags") == 0) {
		list_flags(argv[2]);
		return 0;
	}
	if (argc == 3 && strcmp(argv[1], "set-flags") == 0) {
		set_flags(argv[2]);
		return 0;
	}
	if (argc == 3 && strcmp(argv[1], "clear-flags") == 0) {
		clear_flags(argv[2]);
		return 0;
	}
	if (argc == 3 && strcmp(argv[1], "remove") == 0) {
		remove_tree(argv[2]);
		return 0;
	}
	if (argc == 3 && strcmp(argv[1], "project") == 0) {
		make_project(argv[2]);
		return 0;
	}
	if (argc == 4 && strcmp(argv[1], "limit") == 0) {
		limit_project(argv[2], argv[3]);
		return 0;
	}
	if (argc == 4 && strcmp(argv[1], "grow") == 0) {
		grow(argv[2], atoll(argv[3]));
		return 0;
	}
	if (argc == 3 && strcmp(argv[1], "idle") == 0) {
		await_idle(argv[2]);
		await_unlocked(argv[2]);
		return 0;
	}
	if (argc == 3 && strcmp(argv[1], "locked") == 0) {
		await_unlocked(argv[2]);
		return 0;
	}
	if (argc == 4 && strcmp(argv[1], "zvol") == 0) {
		find_zvol(argv[2], atoi(argv[3]));
		return 0;
	}
	if (argc > 6 && (strcmp(argv[1], "map") == 0 || strcmp(argv[1], "confine") == 0)) {
		map_ids(argv + 2, argv[5], strcmp(argv[1], "confine") == 0 ? MOUNT_ATTR_NOSYMFOLLOW | MOUNT_ATTR_NODEV : 0);
		execvp(argv[6], argv + 6);
		fail("starting", argv[6]);
	}
	if (argc > 3 && strcmp(argv[1], "seal") == 0) {
		seal(argv[2]);
		execvp(argv[3], argv + 3);
		fail("starting", argv[3]);
	}
	if (argc > 4 && strcmp(argv[1], "borrow") == 0) {
		borrow(argv[2], argv[3]);
		execvp(argv[4], argv + 4);
		fail("starting", argv[4]);
	}
	if (argc > 7 && strcmp(argv[1], "enclose") == 0) {
		enclose(argv[2], strcmp(argv[3], "rw") == 0, argv[4], argv[5], argv[6]);
		execvp(argv[7], argv + 7);
		fail("starting", argv[7]);
	}
	if (argc > 4 && strcmp(argv[1], "as") == 0) {
		become_root_of(argv[2], argv[3]);
		execvp(argv[4], argv + 4);
		fail("starting", argv[4]);
	}
	fprintf(stderr, "muster-disk: use it as native/muster-disk/muster-disk.c says\n");
	return 2;
}
