/*
 * muster-plug: attaches a resource of the host to a container that is running or about to start.
 *
 *   muster-plug directory PID FLAGS BASE PATH TARGET   PATH below BASE, in which no link is followed
 *   muster-plug served    PID FLAGS TARGET PIDFILE PROGRAM...   a file system that the program serves: see serve-fuse.c
 *   muster-plug tmpfs     PID BYTES TARGET [MODE UID GID]
 *   muster-plug node      PID c|b MAJOR MINOR MODE UID GID TARGET
 *   muster-plug unplug    PID TARGET
 *   muster-plug keeping   COUNT PATH... VERB ...       one of the above, which keeps these mounts: see nested.c
 *   muster-plug ledger    DIRECTORY VERB ...           any verb, with the ledger that decides on links: see host-path.c
 *   muster-plug sysctl    PID NAME VALUE               a parameter of its network, IPC or UTS namespace
 *   muster-plug intercept PID SOCKET                   see intercept.c
 *   muster-plug remap     TARGET SOURCE UID_MAP GID_MAP [devices]   on the host: SOURCE with its owners mapped, by default nodev
 *   muster-plug unremap   TARGET
 *   muster-plug nic                                    see nic.c
 *   muster-plug proxy, unproxy                         see proxy.c
 *   muster-plug tpm, untpm                             see tpm.c
 *
 * FLAGS is a word of letters: r read-only, i idmapped, so files have the same IDs inside as on disk, b with submounts,
 * s also with those that the host mounts later, o optional: does nothing if PATH is missing, n fails if PATH is a
 * device node; "-" for none.
 *
 * liblxc's own mounts are not used because they are possible only at a start. This is written in C because it needs system
 * calls that no tool in Debian 12 offers, and a process that enters two namespaces in turn.
 *
 * The source is opened as the host's root. TARGET is looked up as the container's root, in its namespaces, so wherever
 * its links lead, we can reach no more than the container can.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/mount.h>
#include <linux/magic.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../shared/host-path.h"
#include "../shared/serve-fuse.h"
#include "container.h"

/* <sys/mount.h> and <linux/mount.h> conflict in some releases of glibc. */
#define MNT_DETACH 2
#define UMOUNT_NOFOLLOW 8
int mount(const char *source, const char *target, const char *type, unsigned long flags, const void *data);
int umount2(const char *target, int flags);

void fail(const char *doing, const char *what)
{
	fprintf(stderr, "%s %s: %s\n", doing, what, strerror(errno));
	exit(EXIT_FAILURE);
}

int must(int result, const char *doing, const char *what)
{
	if (result < 0)
		fail(doing, what);
	return result;
}

/* --- The container --------------------------------------------------------------------------------- */

int open_namespace(const char *pid, const char *name)
{
	char path[64];
	snprintf(path, sizeof path, "/proc/%s/ns/%s", pid, name);
	return must(open(path, O_RDONLY | O_CLOEXEC), "looking at", path);
}

static bool is_own(int namespace, const char *name)
{
	char path[64];
	struct stat theirs, ours;
	snprintf(path, sizeof path, "/proc/self/ns/%s", name);
	must(fstat(namespace, &theirs), "looking at", path);
	must(stat(path, &ours), "looking at", path);
	return theirs.st_ino == ours.st_ino && theirs.st_dev == ours.st_dev;
}

/* Returns the host's ID for one of the container. `name` is uid_map or gid_map. */
static unsigned map_id(const char *pid, const char *name, unsigned id)
{
	char path[64];
	unsigned inside, outside, count;
	snprintf(path, sizeof path, "/proc/%s/%s", pid, name);
	FILE *map = fopen(path, "re");
	while (map != NULL && fscanf(map, "%u %u %u", &inside, &outside, &count) == 3) {
		if (id < inside || id - inside >= count)
			continue;
		fclose(map);
		return outside + id - inside;
	}
	fail("reading", path);
	return 0;
}

struct container find_container(const char *pid)
{
	struct container found = { open_namespace(pid, "user"), open_namespace(pid, "mnt"), map_id(pid, "uid_map", 0), pid };
	/* The container's process has exited, and a host process has reused its PID. */
	if (is_own(found.mounts, "mnt")) {
		errno = ESRCH;
		fail("entering container", pid);
	}
	if (is_own(found.users, "user"))
		found.users = -1;
	return found;
}

void become_its_root(struct container container)
{
	if (container.users < 0)
		return;
	must(setns(container.users, CLONE_NEWUSER), "becoming", "root of the container");
	must(setgroups(0, NULL), "becoming", "root of the container");
	must(setresgid(0, 0, 0), "becoming", "root of the container");
	must(setresuid(0, 0, 0), "becoming", "root of the container");
}

void enter(struct container container)
{
	must(setns(container.mounts, CLONE_NEWNS), "entering", "the container");
}

/* --- The source ------------------------------------------------------------------------------------ */

static int clone_tree(int directory, const char *path, unsigned depth, const char *what)
{
	unsigned flags = OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH | depth;
	return must(syscall(SYS_open_tree, directory, path, flags), "taking", what);
}

static void set_attributes(int tree, uint64_t attributes, uint64_t propagation, int users, const char *what)
{
	struct mount_attr attr = { .attr_set = attributes, .propagation = propagation, .userns_fd = users < 0 ? 0 : users };
	must(syscall(SYS_mount_setattr, tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof attr), "preparing", what);
}

/*
 * The owner of a mount namespace can make a read-only mount writable again, unless the kernel has locked its flags. The
 * kernel locks them when a less privileged namespace copies a more privileged one, so the mount is passed through such a
 * copy.
 */
static int lock_attributes(int tree, bool is_directory, struct container container, const char *what)
{
	must(unshare(CLONE_NEWNS), "locking", what);
	must(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), "locking", what);
	/* Any mount point will do, because this copy of the host's mounts is discarded at once. */
	const char *place = is_directory ? "/proc" : "/proc/version";
	unsigned from_here = MOVE_MOUNT_F_EMPTY_PATH;
	must(syscall(SYS_move_mount, tree, "", AT_FDCWD, place, from_here), "locking", what);
	become_its_root(container);
	must(unshare(CLONE_NEWNS), "locking", what);
	return must(open(place, O_PATH | O_CLOEXEC), "locking", what);
}

static int make_tmpfs(const char *size, uid_t owner, gid_t group, const char *mode)
{
	char id[16], group_id[16];
	snprintf(id, sizeof id, "%u", owner);
	snprintf(group_id, sizeof group_id, "%u", group);
	int made = must(syscall(SYS_fsopen, "tmpfs", FSOPEN_CLOEXEC), "making", "a tmpfs");
	const char *settings[][2] = { { "size", size }, { "uid", id }, { "gid", group_id }, { "mode", mode } };
	for (unsigned index = 0; index < 4; index++)
		must(syscall(SYS_fsconfig, made, FSCONFIG_SET_STRING, settings[index][0], settings[index][1], 0),
		     "setting up a tmpfs:", settings[index][0]);
	must(syscall(SYS_fsconfig, made, FSCONFIG_CMD_CREATE, NULL, NULL, 0), "making", "a tmpfs");
	return must(syscall(SYS_fsmount, made, FSMOUNT_CLOEXEC, 0), "making", "a tmpfs");
}

/* --- The target ------------------------------------------------------------------------------------ */

/* Creates the mount point as the container's root. An existing one is left unchanged, and stays after the device is removed. */
int make_target(const char *target, bool is_directory)
{
	char path[4097];
	snprintf(path, sizeof path, "%s", target);
	for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (mkdir(path, 0755) < 0 && errno != EEXIST)
			return -1;
		*slash = '/';
	}
	if (is_directory)
		return mkdir(path, 0755) < 0 && errno != EEXIST ? -1 : 0;
	int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	if (file < 0)
		return errno == EEXIST ? 0 : -1;
	return close(file);
}

/* Each tmpfs is a new file system, so one counts as the same if it has the same size. */
static bool is_same_tmpfs(int tree, const char *target)
{
	struct statfs given, there;
	return fstatfs(tree, &given) == 0 && statfs(target, &there) == 0 && given.f_type == TMPFS_MAGIC &&
	       there.f_type == TMPFS_MAGIC && given.f_blocks == there.f_blocks;
}

/* Makes plugging idempotent: a step that was interrupted before it was recorded is repeated. */
static bool is_there(int tree, const char *target)
{
	struct stat given, found;
	must(fstat(tree, &given), "looking at", target);
	/* An outer mount may show the same directory here, but with its own options. */
	if (!is_mount_point(target) || stat(target, &found) < 0)
		return false;
	if (found.st_dev == given.st_dev && found.st_ino == given.st_ino)
		return true;
	/* The size tells our node from one of liblxc, such as /dev/null, which must outlast the device. */
	if (S_ISCHR(given.st_mode) || S_ISBLK(given.st_mode))
		return found.st_mode == given.st_mode && found.st_rdev == given.st_rdev && is_same_tmpfs(tree, target);
	return is_same_tmpfs(tree, target);
}

/* Leaves the nested mounts as they were. */
static void give_up(const char *doing, const char *what, const char *mounted)
{
	int cause = errno;
	if (mounted != NULL)
		umount2(mounted, MNT_DETACH);
	restore_nested();
	errno = cause;
	fail(doing, what);
}

static void give(int tree, const char *target)
{
	struct stat root;
	must(fstat(tree, &root), "looking at", target);
	if (!is_there(tree, target)) {
		if (make_target(target, S_ISDIR(root.st_mode)) < 0)
			give_up("making", target, NULL);
		lift_nested(target);
		if (syscall(SYS_move_mount, tree, "", AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH) < 0)
			give_up("mounting at", target, NULL);
		const char *unplaced = make_nested_targets();
		if (unplaced != NULL)
			give_up("creating the mount point of the nested device at", unplaced, target);
	}
	restore_nested();
	print_lost_nested(target);
}

/* --- Commands -------------------------------------------------------------------------------------- */

static void plug_directory(struct container container, char **args)
{
	const char *flags = args[0], *path = args[2], *target = args[3];
	bool is_mapped = strchr(flags, 'i') != NULL && container.users >= 0;
	/* Device nodes and setuid-root programs in the directory must work only on the host. */
	uint64_t attributes = MOUNT_ATTR_NODEV | (is_mapped ? MOUNT_ATTR_IDMAP : MOUNT_ATTR_NOSUID);
	if (strchr(flags, 'r') != NULL)
		attributes |= MOUNT_ATTR_RDONLY;
	unsigned depth = strchr(flags, 'b') != NULL ? AT_RECURSIVE : 0;
	enum mount_access access = strchr(flags, 'r') != NULL ? READ_ONLY : is_mapped ? AS_ROOT : AS_STRANGER;
	int source = open_for_mount(args[1], path, access, strchr(flags, 'o') != NULL);
	if (source < 0)
		return;
	int tree = clone_tree(source, "", depth, path);
	/* By default, the copy of a shared mount is its peer, and mounts would propagate in both directions. */
	uint64_t propagation = strchr(flags, 's') != NULL ? MS_SLAVE : MS_PRIVATE;
	set_attributes(tree, attributes, propagation, is_mapped ? container.users : -1, path);
	struct stat root;
	must(fstat(tree, &root), "looking at", path);
	if (strchr(flags, 'n') != NULL && (S_ISCHR(root.st_mode) || S_ISBLK(root.st_mode))) {
		fprintf(stderr, "the source of the disk at %s is a device node, which cannot be opened through a disk; "
				"use the type unix-char or unix-block\n", target);
		exit(EXIT_FAILURE);
	}
	if (container.users >= 0)
		tree = clone_tree(lock_attributes(tree, S_ISDIR(root.st_mode), container, path), "", depth, path);
	enter(container);
	give(tree, target);
}

static void plug_served(struct container container, const char *pid, char **args)
{
	const char *target = args[1];
	struct statfs there;
	uint64_t attributes = MOUNT_ATTR_NODEV | (container.users >= 0 ? 0 : MOUNT_ATTR_NOSUID);
	if (strchr(args[0], 'r') != NULL)
		attributes |= MOUNT_ATTR_RDONLY;
	move_beside(pid);
	int tree = serve_fuse(container.users, attributes, args[2], args + 3);
	if (container.users >= 0)
		tree = clone_tree(lock_attributes(tree, true, container, target), "", 0, target);
	enter(container);
	/* Unmount a FUSE mount that an interrupted step or an exited server has left. */
	if (statfs(target, &there) == 0 ? there.f_type == FUSE_SUPER_MAGIC : errno == ENOTCONN) {
		lift_nested(target);
		umount2(target, MNT_DETACH);
	}
	give(tree, target);
}

static void plug_tmpfs(struct container container, char **args)
{
	char **access = args[2] == NULL ? (char *[]){ "755", "0", "0" } : args + 2;
	uid_t user = map_id(container.pid, "uid_map", strtoul(access[1], NULL, 10));
	gid_t group = map_id(container.pid, "gid_map", strtoul(access[2], NULL, 10));
	int tree = make_tmpfs(args[0], user, group, access[0]);
	become_its_root(container);
	enter(container);
	give(tree, args[1]);
}

/* The node is created in a private tmpfs, and only the node is mounted, so nothing is left behind when the container ends. */
void plug_node(struct container container, char **args)
{
	mode_t type = args[0][0] == 'b' ? S_IFBLK : S_IFCHR;
	mode_t mode = strtoul(args[3], NULL, 8) & 0777;
	dev_t number = makedev(strtoul(args[1], NULL, 10), strtoul(args[2], NULL, 10));
	int folder = make_tmpfs("4096", 0, 0, "700");
	must(mknodat(folder, "node", type | mode, number), "making", "a device node");
	must(fchmodat(folder, "node", mode, 0), "making", "a device node");
	uid_t user = map_id(container.pid, "uid_map", strtoul(args[4], NULL, 10));
	gid_t group = map_id(container.pid, "gid_map", strtoul(args[5], NULL, 10));
	must(fchownat(folder, "node", user, group, 0), "making", "a device node");
	/* Before Linux 6.15, nothing can be cloned from a detached mount. */
	must(unshare(CLONE_NEWNS), "making", "a device node");
	must(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), "making", "a device node");
	must(syscall(SYS_move_mount, folder, "", AT_FDCWD, "/proc", MOVE_MOUNT_F_EMPTY_PATH), "making", "a device node");
	int tree = clone_tree(folder, "node", 0, "a device node");
	become_its_root(container);
	enter(container);
	give(tree, args[6]);
}

void unplug(struct container container, char **args)
{
	become_its_root(container);
	enter(container);
	lift_nested(args[0]);
	/* Current users keep it until they close it. EINVAL: it is no longer a mount point. */
	if (umount2(args[0], MNT_DETACH) < 0 && errno != EINVAL && errno != ENOENT)
		give_up("unmounting", args[0], NULL);
	restore_nested();
	print_lost_nested(args[0]);
	/* Programs that look through /dev would take the empty file under a node for a device. */
	struct stat left;
	if (strncmp(args[0], "/dev/", 5) == 0 && lstat(args[0], &left) == 0 && S_ISREG(left.st_mode) && left.st_size == 0)
		unlink(args[0]);
}

/*
 * Through the host's /proc, since most of the container's is read-only. As the container's root, so that the kernel refuses
 * what would reach beyond its namespaces; only the host's root may write the two names of a UTS namespace.
 */
static void set_sysctl(struct container container, char **args)
{
	const char *name = args[0], *value = args[1];
	char path[600];
	snprintf(path, sizeof path, "/proc/sys/%s", name);
	for (char *dot = path; (dot = strchr(dot, '.')) != NULL;)
		*dot = '/';
	const char *namespaces[] = { "net", "ipc", "uts" };
	for (unsigned index = 0; index < 3; index++)
		must(setns(open_namespace(container.pid, namespaces[index]), 0), "entering", "the container");
	if (strcmp(name, "kernel.domainname") != 0 && strcmp(name, "kernel.hostname") != 0)
		become_its_root(container);
	int file = open(path, O_WRONLY | O_CLOEXEC);
	if (file < 0) {
		fprintf(stderr, "setting the sysctl %s: the kernel has no such parameter that a container can set\n", name);
		exit(EXIT_FAILURE);
	}
	must(write(file, value, strlen(value)), "setting the sysctl", name);
}

static void write_map(pid_t pid, const char *name, const char *map)
{
	char path[64];
	snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
	int file = must(open(path, O_WRONLY | O_CLOEXEC), "opening", path);
	must(write(file, map, strlen(map)), "applying", "raw.idmap, whose host IDs must not be the container's own");
	close(file);
}

static int wait_for_parent(void *unused)
{
	(void)unused;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	/* In case the parent has ended already. */
	return sleep(60);
}

/* An idmapped mount takes its map from a user namespace, which needs a process to create it. */
static int open_mapped_namespace(const char *uids, const char *gids)
{
	static char stack[64 * 1024] __attribute__((aligned(16)));
	char pid[16];
	pid_t holder = must(clone(wait_for_parent, stack + sizeof stack, CLONE_NEWUSER | SIGCHLD, NULL), "mapping", "the IDs");
	write_map(holder, "uid_map", uids);
	write_map(holder, "gid_map", gids);
	snprintf(pid, sizeof pid, "%d", holder);
	int users = open_namespace(pid, "user");
	kill(holder, SIGKILL);
	waitpid(holder, NULL, 0);
	return users;
}

static bool changes_ids(const char *map)
{
	unsigned stored, shown;
	for (int length; sscanf(map, "%u %u %*u%n", &stored, &shown, &length) == 2; map += length)
		if (stored != shown)
			return true;
	return false;
}

static void remap(char **args)
{
	const char *target = args[0], *source = args[1];
	/* Some file systems do not support idmapped mounts, so none is requested if the IDs stay. */
	int users = changes_ids(args[2]) || changes_ids(args[3]) ? open_mapped_namespace(args[2], args[3]) : -1;
	uint64_t attributes = (users < 0 ? 0 : MOUNT_ATTR_IDMAP) | (args[4] == NULL ? MOUNT_ATTR_NODEV : 0);
	int tree = clone_tree(AT_FDCWD, source, 0, source);
	set_attributes(tree, attributes, MS_PRIVATE, users, users < 0 ? "the root disk" : "the idmapped mount of the root disk");
	must(syscall(SYS_move_mount, tree, "", AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH), "mounting at", target);
}

static const struct {
	const char *name;
	int argument_count;
	void (*run)(struct container container, char **args);
} verbs[] = {
	{ "directory", 4, plug_directory },
	{ "tmpfs", 2, plug_tmpfs },
	{ "tmpfs", 5, plug_tmpfs },
	{ "node", 7, plug_node },
	{ "sysctl", 2, set_sysctl },
	{ "intercept", 1, intercept },
	{ "unplug", 1, unplug },
	{ "untpm", 3, unplug_tpm },
};

int main(int argc, char **argv)
{
	act_as_fusermount(argv[0]);
	int kept_count = argc > 2 && strcmp(argv[1], "keeping") == 0 ? atoi(argv[2]) : 0;
	if (kept_count > 0 && kept_count < argc - 3) {
		keep_nested(argv + 3, kept_count);
		argc -= kept_count + 2;
		argv += kept_count + 2;
	}
	if (argc > 3 && strcmp(argv[1], "ledger") == 0) {
		use_ledger(argv[2]);
		argc -= 2;
		argv += 2;
	}
	if ((argc == 6 || argc == 7) && strcmp(argv[1], "remap") == 0) {
		umount2(argv[2], MNT_DETACH | UMOUNT_NOFOLLOW);
		remap(argv + 2);
		return EXIT_SUCCESS;
	}
	if (argc == 3 && strcmp(argv[1], "unremap") == 0) {
		umount2(argv[2], MNT_DETACH | UMOUNT_NOFOLLOW);
		/* Mount namespaces that were created meanwhile have a copy, which keeps the disk busy. This detaches them. */
		if (rmdir(argv[2]) == 0)
			mkdir(argv[2], 0700);
		return EXIT_SUCCESS;
	}
	if (argc == 8 && strcmp(argv[1], "tpm") == 0) {
		plug_tpm(find_container(argv[2]), argv[2], argv + 3);
		return EXIT_SUCCESS;
	}
	if ((argc == 7 || argc == 9 || argc == 10) && strcmp(argv[1], "proxy") == 0)
		run_proxy(find_container(argv[2]), argv[2], argv + 3);
	if ((argc == 9 || argc == 11 || argc == 12) && strcmp(argv[1], "nic") == 0) {
		plug_nic(argv[2], argv + 3);
		return EXIT_SUCCESS;
	}
	if (argc > 6 && strcmp(argv[1], "served") == 0) {
		plug_served(find_container(argv[2]), argv[2], argv + 3);
		return EXIT_SUCCESS;
	}
	if (argc >= 3 && argc <= 5 && strcmp(argv[1], "unproxy") == 0) {
		end_proxy(argv[2]);
		if (argc == 5) {
			struct container container = find_container(argv[4]);
			become_its_root(container);
			enter(container);
		}
		if (argc >= 4)
			remove_proxy_socket(argv[3], argc == 4);
		return EXIT_SUCCESS;
	}
	for (unsigned index = 0; index < sizeof verbs / sizeof *verbs; index++) {
		if (argc != verbs[index].argument_count + 3 || strcmp(argv[1], verbs[index].name) != 0)
			continue;
		umask(0);
		verbs[index].run(find_container(argv[2]), argv + 3);
		return EXIT_SUCCESS;
	}
	fputs("usage: muster-plug directory|tmpfs|node|unplug PID ...\n", stderr);
	return EXIT_FAILURE;
}
