/*
 * Lines on standard input list the members (members.c). Its end means that musterd is gone or wants us to stop. Connections
 * from other members arrive over the IPC channel that Node opens to a child process: one line of JSON each, with the socket
 * attached, and the next only after an acknowledgement. Two Node processes pass sockets this way, and Node has no other way
 * to pass one.
 */
#define _GNU_SOURCE
#include "orders.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <malloc.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "complain.h"
#include "members.h"
#include "raft-streams.h"
#include "sockets.h"
#include "voters.h"

#define READ_BYTES 4096
#define TRIM_EVERY_SECONDS 30
/* Four pulses of musterd. It is awaited in two halves, so that a pause of the whole host counts as at most one half. */
#define HUNG_MS 12000
/* With fewer, there is no majority without the leader. */
#define VOTERS_FOR_FAILOVER 3
/* Enough for thousands of members, or many times the largest hello. */
#define MAX_LINE_BYTES (1024 * 1024)

struct lines {
	char *bytes;
	size_t used;
};

/* Returns the next line without its newline, or NULL if there is no complete one. Valid until the next call with `taken`. */
static char *next_line(struct lines *lines, size_t *taken)
{
	char *begin = lines->bytes + *taken;
	char *end = lines->used == *taken ? NULL : memchr(begin, '\n', lines->used - *taken);

	if (end == NULL) {
		memmove(lines->bytes, begin, lines->used - *taken);
		lines->used -= *taken;
		*taken = 0;
		return NULL;
	}
	*end = '\0';
	*taken = (size_t)(end + 1 - lines->bytes);
	return begin;
}

static char *make_room(struct lines *lines)
{
	char *grown = lines->used > MAX_LINE_BYTES ? NULL : realloc(lines->bytes, lines->used + READ_BYTES);

	if (grown == NULL)
		return NULL;
	lines->bytes = grown;
	return grown + lines->used;
}

/* --- Standard input ----------------------------------------------------------------------------------- */

static struct lines told;
static bool are_members_known;
static bool has_pulse;

/* Returns false at the end of the input. */
static bool read_orders(void)
{
	char *room = make_room(&told);
	ssize_t n = room == NULL ? 0 : read(STDIN_FILENO, room, READ_BYTES);
	size_t taken = 0;
	char *line;

	if (n < 0 && errno == EINTR)
		return true;
	if (n <= 0)
		return false;
	told.used += (size_t)n;
	while ((line = next_line(&told, &taken)) != NULL) {
		bool is_list = strncmp(line, "members", 7) == 0;

		if (strcmp(line, "pulse") == 0) {
			has_pulse = true;
		} else if (members_command(line) && is_list) {
			are_members_known = true;
			raft_streams_drop_strangers();
		}
	}
	return true;
}

bool orders_await_members(void)
{
	while (!are_members_known) {
		if (!read_orders())
			return false;
	}
	return true;
}

/* --- The channel of Node -------------------------------------------------------------------------------- */

static const char handover[] = "\"cmd\":\"NODE_HANDLE\"";
static const char hello_field[] = "\"hello\":\"";
static const char handover_answer[] = "{\"cmd\":\"NODE_HANDLE_ACK\"}\n";

static struct lines channel_lines;
static int handed_fd = -1;

static int open_channel(void)
{
	const char *number = getenv("NODE_CHANNEL_FD");
	int fd = number == NULL ? -1 : atoi(number);

	if (fd >= 0)
		fcntl(fd, F_SETFD, FD_CLOEXEC);
	return fd;
}

static void keep_handed_fd(struct msghdr *message)
{
	for (struct cmsghdr *part = CMSG_FIRSTHDR(message); part != NULL; part = CMSG_NXTHDR(message, part)) {
		if (part->cmsg_level != SOL_SOCKET || part->cmsg_type != SCM_RIGHTS)
			continue;
		if (handed_fd >= 0)
			close(handed_fd);
		memcpy(&handed_fd, CMSG_DATA(part), sizeof handed_fd);
	}
}

static void take_connection(char *line)
{
	char *hello = strstr(line, hello_field);
	size_t length = hello == NULL ? 0 : strcspn(hello += sizeof hello_field - 1, "\"");
	unsigned char *bytes = malloc(length + 4);
	int n = bytes == NULL ? -1 : EVP_DecodeBlock(bytes, (unsigned char *)hello, (int)length);

	/* EVP_DecodeBlock counts the padding as bytes, which must not become part of the stream. */
	for (size_t i = length; n > 0 && i > 0 && hello[i - 1] == '='; i--)
		n--;
	if (n > 0 && handed_fd >= 0)
		raft_streams_accept(handed_fd, bytes, (size_t)n);
	else if (handed_fd >= 0)
		close(handed_fd);
	handed_fd = -1;
	free(bytes);
}

/* Returns false at the end of the channel. Only the end of standard input means that musterd is gone. */
static bool read_channel(int fd)
{
	union {
		char bytes[CMSG_SPACE(sizeof(int))];
		struct cmsghdr aligned;
	} control;
	char *room = make_room(&channel_lines);
	struct iovec part = {.iov_base = room, .iov_len = READ_BYTES};
	struct msghdr message = {
		.msg_iov = &part,
		.msg_iovlen = 1,
		.msg_control = control.bytes,
		.msg_controllen = sizeof control.bytes,
	};
	ssize_t n = room == NULL ? 0 : recvmsg(fd, &message, MSG_CMSG_CLOEXEC | MSG_DONTWAIT);
	size_t taken = 0;
	char *line;

	if (n < 0 && (errno == EINTR || errno == EAGAIN))
		return true;
	if (n <= 0)
		return false;
	keep_handed_fd(&message);
	channel_lines.used += (size_t)n;
	while ((line = next_line(&channel_lines, &taken)) != NULL) {
		if (strstr(line, handover) == NULL)
			continue; /* e.g. Node's queries about sockets that it has passed on */
		take_connection(line);
		if (!write_all(fd, handover_answer, sizeof handover_answer - 1))
			return false;
	}
	return true;
}

/* A node that does not answer is taken to have as many voters as there are members. */
static bool can_fail_over(const char *socket_path)
{
	int voters = count_voters(socket_path);

	return (voters < 0 ? members_count() : (size_t)voters) >= VOTERS_FOR_FAILOVER;
}

/* malloc keeps the memory that a burst of work has freed: see KEPT_HEAP_BYTES. */
static void trim_heap_now_and_then(void)
{
	static time_t trimmed;
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	if (now.tv_sec - trimmed < TRIM_EVERY_SECONDS)
		return;
	trimmed = now.tv_sec;
	malloc_trim(0);
}

void orders_follow(const sigset_t *signals, const char *socket_path)
{
	struct pollfd watched[3] = {
		{.fd = STDIN_FILENO, .events = POLLIN},
		{.fd = signalfd(-1, signals, SFD_CLOEXEC), .events = POLLIN},
		{.fd = open_channel(), .events = POLLIN},
	};
	for (int silences = 0;;) {
		int ready = poll(watched, 3, has_pulse ? HUNG_MS / 2 : -1);

		if (ready < 0) {
			if (errno == EINTR)
				continue;
			return;
		}
		trim_heap_now_and_then();
		silences = ready == 0 ? silences + 1 : 0;
		if (silences >= 2 && can_fail_over(socket_path)) {
			complain("musterd has stood still for %d s: stopping, so that another member can lead", HUNG_MS / 1000);
			return;
		}
		if (watched[1].revents != 0)
			return;
		if (watched[0].revents != 0 && !read_orders())
			return;
		if (watched[2].revents != 0 && !read_channel(watched[2].fd))
			watched[2].fd = -1;
	}
}
