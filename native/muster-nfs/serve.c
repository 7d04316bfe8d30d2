/* The process that has a disk open. It outlives musterd, as instances do, and takes requests on the socket PLACE.sock. */
#include "nfs.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define WATCH_SECONDS 2
/* Limited because each request that waits for a hung server holds a thread. */
#define ORDERS_MAX 8

struct order {
	char verb[16], argument[PATH_MAX];
};

static _Atomic int orders;

/* The whole path may be too long for a socket, so this enters its directory. */
static int open_socket(const char *place, struct sockaddr_un *address)
{
	char directory[PATH_MAX];
	snprintf(directory, sizeof directory, "%s", place);
	*address = (struct sockaddr_un){ .sun_family = AF_UNIX };
	snprintf(address->sun_path, sizeof address->sun_path, "%s.sock", strrchr(place, '/') + 1);
	return chdir(dirname(directory)) < 0 ? -1 : socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
}

int ask(const char *place, const char *verb, const char *argument)
{
	struct sockaddr_un address;
	struct order order = { 0 };
	int server = open_socket(place, &address), error;
	snprintf(order.verb, sizeof order.verb, "%s", verb);
	snprintf(order.argument, sizeof order.argument, "%s", argument);
	if (server < 0 || connect(server, (struct sockaddr *)&address, sizeof address) < 0 ||
	    send(server, &order, sizeof order, MSG_NOSIGNAL) < 0 || recv(server, &error, sizeof error, 0) != sizeof error)
		return ENOTCONN;
	return error;
}

static char copy_marker[PATH_MAX];

static void *obey(void *connection)
{
	struct order order;
	int caller = (intptr_t)connection, error = EINVAL;
	bool is_stop = false;
	if (recv(caller, &order, sizeof order, 0) == sizeof order) {
		order.verb[sizeof order.verb - 1] = order.argument[sizeof order.argument - 1] = '\0';
		if (strcmp(order.verb, "hold") == 0)
			error = hold_disk(atoi(order.argument));
		else if (strcmp(order.verb, "resize") == 0)
			error = resize_disk(atoll(order.argument));
		else if (strcmp(order.verb, "copy") == 0)
			error = copy_disk(order.argument, caller, copy_marker);
		else if ((is_stop = strcmp(order.verb, "stop") == 0)) {
			close_disk();
			error = 0;
		}
	}
	send(caller, &error, sizeof error, MSG_NOSIGNAL);
	if (is_stop)
		_exit(0);
	close(caller);
	orders--;
	return NULL;
}

/* With the process gone, the device fails all I/O, and musterd reports the disk as severed. */
static void *watch(void *unused)
{
	do
		sleep(WATCH_SECONDS);
	while (!must_give_up_disk());
	close_disk();
	_exit(0);
	return unused;
}

/* Memory reclaim waits for this process, so it must not wait for reclaim or be its victim. A host may forbid each of these. */
static void protect_from_reclaim(void)
{
	int score = open("/proc/self/oom_score_adj", O_WRONLY);
	dprintf(score, "-1000");
	close(score);
	prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0);
}

static void write_pid(const char *place)
{
	char path[PATH_MAX];
	int file;
	snprintf(path, sizeof path, "%s.pid", place);
	file = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
	if (file < 0 || dprintf(file, "%d\n", getpid()) < 0 || close(file) < 0)
		fail("writing", path);
}

/* Returns in the child. The parent exits when the child writes to the returned pipe, or with the child's exit code. */
static int fork_until_ready(const char *place)
{
	int ready[2], status;
	char byte;
	pid_t child = pipe(ready) < 0 ? -1 : fork();
	if (child < 0)
		fail("starting", "a process");
	if (child == 0) {
		close(ready[0]);
		return ready[1];
	}
	close(ready[1]);
	/* A loop device takes the size that the kernel has last seen. */
	if (read(ready[0], &byte, 1) == 1)
		exit(stat(place, &(struct stat){ 0 }) < 0);
	exit(waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : 1);
}

void serve(const char *path, const char *place, bool is_joiner, int takeover_seconds, int slot)
{
	struct sockaddr_un address;
	pthread_t thread;
	int ready = fork_until_ready(place), listener, nothing;
	write_pid(place);
	snprintf(copy_marker, sizeof copy_marker, "%s.copying", place);
	if ((errno = open_disk(path, is_joiner, takeover_seconds)) == EAGAIN)
		exit(EXIT_LOCKED);
	if (errno != 0)
		fail("locking", path);
	listener = open_socket(place, &address);
	if (listener < 0 || bind(listener, (struct sockaddr *)&address, sizeof address) < 0 || listen(listener, ORDERS_MAX) < 0)
		fail("listening beside", place);
	protect_from_reclaim();
	export_disk(place);
	if ((errno = pthread_create(&thread, NULL, watch, NULL)) != 0)
		fail("starting", "a thread");
	mlockall(MCL_CURRENT | MCL_ONFAULT);
	/* Until here, it is killed with the command. */
	nothing = open("/dev/null", O_RDWR);
	for (int stream = 0; stream < 3; stream++)
		dup2(nothing, stream);
	if (setsid() < 0 || write(ready, "", 1) != 1)
		exit(1);
	close(slot);
	for (;;) {
		int caller = accept(listener, NULL, NULL);
		if (caller < 0)
			continue;
		if (++orders <= ORDERS_MAX && pthread_create(&thread, NULL, obey, (void *)(intptr_t)caller) == 0) {
			pthread_detach(thread);
			continue;
		}
		orders--;
		close(caller);
	}
}
