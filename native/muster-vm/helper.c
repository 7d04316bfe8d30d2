/*
 * A process that serves one device beside QEMU, also while musterd does not run, and ends with QEMU. WHAT is one of
 *
 *   --rules=TEXT                                                         holds an nftables table with the owner flag
 *   --user=ID --file=BASE --below=PATH --flags=LETTERS -- VIRTIOFSD...   see folder.c
 *   --user=ID --file=PIDFILE --fuse=WORD... --flags=LETTERS -- VIRTIOFSD...
 *
 * It holds NAME.lock, and keeps the first error output in NAME.log.
 */
#include "vm.h"
#include "../shared/hold-rules.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOG_BYTES 4096
#define FLUSH_MS 5000

static const char *file_of(const char *name, const char *ending)
{
	static char path[128];

	snprintf(path, sizeof path, "%s.%s", name, ending);
	return path;
}

void end_helper(const char *name)
{
	end_holders(file_of(name, "lock"));
	unlink(file_of(name, "lock"));
	unlink(file_of(name, "log"));
	unlink(name);
}

/* Copies the server's error output to the log. Returns true when the server, or the FUSE server behind it, has exited. */
static bool watch(int signals, int qemu, int complaints, int fuse, int log)
{
	char bytes[LOG_BYTES];
	struct pollfd seen[] = { { signals, POLLIN, 0 }, { qemu, POLLIN, 0 }, { complaints, POLLIN, 0 }, { fuse, POLLIN, 0 } };

	while (poll(seen, 4, -1) > 0 && seen[0].revents == 0 && seen[1].revents == 0) {
		ssize_t length = seen[2].revents == 0 ? 0 : read(complaints, bytes, sizeof bytes);
		if (length <= 0)
			return true;
		if (lseek(log, 0, SEEK_END) < LOG_BYTES)
			(void)!write(log, bytes, length);
	}
	return false;
}

static void help(const struct options *options, char **words, int report)
{
	int qemu = must(syscall(SYS_pidfd_open, options->qemu, 0), "looking at", "QEMU");
	int theirs, complaints = make_pair(&theirs), status = 0;
	sigset_t ending;

	end_holders(file_of(options->name, "lock"));
	must(fcntl(open_own(HELPERS_LOCK, 0), F_SETLK, &(struct flock){ .l_type = F_RDLCK }), "locking", options->home);
	int log = open_own(file_of(options->name, "log"), O_TRUNC);
	for (unsigned index = 0; index < options->cgroups.count; index++)
		join_cgroup(options->cgroups.items[index]);
	if (options->rules != NULL)
		hold_rules(options->rules);
	pid_t server = options->rules == NULL ? serve_folder(options, words, theirs) : 0;
	int fuse = open_fuse_server(options);
	setsid();
	sigemptyset(&ending);
	sigaddset(&ending, SIGTERM);
	sigprocmask(SIG_BLOCK, &ending, NULL);
	int signals = must(signalfd(-1, &ending, 0), "watching", "signals");
	for (int standard = 0; standard < 3; standard++)
		dup2(log, standard);
	bool has_ended = write(report, "", 1) == 1 && watch(signals, qemu, complaints, fuse, log);
	if (server == 0)
		return;
	kill(server, SIGKILL);
	waitpid(server, &status, 0);
	/* Kill QEMU: no new virtiofsd can take over the guest's open files, so the guest would wait for them forever. */
	if (has_ended && WIFSIGNALED(status))
		syscall(SYS_pidfd_send_signal, qemu, SIGKILL, NULL, 0);
	/* The FUSE server exits by itself once it has flushed the guest's writes. */
	if (fuse >= 0)
		poll(&(struct pollfd){ fuse, POLLIN, 0 }, 1, FLUSH_MS);
}

void start_helper(const struct options *options, char **words)
{
	int report, heard = make_pair(&report), status;
	char sign;

	if (must(fork(), "starting", "a helper") == 0) {
		close(heard);
		help(options, words, report);
		return;
	}
	close(report);
	/* The child has printed the error. */
	if (read(heard, &sign, 1) != 1)
		exit(wait(&status) < 0 || status != 0);
}
