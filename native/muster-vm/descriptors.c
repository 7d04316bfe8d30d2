/* The descriptors that root opens on behalf of QEMU. Sockets are in the current directory. */
#include "vm.h"
#include "../shared/host-path.h"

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

/*
 * The tap stays down and on no bridge until musterd has loaded its rules. Stores a descriptor for each queue, then with
 * --vhost one of vhost-net for each queue, and returns their number.
 */
unsigned open_tap(const struct options *options, const char *name, int *descriptors)
{
	int flags = IFF_TAP | IFF_NO_PI | IFF_VNET_HDR | (options->queues > 1 ? IFF_MULTI_QUEUE : 0);
	unsigned count = 0;

	for (; count < options->queues; count++) {
		/* The first queue creates the interface, and the others join it. */
		struct ifreq request = { .ifr_flags = (short)(flags | (count == 0 ? IFF_TUN_EXCL : 0)) };

		descriptors[count] = must(open("/dev/net/tun", O_RDWR | O_CLOEXEC), "opening", "/dev/net/tun");
		snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
		must(ioctl(descriptors[count], TUNSETIFF, &request), "making interface", name);
	}
	for (; options->has_vhost && count < 2 * options->queues; count++)
		descriptors[count] = must(open("/dev/vhost-net", O_RDWR | O_CLOEXEC), "opening", "/dev/vhost-net");
	return count;
}

/* Sends a line with a descriptor, which Node cannot do. A negative descriptor sends only the line. */
static void send_with(int connection, char *line, int descriptor)
{
	char control[CMSG_SPACE(sizeof descriptor)] = { 0 };
	struct iovec text = { .iov_base = line, .iov_len = strlen(line) };
	struct msghdr message = { .msg_iov = &text, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control };
	struct cmsghdr *header = CMSG_FIRSTHDR(&message);

	*header = (struct cmsghdr){ .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS, .cmsg_len = CMSG_LEN(sizeof descriptor) };
	memcpy(CMSG_DATA(header), &descriptor, sizeof descriptor);
	if (descriptor < 0)
		message.msg_controllen = 0;
	must(sendmsg(connection, &message, MSG_NOSIGNAL), "writing to", "QEMU");
}

/*
 * The command is a JSON object. It gets an ID, because the response to an abandoned command goes to the next connected
 * client.
 */
static bool ask(FILE *monitor, const char *command, int descriptor)
{
	static int count;
	char id[64], line[4096], *marked;

	sprintf(id, "\"muster-vm-%d-%d\"", getpid(), ++count);
	must(asprintf(&marked, "{\"id\":%s,%s\n", id, command + 1), "writing to", "QEMU");
	send_with(fileno(monitor), marked, descriptor);
	free(marked);
	while (fgets(line, sizeof line, monitor) != NULL) {
		if (strstr(line, id) == NULL)
			continue;
		if (strstr(line, "\"return\":") != NULL)
			return true;
		fprintf(stderr, "QEMU refuses: %s\n", line);
		return false;
	}
	fputs("QEMU gave no answer\n", stderr);
	return false;
}

static FILE *open_monitor(void)
{
	FILE *monitor = fdopen(connect_to("monitor"), "r");

	must(monitor == NULL ? -1 : 0, "greeting", "QEMU");
	if (!ask(monitor, "{\"execute\":\"qmp_capabilities\"}", -1))
		exit(EXIT_FAILURE);
	return monitor;
}

/* QEMU keeps the descriptor for the command that musterd sends next. */
static void give(FILE *monitor, int descriptor, const char *name)
{
	char command[256];

	sprintf(command, "{\"execute\":\"getfd\",\"arguments\":{\"fdname\":\"%.64s\"}}", name);
	if (!ask(monitor, command, descriptor))
		exit(EXIT_FAILURE);
}

void hand_over(int descriptor, const char *name)
{
	give(open_monitor(), descriptor, name);
}

/* The descriptors are named NAME, NAME.1, NAME.2 and so on. */
void hand_over_tap(const struct options *options, const char *name)
{
	int descriptors[TAP_DESCRIPTORS_MAX];
	unsigned count = open_tap(options, name, descriptors);
	FILE *monitor = open_monitor();

	for (unsigned index = 0; index < count; index++) {
		char numbered[64];

		snprintf(numbered, sizeof numbered, "%.32s.%u", name, index);
		give(monitor, descriptors[index], index == 0 ? name : numbered);
	}
}

/* Uses one connection, because QEMU 7.2 drops an unused fd set when its monitor client disconnects. */
void lend(int descriptor, const char *set, const char *command)
{
	char adding[256], removing[256];
	FILE *monitor = open_monitor();

	sprintf(adding, "{\"execute\":\"add-fd\",\"arguments\":{\"fdset-id\":%d}}", atoi(set));
	sprintf(removing, "{\"execute\":\"remove-fd\",\"arguments\":{\"fdset-id\":%d}}", atoi(set));
	if (!ask(monitor, adding, descriptor))
		exit(EXIT_FAILURE);
	bool is_done = ask(monitor, command, -1);
	if (!ask(monitor, removing, -1) || !is_done)
		exit(EXIT_FAILURE);
}

static int open_node(const char *path, int mode)
{
	char resolved[PATH_MAX], own[32];
	int node = open_host_path(path, resolved);

	if (node < 0)
		refuse_host_path(path);
	snprintf(own, sizeof own, "/proc/self/fd/%d", node);
	int file = open(own, mode), cause = errno;
	close(node);
	errno = cause;
	return file;
}

/*
 * Flags: b a block device, c a character device, and otherwise a regular file, which is verified because a tenant's backup
 * may have put anything there; d direct I/O; n no exclusive open of a block device; r read-only; s others may write too. The
 * lock belongs to the descriptor, so it lasts exactly as long as QEMU has the disk.
 */
int open_device(const struct options *options)
{
	mode_t type = has_flag(options, 'b') ? S_IFBLK : has_flag(options, 'c') ? S_IFCHR : S_IFREG;
	bool is_alone = !has_flag(options, 'r') && !has_flag(options, 's');
	/* O_EXCL makes the open fail while the host has the device mounted. */
	int care = type == S_IFREG ? O_NOFOLLOW | O_NONBLOCK : type == S_IFBLK && is_alone && !has_flag(options, 'n') ? O_EXCL : 0;
	int mode = (has_flag(options, 'r') ? O_RDONLY : O_RDWR) | O_NOCTTY | care;
	/* The path of a volume's disk is Muster's own, and that of any other device is a grant. */
	bool is_own = type == S_IFREG || has_flag(options, 'n');
	int file = must(is_own ? open(options->file, mode) : open_node(options->file, mode), "opening", options->file);
	struct stat found;

	must(fstat(file, &found), "looking at", options->file);
	errno = EMEDIUMTYPE;
	must((found.st_mode & S_IFMT) == type ? fcntl(file, F_SETFL, has_flag(options, 'd') ? O_DIRECT : 0) : -1, "opening", options->file);
	int locked = fcntl(file, F_OFD_SETLK, &(struct flock){ .l_type = is_alone ? F_WRLCK : F_RDLCK });
	if (locked < 0 && errno == EAGAIN)
		exit(EBUSY);
	must(locked, "locking", options->file);
	return file;
}
