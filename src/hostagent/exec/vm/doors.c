/*
 * The only ways out of a jail that has a network of its own: who connects to PORT at its loopback reaches the socket /etc/door-PORT,
 * at which musterd listens. What passes the bytes on is in the jail too, and ends with the program.
 */
#include "vm.h"

#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static void pass_on(int inside, int port)
{
	static char bytes[65536];
	struct sockaddr_un door = { .sun_family = AF_UNIX };
	int outside = socket(AF_UNIX, SOCK_STREAM, 0);
	struct pollfd ends[] = { { inside, POLLIN, 0 }, { outside, POLLIN, 0 } };

	snprintf(door.sun_path, sizeof door.sun_path, "/etc/door-%d", port);
	if (connect(outside, (struct sockaddr *)&door, sizeof door) < 0)
		return;
	while (poll(ends, 2, -1) > 0) {
		int from = ends[0].revents == 0;
		ssize_t length = read(ends[from].fd, bytes, sizeof bytes);
		if (length <= 0 || write(ends[!from].fd, bytes, length) != length)
			return;
	}
}

static _Noreturn void keep_door(int listening, int port, uid_t user, pid_t program)
{
	become_user(user);
	signal(SIGCHLD, SIG_IGN);
	for (int standard = 0; standard < 3; standard++)
		close(standard);
	for (int inside; getppid() == program && (inside = accept(listening, NULL, NULL)) >= 0; close(inside)) {
		if (fork() != 0)
			continue;
		prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
		pass_on(inside, port);
		break;
	}
	_exit(EXIT_SUCCESS);
}

void open_doors(const struct options *options)
{
	struct ifreq loopback = { .ifr_name = "lo", .ifr_flags = IFF_UP };
	pid_t program = getpid();

	must(unshare(CLONE_NEWNET), "leaving", "the network of the host");
	for (unsigned index = 0; index < options->doors.count; index++) {
		const char *name = options->doors.items[index];
		struct sockaddr_in any = { .sin_family = AF_INET, .sin_port = htons(atoi(name)) };
		int listening = must(socket(AF_INET, SOCK_STREAM, 0), "opening door", name);
		must(ioctl(listening, SIOCSIFFLAGS, &loopback), "opening door", name);
		must(bind(listening, (struct sockaddr *)&any, sizeof any), "opening door", name);
		must(listen(listening, 16), "opening door", name);
		if (must(fork(), "opening door", name) == 0)
			keep_door(listening, atoi(name), options->user, program);
		close(listening);
	}
}
