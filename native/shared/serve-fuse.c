/*
 * A FUSE file system for one instance. It is created in a user namespace with the instance's IDs, so the server's IDs appear
 * unchanged inside. An idmapped mount would need support from the server, which ceph-fuse lacks.
 *
 * The server is a process of the host, with its network and keys. It daemonizes once it serves, and exits with the mount.
 * libfuse 2, which Debian's ceph-fuse uses, accepts a connection only from fusermount, and calls that only if it is not allowed
 * to mount. So the server runs without that capability, and this program stands in for fusermount.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "serve-fuse.h"

#define SERVER_DESCRIPTOR 3
#define START_SECONDS 25

static const char what[] = "a FUSE file system";
/* The mount point that the server is given. Any directory that it does not use will do. */
static char pretended_place[] = "/sys/fs/fuse";

static void await(pid_t child)
{
	int status;
	must(waitpid(child, &status, 0), "making", what);
	if (status == 0)
		return;
	if (WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM)
		fprintf(stderr, "making %s: its server is not ready after %d s\n", what, START_SECONDS);
	kill(-child, SIGKILL);
	exit(EXIT_FAILURE);
}

/* Replaces the descriptors `connection` and `tree` with the FUSE connection and the mount. */
static void make_mount(int users, unsigned attributes, int connection, int tree)
{
	char number[16];
	if (users >= 0)
		must(setns(users, CLONE_NEWUSER), "making", what);
	must(unshare(CLONE_NEWNS), "making", what);
	int opened = must(open("/dev/fuse", O_RDWR), "opening", "/dev/fuse");
	must(dup2(opened, connection), "making", what);
	close(opened);
	snprintf(number, sizeof number, "%d", connection);
	int made = must(syscall(SYS_fsopen, "fuse", FSOPEN_CLOEXEC), "making", what);
	const char *settings[][2] = { { "fd", number },	   { "rootmode", "40000" }, { "user_id", "0" },
				      { "group_id", "0" }, { "allow_other", NULL }, { "default_permissions", NULL } };
	for (unsigned index = 0; index < sizeof settings / sizeof *settings; index++) {
		const char *name = settings[index][0], *value = settings[index][1];
		must(syscall(SYS_fsconfig, made, value == NULL ? FSCONFIG_SET_FLAG : FSCONFIG_SET_STRING, name, value, 0), "setting", name);
	}
	must(syscall(SYS_fsconfig, made, FSCONFIG_CMD_CREATE, NULL, NULL, 0), "making", what);
	must(dup2(must(syscall(SYS_fsmount, made, FSMOUNT_CLOEXEC, attributes), "making", what), tree), "making", what);
}

static void run_server(int connection, const char *pid_file, char *const *words)
{
	char *self = realpath("/proc/self/exe", NULL);
	setsid();
	must(unshare(CLONE_NEWNS), "starting", words[0]);
	must(mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL), "starting", words[0]);
	must(mount(self, "/bin/fusermount", NULL, MS_BIND, NULL), "standing in for", "/bin/fusermount");
	must(mount("none", pretended_place, "tmpfs", MS_RDONLY, NULL), "starting", words[0]);
	must(prctl(PR_CAPBSET_DROP, CAP_SYS_ADMIN, 0, 0, 0), "starting", words[0]);
	must(dup2(open("/dev/null", O_WRONLY), STDOUT_FILENO), "starting", words[0]);
	must(dup2(connection, SERVER_DESCRIPTOR), "starting", words[0]);
	/* A descriptor of the mount or of a namespace would keep the mount, and so the server, alive. */
	closefrom(SERVER_DESCRIPTOR + 1);
	alarm(START_SECONDS);
	size_t count = 0;
	while (words[count] != NULL)
		count++;
	char **all = memcpy(calloc(count + 3, sizeof *words), words, count * sizeof *words);
	/* An earlier server may still be flushing, and has that file locked. */
	unlink(pid_file);
	must(asprintf(&all[count], "--pid_file=%s", pid_file), "starting", words[0]);
	all[count + 1] = pretended_place;
	must(execvp(all[0], all), "starting", words[0]);
}

void act_as_fusermount(const char *program)
{
	if (strncmp(basename(program), "fusermount", 10) != 0)
		return;
	const char *asker = getenv("_FUSE_COMMFD");
	_Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))] = { 0 };
	struct iovec byte = { "", 1 };
	struct msghdr message = { .msg_iov = &byte, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control };
	struct cmsghdr *header = CMSG_FIRSTHDR(&message);
	*header = (struct cmsghdr){ .cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS };
	memcpy(CMSG_DATA(header), &(int){ SERVER_DESCRIPTOR }, sizeof(int));
	/* Without that variable the server is asking to unmount, which is left to the instance. */
	if (asker != NULL)
		must(sendmsg(atoi(asker), &message, 0), "handing over", what);
	exit(EXIT_SUCCESS);
}

int serve_fuse(int users, unsigned attributes, const char *pid_file, char *const *words)
{
	int connection = must(dup(STDERR_FILENO), "making", what), tree = must(dup(STDERR_FILENO), "making", what);
	/* A process cannot leave a user namespace, so a child that shares our descriptors enters it. */
	pid_t child = must(syscall(SYS_clone, CLONE_FILES | SIGCHLD, NULL, NULL, NULL, NULL), "making", what);
	if (child == 0) {
		make_mount(users, attributes, connection, tree);
		_exit(EXIT_SUCCESS);
	}
	await(child);
	child = must(fork(), "starting", words[0]);
	if (child == 0)
		run_server(connection, pid_file, words);
	close(connection);
	await(child);
	return tree;
}
