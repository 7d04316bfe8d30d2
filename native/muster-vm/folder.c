/*
 * Runs virtiofsd in a jail whose /disk is PATH below BASE, opened as host-path.c says. It has to create files for every
 * user of the guest, so it is root of a user namespace with the VM's IDs, and has the privileges there that a container would.
 * It listens at NAME, as descriptor 100.
 *
 * Flags: r read-only; i idmapped, so files have the same IDs inside as on disk; b with submounts; o if PATH is missing,
 * "missing" is printed and nothing is started.
 *
 * With --fuse, /disk is what that program serves: see serve-fuse.c.
 */
#include "vm.h"
#include "../shared/host-path.h"
#include "../shared/serve-fuse.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define ID_COUNT 65536

static int open_of(pid_t pid, const char *name, int flags)
{
	char path[64];

	snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
	return must(open(path, flags | O_CLOEXEC), "opening", path);
}

static int make_users(uid_t root)
{
	pid_t pid = must(syscall(SYS_clone, CLONE_NEWUSER | SIGCHLD, NULL, NULL, NULL, NULL), "making", "a user namespace");

	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
		_exit(pause());
	}
	must(dprintf(open_of(pid, "uid_map", O_WRONLY), "0 %u %u", root, ID_COUNT), "mapping", "users");
	must(dprintf(open_of(pid, "gid_map", O_WRONLY), "0 %u %u", root, ID_COUNT), "mapping", "groups");
	int users = open_of(pid, "ns/user", O_RDONLY);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	return users;
}

static int take_tree(const struct options *options, int users)
{
	struct mount_attr wanted = { .attr_set = MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSUID, .propagation = MS_PRIVATE };
	enum mount_access access = has_flag(options, 'r') ? READ_ONLY : has_flag(options, 'i') ? AS_ROOT : AS_STRANGER;
	int found = open_for_mount(options->file, options->below, access, has_flag(options, 'o'));
	struct stat root;

	if (found < 0)
		exit(puts("missing") < 0);
	must(fstat(found, &root), "opening", options->file);
	errno = ENOTDIR;
	must(S_ISDIR(root.st_mode) ? 0 : -1, "sharing a file in", options->file);
	unsigned depth = has_flag(options, 'b') ? AT_RECURSIVE : 0;
	int tree = must(open_tree(found, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH | depth), "taking", options->below);
	if (has_flag(options, 'r'))
		wanted.attr_set |= MOUNT_ATTR_RDONLY;
	if (has_flag(options, 'i')) {
		wanted.attr_set |= MOUNT_ATTR_IDMAP;
		wanted.userns_fd = users;
	}
	must(mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &wanted, sizeof wanted), "preparing", options->below);
	close(found);
	return tree;
}

static int make_tree(const struct options *options, int users)
{
	unsigned attributes = MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSUID | (has_flag(options, 'r') ? MOUNT_ATTR_RDONLY : 0);
	int tree = serve_fuse(users, attributes, options->file, options->fuse.items);

	must(fcntl(tree, F_SETFD, FD_CLOEXEC), "preparing", "/disk");
	return tree;
}

/* Returns a pidfd of the FUSE server, or -1 if the directory has none. */
int open_fuse_server(const struct options *options)
{
	char pid[16] = "";

	if (options->fuse.count == 0)
		return -1;
	int file = must(open(options->file, O_RDONLY | O_CLOEXEC), "opening", options->file);
	must(read(file, pid, sizeof pid - 1), "reading", options->file);
	close(file);
	return must(syscall(SYS_pidfd_open, atoi(pid), 0), "looking at", options->fuse.items[0]);
}

pid_t serve_folder(const struct options *options, char **words, int complaints)
{
	int users = make_users(options->user);
	int tree = options->fuse.count > 0 ? make_tree(options, users) : take_tree(options, users);
	int listener = listen_at(options->name);
	struct rlimit files;

	must(unshare(CLONE_NEWPID), "making", "a jail");
	pid_t pid = must(fork(), "starting", words[0]);
	if (pid != 0) {
		close(tree);
		close(listener);
		close(complaints);
		return pid;
	}
	setsid();
	for (int standard = 0; standard < 3; standard++)
		dup2(complaints, standard);
	must(dup2(listener, FIRST_DESCRIPTOR), "starting", words[0]);
	/* virtiofsd holds a descriptor for each file that the guest has cached. */
	getrlimit(RLIMIT_NOFILE, &files);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){ files.rlim_max, files.rlim_max });
	enter_jail(options);
	must(move_mount(tree, "", AT_FDCWD, "/disk", MOVE_MOUNT_F_EMPTY_PATH), "mounting", "/disk");
	/* virtiofsd opens files through /proc/self/fd. It is the only process in this PID namespace. */
	must(mkdir("/proc", 0755), "making", "/proc");
	must(mount("proc", "/proc", "proc", MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL), "mounting", "/proc");
	must(setns(users, CLONE_NEWUSER), "giving up", "root");
	run_as(0, words);
}
