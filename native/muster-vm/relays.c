/*
 * The only outbound connections of a jail with its own network namespace. A connection to PORT on its loopback is relayed to the
 * socket /etc/door-PORT, on which musterd listens. The relay process runs in the jail too, and exits with the program.
 */
#include "vm.h"

#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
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
	struct sockaddr_un target = { .sun_family = AF_UNIX };
	int outside = socket(AF_UNIX, SOCK_STREAM, 0);
	struct pollfd ends[] = { { inside, POLLIN, 0 }, { outside, POLLIN, 0 } };

	snprintf(target.sun_path, sizeof target.sun_path, "/etc/door-%d", port);
	if (connect(outside, (struct sockaddr *)&target, sizeof target) < 0)
		return;
	/* The end of a response would otherwise wait for a delayed acknowledgement. */
	setsockopt(inside, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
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

void open_relays(const struct options *options)
{
	struct ifreq loopback = { .ifr_name = "lo", .ifr_flags = IFF_UP };
	pid_t program = getpid();

	must(unshare(CLONE_NEWNET), "leaving", "the network of the host");
	for (unsigned index = 0; index < options->relays.count; index++) {
		const char *name = options->relays.items[index];
		struct sockaddr_in any = { .sin_family = AF_INET, .sin_port = htons(atoi(name)) };
		int listening = must(socket(AF_INET, SOCK_STREAM, 0), "listening on port", name);
		must(ioctl(listening, SIOCSIFFLAGS, &loopback), "listening on port", name);
		must(bind(listening, (struct sockaddr *)&any, sizeof any), "listening on port", name);
		must(listen(listening, 16), "listening on port", name);
		if (must(fork(), "listening on port", name) == 0)
			keep_door(listening, atoi(name), options->user, program);
		close(listening);
	}
}
