/* Starts the program with pipes or a terminal that are created where it runs. It inherits no other descriptor of ours. */
#include "session.h"
#include "files.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/mount.h>
#include <lxc/lxccontainer.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

/* The exit codes that shells use for these cases. */
#define NOT_RUNNABLE 126
#define NOT_FOUND 127
#define MOST_PASSWD_BYTES (1024 * 1024)
#define TERMINALS_MAJOR 5

struct start {
	const struct request *request;
	/*
	 * The child sends us our ends of its streams over this. It creates them itself, so that they belong to its container and
	 * user.
	 */
	int socket;
};

#define MOST_STREAMS 3

/* --- In the new process ------------------------------------------------------------------------------ */

static int give_up(const char *what, int error)
{
	complain(what, error);
	return error == ENOENT || error == ENOTDIR ? NOT_FOUND : NOT_RUNNABLE;
}

static void send_streams(int socket, const int *streams, size_t n, int error)
{
	char room[CMSG_SPACE(MOST_STREAMS * sizeof *streams)] = {0};
	struct iovec text = {.iov_base = &error, .iov_len = sizeof error};
	struct msghdr message = {.msg_iov = &text, .msg_iovlen = 1};
	if (n > 0) {
		struct cmsghdr *header;
		message.msg_control = room;
		message.msg_controllen = CMSG_SPACE(n * sizeof *streams);
		header = CMSG_FIRSTHDR(&message);
		header->cmsg_level = SOL_SOCKET;
		header->cmsg_type = SCM_RIGHTS;
		header->cmsg_len = CMSG_LEN(n * sizeof *streams);
		memcpy(CMSG_DATA(header), streams, n * sizeof *streams);
	}
	(void)!sendmsg(socket, &message, 0);
}

static bool take_terminal(const struct request *request, int socket)
{
	int unlocked = 0, near = -1;
	struct winsize size = {.ws_col = request->columns, .ws_row = request->rows};
	int far = open("/dev/pts/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC);
	if (far < 0)
		far = open("/dev/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC);
	if (far >= 0 && ioctl(far, TIOCSPTLCK, &unlocked) == 0 && ioctl(far, TIOCSWINSZ, &size) == 0)
		near = ioctl(far, TIOCGPTPEER, O_RDWR | O_NOCTTY);
	if (near < 0 || ioctl(near, TIOCSCTTY, 0) < 0) {
		send_streams(socket, NULL, 0, errno);
		return false;
	}
	for (int fd = 0; fd < 3; fd++)
		dup2(near, fd);
	send_streams(socket, &far, 1, 0);
	return true;
}

static bool take_pipes(int socket)
{
	int in[2], out[2], err[2];
	if (pipe2(in, O_CLOEXEC) < 0 || pipe2(out, O_CLOEXEC) < 0 || pipe2(err, O_CLOEXEC) < 0) {
		send_streams(socket, NULL, 0, errno);
		return false;
	}
	dup2(in[0], 0);
	dup2(out[1], 1);
	dup2(err[1], 2);
	send_streams(socket, (int[]){in[1], out[0], err[0]}, 3, 0);
	return true;
}

static int connect_to_loopback(int family, const struct sockaddr *address, socklen_t length)
{
	int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd >= 0 && connect(fd, address, length) == 0)
		return fd;
	if (fd >= 0)
		close(fd);
	return -1;
}

/* Connects from the target's network namespace and passes the socket back. No process remains inside. */
static int send_connection(unsigned short port, int socket)
{
	struct sockaddr_in near = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
	struct sockaddr_in6 near6 = {.sin6_family = AF_INET6, .sin6_port = htons(port), .sin6_addr = IN6ADDR_LOOPBACK_INIT};
	int fd = connect_to_loopback(AF_INET, (struct sockaddr *)&near, sizeof near);
	if (fd < 0)
		fd = connect_to_loopback(AF_INET6, (struct sockaddr *)&near6, sizeof near6);
	send_streams(socket, &fd, fd < 0 ? 0 : 1, fd < 0 ? errno : 0);
	return fd < 0 ? NOT_FOUND : 0;
}

/* Looks the user up in the target's /etc/passwd. Parsed here, because libc would load the NSS modules that the target names. */
static bool find_account(uid_t user, char *fields[7])
{
	static char line[4096];
	struct stat found;
	size_t read_bytes = 0;
	bool is_found = false;
	/* The file is untrusted, and need not be a regular file. */
	int fd = open("/etc/passwd", O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	FILE *file = fd < 0 || fstat(fd, &found) < 0 || !S_ISREG(found.st_mode) ? NULL : fdopen(fd, "r");
	while (file != NULL && !is_found && read_bytes < MOST_PASSWD_BYTES && fgets(line, sizeof line, file) != NULL) {
		char *rest = line, *end;
		int n = 0;
		read_bytes += strlen(line);
		line[strcspn(line, "\n")] = '\0';
		while (n < 7 && (fields[n] = strsep(&rest, ":")) != NULL)
			n++;
		is_found = n == 7 && fields[2][0] != '\0' && strtoul(fields[2], &end, 10) == user && *end == '\0';
	}
	if (file != NULL)
		fclose(file);
	else if (fd >= 0)
		close(fd);
	return is_found;
}

static bool enter_directory(const struct request *request)
{
	if (request->directory != NULL)
		return chdir(request->directory) == 0;
	return chdir(getenv("HOME")) == 0 || chdir("/") == 0;
}

static int run_login_shell(const char *shell)
{
	char name[256];
	const char *last = strrchr(shell, '/');
	snprintf(name, sizeof name, "-%s", last == NULL ? shell : last + 1);
	execl(shell, name, NULL);
	return errno;
}

/* Execs the program, or returns an exit code if it cannot. liblxc calls this inside the container. */
static int become(void *payload)
{
	const struct start *start = payload;
	const struct request *request = start->request;
	char *account[7];
	sigset_t none;
	/* The program dies with us, even if we cannot signal it. */
	prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	setsid();
	signal(SIGPIPE, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (request->port != 0)
		return send_connection(request->port, start->socket);
	if (!(request->has_terminal ? take_terminal(request, start->socket) : take_pipes(start->socket)))
		return NOT_RUNNABLE;
	syscall(SYS_close_range, 3, ~0U, 0);
	if (request->is_files)
		return chdir("/") == 0 ? serve_files(request->arguments) : errno;

	clearenv();
	for (char **variable = request->environment; *variable != NULL; variable++)
		putenv(*variable);
	if (!find_account(request->user, account))
		account[0] = account[5] = account[6] = NULL;
	setenv("HOME", account[5] != NULL ? account[5] : request->user == 0 ? "/root" : "/", 0);
	if (account[0] != NULL)
		setenv("USER", account[0], 0);
	if (!enter_directory(request))
		return give_up(request->directory, errno);
	if (request->arguments[0] == NULL) {
		int error = run_login_shell(account[6] != NULL && account[6][0] != '\0' ? account[6] : "/bin/sh");
		return give_up("the login shell", error);
	}
	execvp(request->arguments[0], request->arguments);
	if (errno == ENOENT) {
		fprintf(stderr, "%s: command not found\n", request->arguments[0]);
		return NOT_FOUND;
	}
	return give_up(request->arguments[0], errno);
}

/* --- In our own process ------------------------------------------------------------------------------ */

/* The container controls what is at /dev/ptmx, so verify that the descriptor is a terminal. */
static bool is_terminal(int fd)
{
	struct stat found;
	return fstat(fd, &found) == 0 && S_ISCHR(found.st_mode) && major(found.st_rdev) == TERMINALS_MAJOR && isatty(fd);
}

static bool is_socket(int fd)
{
	struct stat found;
	return fstat(fd, &found) == 0 && S_ISSOCK(found.st_mode);
}

static bool receive_streams(const struct request *request, int socket, struct program *program)
{
	int error = 0, streams[MOST_STREAMS];
	bool is_one = request->has_terminal || request->port != 0;
	size_t n = is_one ? 1 : 3;
	char room[CMSG_SPACE(sizeof streams)];
	struct iovec text = {.iov_base = &error, .iov_len = sizeof error};
	struct msghdr message = {
		.msg_iov = &text, .msg_iovlen = 1, .msg_control = room, .msg_controllen = sizeof room,
	};
	ssize_t length = recvmsg(socket, &message, MSG_CMSG_CLOEXEC);
	struct cmsghdr *header = length <= 0 ? NULL : CMSG_FIRSTHDR(&message);
	if (header != NULL && header->cmsg_type == SCM_RIGHTS && header->cmsg_len == CMSG_LEN(n * sizeof *streams))
		memcpy(streams, CMSG_DATA(header), n * sizeof *streams);
	else if (error == 0)
		error = EPIPE;
	if (error == 0 && request->has_terminal && !is_terminal(streams[0]))
		error = ENOTTY;
	if (error == 0 && request->port != 0 && !is_socket(streams[0]))
		error = ENOTSOCK;
	if (error != 0) {
		complain(request->port != 0 ? "connecting" : request->has_terminal ? "opening a terminal" : "opening pipes", error);
		return false;
	}
	program->in = streams[0];
	program->out = is_one ? streams[0] : streams[1];
	program->err = is_one ? -1 : streams[2];
	/* Programs of the host stream whole disks. With larger pipes, both ends are woken less often. */
	for (int i = 0; i < 2 && !is_one && request->container == NULL; i++)
		fcntl(streams[i], F_SETPIPE_SZ, RELAY_BYTES);
	return true;
}

static pid_t fork_on_host(struct start *start)
{
	pid_t pid = fork();
	if (pid == 0)
		_exit(become(start));
	if (pid < 0)
		complain("making a process", errno);
	return pid;
}

static bool write_map(pid_t pid, const char *name, const struct request *request)
{
	char path[64], line[64];
	int fd, length = snprintf(line, sizeof line, "0 %u %u", request->first_id, request->id_count);
	snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || write(fd, line, (size_t)length) != length) {
		complain(path, errno);
		return false;
	}
	close(fd);
	return true;
}

/* For the files of a stopped container: becomes root of only the container's IDs, and chroots into its rootfs. */
static int enter_rootfs(int rootfs, int mapped)
{
	char is_mapped;
	if (read(mapped, &is_mapped, 1) != 1)
		return EPIPE;
	if (setgroups(0, NULL) < 0 || setresgid(0, 0, 0) < 0 || setresuid(0, 0, 0) < 0)
		return errno;
	return fchdir(rootfs) == 0 && chroot(".") == 0 && chdir("/") == 0 ? 0 : errno;
}

/* Returns a private mount of the directory in which no device can be opened, or -1. */
static int open_without_devices(const char *directory)
{
	struct mount_attr attributes = {.attr_set = MOUNT_ATTR_NODEV};
	int tree = syscall(SYS_open_tree, AT_FDCWD, directory, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
	return tree < 0 || syscall(SYS_mount_setattr, tree, "", AT_EMPTY_PATH, &attributes, sizeof attributes) < 0 ? -1 : tree;
}

static pid_t fork_in_rootfs(const struct request *request, struct start *start)
{
	int ready[2], mapped[2];
	char is_ready;
	pid_t pid;
	if (pipe2(ready, O_CLOEXEC) < 0 || pipe2(mapped, O_CLOEXEC) < 0)
		return -1;
	pid = fork();
	if (pid == 0) {
		/* Opened first, because the container's IDs may not traverse the directories that lead to it. */
		int error = 0, rootfs = open_without_devices(request->rootfs);
		close(mapped[1]);
		if (rootfs < 0 || unshare(CLONE_NEWUSER) < 0 || write(ready[1], "", 1) != 1)
			error = errno;
		else
			error = enter_rootfs(rootfs, mapped[0]);
		if (error != 0)
			complain(request->rootfs, error);
		_exit(error != 0 ? error : become(start));
	}
	close(ready[1]);
	if (pid > 0 && read(ready[0], &is_ready, 1) == 1 && write_map(pid, "uid_map", request) &&
	    write_map(pid, "gid_map", request))
		(void)!write(mapped[1], "", 1);
	close(mapped[1]);
	return pid;
}

#ifdef IN_GUEST
/* muster-guest enters no containers, and is linked without liblxc. */
#define fork_in_container(request, start) (-1)
#define take_console(request, program) false
#else
static pid_t fork_in_container(const struct request *request, struct start *start)
{
	lxc_attach_options_t options = LXC_ATTACH_OPTIONS_DEFAULT;
	pid_t pid = -1;
	struct lxc_container *container = lxc_container_new(request->container, request->containers);
	/* A process that attaches to a frozen container would freeze too. */
	if (container == NULL || strcmp(container->state(container), "RUNNING") != 0) {
		fprintf(stderr, "container %s does not run\n", request->container);
		return -1;
	}
	options.env_policy = LXC_ATTACH_CLEAR_ENV;
	options.initial_cwd = "/";
	options.uid = request->user;
	options.gid = request->group;
	/* Our own standard streams must not reach the program, and liblxc must not hand them over to the user. */
	options.stdin_fd = options.stdout_fd = options.stderr_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (container->attach(container, become, start, &options, &pid) < 0) {
		fprintf(stderr, "entering container %s failed\n", request->container);
		return -1;
	}
	return pid;
}

/* This opens a connection to liblxc's monitor, which must stay open because it holds the console for us. */
static bool take_console(const struct request *request, struct program *program)
{
	int number = 0;
	struct lxc_container *container = lxc_container_new(request->container, request->containers);
	if (container == NULL || container->console_getfd(container, &number, &program->in) < 0) {
		fprintf(stderr, "cannot attach to the console of %s: it may be in use\n", request->container);
		return false;
	}
	program->out = program->in;
	return true;
}
#endif

bool start_program(const struct request *request, struct program *program)
{
	int pair[2];
	struct start start = {.request = request};
	if (request->is_console)
		return take_console(request, program);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0) {
		complain("opening streams", errno);
		return false;
	}
	start.socket = pair[0];
	program->is_files = request->is_files;
	program->pid = request->rootfs != NULL      ? fork_in_rootfs(request, &start)
		       : request->container != NULL ? fork_in_container(request, &start)
						    : fork_on_host(&start);
	/* Closed so that we read EOF if the child exits before it has sent its streams. */
	close(pair[0]);
	if (program->pid <= 0 || !receive_streams(request, pair[1], program))
		return false;
	if (request->port != 0) {
		waitpid(program->pid, NULL, __WALL);
		program->pid = 0;
	}
	return true;
}
