/*
 * The supervisor of QEMU, which also runs while musterd does not. It holds the file "lock", logs the serial line to
 * "console.log" and QEMU's error output to "qemu.log", both bounded, and connects the serial line to the client of the socket
 * "console". The supervisor, QEMU and swtpm exit together.
 */
#include "vm.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define DISK_DESCRIPTOR (FIRST_DESCRIPTOR - 1)
#define LOG_BYTES (1024 * 1024)
#define SLOW_READER_BYTES (4 * 1024 * 1024)

struct watched {
	int signals, serial, complaints, console, console_log, qemu_log;
};

int open_own(const char *name, int flags)
{
	return must(open(name, O_RDWR | O_CREAT | O_CLOEXEC | flags, 0600), "opening", name);
}

/* Terminates the lock's holders and keeps the lock. The kernel reports the holder, so a reused PID is never signalled. */
int end_holders(const char *name)
{
	const struct flock wanted = { .l_type = F_WRLCK };
	int lock = open_own(name, 0);

	while (fcntl(lock, F_SETLK, &wanted) < 0) {
		struct flock held = wanted;
		must(fcntl(lock, F_GETLK, &held), "looking at", "the lock");
		if (held.l_type != F_UNLCK && held.l_pid > 0)
			kill(held.l_pid, SIGTERM);
		usleep(5000);
	}
	return lock;
}

void join_cgroup(const char *folder)
{
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/cgroup.procs", folder);
	int processes = must(open(path, O_WRONLY), "entering", folder);
	must(write(processes, "0", 1), "entering", folder);
	close(processes);
}

static pid_t spawn(uid_t user, char **words, const int *given, unsigned count)
{
	sigset_t none;
	pid_t pid = must(fork(), "starting", words[0]);

	if (pid == 0) {
		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);
		for (unsigned index = 0; index < count; index++)
			must(dup2(given[index], FIRST_DESCRIPTOR + index), "starting", words[0]);
		run_as(user, words);
	}
	for (unsigned index = 0; index < count; index++)
		close(given[index]);
	return pid;
}

/* A full log is truncated, and a client that does not read loses output. Neither blocks the guest. */
static bool keep(int from, int log, int client)
{
	char bytes[65536];
	ssize_t length = recv(from, bytes, sizeof bytes, MSG_DONTWAIT);

	if (length <= 0)
		return false;
	if (lseek(log, 0, SEEK_END) > LOG_BYTES)
		(void)!ftruncate(log, 0);
	(void)!write(log, bytes, length);
	if (client >= 0)
		send(client, bytes, length, MSG_DONTWAIT);
	return true;
}

static void serve(const struct watched *own)
{
	char typed[4096];
	ssize_t start = 0, end = 0;
	int client = -1;

	for (;;) {
		struct pollfd seen[] = {
			{ own->signals, POLLIN, 0 }, { own->serial, start < end ? POLLIN | POLLOUT : POLLIN, 0 },
			{ own->complaints, POLLIN, 0 }, { own->console, POLLIN, 0 }, { start < end ? -1 : client, POLLIN, 0 },
		};
		poll(seen, 5, -1);
		if (seen[0].revents != 0)
			return;
		keep(own->serial, own->console_log, client);
		keep(own->complaints, own->qemu_log, -1);
		if (seen[1].revents & POLLOUT) {
			ssize_t sent = send(own->serial, typed + start, end - start, MSG_DONTWAIT);
			start += sent > 0 ? sent : 0;
		}
		if (seen[4].revents != 0) {
			start = 0;
			end = read(client, typed, sizeof typed);
		}
		if (seen[3].revents != 0 || (seen[4].revents != 0 && end <= 0)) {
			close(client);
			client = seen[3].revents == 0 ? -1 : accept(own->console, NULL, NULL);
			setsockopt(client, SOL_SOCKET, SO_SNDBUFFORCE, &(int){ SLOW_READER_BYTES }, sizeof(int));
		}
		/* A serial line sends one byte at a time, so wait for several to accumulate. */
		usleep(2000);
	}
}

int make_pair(int *other)
{
	int pair[2];

	must(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), "making", "a pair of sockets");
	*other = pair[1];
	return pair[0];
}

static void supervise(const struct options *options, char **words, int report)
{
	char *swtpm[] = { "swtpm", "socket", "--tpm2", "--tpmstate", "dir=" TPM_STATE, "--ctrl", "type=unixio,clientfd=100", NULL };
	int given[2 + LIST_MAX + TAPS_MAX * TAP_DESCRIPTORS_MAX], complaints;
	unsigned count = 2;
	sigset_t ending;

	must(fcntl(open_own("lock", 0), F_SETLK, &(struct flock){ .l_type = F_WRLCK }), "locking", options->home);
	sigemptyset(&ending);
	sigaddset(&ending, SIGTERM);
	sigaddset(&ending, SIGCHLD);
	sigprocmask(SIG_BLOCK, &ending, NULL);
	sigaction(SIGCHLD, &(struct sigaction){ .sa_handler = SIG_DFL, .sa_flags = SA_NOCLDSTOP }, NULL);
	signal(SIGPIPE, SIG_IGN);
	struct watched own = {
		.signals = must(signalfd(-1, &ending, SFD_CLOEXEC), "watching", "signals"),
		.serial = make_pair(&given[0]),
		.complaints = make_pair(&complaints),
		.console = listen_at("console"),
		.console_log = open_own("console.log", O_APPEND),
		.qemu_log = open_own("qemu.log", O_APPEND | O_TRUNC),
	};
	int tpm = make_pair(&given[1]);
	for (unsigned index = 0; index < options->sockets.count; index++)
		given[count++] = listen_at(options->sockets.items[index]);
	for (unsigned index = 0; index < options->taps.count; index++)
		count += open_tap(options, options->taps.items[index], given + count);
	int disk = options->file == NULL ? -1 : open_device(options);
	if (disk >= 0)
		must(fcntl(disk, F_SETFD, FD_CLOEXEC), "opening", options->file);
	for (unsigned index = 0; index < options->cgroups.count; index++)
		join_cgroup(options->cgroups.items[index]);
	enter_jail(options);
	protect_taps();
	setsid();
	dup2(must(open("/dev/null", O_RDONLY | O_CLOEXEC), "opening", "/dev/null"), 0);
	dup2(complaints, 1);
	dup2(complaints, 2);

	pid_t emulator = options->has_tpm ? spawn(options->user, swtpm, &tpm, 1) : 0;
	if (disk >= 0)
		must(dup2(disk, DISK_DESCRIPTOR), "opening", options->file);
	pid_t qemu = spawn(options->user, words, given, count);
	if (disk >= 0) {
		close(disk);
		close(DISK_DESCRIPTOR);
	}
	if (write(report, &qemu, sizeof qemu) == sizeof qemu)
		serve(&own);
	kill(qemu, SIGKILL);
	if (emulator != 0)
		kill(emulator, SIGKILL);
	while (wait(NULL) > 0 || keep(own.serial, own.console_log, -1) || keep(own.complaints, own.qemu_log, -1))
		continue;
}

void start_machine(const struct options *options, char **words)
{
	int report, heard = make_pair(&report);
	pid_t qemu;

	if (must(fork(), "starting", words[0]) == 0) {
		close(heard);
		supervise(options, words, report);
		return;
	}
	close(report);
	/* The child has printed the error. */
	if (read(heard, &qemu, sizeof qemu) != sizeof qemu)
		exit(EXIT_FAILURE);
	printf("%d\n", qemu);
}
