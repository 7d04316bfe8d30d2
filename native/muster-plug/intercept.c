/*
 * Performs two kinds of system call for an unprivileged container, until its first process ends:
 *
 *   muster-plug intercept PID SOCKET
 *
 * liblxc's monitor forwards each call that the container's seccomp profile marks (lxc.seccomp.notify.proxy), and waits for
 * the answer. We perform mknod of a harmless device, and setxattr of trusted.overlay.opaque. Every other call is handed back to
 * the kernel, which checks it as if we were not here.
 *
 * The arguments are copied once, and only the copy is used. A process with exactly the caller's root, IDs and capabilities
 * resolves the path to a directory and checks that it may write there. The privileged call then uses that descriptor.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/openat2.h>
#include <linux/seccomp.h>
#include <linux/securebits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "container.h"

#if defined(__x86_64__)
#define OWN_ARCH AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define OWN_ARCH AUDIT_ARCH_AARCH64
#elif defined(__riscv)
#define OWN_ARCH AUDIT_ARCH_RISCV64
#elif defined(__powerpc64__)
#define OWN_ARCH AUDIT_ARCH_PPC64LE
#elif defined(__s390x__)
#define OWN_ARCH AUDIT_ARCH_S390X
#else
#define OWN_ARCH 0
#endif

/* The timeout of a call. A file system that the container serves itself may never respond, and the monitor waits for us. */
#define CALL_MS 5000
#define MAX_GROUPS 1024
/* Returned in place of an errno: the kernel performs the call itself. */
#define HAND_BACK (-1)

static const char opaque[] = "trusted.overlay.opaque";

/* As liblxc sends it, and expects it back. We set no cookie, which would follow. */
struct message {
	uint64_t reserved;
	pid_t monitor_pid, init_pid;
	struct seccomp_notif_sizes sizes;
	uint64_t cookie_length;
	struct seccomp_notif request;
	struct seccomp_notif_resp response;
};

/* The descriptors that come with a message: the caller's directory in /proc, its memory, and the seccomp listener. */
enum { PROCESS, MEMORY, LISTENER, DESCRIPTOR_COUNT };

struct call {
	bool is_mknod, follows_link;
	int start;
	char path[PATH_MAX];
	mode_t mode;
	dev_t device;
	int flags;
};

/* The calling process, with its IDs as the host sees them. */
struct caller {
	unsigned user, group, umask, group_count;
	gid_t groups[MAX_GROUPS];
	unsigned long long capabilities;
};

struct lookup {
	const struct caller *caller;
	const char *path;
	bool follows_link;
	/* `users` is the caller's user namespace. `found` is replaced by the directory. */
	int users, start, found;
};

/* --- Parsing the call ------------------------------------------------------------------------------ */

static bool read_text(int memory, uint64_t address, char *text, size_t size)
{
	ssize_t length = pread(memory, text, size, address);
	return length > 0 && memchr(text, '\0', length) != NULL;
}

static bool parse_mknod(const __u64 *args, int start, int memory, struct call *call)
{
	/* null, zero, full, random, urandom, tty and console. The kernel itself allows a whiteout. */
	const dev_t harmless[] = { makedev(1, 3), makedev(1, 5), makedev(1, 7), makedev(1, 8),
				   makedev(1, 9), makedev(5, 0), makedev(5, 1) };
	bool is_harmless = false;
	*call = (struct call){ .is_mknod = true, .follows_link = true, .start = start, .mode = args[1], .device = (uint32_t)args[2] };
	for (unsigned index = 0; index < sizeof harmless / sizeof *harmless; index++)
		is_harmless |= call->device == harmless[index];
	/* 5:1 would open the host's console. 5:0 opens the controlling terminal of the process that uses the node. */
	if (call->device == makedev(5, 1))
		call->device = makedev(5, 0);
	return is_harmless && S_ISCHR(call->mode) && read_text(memory, args[0], call->path, sizeof call->path);
}

static bool parse_setxattr(const __u64 *args, bool follows_link, int memory, struct call *call)
{
	char name[sizeof opaque], value;
	*call = (struct call){ .follows_link = follows_link, .start = AT_FDCWD, .flags = args[4] };
	return read_text(memory, args[1], name, sizeof name) && strcmp(name, opaque) == 0 && args[3] == 1 &&
	       pread(memory, &value, 1, args[2]) == 1 && value == 'y' && read_text(memory, args[0], call->path, sizeof call->path);
}

/* Returns false for a call that we do not perform. */
static bool parse_call(const struct seccomp_data *data, int memory, struct call *call)
{
	if (data->arch != OWN_ARCH)
		return false;
#ifdef SYS_mknod
	if (data->nr == SYS_mknod)
		return parse_mknod(data->args, AT_FDCWD, memory, call);
#endif
	if (data->nr == SYS_mknodat)
		return parse_mknod(data->args + 1, data->args[0], memory, call);
	return (data->nr == SYS_setxattr || data->nr == SYS_lsetxattr) &&
	       parse_setxattr(data->args, data->nr == SYS_setxattr, memory, call);
}

static bool read_groups(char *list, struct caller *caller)
{
	for (char *word = strtok(list, " \t\n"); word != NULL; word = strtok(NULL, " \t\n")) {
		if (caller->group_count == MAX_GROUPS)
			return false;
		caller->groups[caller->group_count++] = strtoul(word, NULL, 10);
	}
	return true;
}

static bool read_caller(int process, struct caller *caller)
{
	FILE *status = fdopen(openat(process, "status", O_RDONLY), "r");
	char *line = NULL;
	size_t size = 0;
	int found = 0;
	while (status != NULL && getline(&line, &size, status) > 0) {
		found += sscanf(line, "Umask: %o", &caller->umask) == 1;
		/* The fourth is the one for file access. */
		found += sscanf(line, "Uid: %*u %*u %*u %u", &caller->user) == 1;
		found += sscanf(line, "Gid: %*u %*u %*u %u", &caller->group) == 1;
		found += sscanf(line, "CapEff: %llx", &caller->capabilities) == 1;
		found += strncmp(line, "Groups:", 7) == 0 && read_groups(line + 7, caller);
	}
	return found == 5;
}

/* --- Making the call ------------------------------------------------------------------------------- */

static int set_capabilities(unsigned long long mask)
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct data[] = { { mask, mask, 0 }, { mask >> 32, mask >> 32, 0 } };
	return syscall(SYS_capset, &header, data);
}

/* Runs in a process that shares our descriptors. Returns an errno, or 0. */
static int look_up(void *argument)
{
	const struct lookup *lookup = argument;
	struct open_how how = {
		.flags = O_RDONLY | O_DIRECTORY | (lookup->follows_link ? 0 : O_NOFOLLOW),
		.resolve = RESOLVE_NO_MAGICLINKS,
	};
	if (setns(lookup->users, CLONE_NEWUSER) < 0 || set_capabilities(lookup->caller->capabilities) < 0)
		return EPERM;
	int directory = syscall(SYS_openat2, lookup->start, lookup->path, &how, sizeof how);
	if (directory < 0 || syscall(SYS_faccessat2, directory, "", W_OK | X_OK, AT_EACCESS | AT_EMPTY_PATH) < 0 ||
	    dup2(directory, lookup->found) < 0)
		return errno;
	return 0;
}

/* Takes the caller's root and IDs, and keeps our capabilities. */
static bool impersonate(int root, const struct caller *caller)
{
	umask(caller->umask);
	return fchdir(root) == 0 && chroot(".") == 0 && prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP) == 0 &&
	       setgroups(caller->group_count, caller->groups) == 0 && setresgid(caller->group, caller->group, caller->group) == 0 &&
	       setresuid(caller->user, caller->user, caller->user) == 0 && prctl(PR_SET_DUMPABLE, 0) == 0;
}

/* Cuts the last name off the path, and returns it. */
static const char *split_name(char *path, const char **parent)
{
	char *slash = strrchr(path, '/');
	*parent = slash == NULL ? "." : slash == path ? "/" : path;
	if (slash == NULL)
		return path;
	*slash = '\0';
	return slash + 1;
}

static int open_start(int process, const struct call *call)
{
	char name[32] = "cwd";
	if (call->start != AT_FDCWD && call->path[0] != '/')
		snprintf(name, sizeof name, "fd/%d", call->start);
	return openat(process, name, O_PATH);
}

/* Runs in a process of its own. Returns an errno, or 0. */
static int make_call(struct call *call, const int *descriptors, uint64_t id)
{
	static char stack[64 * 1024] __attribute__((aligned(16)));
	static struct caller caller;
	int process = descriptors[PROCESS], root = openat(process, "root", O_PATH), status;
	struct lookup lookup = { &caller, call->path, call->follows_link, openat(process, "ns/user", O_RDONLY),
				 open_start(process, call), dup(root) };
	if (lookup.start < 0)
		return EBADF;
	/* The caller is still waiting, so all of the above is what it had when it made the call. */
	if (lookup.found < 0 || !read_caller(process, &caller) || ioctl(descriptors[LISTENER], SECCOMP_IOCTL_NOTIF_ID_VALID, &id) < 0)
		return EPERM;
	unsigned long long needed = 1ULL << (call->is_mknod ? CAP_MKNOD : CAP_SYS_ADMIN);
	if ((caller.capabilities & needed) == 0 || !impersonate(root, &caller))
		return EPERM;
	const char *name = call->is_mknod ? split_name(call->path, &lookup.path) : NULL;
	pid_t child = clone(look_up, stack + sizeof stack, CLONE_FILES | SIGCHLD, &lookup);
	if (child < 0 || waitpid(child, &status, 0) < 0 || !WIFEXITED(status))
		return EPERM;
	if (WEXITSTATUS(status) != 0)
		return WEXITSTATUS(status);
	if (set_capabilities(needed | 1ULL << CAP_DAC_OVERRIDE) < 0)
		return EPERM;
	int result = call->is_mknod ? mknodat(lookup.found, name, S_IFCHR | (call->mode & 0777), call->device) :
				      fsetxattr(lookup.found, opaque, "y", 1, call->flags);
	return result < 0 ? errno : 0;
}

/* Whether the worker of an earlier call still hangs. No new worker is started then. */
static bool is_stuck(void)
{
	pid_t ended;
	while ((ended = waitpid(-1, NULL, WNOHANG)) > 0)
		continue;
	return ended == 0;
}

/* Returns an errno, 0 or HAND_BACK. */
static int answer_call(const struct seccomp_notif *request, const int *descriptors)
{
	struct call call;
	if (!parse_call(&request->data, descriptors[MEMORY], &call))
		return HAND_BACK;
	pid_t worker = is_stuck() ? -1 : fork();
	if (worker < 0)
		return EAGAIN;
	if (worker == 0)
		_exit(setpgid(0, 0) < 0 ? EPERM : make_call(&call, descriptors, request->id));
	struct pollfd end = { .fd = syscall(SYS_pidfd_open, worker, 0), .events = POLLIN };
	int status, has_ended = poll(&end, 1, CALL_MS);
	close(end.fd);
	if (has_ended == 1 && waitpid(worker, &status, 0) == worker)
		return WIFEXITED(status) ? WEXITSTATUS(status) : EPERM;
	kill(-worker, SIGKILL);
	return ETIMEDOUT;
}

/* --- Talking to the monitor ------------------------------------------------------------------------ */

/* Returns false if the connection is unusable. The monitor then refuses the call, and reconnects. */
static bool serve_message(int connection)
{
	struct message message;
	int descriptors[DESCRIPTOR_COUNT];
	_Alignas(struct cmsghdr) char control[CMSG_LEN(sizeof descriptors)];
	struct iovec part = { &message, sizeof message };
	struct msghdr header = { .msg_iov = &part, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control };
	ssize_t length = recvmsg(connection, &header, 0);
	struct cmsghdr *rights = length > 0 ? CMSG_FIRSTHDR(&header) : NULL;
	if (rights == NULL || rights->cmsg_type != SCM_RIGHTS)
		return false;
	size_t count = (rights->cmsg_len - CMSG_LEN(0)) / sizeof(int);
	memcpy(descriptors, CMSG_DATA(rights), count * sizeof(int));
	bool is_understood = length == sizeof message && (header.msg_flags & MSG_TRUNC) == 0 && count == DESCRIPTOR_COUNT;
	int result = is_understood ? answer_call(&message.request, descriptors) : 0;
	for (size_t index = 0; index < count; index++)
		close(descriptors[index]);
	if (!is_understood)
		return false;
	message.response = (struct seccomp_notif_resp){
		.id = message.request.id,
		.error = result == HAND_BACK ? 0 : -result,
		.flags = result == HAND_BACK ? SECCOMP_USER_NOTIF_FLAG_CONTINUE : 0,
	};
	return send(connection, &message, sizeof message, MSG_NOSIGNAL) == sizeof message;
}

static int listen_at(const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int listener = must(socket(AF_UNIX, SOCK_SEQPACKET, 0), "listening on", path);
	errno = ENAMETOOLONG;
	if (strlen(path) >= sizeof address.sun_path)
		fail("listening on", path);
	strcpy(address.sun_path, path);
	unlink(path);
	/* For the host's root only. */
	umask(0177);
	must(bind(listener, (struct sockaddr *)&address, sizeof address), "listening on", path);
	must(listen(listener, 1), "listening on", path);
	return listener;
}

void intercept(struct container container, char **args)
{
	enum { INIT, SOCKET, CONNECTION };
	struct pollfd watched[] = {
		[INIT] = { must(syscall(SYS_pidfd_open, atoi(container.pid), 0), "watching", "the container"), POLLIN, 0 },
		[SOCKET] = { listen_at(args[0]), POLLIN, 0 },
		[CONNECTION] = { -1, POLLIN, 0 },
	};
	move_beside(container.pid);
	if (must(fork(), "intercepting", "system calls") > 0)
		return;
	/* liblxc waits until every process has closed the output of its hook. */
	int nothing = open("/dev/null", O_RDWR);
	for (int stream = 0; stream <= STDERR_FILENO; stream++)
		dup2(nothing, stream);
	setsid();
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	while ((poll(watched, 3, -1) >= 0 || errno == EINTR) && watched[INIT].revents == 0) {
		if (watched[SOCKET].revents == 0 && (watched[CONNECTION].revents == 0 || serve_message(watched[CONNECTION].fd)))
			continue;
		close(watched[CONNECTION].fd);
		watched[CONNECTION].fd = watched[SOCKET].revents == 0 ? -1 : accept(watched[SOCKET].fd, NULL, NULL);
	}
}
