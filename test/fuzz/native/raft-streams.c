/*
 * The first byte chooses what the rest is:
 *
 *   o   lines from musterd on standard input
 *   c   lines on Node's channel, with a socket beside them
 *   h   the first bytes of an unauthenticated client
 *   a   a member that dials us: a server name, a newline, and the data that it sends over TLS
 *   d   a member that we dial: the data that dqlite sends to it
 *
 * After a and d, a last byte of '!' is written to the wire outside TLS. No thread is started: a stream runs to its end in the
 * harness's thread, and the other side takes a step whenever the stream polls.
 */
#include "harness.h"

#include <netdb.h>
#include <openssl/pem.h>
#include <poll.h>
#include <pthread.h>
#include <time.h>

static void *(*thread_function)(void *);
static void *thread_argument;
static struct addrinfo peer_address;
static int step_and_poll(struct pollfd *fds, nfds_t count);

static void prepare_report(void)
{
}

#define pthread_create(thread, attributes, run, argument) (thread_function = (run), thread_argument = (argument), 0)
#define poll(fds, count, timeout) step_and_poll(fds, count)
#define clock_gettime(clock, now) (*(now) = (struct timespec){ .tv_sec = 1 })
#define getaddrinfo(host, port, wanted, found) (*(found) = &peer_address, 0)
#define freeaddrinfo(found) ((void)0)
#include "../../../native/muster-dqlite/orders.c"
#include "../../../native/muster-dqlite/raft-streams.c"
#undef poll

#define STEPS_MAX 10000
#define RECORD_BYTES 100
#define RIGHT_NAME "to-1.from-2.muster"

static char member_list[200];
static int engine_listener, peer_listener;

/* The other member. It has our own key, which the member list gives to id 2. */
static struct {
	SSL *ssl;
	int fd;
	const uint8_t *data;
	size_t left, steps;
	bool ends_with_garbage;
	uint8_t received[8192];
	size_t received_bytes;
} peer;

void complain(const char *format, ...)
{
}

static void step_peer(void)
{
	int length;
	if (peer.fd < 0 && (peer.fd = accept4(peer_listener, NULL, NULL, SOCK_NONBLOCK)) >= 0)
		SSL_set_fd(peer.ssl, peer.fd);
	if (peer.fd < 0 || SSL_do_handshake(peer.ssl) != 1)
		return;
	while ((length = SSL_read(peer.ssl, peer.received + peer.received_bytes, sizeof peer.received - peer.received_bytes)) > 0) {
		peer.received_bytes += length;
		if (SSL_is_server(peer.ssl))
			SSL_write(peer.ssl, &acknowledgement, 1);
	}
	if (SSL_is_server(peer.ssl) && peer.received_bytes == 0)
		return;
	if (peer.left > 0 && (length = SSL_write(peer.ssl, peer.data, peer.left < RECORD_BYTES ? peer.left : RECORD_BYTES)) > 0) {
		peer.data += length;
		peer.left -= length;
		return;
	}
	if (peer.ends_with_garbage)
		write_all(peer.fd, "not a TLS record", 16);
	shutdown(peer.fd, SHUT_WR);
}

static int step_and_poll(struct pollfd *fds, nfds_t count)
{
	CHECK(++peer.steps < STEPS_MAX);
	if (peer.ssl != NULL)
		step_peer();
	return poll(fds, count, 0);
}

static void run_thread(void)
{
	if (thread_function != NULL)
		thread_function(thread_argument);
	thread_function = NULL;
}

/* Returns the number of bytes that reached dqlite, or -1 if no stream was connected to it. */
static ssize_t read_engine(uint8_t *bytes, size_t size)
{
	int fd = accept(engine_listener, NULL, NULL);
	return fd < 0 ? -1 : recv(fd, bytes, size, MSG_WAITALL);
}

static void feed_orders(const uint8_t *data, size_t size)
{
	fill_fd(STDIN_FILENO, data, size);
	while (read_orders())
		;
	told.used = 0;
}

static void feed_channel(const uint8_t *data, size_t size)
{
	int channel[2], connection[2];
	_Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))] = { 0 };
	struct iovec part = { (void *)data, size };
	struct msghdr message = { .msg_iov = &part, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control };
	CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, channel) == 0 && socketpair(AF_UNIX, SOCK_STREAM, 0, connection) == 0);
	*CMSG_FIRSTHDR(&message) = (struct cmsghdr){ .cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS };
	memcpy(CMSG_DATA(CMSG_FIRSTHDR(&message)), &connection[0], sizeof(int));
	CHECK(sendmsg(channel[1], &message, 0) == (ssize_t)size && shutdown(channel[1], SHUT_WR) == 0);
	/* Unread answers would fill the socket. */
	for (char answers[READ_BYTES * 2]; read_channel(channel[0]);)
		recv(channel[1], answers, sizeof answers, MSG_DONTWAIT);
	run_thread();
	channel_lines.used = 0;
	handed_fd = -1;
}

static void feed_hello(const uint8_t *data, size_t size)
{
	int pair[2];
	CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0 && write_all(pair[1], (const char *)data + size / 2, size - size / 2));
	raft_streams_accept(pair[0], data, size / 2);
	run_thread();
}

static void accept_member(const uint8_t *data, size_t size)
{
	const uint8_t *newline = memchr(data, '\n', size);
	uint8_t hello[20], delivered[8192];
	int pair[2];
	if (newline == NULL)
		return;
	char *name = strndup((const char *)data, newline - data);
	size_t length = data + size - (newline + 1);
	CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0);
	peer.ssl = members_new_session(false);
	peer.data = newline + 1;
	peer.left = length;
	SSL_set_fd(peer.ssl, peer.fd = pair[1]);
	SSL_set_tlsext_host_name(peer.ssl, name);
	step_peer();
	CHECK(read(pair[0], hello, sizeof hello) == sizeof hello);
	raft_streams_accept(pair[0], hello, sizeof hello);
	run_thread();
	if (strcmp(name, RIGHT_NAME) == 0)
		CHECK(read_engine(delivered, sizeof delivered) == (ssize_t)length && memcmp(delivered, newline + 1, length) == 0);
	free(name);
}

static void dial_member(const uint8_t *data, size_t size)
{
	peer.ssl = members_new_session(true);
	int fd = raft_streams_dial(2);
	CHECK(fd >= 0 && write_all(fd, (const char *)data, size));
	run_thread();
	CHECK(peer.received_bytes == size && memcmp(peer.received, data, size) == 0);
}

/* --- Setup ----------------------------------------------------------------------------------------- */

static char *append_base64(char *to, BIO *pem)
{
	unsigned char *text;
	long length = BIO_get_mem_data(pem, &text);
	*to++ = ' ';
	to += EVP_EncodeBlock((unsigned char *)to, text, length);
	BIO_free(pem);
	return to;
}

static void create_identity(void)
{
	char line[4096] = "identity", hex[KEY_HEX_BYTES];
	unsigned char *der = NULL, digest[32];
	EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, (unsigned char[32]){ 1 }, 32);
	X509 *certificate = X509_new();
	BIO *certificate_pem = BIO_new(BIO_s_mem()), *key_pem = BIO_new(BIO_s_mem());
	ASN1_TIME_set(X509_getm_notBefore(certificate), 0);
	ASN1_TIME_set(X509_getm_notAfter(certificate), 0);
	CHECK(X509_set_pubkey(certificate, key) && X509_sign(certificate, key, NULL) && PEM_write_bio_X509(certificate_pem, certificate) &&
	      PEM_write_bio_PrivateKey(key_pem, key, NULL, NULL, 0, NULL, NULL));
	append_base64(append_base64(line + strlen(line), certificate_pem), key_pem);
	CHECK(members_command(line));
	int length = i2d_PUBKEY(key, &der);
	CHECK(EVP_Digest(der, length, digest, NULL, EVP_sha256(), NULL));
	for (size_t i = 0; i < sizeof digest; i++)
		sprintf(hex + 2 * i, "%02x", digest[i]);
	snprintf(member_list, sizeof member_list, "members 2,n2,unused,1,%s", hex);
	OPENSSL_free(der);
	X509_free(certificate);
	EVP_PKEY_free(key);
}

static int listen_at(const char *name, struct sockaddr_un *address, socklen_t *length)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	CHECK(unix_address(address, length, name) == 0 && bind(fd, (struct sockaddr *)address, *length) == 0 && listen(fd, 8) == 0);
	return fd;
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	static struct sockaddr_un address;
	isolate();
	create_identity();
	engine_listener = listen_at("@engine", &address, &peer_address.ai_addrlen);
	peer_listener = listen_at("@peer", &address, &peer_address.ai_addrlen);
	peer_address.ai_family = AF_UNIX;
	peer_address.ai_addr = (struct sockaddr *)&address;
	raft_streams_init(1, "@engine");
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char modes[] = { 'o', 'c', 'h', 'a', 'd' };
	static void (*const feeders[])(const uint8_t *, size_t) = { feed_orders, feed_channel, feed_hello, accept_member, dial_member };
	const char *mode = size < 2 || size > sizeof peer.received ? NULL : memchr(modes, data[0], sizeof modes);
	if (mode == NULL)
		return 0;
	mark_fds();
	memset(&peer, 0, sizeof peer);
	peer.fd = -1;
	peer.ends_with_garbage = data[size - 1] == '!';
	CHECK(members_command(strdupa(member_list)));
	feeders[mode - modes](data + 1, size - 1);
	/* Every stream has ended, and none that should have been refused has reached dqlite. */
	CHECK(streams == NULL && accept(engine_listener, NULL, NULL) < 0);
	SSL_free(peer.ssl);
	ERR_clear_error();
	close_new_fds();
	return 0;
}
