/*
 * muster-guest: runs inside a virtual machine, and does there what muster-session does in a container. It is linked statically.
 *
 * Everything goes over one virtio-serial port; `src/hostagent/instance/qemu/guest/guest-link.ts` is the other end. A message is a line: a letter, an
 * id, a space, its bytes in base64, and a full stop. Either side may be killed in the middle of one, and the
 * next line is still parsed.
 *
 *   to us                                              from us
 *                                                      S  we have started
 *   H  hello: all earlier sessions end                 H  the answer, with the same id
 *   N  lists the addresses                             N  a line for each: hardware address, interface, address
 *   O  opens a session: see program.c                  X  its exit code, after all its output
 *   0  input; without bytes, its end                   A  acknowledges that input
 *   A  acknowledges output: one byte, "1" or "2"       1, 2  output and errors
 *   R  a control message, as for muster-session
 *   K  ends the session
 *
 * Each stream has one message in flight at a time, so a slow reader blocks no other session.
 */
#include "guest.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SESSIONS_MAX 64
#define NOT_RUNNABLE 126

enum { IN, OUT, ERR, ORDERS, STREAMS };

static struct session {
	/* 0 marks a free slot. */
	unsigned id;
	int sockets[STREAMS];
	bool is_unanswered[STREAMS], has_ended[STREAMS];
	size_t start, end;
	char input[CHUNK_BYTES];
} sessions[SESSIONS_MAX];

/* Messages before the first hello were meant for an earlier boot, and are ignored. */
static bool is_greeted;

static struct session *find(unsigned id)
{
	for (struct session *session = sessions; session < sessions + SESSIONS_MAX; session++) {
		if (session->id == id)
			return session;
	}
	return NULL;
}

/* The session's process kills its program when it sees these sockets closed. */
static void close_session(struct session *session)
{
	for (int stream = 0; session->id != 0 && stream < STREAMS; stream++)
		close(session->sockets[stream]);
	memset(session, 0, offsetof(struct session, input));
}

static void close_all(void)
{
	for (int index = 0; index < SESSIONS_MAX; index++)
		close_session(&sessions[index]);
}

static void open_session(unsigned id, char *fields, size_t length)
{
	static const char refusal[] = "the guest agent has reached its limit of sessions\n";
	struct session *session = find(0);
	int theirs[STREAMS];
	bool is_whole = session != NULL;

	for (int stream = 0; session != NULL && stream < STREAMS; stream++) {
		int pair[2] = { -1, -1 };
		is_whole &= socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) == 0;
		session->id = id;
		session->sockets[stream] = pair[0];
		theirs[stream] = pair[1];
	}
	pid_t pid = is_whole ? fork() : -1;
	if (pid == 0) {
		close_all();
		close(port);
		unsigned char code = run_program(fields, length, &(struct sockets){ theirs[IN], theirs[OUT], theirs[ERR], theirs[ORDERS] });
		_exit(write(theirs[ORDERS], &code, 1) != 1);
	}
	for (int stream = 0; session != NULL && stream < STREAMS; stream++)
		close(theirs[stream]);
	if (pid > 0)
		return;
	if (session != NULL)
		close_session(session);
	say('2', id, refusal, sizeof refusal - 1);
	say('X', id, &(char){ NOT_RUNNABLE }, 1);
}

static void hear(char type, unsigned id, char *bytes, size_t length)
{
	struct session *session = find(id);

	if (type == 'H') {
		close_all();
		is_greeted = true;
		say('H', id, NULL, 0);
	} else if (!is_greeted || id == 0) {
		return;
	} else if (type == 'N') {
		tell_addresses(id);
	} else if (session == NULL) {
		if (type == 'O')
			open_session(id, bytes, length);
	} else if (type == '0' && length == 0) {
		shutdown(session->sockets[IN], SHUT_WR);
	} else if (type == '0' && length <= CHUNK_BYTES) {
		memcpy(session->input, bytes, length);
		session->start = 0;
		session->end = length;
	} else if (type == 'A') {
		session->is_unanswered[bytes[0] == '1' ? OUT : ERR] = false;
	} else if (type == 'R') {
		(void)!write(session->sockets[ORDERS], bytes, length);
	} else if (type == 'K') {
		close_session(session);
	}
}

static bool is_awaited(const struct session *session, int stream)
{
	if (stream == IN)
		return session->start < session->end;
	if (stream == ORDERS)
		return session->has_ended[OUT] && session->has_ended[ERR];
	return session->id != 0 && !session->has_ended[stream] && !session->is_unanswered[stream];
}

static void move(struct session *session, int stream)
{
	static unsigned char bytes[CHUNK_BYTES];
	int socket = session->sockets[stream];
	ssize_t length = stream == IN ? write(socket, session->input + session->start, session->end - session->start) :
					read(socket, bytes, sizeof bytes);

	if (length < 0 && errno == EAGAIN)
		return;
	if (stream == IN) {
		session->start = length < 0 ? session->end : session->start + length;
		if (session->start == session->end)
			say('A', session->id, NULL, 0);
	} else if (stream == ORDERS) {
		say('X', session->id, length == 1 ? bytes : &(unsigned char){ 128 + SIGKILL }, 1);
		close_session(session);
	} else if (length > 0) {
		session->is_unanswered[stream] = true;
		say('0' + stream, session->id, bytes, length);
	} else {
		session->has_ended[stream] = true;
	}
}

int main(void)
{
	enum { PORT = SESSIONS_MAX * STREAMS, HARDWARE, ALL };
	struct pollfd seen[ALL];

	signal(SIGPIPE, SIG_IGN);
	signal(SIGCHLD, SIG_IGN);
	port = open_port();
	seen[PORT] = (struct pollfd){ .fd = port, .events = POLLIN };
	seen[HARDWARE] = (struct pollfd){ .fd = watch_hardware(), .events = POLLIN };
	say('S', 0, NULL, 0);
	for (;;) {
		for (int at = 0; at < PORT; at++) {
			struct session *session = &sessions[at / STREAMS];
			seen[at].fd = is_awaited(session, at % STREAMS) ? session->sockets[at % STREAMS] : -1;
			seen[at].events = at % STREAMS == IN ? POLLOUT : POLLIN;
		}
		if (poll(seen, ALL, -1) < 0)
			continue;
		for (int at = 0; at < PORT; at++) {
			if (seen[at].revents != 0)
				move(&sessions[at / STREAMS], at % STREAMS);
		}
		if (seen[HARDWARE].revents != 0)
			use_new_hardware(seen[HARDWARE].fd);
		/* A virtio port cannot block until the host connects, so poll it. */
		if (seen[PORT].revents != 0 && !read_port(hear)) {
			close_all();
			usleep(200000);
		}
	}
}
