/*
 * muster-dqlite: one dqlite node in a process of its own, supervised by musterd.
 *
 * Compiled by scripts/setup from all files of this directory, with libdqlite and libssl.
 *
 * It is a separate process because inside Node, libdqlite would bind to Node's libuv and share its thread
 * pool, and an abort of the library would take the API down.
 *
 * dqlite has no authentication, so it listens on a Unix socket of mode 0600 (--listen), where the peer's
 * uid is checked. Connections to other nodes are ours (raft-streams.c): TLS, with both keys pinned.
 *
 * musterd holds our standard input open: when it ends, we stop the node and exit (orders.c).
 * Standard output carries JSON lines about our state, standard error one line per failure.
 * Exit codes: 0 stopped as asked, 1 failed, 2 wrong usage, 3 the stop took too long, 4 directory in use.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <dqlite.h>
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <malloc.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "complain.h"
#include "members.h"
#include "orders.h"
#include "raft-streams.h"
#include "reserve.h"
#include "sockets.h"

enum { EXIT_USAGE = 2, EXIT_STOP_TIMEOUT = 3, EXIT_IN_USE = 4 };

#define RAFT_NICENESS (-10)
/* A node writes a snapshot while it stops; longer than this and the disk is the problem. */
#define STOP_TIMEOUT_SECONDS 10
/* For libuv, whose default is 4. Each dial to a dead member blocks one, and disk writes use the same pool. */
#define WORKER_THREADS "16"
#define METADATA_BYTES 32
#define LOCK_POLL_MS 50
/* A commit allocates and frees blocks of about this size. Returned to the kernel each time, every page would cost a fault
 * and be zeroed again. */
#define KEPT_BLOCK_BYTES (4 * 1024 * 1024)
#define KEPT_HEAP_BYTES (16 * 1024 * 1024)
#define MAX_NODES 128

struct options {
	const char *dir;
	const char *listen_path;
	const char *address;
	unsigned long long id;
	unsigned long long failure_domain;
	unsigned latency_ms;
	unsigned snapshot_threshold;
	unsigned snapshot_trailing;
	unsigned lock_wait_ms;
	const char *reserve_path;
	unsigned long long reserve_bytes;
	bool awaits_members;
	char *nodes[MAX_NODES];
	int n_nodes;
};

void complain(const char *format, ...)
{
	va_list args;
	va_start(args, format);
	flockfile(stderr);
	fputs("muster-dqlite: ", stderr);
	vfprintf(stderr, format, args);
	fputc('\n', stderr);
	fflush(stderr);
	funlockfile(stderr);
	va_end(args);
}

static void set_cloexec(int fd)
{
	fcntl(fd, F_SETFD, fcntl(fd, F_GETFD) | FD_CLOEXEC);
}

/* --- Connections to other nodes -------------------------------------------------------------------- */

/* dqlite calls this on one of its worker threads and waits. Addresses are logical: "member:ID". */
static int dial_node(void *arg, const char *address, int *out)
{
	const char *colon = strrchr(address, ':');

	(void)arg;
	*out = raft_streams_dial(strtoull(colon == NULL ? address : colon + 1, NULL, 10));
	return *out < 0 ? 1 : 0;
}

/* --- The data directory ---------------------------------------------------------------------------- */

/* dqlite 1.11 takes no lock of its own, and two nodes on one directory would destroy each other's log. The kernel releases
 * the lock however the process ends. A helper whose musterd was killed may still be shutting down cleanly, so this waits
 * for the lock. */
static int lock_directory(const struct options *options)
{
	char path[4096];
	unsigned waited_ms = 0;
	int fd;

	snprintf(path, sizeof path, "%s/muster.lock", options->dir);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0) {
		complain("the database directory %s cannot be used: %s", options->dir, strerror(errno));
		return -1;
	}
	while (flock(fd, LOCK_EX | LOCK_NB) != 0) {
		if (waited_ms >= options->lock_wait_ms) {
			complain("another process uses the database directory %s", options->dir);
			exit(EXIT_IN_USE);
		}
		usleep(LOCK_POLL_MS * 1000);
		waited_ms += LOCK_POLL_MS;
	}
	return fd;
}

static bool is_segment(const char *name)
{
	return strlen(name) == 33 && name[16] == '-' && strspn(name, "0123456789-") == 33;
}

/* libdqlite starts without an error on a directory that it cannot use, and fails later. So check first what is visible
 * from outside: the format number at the start of each file. Truncated metadata is accepted, because a power failure
 * causes that and Raft falls back to the other copy. */
static bool check_file(const char *dir, const char *name, bool may_be_short)
{
	char path[4096];
	uint64_t format = 0;
	struct stat status;
	ssize_t n;
	int fd;

	snprintf(path, sizeof path, "%s/%s", dir, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &status) != 0) {
		complain("reading %s failed: %s", path, strerror(errno));
		if (fd >= 0)
			close(fd);
		return false;
	}
	n = read(fd, &format, sizeof format);
	close(fd);
	if (may_be_short && status.st_size < METADATA_BYTES)
		return true;
	if (n != sizeof format || format != 1) {
		complain("%s is damaged: it does not begin with a known format number", path);
		return false;
	}
	return true;
}

static bool check_directory(const char *dir)
{
	struct dirent *entry;
	bool sound = true;
	DIR *stream = opendir(dir);

	if (stream == NULL) {
		complain("opening the database directory %s failed: %s", dir, strerror(errno));
		return false;
	}
	if (access(dir, R_OK | W_OK | X_OK) != 0) {
		complain("the database directory %s is not writable: %s", dir, strerror(errno));
		sound = false;
	}
	while (sound && (entry = readdir(stream)) != NULL) {
		bool metadata = strcmp(entry->d_name, "metadata1") == 0 || strcmp(entry->d_name, "metadata2") == 0;
		if (metadata || is_segment(entry->d_name))
			sound = check_file(dir, entry->d_name, metadata);
	}
	closedir(stream);
	return sound;
}

/* --- Interposed system calls ------------------------------------------------------------------------ */

/*
 * dqlite listens on an abstract socket, where it accepts only its own process. Its clients are in musterd, and relaying them
 * through our threads cost each commit three more sequential wake-ups. So bind() and getsockopt() are interposed here, since
 * the program's symbols take precedence over libc's. The socket is bound to the private path instead, and a client with our
 * own UID is reported as our process.
 */
static const char *listen_path;

/* The permissions come from the umask rather than a later chmod, so there is no moment at which another user could
 * connect. No other thread creates files yet. */
static int bind_privately(int fd)
{
	struct sockaddr_un address;
	socklen_t length;
	mode_t old_mask;
	int rv;

	if (unix_address(&address, &length, listen_path) != 0)
		return -1;
	unlink(listen_path);
	old_mask = umask(0177);
	rv = (int)syscall(SYS_bind, fd, &address, length);
	umask(old_mask);
	if (rv != 0)
		complain("listening on %s failed: %s", listen_path, strerror(errno));
	return rv;
}

int bind(int fd, const struct sockaddr *address, socklen_t length)
{
	bool is_abstract = address->sa_family == AF_UNIX && length > sizeof address->sa_family &&
			   address->sa_data[0] == '\0';
	if (is_abstract && listen_path != NULL)
		return bind_privately(fd);
	return (int)syscall(SYS_bind, fd, address, length);
}

int getsockopt(int fd, int level, int name, void *value, socklen_t *length)
{
	int rv = (int)syscall(SYS_getsockopt, fd, level, name, value, length);
	struct ucred *peer = value;

	if (rv != 0 || level != SOL_SOCKET || name != SO_PEERCRED || *length != sizeof *peer)
		return rv;
	if (peer->uid == geteuid())
		peer->pid = getpid();
	else
		complain("refused a connection of another user");
	return rv;
}

/* --- Commands -------------------------------------------------------------------------------------- */

static dqlite_node *create_node(const struct options *options)
{
	dqlite_node *node = NULL;
	if (dqlite_node_create(options->id, options->address, options->dir, &node) != 0) {
		complain("creating the node failed: %s", node == NULL ? "out of memory" : dqlite_node_errmsg(node));
		return NULL;
	}
	return node;
}

static bool configure_node(dqlite_node *node, struct options *options)
{
	char bind_address[64];
	listen_path = options->listen_path;
	/* Only the form of the address matters: see bind(). */
	snprintf(bind_address, sizeof bind_address, "@muster-%d-%llx", getpid(), options->id);
	return dqlite_node_set_bind_address(node, bind_address) == 0 &&
	       dqlite_node_set_connect_func(node, dial_node, NULL) == 0 &&
	       dqlite_node_set_network_latency_ms(node, options->latency_ms) == 0 &&
	       dqlite_node_set_failure_domain(node, options->failure_domain) == 0 &&
	       dqlite_node_set_snapshot_params(node, options->snapshot_threshold, options->snapshot_trailing) == 0;
}

static void *exit_when_late(void *unused)
{
	(void)unused;
	sleep(STOP_TIMEOUT_SECONDS);
	complain("the node did not stop within %d s", STOP_TIMEOUT_SECONDS);
	_exit(EXIT_STOP_TIMEOUT);
}

static int run(struct options *options, const sigset_t *signals)
{
	pthread_t thread;
	dqlite_node *node;

	/* Raft's heartbeats and votes must not wait for a CPU behind API work. Later threads inherit this. It needs CAP_SYS_NICE. */
	setpriority(PRIO_PROCESS, 0, RAFT_NICENESS);
	raft_streams_init(options->id, options->listen_path);
	reserve_use(options->reserve_path, options->dir);
	/* Wait for the members first: the node may dial at once, and would retry an unknown member only after a second. */
	if (options->awaits_members && !orders_await_members())
		return EXIT_SUCCESS;
	node = create_node(options);
	if (node == NULL)
		return EXIT_FAILURE;
	if (!configure_node(node, options)) {
		complain("configuring the node failed: %s", dqlite_node_errmsg(node));
		return EXIT_FAILURE;
	}
	if (dqlite_node_start(node) != 0) {
		/* No stop and no destroy here: both abort the process after a failed start. */
		complain("starting the node failed: %s", dqlite_node_errmsg(node));
		unlink(options->listen_path);
		return EXIT_FAILURE;
	}
	puts("{\"state\":\"ready\"}");
	fflush(stdout);

	orders_follow(signals, options->listen_path);

	unlink(options->listen_path);
	pthread_create(&thread, NULL, exit_when_late, NULL);
	if (dqlite_node_stop(node) != 0) {
		complain("stopping the node failed: %s", dqlite_node_errmsg(node));
		_exit(EXIT_FAILURE);
	}
	puts("{\"state\":\"stopped\"}");
	fflush(stdout);
	_exit(EXIT_SUCCESS);
}

/* "id,address,role": role 0 voter, 1 stand-by, 2 spare. */
static bool parse_node(char *text, dqlite_node_info_ext *info)
{
	char *end, *address, *role;
	memset(info, 0, sizeof *info);
	info->size = sizeof *info;
	info->id = strtoull(text, &end, 10);
	if (*end != ',')
		return false;
	address = end + 1;
	role = strchr(address, ',');
	if (role == NULL)
		return false;
	*role++ = '\0';
	info->address = (uint64_t)(uintptr_t)address;
	info->dqlite_role = strtoull(role, &end, 10);
	return *end == '\0' && info->dqlite_role <= 2 && info->id != 0;
}

static int recover(struct options *options)
{
	dqlite_node_info_ext infos[MAX_NODES];
	dqlite_node *node;

	for (int i = 0; i < options->n_nodes; i++) {
		if (!parse_node(options->nodes[i], &infos[i])) {
			complain("--node wants id,address,role with role 0, 1 or 2, not \"%s\"", options->nodes[i]);
			return EXIT_USAGE;
		}
	}
	node = create_node(options);
	if (node == NULL)
		return EXIT_FAILURE;
	if (dqlite_node_recover_ext(node, infos, options->n_nodes) != 0) {
		complain("rewriting the configuration failed: %s", dqlite_node_errmsg(node));
		return EXIT_FAILURE;
	}
	dqlite_node_destroy(node);
	puts("{\"state\":\"recovered\"}");
	return EXIT_SUCCESS;
}

static bool parse_number(const char *text, unsigned long long limit, unsigned long long *number)
{
	char *end;
	errno = 0;
	*number = strtoull(text, &end, 10);
	return *text >= '0' && *text <= '9' && *end == '\0' && errno == 0 && *number <= limit;
}

static bool parse_unsigned(const char *text, unsigned *number)
{
	unsigned long long wide;
	if (!parse_number(text, UINT_MAX, &wide))
		return false;
	*number = (unsigned)wide;
	return true;
}

static bool parse_options(int argc, char **argv, struct options *options)
{
	static const struct option known[] = {
		{"dir", required_argument, NULL, 'd'},
		{"id", required_argument, NULL, 'i'},
		{"address", required_argument, NULL, 'a'},
		{"listen", required_argument, NULL, 'l'},
		{"latency-ms", required_argument, NULL, 'L'},
		{"await-members", no_argument, NULL, 'm'},
		{"failure-domain", required_argument, NULL, 'f'},
		{"snapshot-threshold", required_argument, NULL, 't'},
		{"snapshot-trailing", required_argument, NULL, 'T'},
		{"lock-wait-ms", required_argument, NULL, 'w'},
		{"reserve", required_argument, NULL, 'r'},
		{"reserve-bytes", required_argument, NULL, 'R'},
		{"node", required_argument, NULL, 'n'},
		{NULL, 0, NULL, 0},
	};
	int option;
	bool valid = true;
	while (valid && (option = getopt_long(argc, argv, "", known, NULL)) != -1) {
		switch (option) {
		case 'd': options->dir = optarg; break;
		case 'i': valid = parse_number(optarg, ULLONG_MAX, &options->id); break;
		case 'a': options->address = optarg; break;
		case 'l': options->listen_path = optarg; break;
		case 'L': valid = parse_unsigned(optarg, &options->latency_ms); break;
		case 'm': options->awaits_members = true; break;
		case 'f': valid = parse_number(optarg, ULLONG_MAX, &options->failure_domain); break;
		case 't': valid = parse_unsigned(optarg, &options->snapshot_threshold); break;
		case 'T': valid = parse_unsigned(optarg, &options->snapshot_trailing); break;
		case 'w': valid = parse_unsigned(optarg, &options->lock_wait_ms); break;
		case 'r': options->reserve_path = optarg; break;
		case 'R': valid = parse_number(optarg, LLONG_MAX, &options->reserve_bytes); break;
		case 'n':
			valid = options->n_nodes < MAX_NODES;
			if (valid)
				options->nodes[options->n_nodes++] = optarg;
			break;
		default: valid = false;
		}
		if (!valid && option != '?')
			complain("%s is not a value that an option takes", optarg);
	}
	if (!valid)
		return false;
	return optind == argc;
}

/* Whether all options that the command needs are given. False for an unknown command. */
static bool is_complete(const char *command, const struct options *options)
{
	bool named = options->dir != NULL && options->id != 0 && options->address != NULL;
	if (strcmp(command, "reserve") == 0)
		return options->reserve_path != NULL;
	if (strcmp(command, "run") == 0)
		return named && options->listen_path != NULL;
	if (strcmp(command, "recover") == 0)
		return named && options->n_nodes > 0;
	return strcmp(command, "wait") == 0 && options->dir != NULL;
}

static int usage(void)
{
	complain("usage: muster-dqlite run --dir DIR --id ID --address NAME --listen SOCKET "
		 "[--latency-ms N] [--failure-domain N] [--snapshot-threshold N --snapshot-trailing N] "
		 "[--lock-wait-ms N] [--reserve FILE] [--await-members] | "
		 "muster-dqlite recover --dir DIR --id ID --address NAME --node ID,NAME,ROLE ... | "
		 "muster-dqlite wait --dir DIR [--lock-wait-ms N] | "
		 "muster-dqlite reserve --reserve FILE --reserve-bytes N");
	return EXIT_USAGE;
}

int main(int argc, char **argv)
{
	struct options options = {.latency_ms = 20, .snapshot_threshold = 1024, .snapshot_trailing = 8192};
	sigset_t signals;

	if (argc < 2 || !parse_options(argc - 1, argv + 1, &options) || !is_complete(argv[1], &options))
		return usage();
	if (strcmp(argv[1], "reserve") == 0)
		return reserve_grow(options.reserve_path, options.reserve_bytes);

	/* Blocked before any thread starts, so that the signals reach only our signalfd. */
	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGINT);
	pthread_sigmask(SIG_BLOCK, &signals, NULL);
	signal(SIGPIPE, SIG_IGN);
	/* SIGTERM rather than SIGKILL, so that the node still shuts down cleanly when musterd dies. */
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	set_cloexec(STDIN_FILENO);
	setenv("UV_THREADPOOL_SIZE", WORKER_THREADS, 1);
	mallopt(M_MMAP_THRESHOLD, KEPT_BLOCK_BYTES);
	mallopt(M_TRIM_THRESHOLD, KEPT_HEAP_BYTES);

	if (lock_directory(&options) < 0)
		return EXIT_FAILURE;
	/* Getting the lock proves that the previous user of the directory has finished writing. */
	if (strcmp(argv[1], "wait") == 0)
		return EXIT_SUCCESS;
	if (!check_directory(options.dir))
		return EXIT_FAILURE;
	return strcmp(argv[1], "run") == 0 ? run(&options, &signals) : recover(&options);
}
