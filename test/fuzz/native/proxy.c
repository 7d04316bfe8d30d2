/*
 * An input that starts with a printable character is an address, which is only parsed. Any other is a script for the relay loop:
 * the first byte chooses the kinds of socket, and each further pair of bytes is an action of a client or of a server.
 */
#include "harness.h"

#include <net/if.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <time.h>

static unsigned turn;
static int take_turn(int queue, struct epoll_event *events, int count);

static void prepare_report(void)
{
}

#define epoll_wait(queue, events, count, timeout) take_turn(queue, events, count)
/* The clock would make a seeded run differ from the last. */
#define time(unused) ((time_t)turn)
#include "../../../native/muster-plug/proxy.c"
#undef epoll_wait

#define CLIENTS 4
#define SETTLE_TURNS 2000
#define PATTERN_PERIOD 251

/* Only run_proxy() calls these, and it needs a container. */
void become_its_root(struct container container) { abort(); }
void enter(struct container container) { abort(); }
int open_namespace(const char *pid, const char *name) { abort(); }
void move_beside(const char *pid) { abort(); }
int connect_as_stand_in(int client, in_port_t port) { abort(); }
void hold_rules(const char *rules) { abort(); }
int open_host_path(const char *path, char resolved[PATH_MAX]) { abort(); }
void refuse_host_path(const char *path) { abort(); }

void fail(const char *doing, const char *what)
{
	longjmp(exited, 1);
}

int must(int result, const char *doing, const char *what)
{
	CHECK(result >= 0);
	return result;
}

static void check_address(const uint8_t *data, size_t size)
{
	char *text = strndup((const char *)data, size);
	if (setjmp(exited) == 0) {
		struct address address = parse_address(text);
		CHECK(address.length <= sizeof address.at);
		if (address.at.any.sa_family != AF_UNIX) {
			/* The ports are those of the text: none has wrapped around. */
			unsigned long first = strtoul(strrchr(text, ':') + 1, NULL, 10);
			CHECK(ntohs(address.at.internet.sin_port) == first);
			CHECK(ntohs(pick_port(address, address.port_count - 1).at.internet.sin_port) == first + address.port_count - 1);
		}
	}
	free(text);
}

/* --- The relay ------------------------------------------------------------------------------------- */

/* Clients first, then the connections that the server has accepted. */
static struct end {
	int fd;
	size_t sent, received;
	bool is_in_header;
} ends[2 * CLIENTS];
static unsigned client_count, server_count, settling;
static struct address place, target;
static int server, container_end;
static const uint8_t *script, *script_end;
/* Only with streams on both sides are the bytes checked, and only while no server has written or closed must all arrive. */
static bool is_stream, is_lossless;
static char pattern[65536 + PATTERN_PERIOD];

static bool read_end(struct end *end)
{
	static char bytes[65536];
	ssize_t length = recv(end->fd, bytes, sizeof bytes, 0), from = 0;
	while (end->is_in_header && from < length)
		end->is_in_header = bytes[from++] != '\n';
	if (length <= 0)
		return false;
	CHECK(!is_stream || memcmp(bytes + from, pattern + end->received % PATTERN_PERIOD, length - from) == 0);
	end->received += length - from;
	return true;
}

static void write_end(struct end *end, size_t length)
{
	ssize_t sent = send(end->fd, pattern + end->sent % PATTERN_PERIOD, length, MSG_NOSIGNAL);
	end->sent += sent < 0 ? 0 : sent;
}

static void connect_client(void)
{
	int fd = ends[client_count++].fd = open_socket(&place);
	/* A datagram socket needs a name to be answered. */
	if (place.type == SOCK_DGRAM)
		CHECK(bind(fd, &place.at.any, sizeof(sa_family_t)) == 0);
	CHECK(connect(fd, &place.at.any, place.length) == 0 || errno == EINPROGRESS);
}

/* The datagram server echoes. */
static void run_server(void)
{
	static char bytes[65536];
	struct sockaddr_storage from;
	socklen_t length = sizeof from;
	if (target.type == SOCK_DGRAM) {
		ssize_t size = recvfrom(server, bytes, sizeof bytes, 0, (struct sockaddr *)&from, &length);
		if (size >= 0)
			sendto(server, bytes, size, 0, (struct sockaddr *)&from, length);
		return;
	}
	for (int fd; server_count < CLIENTS && (fd = accept4(server, NULL, NULL, SOCK_NONBLOCK)) >= 0;)
		ends[CLIENTS + server_count++] = (struct end){ .fd = fd, .is_in_header = names_client };
}

enum action { CONNECT, WRITE, READ, SHUT_DOWN, CLOSE, ACTIONS };

/* Bits 0-2 of `code` are the end, bits 3-6 the action. Bit 7 keeps the proxy from running before the next action. */
static void act(uint8_t code, uint8_t amount)
{
	struct end *end = &ends[code & 7];
	enum action action = (code >> 3 & 15) % ACTIONS;
	if (end >= ends + CLIENTS && action != READ && action != CONNECT)
		is_lossless = false;
	if (action == CONNECT && client_count < CLIENTS)
		connect_client();
	if (action == WRITE)
		write_end(end, amount * amount);
	if (action == READ)
		read_end(end);
	if (action == SHUT_DOWN)
		shutdown(end->fd, SHUT_WR);
	if (action == CLOSE) {
		close(end->fd);
		end->fd = -1;
	}
}

static bool read_all_ends(void)
{
	bool has_read = false;
	for (unsigned index = 0; index < 2 * CLIENTS; index++)
		has_read |= read_end(&ends[index]);
	return has_read;
}

/* Stands for epoll_wait() in serve(). After the script the proxy must become idle, and then the container ends. */
static int take_turn(int queue, struct epoll_event *events, int count)
{
	bool is_busy = script_end - script >= 2;
	turn++;
	for (bool goes_on = true; goes_on && script_end - script >= 2; script += 2) {
		act(script[0], script[1]);
		goes_on = script[0] >> 7;
	}
	run_server();
	is_busy = is_busy || read_all_ends();
	int ready = epoll_wait(queue, events, count, 0);
	settling = is_busy ? 0 : settling + 1;
	CHECK(settling < SETTLE_TURNS);
	if (!is_busy && ready == 0)
		eventfd_write(container_end, 1);
	return ready;
}

static void check_relay(const uint8_t *data, size_t size)
{
	names_client = (data[0] & 3) == 2;
	connects_to_udp = data[0] & 4;
	place = parse_address(names_client ? "tcp:127.0.0.1:1000" : "unix:@proxy");
	place.type = (data[0] & 3) == 1 ? SOCK_DGRAM : SOCK_STREAM;
	target = parse_address(connects_to_udp ? "udp:127.0.0.1:2000" : "unix:@server");
	is_stream = place.type == SOCK_STREAM && !connects_to_udp;
	is_lossless = is_stream && !names_client;
	script = data + 1;
	script_end = data + size;
	turn = client_count = server_count = settling = 0;
	for (unsigned index = 0; index < 2 * CLIENTS; index++)
		ends[index] = (struct end){ .fd = -1 };
	server = start_listening(&target, "");
	listeners[0] = start_listening(&place, "");
	container_end = eventfd(0, 0);

	serve(1, place.type, container_end, &target);

	for (unsigned index = 0; index < CLIENTS; index++) {
		CHECK(!is_lossless || ends[CLIENTS + index].received == ends[index].sent);
		free(pairs[index]);
		pairs[index] = NULL;
	}
	memset(peers, 0, sizeof peers);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	isolate();
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	CHECK(ioctl(fd, SIOCSIFFLAGS, &(struct ifreq){ .ifr_name = "lo", .ifr_flags = IFF_UP }) == 0);
	close(fd);
	for (size_t at = 0; at < sizeof pattern; at++)
		pattern[at] = at % PATTERN_PERIOD;
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	mark_fds();
	if (size > 0 && data[0] < ' ')
		check_relay(data, size);
	else
		check_address(data, size);
	close_new_fds();
	return 0;
}
