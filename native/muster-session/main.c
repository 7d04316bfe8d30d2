/*
 * muster-session: runs one program with streams, on the host or in a container, for as long as musterd stays connected.
 *
 *   muster-session [options] SOCKET ID [-- PROGRAM [ARGUMENT]...]
 *
 * musterd has it started by muster-exec and listens on SOCKET. Once the program runs we connect four times. Each connection
 * begins with the ID in four bytes, little-endian, and one more byte for what it carries:
 *
 *   0  standard input of the program          1  its standard output, or what its terminal shows
 *   2  its standard error                     3  orders, five bytes each: 'r' columns:2 rows:2, or 's' signal:1 and three zeros
 *
 * Each carries one stream in one direction, because closing a socket with unread data would also discard the other direction.
 * No byte passes through muster-exec, and a slow reader blocks only the program that it reads from. The program itself
 * gets pipes or a terminal, never one of our sockets, so nothing that it does to them reaches musterd.
 *
 * The program's variables come on standard input, because every user of the host can read our arguments. Each is NAME=VALUE and
 * a NUL. An empty one stands for those in the file of --env-file, and later ones win.
 *
 * With --console, the streams are the container's console, for one session at a time. With --port, they are a connection to
 * that TCP port on its loopback, without standard error. With --files, the arguments are an operation of `files.h`, and the
 * exit code is an errno.
 *
 * When the program has ended, its exit code is written to standard output (128 plus the signal's number if one killed it).
 * When musterd closes connection 3, or is gone, the program is killed with its process group.
 */
#include "session.h"
#include "files.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

void complain(const char *doing, int error)
{
	fprintf(stderr, "%s: %s\n", doing, strerror(error));
}

static bool connect_to(const char *path, uint32_t id, unsigned char carries, int *fd)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	unsigned char greeting[5] = {id & 255, id >> 8 & 255, id >> 16 & 255, id >> 24, carries};
	if (strlen(path) >= sizeof address.sun_path) {
		complain(path, ENAMETOOLONG);
		return false;
	}
	strcpy(address.sun_path, path);
	*fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (*fd < 0 || connect(*fd, (struct sockaddr *)&address, sizeof address) < 0 ||
	    write(*fd, greeting, sizeof greeting) != sizeof greeting) {
		complain("connecting to musterd", errno);
		return false;
	}
	return true;
}

static long read_number(const char *text, long most)
{
	char *end;
	long number;
	errno = 0;
	number = strtol(text, &end, 10);
	if (errno == 0 && end != text && *end == '\0' && number >= 0 && number <= most)
		return number;
	fprintf(stderr, "%s: not a number from 0 to %ld\n", text, most);
	exit(EXIT_FAILURE);
}

enum { CONTAINERS = 1, CONTAINER, COLUMNS, ROWS, USER, GROUP, DIRECTORY, ENVIRONMENT_FILE, CONSOLE, PORT, FILES, ROOTFS, FIRST_ID, ID_COUNT };

static const struct option options[] = {
	{"containers", required_argument, NULL, CONTAINERS},
	{"container", required_argument, NULL, CONTAINER},
	{"columns", required_argument, NULL, COLUMNS},
	{"rows", required_argument, NULL, ROWS},
	{"user", required_argument, NULL, USER},
	{"group", required_argument, NULL, GROUP},
	{"directory", required_argument, NULL, DIRECTORY},
	{"env-file", required_argument, NULL, ENVIRONMENT_FILE},
	{"console", no_argument, NULL, CONSOLE},
	{"port", required_argument, NULL, PORT},
	{"files", no_argument, NULL, FILES},
	{"rootfs", required_argument, NULL, ROOTFS},
	{"first-id", required_argument, NULL, FIRST_ID},
	{"id-count", required_argument, NULL, ID_COUNT},
	{NULL, 0, NULL, 0},
};

/* `variable` has to stay allocated. */
static void add_variable(struct request *request, size_t *count, char *variable)
{
	request->environment = reallocarray(request->environment, *count + 2, sizeof *request->environment);
	if (request->environment == NULL)
		exit(EXIT_FAILURE);
	request->environment[(*count)++] = variable;
	request->environment[*count] = NULL;
}

/* Reads up to an empty variable, or to the end. */
static void read_variables(struct request *request, size_t *count, FILE *file)
{
	char *variable = NULL;
	for (size_t size = 0; getdelim(&variable, &size, '\0', file) > 1; variable = NULL, size = 0)
		add_variable(request, count, variable);
	free(variable);
}

/* The file is missing until musterd has resolved its variables. */
static void read_environment(struct request *request, const char *path)
{
	size_t count = 0;
	FILE *file = path == NULL ? NULL : fopen(path, "re");
	if (path != NULL && file == NULL && errno != ENOENT) {
		perror(path);
		exit(EXIT_FAILURE);
	}
	read_variables(request, &count, stdin);
	if (file != NULL) {
		read_variables(request, &count, file);
		fclose(file);
	}
	read_variables(request, &count, stdin);
}

/* Leaves `optind` at the first argument that is no option. */
static void read_options(int count, char **words, struct request *request)
{
	int option;
	const char *environment_file = NULL;
	request->environment = calloc(1, sizeof *request->environment);
	if (request->environment == NULL)
		exit(EXIT_FAILURE);
	while ((option = getopt_long(count, words, "+", options, NULL)) != -1) {
		switch (option) {
		case CONTAINERS:
			request->containers = optarg;
			break;
		case CONTAINER:
			request->container = optarg;
			break;
		case COLUMNS:
			request->has_terminal = true;
			request->columns = (unsigned short)read_number(optarg, USHRT_MAX);
			break;
		case ROWS:
			request->rows = (unsigned short)read_number(optarg, USHRT_MAX);
			break;
		case USER:
			request->user = (uid_t)read_number(optarg, UINT32_MAX - 1L);
			break;
		case GROUP:
			request->group = (gid_t)read_number(optarg, UINT32_MAX - 1L);
			break;
		case DIRECTORY:
			request->directory = optarg;
			break;
		case ENVIRONMENT_FILE:
			environment_file = optarg;
			break;
		case CONSOLE:
			request->is_console = true;
			break;
		case PORT:
			request->port = (unsigned short)read_number(optarg, USHRT_MAX);
			break;
		case FILES:
			request->is_files = true;
			break;
		case ROOTFS:
			request->rootfs = optarg;
			break;
		case FIRST_ID:
			request->first_id = (unsigned)read_number(optarg, UINT32_MAX);
			break;
		case ID_COUNT:
			request->id_count = (unsigned)read_number(optarg, UINT32_MAX);
			break;
		default:
			exit(EXIT_FAILURE);
		}
	}
	read_environment(request, environment_file);
}

/*
 * Starts again as the host's sftp-server with muster-sftp preloaded; returns if either is missing. Should the loader ignore the
 * library, the server rejects our arguments, and no client is connected to it.
 */
static void load_sftp_server(char **words)
{
	char path[PATH_MAX], preload[32], *slash;
	ssize_t length = readlink("/proc/self/exe", path, sizeof path - sizeof "muster-sftp");
	int library;
	if (length <= 0 || (slash = memrchr(path, '/', (size_t)length)) == NULL)
		return;
	strcpy(slash + 1, "muster-sftp");
	/* By descriptor, because LD_PRELOAD cannot name a path with a space or a colon. */
	if ((library = open(path, O_RDONLY)) < 0)
		return;
	snprintf(preload, sizeof preload, "/proc/self/fd/%d", library);
	setenv("LD_PRELOAD", preload, 1);
	exec_sftp_server(words);
	unsetenv("LD_PRELOAD");
	close(library);
}

int main(int count, char **words)
{
	struct request request = {0};
	struct program program = {.in = -1, .out = -1, .err = -1};
	sigset_t ending;
	struct sockets sockets;
	int status;
	uint32_t id;

	read_options(count, words, &request);
	if (count - optind < 2) {
		fprintf(stderr, "usage: muster-session [options] SOCKET ID [-- PROGRAM [ARGUMENT]...]\n");
		return EXIT_FAILURE;
	}
	id = (uint32_t)read_number(words[optind + 1], UINT32_MAX);
	request.arguments = words + optind + 2;
	if (request.arguments[0] != NULL && strcmp(request.arguments[0], "--") == 0)
		request.arguments++;
	if (request.is_files && loaded_sftp_server == NULL && request.arguments[0] != NULL &&
	    strcmp(request.arguments[0], "sftp") == 0)
		load_sftp_server(words);

	signal(SIGPIPE, SIG_IGN);
	/* From here on `relay` handles SIGTERM, so that the program is ended with us. */
	sigemptyset(&ending);
	sigaddset(&ending, SIGTERM);
	sigprocmask(SIG_BLOCK, &ending, NULL);
	if (!start_program(&request, &program))
		return EXIT_FAILURE;
	if (!connect_to(words[optind], id, 0, &sockets.in) || !connect_to(words[optind], id, 1, &sockets.out) ||
	    !connect_to(words[optind], id, 2, &sockets.err) || !connect_to(words[optind], id, 3, &sockets.orders)) {
		end_program(&program);
		return EXIT_FAILURE;
	}
	status = relay(&program, &sockets);
	printf("%d\n", WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
	return EXIT_SUCCESS;
}
