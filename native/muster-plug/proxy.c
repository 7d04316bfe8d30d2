/*
 * Relays connections between the host and a container, for as long as the container runs:
 *
 *   muster-plug proxy   PID host|instance LISTEN CONNECT LOCK [FLAGS MODE [RULES]]   the side that listens; it connects on the other
 *   muster-plug unproxy LOCK [LISTEN [PID]]   also removes the socket file of LISTEN: on the host, or in the container of PID
 *
 * An address is tcp:HOST:PORT, udp:HOST:PORT (an IPv6 one in brackets), unix:PATH or unix:@NAME. Between udp and a stream, each
 * sender has a connection of its own, and each read becomes one datagram. FLAGS is "-", or has p for the PROXY protocol, and n
 * to connect to the NIC instead of the host of CONNECT: see stand-in.c.
 * PORT may be FIRST-LAST. RULES are for nftables, and are loaded once all ports are bound.
 *
 * The command exits once the proxy listens, or with an error. The proxy continues as a daemon that holds LOCK, which contains its
 * process ID. A new proxy for the same lock replaces it.
 * Clients may be hostile, so everything is bounded: the connections, the buffers of each, and the UDP peers.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "../shared/hold-rules.h"
#include "../shared/host-path.h"
#include "container.h"

#define PORTS_MAX 256
#define PAIRS_MAX 512
#define PEERS_MAX 256
#define BUFFER_BYTES 16384
#define PEER_IDLE_S 60

struct address {
	int type;
	/* A socket file on the host, whose path may have a part that an instance can replace by a link. */
	bool is_host_file;
	bool is_nic;
	unsigned port_count;
	socklen_t length;
	union {
		struct sockaddr any;
		struct sockaddr_storage storage;
		struct sockaddr_in internet;
		struct sockaddr_un local;
	} at;
};

/* --- Addresses ------------------------------------------------------------------------------------- */

static void refuse_address(const char *text)
{
	errno = EINVAL;
	fail("reading the address", text);
}

static struct address parse_address(char *text)
{
	struct address address = { .type = SOCK_STREAM, .port_count = 1 };
	if (strncmp(text, "unix:", 5) == 0) {
		if (strlen(text + 5) >= sizeof address.at.local.sun_path) {
			errno = ENAMETOOLONG;
			fail("reading the address", text);
		}
		address.at.local.sun_family = AF_UNIX;
		strcpy(address.at.local.sun_path, text + 5);
		address.length = sizeof address.at.local;
		if (text[5] == '@') {
			address.at.local.sun_path[0] = '\0';
			address.length = offsetof(struct sockaddr_un, sun_path) + strlen(text + 5);
		}
		return address;
	}
	if (strncmp(text, "udp:", 4) == 0)
		address.type = SOCK_DGRAM;
	char host[64] = "";
	char *port = strrchr(text, ':');
	if (port == NULL || port - text < 4)
		refuse_address(text);
	size_t length = port - (text + 4);
	const char *start = text + 4;
	if (*start == '[') {
		start++;
		length -= 2;
	}
	struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV }, *found = NULL;
	if (length < sizeof host)
		memcpy(host, start, length);
	char first[6] = "";
	unsigned last;
	if (sscanf(port + 1, "%5[0-9]-%u", first, &last) == 2)
		address.port_count = last - atoi(first) + 1;
	/* getaddrinfo() would keep the low 16 bits of a larger port. */
	if (address.port_count < 1 || address.port_count > PORTS_MAX || strspn(port + 1, "0123456789") != strlen(first) ||
	    first[0] == '\0' || atoi(first) + address.port_count - 1 > UINT16_MAX || getaddrinfo(host, first, &hints, &found) != 0)
		refuse_address(text);
	memcpy(&address.at, found->ai_addr, found->ai_addrlen);
	address.length = found->ai_addrlen;
	freeaddrinfo(found);
	return address;
}

/* A single address stands for every port of a range. Both versions of IP have the port in the same place. */
static struct address pick_port(struct address range, unsigned index)
{
	if (range.port_count > 1)
		range.at.internet.sin_port = htons(ntohs(range.at.internet.sin_port) + index);
	return range;
}

static int open_socket(const struct address *address)
{
	return socket(address->at.any.sa_family, address->type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

static struct address on_host(struct address address)
{
	address.is_host_file = address.at.any.sa_family == AF_UNIX && address.at.local.sun_path[0] == '/';
	return address;
}

/* Opens the directory of a host's socket file, and changes the address to name the file in it. Returns -1 on failure. */
static int pin_directory(struct address *address)
{
	char path[sizeof address->at.local.sun_path], resolved[PATH_MAX];
	strcpy(path, address->at.local.sun_path);
	char *name = strrchr(path, '/');
	*name++ = '\0';
	int directory = open_host_path(path, resolved);
	if (directory < 0)
		return -1;
	int result = fchdir(directory);
	close(directory);
	/* An empty name would be an abstract address. */
	strcpy(address->at.local.sun_path, *name == '\0' ? "." : name);
	return result;
}

/* connect() follows every link, so a host's socket file is opened first, and reached through its descriptor. */
static int connect_to(int client, const struct address *address)
{
	char resolved[PATH_MAX];
	const char *path = address->at.local.sun_path;
	if (address->is_nic)
		return connect_as_stand_in(client, address->at.internet.sin_port);
	if (!address->is_host_file)
		return connect(client, &address->at.any, address->length);
	int file = path[0] == '/' ? open_host_path(path, resolved) : open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (file < 0)
		return -1;
	struct sockaddr_un opened = { .sun_family = AF_UNIX };
	snprintf(opened.sun_path, sizeof opened.sun_path, "/proc/self/fd/%d", file);
	int result = connect(client, (struct sockaddr *)&opened, sizeof opened), cause = errno;
	close(file);
	errno = cause;
	return result;
}

/* A datagram socket finds out without making a connection: a stream listener refuses it as being of the wrong type. */
static bool is_bound(const struct address *address)
{
	int probe = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool is_in_use = probe < 0 || connect_to(probe, address) == 0 || errno == EPROTOTYPE;
	if (probe >= 0)
		close(probe);
	return is_in_use;
}

/* Removes only a socket file that no process is bound to. A killed proxy releases its lock slightly before its socket, hence the wait. */
static void remove_stale_socket(const struct address *address)
{
	const char *path = address->at.local.sun_path;
	struct stat known;
	if (address->at.any.sa_family != AF_UNIX)
		return;
	for (int tries = 0; tries < 100 && lstat(path, &known) == 0 && S_ISSOCK(known.st_mode); tries++) {
		if (!is_bound(address)) {
			unlink(path);
			return;
		}
		usleep(10000);
	}
}

static int start_listening(const struct address *address, const char *text)
{
	int on = 1, listener = must(open_socket(address), "listening at", text);
	/* Not for UDP, where it would let us take datagrams from a process that already has the port. */
	if (address->type == SOCK_STREAM)
		setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	remove_stale_socket(address);
	must(bind(listener, &address->at.any, address->length), "listening at", text);
	if (address->type == SOCK_STREAM)
		must(listen(listener, 128), "listening at", text);
	return listener;
}

static int listen_on_host(struct address address, const char *text)
{
	if (address.is_host_file && pin_directory(&address) < 0)
		refuse_host_path(text + strlen("unix:"));
	int listener = start_listening(&address, text);
	must(chdir("/"), "listening at", text);
	return listener;
}

/* Each connection is checked again. This check only gives the reason to the user. */
static void refuse_link(const struct address *target)
{
	char resolved[PATH_MAX];
	if (!target->is_host_file)
		return;
	int file = open_host_path(target->at.local.sun_path, resolved);
	if (file >= 0)
		close(file);
	else if (errno == ELOOP)
		refuse_host_path(target->at.local.sun_path);
}

/* --- Namespaces and locks -------------------------------------------------------------------------- */

static void send_descriptor(int channel, int descriptor)
{
	char byte = 0, control[CMSG_SPACE(sizeof descriptor)] = { 0 };
	struct iovec data = { &byte, 1 };
	struct msghdr message = { .msg_iov = &data, .msg_iovlen = 1, .msg_control = control,
				  .msg_controllen = sizeof control };
	struct cmsghdr *header = CMSG_FIRSTHDR(&message);
	header->cmsg_level = SOL_SOCKET;
	header->cmsg_type = SCM_RIGHTS;
	header->cmsg_len = CMSG_LEN(sizeof descriptor);
	memcpy(CMSG_DATA(header), &descriptor, sizeof descriptor);
	must(sendmsg(channel, &message, 0), "passing on", "a socket");
}

static int receive_descriptor(int channel)
{
	int descriptor;
	char byte, control[CMSG_SPACE(sizeof descriptor)];
	struct iovec data = { &byte, 1 };
	struct msghdr message = { .msg_iov = &data, .msg_iovlen = 1, .msg_control = control,
				  .msg_controllen = sizeof control };
	/* The child has printed the error. */
	if (recvmsg(channel, &message, MSG_CMSG_CLOEXEC) <= 0 || CMSG_FIRSTHDR(&message) == NULL)
		exit(EXIT_FAILURE);
	memcpy(&descriptor, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof descriptor);
	return descriptor;
}

static void enter_with_network(struct container container, int network)
{
	must(setns(network, CLONE_NEWNET), "entering", "the network of the container");
	become_its_root(container);
	enter(container);
}

/* As for a mount point: the socket may be below a mount that is still empty. The bind reports any failure. */
static void make_socket_directory(const struct address *address)
{
	char path[sizeof address->at.local.sun_path + 1] = "";
	if (address->at.any.sa_family != AF_UNIX || address->at.local.sun_path[0] != '/')
		return;
	memcpy(path, address->at.local.sun_path, sizeof path - 1);
	mode_t socket_mask = umask(0);
	for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		mkdir(path, 0755);
		*slash = '/';
	}
	umask(socket_mask);
}

/* A child binds as the container's root, whose links may lead anywhere inside. We stay on the host, to connect there. */
static int listen_inside(struct container container, int network, const struct address *address, const char *text)
{
	int channel[2];
	must(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, channel), "listening at", text);
	if (must(fork(), "listening at", text) == 0) {
		enter_with_network(container, network);
		make_socket_directory(address);
		send_descriptor(channel[1], start_listening(address, text));
		_exit(EXIT_SUCCESS);
	}
	close(channel[1]);
	int listener = receive_descriptor(channel[0]);
	close(channel[0]);
	wait(NULL);
	return listener;
}

/* Kills the holder that the kernel reports for the lock, so that a reused PID is never killed by mistake. */
int take_lock(const char *path)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	int file = must(open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600), "locking", path);
	for (;;) {
		struct flock held = lock;
		if (fcntl(file, F_SETLK, &lock) == 0)
			return file;
		if (fcntl(file, F_GETLK, &held) == 0 && held.l_type != F_UNLCK && held.l_pid > 0)
			kill(held.l_pid, SIGKILL);
		usleep(2000);
	}
}

void end_proxy(const char *path)
{
	close(take_lock(path));
	unlink(path);
}

void remove_proxy_socket(char *listen, bool is_on_host)
{
	struct address address = is_on_host ? on_host(parse_address(listen)) : parse_address(listen);
	if (!address.is_host_file || pin_directory(&address) == 0)
		remove_stale_socket(&address);
}

/* --- Connections ----------------------------------------------------------------------------------- */

struct flow {
	size_t start, end;
	bool has_ended;
	char bytes[BUFFER_BYTES];
};

/* What comes from sockets[0] is in flows[0], and goes to sockets[1]. */
struct pair {
	int sockets[2];
	bool is_connecting;
	struct flow flows[2];
};

struct peer {
	int socket, listener;
	time_t last_s;
	socklen_t length;
	struct sockaddr_storage address;
};

static struct pair *pairs[PAIRS_MAX];
static struct peer peers[PEERS_MAX];
static int listeners[PORTS_MAX];
static int queue;
static bool names_client, connects_to_udp;

/* The tag of an epoll event: an index, with the kind of socket in the lowest bits. */
enum { LISTENER, CONTAINER, PEER, PAIR_FIRST, PAIR_SECOND };
#define TAG(kind, index) ((uint64_t)(index) << 3 | (kind))

static void watch(int socket, uint32_t events, uint64_t tag)
{
	struct epoll_event event = { .events = events, .data.u64 = tag };
	epoll_ctl(queue, EPOLL_CTL_ADD, socket, &event);
}

static void close_pair(unsigned index)
{
	close(pairs[index]->sockets[0]);
	close(pairs[index]->sockets[1]);
	free(pairs[index]);
	pairs[index] = NULL;
}

/* Relays until it would block. Returns false if the connection has failed. */
static bool pump(struct flow *flow, int from, int to)
{
	for (;;) {
		if (flow->start == flow->end && !flow->has_ended) {
			ssize_t length = read(from, flow->bytes, sizeof flow->bytes);
			if (length < 0)
				return errno == EAGAIN;
			flow->start = 0;
			flow->end = length;
			if (length == 0) {
				flow->has_ended = true;
				shutdown(to, SHUT_WR);
			}
		}
		if (flow->start == flow->end)
			return true;
		ssize_t sent = send(to, flow->bytes + flow->start, flow->end - flow->start, MSG_NOSIGNAL);
		if (sent < 0)
			return errno == EAGAIN;
		flow->start += sent;
	}
}

static void serve_pair(unsigned index, int side)
{
	struct pair *pair = pairs[index];
	int problem = 0;
	socklen_t length = sizeof problem;
	if (pair->is_connecting) {
		getsockopt(pair->sockets[side], SOL_SOCKET, SO_ERROR, &problem, &length);
		/* Even if the client has closed already, what it sent waits for the server. */
		if (side == 0 && problem == 0)
			return;
		pair->is_connecting = false;
	}
	bool works = problem == 0 && pump(&pair->flows[0], pair->sockets[0], pair->sockets[1]) &&
		     pump(&pair->flows[1], pair->sockets[1], pair->sockets[0]);
	/* UDP has no end of stream to wait for. */
	if (!works || (pair->flows[0].has_ended && (pair->flows[1].has_ended || connects_to_udp)))
		close_pair(index);
}

/* Puts the line of the PROXY protocol before all that the client sends. */
static void name_client(int client, struct flow *flow)
{
	struct sockaddr_storage end = { 0 };
	char hosts[2][64], ports[2][8];
	for (int side = 0; side < 2; side++) {
		socklen_t length = sizeof end;
		struct sockaddr *at = (struct sockaddr *)&end;
		if ((side == 0 ? getpeername(client, at, &length) : getsockname(client, at, &length)) < 0 ||
		    getnameinfo(at, length, hosts[side], sizeof *hosts, ports[side], sizeof *ports,
				NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
			flow->end = sprintf(flow->bytes, "PROXY UNKNOWN\r\n");
			return;
		}
		hosts[side][strcspn(hosts[side], "%")] = '\0';
	}
	flow->end = sprintf(flow->bytes, "PROXY TCP%d %s %s %s %s\r\n", end.ss_family == AF_INET ? 4 : 6, hosts[0], hosts[1],
			    ports[0], ports[1]);
}

static void accept_one(int listener, const struct address *target)
{
	unsigned index = 0;
	while (index < PAIRS_MAX && pairs[index] != NULL)
		index++;
	int client = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (client < 0)
		return;
	struct pair *pair = index == PAIRS_MAX ? NULL : calloc(1, sizeof *pair);
	int server = pair == NULL ? -1 : open_socket(target);
	if (server < 0 || (connect_to(server, target) < 0 && errno != EINPROGRESS)) {
		if (server >= 0)
			close(server);
		close(client);
		free(pair);
		return;
	}
	pair->sockets[0] = client;
	pair->sockets[1] = server;
	pair->is_connecting = true;
	if (names_client)
		name_client(client, &pair->flows[0]);
	pairs[index] = pair;
	/* Edge-triggered, since pump() runs until it would block: a hang-up would otherwise be reported until both sides close. */
	for (int side = 0; side < 2; side++)
		watch(pair->sockets[side], EPOLLIN | EPOLLOUT | EPOLLET, TAG(PAIR_FIRST + side, index));
}

/* --- Datagrams ------------------------------------------------------------------------------------- */

static struct peer *find_peer(int listener, const struct sockaddr_storage *address, socklen_t length,
			      const struct address *target)
{
	struct peer *oldest = &peers[0];
	for (struct peer *peer = peers; peer < peers + PEERS_MAX; peer++) {
		if (peer->socket != 0 && peer->listener == listener && peer->length == length &&
		    memcmp(&peer->address, address, length) == 0)
			return peer;
		if (peer->last_s < oldest->last_s)
			oldest = peer;
	}
	int server = open_socket(target);
	if (server < 0 || (connect_to(server, target) < 0 && errno != EINPROGRESS)) {
		if (server >= 0)
			close(server);
		return NULL;
	}
	if (oldest->socket != 0)
		close(oldest->socket);
	*oldest = (struct peer){ .socket = server, .listener = listener, .length = length, .address = *address };
	watch(server, EPOLLIN, TAG(PEER, oldest - peers));
	return oldest;
}

static void forget_peer(struct peer *peer)
{
	close(peer->socket);
	*peer = (struct peer){ 0 };
}

static void pass_datagram(int listener, const struct address *target)
{
	static char bytes[65536];
	struct sockaddr_storage address = { 0 };
	socklen_t length = sizeof address;
	ssize_t size = recvfrom(listener, bytes, sizeof bytes, 0, (struct sockaddr *)&address, &length);
	struct peer *peer = size < 0 ? NULL : find_peer(listener, &address, length, target);
	if (peer == NULL)
		return;
	peer->last_s = time(NULL);
	ssize_t sent = send(peer->socket, bytes, size, MSG_NOSIGNAL);
	/* A datagram may be lost, but a stream must not continue after a partial one. */
	if (sent >= 0 && sent < size)
		forget_peer(peer);
}

static void answer_datagram(struct peer *peer)
{
	static char bytes[65536];
	ssize_t size = recv(peer->socket, bytes, connects_to_udp ? sizeof bytes : BUFFER_BYTES, 0);
	if (!connects_to_udp && (size == 0 || (size < 0 && errno != EAGAIN)))
		forget_peer(peer);
	else if (size >= 0)
		sendto(peer->listener, bytes, size, MSG_NOSIGNAL, (struct sockaddr *)&peer->address, peer->length);
}

static void forget_idle_peers(void)
{
	for (struct peer *peer = peers; peer < peers + PEERS_MAX; peer++) {
		if (peer->socket == 0 || time(NULL) - peer->last_s < PEER_IDLE_S)
			continue;
		forget_peer(peer);
	}
}

/* --- Until the container ends ---------------------------------------------------------------------- */

static void serve(unsigned port_count, int type, int process, const struct address *target)
{
	struct epoll_event events[64];
	queue = epoll_create1(EPOLL_CLOEXEC);
	for (unsigned index = 0; index < port_count; index++)
		watch(listeners[index], EPOLLIN, TAG(LISTENER, index));
	watch(process, EPOLLIN, TAG(CONTAINER, 0));
	for (;;) {
		int count = epoll_wait(queue, events, 64, type == SOCK_DGRAM ? PEER_IDLE_S * 1000 : -1);
		unsigned called[64], called_count = 0;
		for (int at = 0; at < count; at++) {
			unsigned index = events[at].data.u64 >> 3, kind = events[at].data.u64 & 7;
			switch (kind) {
			case LISTENER:
				called[called_count++] = index;
				break;
			case CONTAINER:
				return;
			case PEER:
				answer_datagram(&peers[index]);
				break;
			default:
				/* Both sockets of a pair may have events in one batch, and the first may have closed the pair. */
				if (pairs[index] != NULL)
					serve_pair(index, kind - PAIR_FIRST);
			}
		}
		/* Accept last, so that a stale event of a closed pair is not applied to a new pair in the same slot. */
		for (unsigned at = 0; at < called_count; at++) {
			struct address one = pick_port(*target, called[at]);
			if (type == SOCK_STREAM)
				accept_one(listeners[called[at]], &one);
			else
				pass_datagram(listeners[called[at]], &one);
		}
		if (type == SOCK_DGRAM)
			forget_idle_peers();
	}
}

void run_proxy(struct container container, const char *pid, char **args)
{
	bool is_host = strcmp(args[0], "host") == 0;
	struct address place = parse_address(args[1]), target = parse_address(args[2]);
	int network = open_namespace(pid, "net");
	int process = must(syscall(SYS_pidfd_open, atoi(pid), 0), "looking at container", pid);
	int lock = take_lock(args[3]);
	if (!is_host)
		target = on_host(target);
	refuse_link(&target);
	connects_to_udp = target.type == SOCK_DGRAM;
	if (args[4] != NULL) {
		names_client = strchr(args[4], 'p') != NULL;
		target.is_nic = strchr(args[4], 'n') != NULL;
		umask(~strtoul(args[5], NULL, 8) & 0777);
	}
	move_beside(pid);
	/* Opened before entering the container, where /dev/null could be any file. */
	int nothing = must(open("/dev/null", O_RDWR | O_CLOEXEC), "opening", "/dev/null");
	for (unsigned index = 0; index < place.port_count; index++) {
		struct address one = pick_port(place, index);
		listeners[index] = is_host ? listen_on_host(on_host(one), args[1]) : listen_inside(container, network, &one, args[1]);
	}
	if (args[4] != NULL && args[6] != NULL)
		hold_rules(args[6]);
	if (is_host)
		enter_with_network(container, network);
	/* The caller waits only for the parent. The parent's exit releases the lock, which the child then takes. */
	pid_t server = must(fork(), "serving", args[1]);
	if (server != 0) {
		must(ftruncate(lock, 0), "writing", args[3]);
		must(dprintf(lock, "%d\n", server), "writing", args[3]);
		_exit(EXIT_SUCCESS);
	}
	struct flock ours = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	fcntl(lock, F_SETLKW, &ours);
	setsid();
	for (int standard = 0; standard < 3; standard++)
		dup2(nothing, standard);
	serve(place.port_count, place.type, process, &target);
	_exit(EXIT_SUCCESS);
}
