/* Relays between musterd's sockets and the program's pipes or terminal. */
#include "session.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

/* Output later than this after the program's exit comes from other processes that inherited its streams. */
#define GRACE_MS 100
/* More than a pipe or a terminal buffers. A process that keeps writing after the exit must not keep the session open. */
#define MOST_AFTER_END (1024 * 1024)
/* How often a terminal whose input has ended is checked for a reader that needs EOF. */
#define EOF_EVERY_MS 100

/* One direction. Either end is -1 once it is closed. */
struct flow {
	int from, to;
	size_t start, end;
	char bytes[RELAY_BYTES];
};

static int64_t now_ms(void)
{
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static bool is_later(int error)
{
	return error == EINTR || error == EAGAIN;
}

/* Returns the number of bytes read, or -1 if none are available now. */
static ssize_t fill(struct flow *flow)
{
	ssize_t length = read(flow->from, flow->bytes, sizeof flow->bytes);
	if (length < 0 && is_later(errno))
		return -1;
	/* A terminal whose other side has been closed by all processes returns EIO. */
	if (length <= 0) {
		flow->from = -1;
		return 0;
	}
	flow->start = 0;
	flow->end = flow->to < 0 ? 0 : (size_t)length;
	return length;
}

static void drain(struct flow *flow)
{
	ssize_t written = write(flow->to, flow->bytes + flow->start, flow->end - flow->start);
	if (written < 0 && is_later(errno))
		return;
	/* The reader is gone. Further data is read and discarded, so that the writer does not block. */
	if (written < 0)
		flow->to = -1;
	flow->start = written < 0 ? flow->end : flow->start + (size_t)written;
}

static bool holds(const struct flow *flow)
{
	return flow->start < flow->end;
}

static struct pollfd watch(const struct flow *flow)
{
	return holds(flow) ? (struct pollfd){.fd = flow->to, .events = POLLOUT}
			   : (struct pollfd){.fd = flow->from, .events = POLLIN};
}

static void obey(const struct program *program, const unsigned char *order)
{
	struct winsize size = {
		.ws_col = (unsigned short)(order[1] | order[2] << 8),
		.ws_row = (unsigned short)(order[3] | order[4] << 8),
	};
	if (order[0] == 'r' && program->err < 0)
		ioctl(program->in, TIOCSWINSZ, &size);
	if (order[0] == 's' && program->pid > 0)
		kill(program->pid, order[1]);
}

/* Returns false when musterd has closed the connection. */
static bool read_orders(const struct program *program, int orders)
{
	static unsigned char order[5];
	static size_t have;
	ssize_t length = read(orders, order + have, sizeof order - have);
	if (length < 0)
		return is_later(errno);
	have += (size_t)length;
	if (have == sizeof order) {
		obey(program, order);
		have = 0;
	}
	return length > 0;
}

/* A client that only ends its input stays connected. One that hung up was cut off, so its data is not a complete file. */
static bool is_gone(int in)
{
	struct pollfd watched = {.fd = in};
	return poll(&watched, 1, 0) > 0 && (watched.revents & (POLLHUP | POLLERR)) != 0;
}

/* The mode of the terminal when EOF was last written to it. */
static enum { EOF_NONE, EOF_CANONICAL, EOF_RAW } last_eof;

/*
 * Signals the end of the input: by closing a pipe, by shutting down a connection's write side, or by a terminal's EOF
 * character.
 */
static void end_input(const struct program *program, struct flow *in)
{
	struct termios settings;
	if (in->to < 0)
		return;
	if (program->err >= 0)
		close(in->to);
	else if (shutdown(in->to, SHUT_WR) < 0 && tcgetattr(in->to, &settings) == 0 && (settings.c_lflag & ICANON) != 0 &&
		 write(in->to, &settings.c_cc[VEOF], 1) == 1)
		last_eof = EOF_CANONICAL;
	in->to = -1;
}

static bool has_unread_input(int terminal)
{
	struct pollfd peer = {.fd = ioctl(terminal, TIOCGPTPEER, O_RDONLY | O_NOCTTY | O_CLOEXEC), .events = POLLIN};
	bool is_readable;
	if (peer.fd < 0)
		return false;
	is_readable = poll(&peer, 1, 0) > 0 && (peer.revents & POLLIN) != 0;
	close(peer.fd);
	return is_readable;
}

/*
 * On a terminal, one EOF character ends one read, so it is repeated in canonical mode. Raw mode gets it once, because there
 * it is a key that a program may act on. An EOF that is still unread at a switch to raw mode becomes a NUL, which BusyBox's
 * line editor inserts, and then it ignores EOF. So the line is erased first, unless it holds input of the client.
 */
static void repeat_eof(int terminal, const struct flow *in)
{
	struct termios settings;
	bool is_raw, is_line_complete = in->end == 0 || in->bytes[in->end - 1] == '\n';
	if (tcgetattr(terminal, &settings) < 0 || settings.c_cc[VEOF] == _POSIX_VDISABLE)
		return;
	is_raw = (settings.c_lflag & ICANON) == 0;
	if ((is_raw && last_eof == EOF_RAW) || has_unread_input(terminal))
		return;
	if (is_raw && last_eof == EOF_CANONICAL && is_line_complete && settings.c_cc[VKILL] != _POSIX_VDISABLE)
		(void)!write(terminal, &settings.c_cc[VKILL], 1);
	if (write(terminal, &settings.c_cc[VEOF], 1) == 1)
		last_eof = is_raw ? EOF_RAW : EOF_CANONICAL;
}

static void end_output(struct flow *flow)
{
	if (flow->to >= 0)
		shutdown(flow->to, SHUT_WR);
	flow->to = -1;
}

int end_program(const struct program *program)
{
	int status = 0;
	if (program->pid == 0)
		return 0;
	/* The whole group: a pipeline or a helper of the program dies with it. */
	kill(-program->pid, program->is_files ? SIGTERM : SIGKILL);
	kill(program->pid, program->is_files ? SIGTERM : SIGKILL);
	waitpid(program->pid, &status, __WALL);
	return status;
}

int relay(const struct program *program, const struct sockets *sockets)
{
	static struct flow in, out, err;
	sigset_t ending;
	int status = 0;
	bool has_ended = false, is_wanted = true, has_input = true;
	size_t after_end = 0;
	int64_t until_ms = 0, eof_at_ms = 0;
	int process = program->pid == 0 ? -1 : (int)syscall(SYS_pidfd_open, program->pid, 0);
	int signals;

	sigemptyset(&ending);
	sigaddset(&ending, SIGTERM);
	signals = signalfd(-1, &ending, SFD_CLOEXEC);
	in.from = sockets->in;
	in.to = program->in;
	out.from = program->out;
	out.to = sockets->out;
	err.from = program->err;
	err.to = sockets->err;
	for (int i = 0; i < 7; i++)
		fcntl((int[]){in.from, in.to, out.from, out.to, err.from, err.to, sockets->orders}[i], F_SETFL, O_NONBLOCK);

	while (is_wanted && (program->pid != 0 || out.from >= 0 || holds(&out))) {
		struct pollfd watched[6] = {
			watch(&in), watch(&out), watch(&err),
			{.fd = sockets->orders, .events = POLLIN},
			{.fd = has_ended ? -1 : process, .events = POLLIN},
			{.fd = signals, .events = POLLIN},
		};
		struct flow *flows[3] = {&in, &out, &err};
		bool is_quiet = true;
		int64_t left_ms = until_ms - now_ms();
		bool waits = !has_ended || holds(&out) || holds(&err);
		/* Not on a console, which has no process: it outlasts this session, and EOF would log its user out. */
		bool repeats_eof = !has_input && !has_ended && program->pid > 0 && program->err < 0;
		int timeout_ms = repeats_eof ? EOF_EVERY_MS : waits ? -1 : left_ms < 0 ? 0 : (int)left_ms;
		if (poll(watched, 6, timeout_ms) < 0 && errno != EINTR)
			break;
		if (repeats_eof && now_ms() >= eof_at_ms) {
			repeat_eof(program->in, &in);
			eof_at_ms = now_ms() + EOF_EVERY_MS;
		}
		for (int i = 0; i < 3; i++) {
			if (watched[i].revents == 0)
				continue;
			if (holds(flows[i]))
				drain(flows[i]);
			else {
				ssize_t length = fill(flows[i]);
				if (has_ended && i > 0 && length > 0)
					after_end += (size_t)length;
			}
		}
		if (has_input && in.from < 0 && !holds(&in)) {
			if (is_gone(sockets->in))
				break;
			end_input(program, &in);
			has_input = false;
		}
		if (watched[3].revents != 0)
			is_wanted = read_orders(program, sockets->orders);
		if (watched[5].revents != 0)
			is_wanted = false;
		if (watched[4].revents != 0 && waitpid(program->pid, &status, __WALL | WNOHANG) == program->pid) {
			has_ended = true;
			until_ms = now_ms() + GRACE_MS;
			/* The program has exited, so pending input is discarded. */
			in.from = in.to = -1;
			in.start = in.end;
			/* Usually its streams have ended before it, and there is nothing to wait for. */
			if (out.from >= 0 || err.from >= 0)
				continue;
		}
		for (int i = 1; i < 3; i++)
			if (holds(flows[i]) || (flows[i]->from >= 0 && watched[i].revents != 0))
				is_quiet = false;
		if (has_ended && !holds(&out) && !holds(&err) &&
		    ((out.from < 0 && err.from < 0) || (is_quiet && now_ms() >= until_ms) || after_end > MOST_AFTER_END))
			break;
	}
	if (!has_ended)
		status = end_program(program);
	end_output(&out);
	end_output(&err);
	return status;
}
