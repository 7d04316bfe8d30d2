/* What root opens on behalf of QEMU. Sockets are in the current folder. */
#include "vm.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

int listen_at(const char *name)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int listener = must(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), "listening at", name);

	snprintf(address.sun_path, sizeof address.sun_path, "%s", name);
	unlink(name);
	must(bind(listener, (struct sockaddr *)&address, sizeof address), "listening at", name);
	must(listen(listener, 8), "listening at", name);
	return listener;
}

int connect_to(const char *name)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int connection = must(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), "connecting to", name);

	snprintf(address.sun_path, sizeof address.sun_path, "%s", name);
	must(connect(connection, (struct sockaddr *)&address, sizeof address), "connecting to", name);
	return connection;
}

/* It is down and on no bridge until musterd has entered its rules. */
int open_tap(const char *name)
{
	struct ifreq request = { .ifr_flags = (short)(IFF_TAP | IFF_NO_PI | IFF_VNET_HDR | IFF_TUN_EXCL) };
	int tap = must(open("/dev/net/tun", O_RDWR | O_CLOEXEC), "opening", "/dev/net/tun");

	snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
	must(ioctl(tap, TUNSETIFF, &request), "making interface", name);
	return tap;
}

static bool await_answer(FILE *monitor)
{
	char line[4096] = "";

	while (fgets(line, sizeof line, monitor) != NULL && strncmp(line, "{\"error\"", 8) != 0) {
		if (strncmp(line, "{\"return\"", 9) == 0)
			return true;
	}
	fprintf(stderr, "QEMU refuses: %s\n", line);
	return false;
}

/* Node cannot send a descriptor. Answers the connection. */
static FILE *send_with(int descriptor, char *command)
{
	char control[CMSG_SPACE(sizeof descriptor)] = { 0 };
	struct iovec text = { .iov_base = command, .iov_len = strlen(command) };
	struct msghdr message = { .msg_iov = &text, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control };
	struct cmsghdr *header = CMSG_FIRSTHDR(&message);
	int monitor = connect_to("monitor");

	FILE *answers = fdopen(monitor, "r");
	must(answers == NULL ? -1 : dprintf(monitor, "{\"execute\":\"qmp_capabilities\"}\n"), "greeting", "QEMU");
	if (!await_answer(answers))
		exit(EXIT_FAILURE);
	*header = (struct cmsghdr){ .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS, .cmsg_len = CMSG_LEN(sizeof descriptor) };
	memcpy(CMSG_DATA(header), &descriptor, sizeof descriptor);
	must(sendmsg(monitor, &message, 0), "handing over", "a descriptor");
	if (!await_answer(answers))
		exit(EXIT_FAILURE);
	return answers;
}

/* QEMU keeps it for the command that musterd sends next. */
void hand_over(int descriptor, const char *name)
{
	char command[256];

	sprintf(command, "{\"execute\":\"getfd\",\"arguments\":{\"fdname\":\"%.64s\"}}\n", name);
	send_with(descriptor, command);
}

/* In one connection: QEMU 7.2 drops a set that nothing uses when its monitor is left. */
void lend(int descriptor, const char *set, const char *command)
{
	char adding[256];

	sprintf(adding, "{\"execute\":\"add-fd\",\"arguments\":{\"fdset-id\":%d}}\n", atoi(set));
	FILE *monitor = send_with(descriptor, adding);
	dprintf(fileno(monitor), "%s\n", command);
	bool is_done = await_answer(monitor);
	dprintf(fileno(monitor), "{\"execute\":\"remove-fd\",\"arguments\":{\"fdset-id\":%d}}\n", atoi(set));
	if (!await_answer(monitor) || !is_done)
		exit(EXIT_FAILURE);
}

/*
 * Flags: b a block device, c a character device, and else a plain file, in whose place a tenant's backup may have anything;
 * r read-only; s others may write too. The lock goes with the descriptor, so it lasts exactly as long as QEMU has the disk.
 */
int open_device(const struct options *options)
{
	mode_t type = has_flag(options, 'b') ? S_IFBLK : has_flag(options, 'c') ? S_IFCHR : S_IFREG;
	bool is_alone = !has_flag(options, 'r') && !has_flag(options, 's');
	/* O_EXCL: not while the host has it mounted. */
	int care = type == S_IFREG ? O_NOFOLLOW | O_NONBLOCK : type == S_IFBLK && is_alone ? O_EXCL : 0;
	int file = must(open(options->file, (has_flag(options, 'r') ? O_RDONLY : O_RDWR) | O_NOCTTY | care), "opening", options->file);
	struct stat found;

	must(fstat(file, &found), "looking at", options->file);
	errno = EMEDIUMTYPE;
	must((found.st_mode & S_IFMT) == type ? fcntl(file, F_SETFL, 0) : -1, "opening", options->file);
	int locked = fcntl(file, F_OFD_SETLK, &(struct flock){ .l_type = is_alone ? F_WRLCK : F_RDLCK });
	if (locked < 0 && errno == EAGAIN)
		exit(EBUSY);
	must(locked, "locking", options->file);
	return file;
}
