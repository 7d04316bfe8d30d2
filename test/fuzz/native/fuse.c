/*
 * serve-fuse.c parses no FUSE message: the kernel talks to the server directly. What it reads from the server is the program name
 * and _FUSE_COMMFD, when it acts as fusermount. The input is the name, and optionally a newline and that variable.
 */
#include "harness.h"

#include <sys/socket.h>

#define SERVER_SOCKET 100

static void prepare_report(void)
{
}

#define exit(code) longjmp(exited, 1 + (code))
/* The input names a descriptor, and must not reach any but the harness's own socket. */
#define sendmsg(fd, message, flags) sendmsg((fd) == SERVER_SOCKET ? SERVER_SOCKET : -1, message, flags)
#include "../../../native/shared/serve-fuse.c"

static int server_end;

int must(int result, const char *doing, const char *subject)
{
	if (result < 0)
		exit(EXIT_FAILURE);
	return result;
}

static bool has_received_connection(void)
{
	_Alignas(struct cmsghdr) char byte, control[CMSG_SPACE(sizeof(int))];
	struct iovec part = { &byte, 1 };
	struct msghdr message = { .msg_iov = &part, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control };
	struct stat received, connection;
	int fd;
	if (recvmsg(server_end, &message, MSG_DONTWAIT) < 0)
		return false;
	CHECK(CMSG_FIRSTHDR(&message) != NULL);
	memcpy(&fd, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof fd);
	CHECK(fstat(fd, &received) == 0 && fstat(SERVER_DESCRIPTOR, &connection) == 0 && received.st_ino == connection.st_ino);
	close(fd);
	return true;
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	int pair[2];
	isolate();
	fill_fd(SERVER_DESCRIPTOR, "", 0);
	CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0 && dup2(pair[0], SERVER_SOCKET) == SERVER_SOCKET);
	server_end = pair[1];
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *name = strndup((const char *)data, size), *number = strchr(name, '\n'), *variable = NULL;
	if (number != NULL) {
		*number++ = '\0';
		CHECK(asprintf(&variable, "_FUSE_COMMFD=%s", number) > 0 && putenv(variable) == 0);
	}
	switch (setjmp(exited)) {
	case 0:
		act_as_fusermount(name);
		CHECK(!has_received_connection());
		break;
	case 1 + EXIT_SUCCESS:
		CHECK(strstr(name, "fusermount") != NULL && has_received_connection() == (number != NULL));
		break;
	default:
		CHECK(!has_received_connection());
	}
	unsetenv("_FUSE_COMMFD");
	free(variable);
	free(name);
	return 0;
}
