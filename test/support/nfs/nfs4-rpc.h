/* The NFS 4.2 session of mount-helper.c (RFC 8881, RFC 7862): one TCP connection for each slot, and one blocking request on each. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define SLOTS 8
#define DATA_MAX (512 * 1024)
#define MESSAGE_MAX (DATA_MAX + 8192)

enum op {
	CLOSE = 4, COMMIT = 5, CREATE = 6, GETATTR = 9, GETFH = 10, LOCK = 12, LOCKT = 13, LOCKU = 14, LOOKUP = 15, OPEN = 18, PUTFH = 22,
	PUTROOTFH = 24, READ = 25, READDIR = 26, REMOVE = 28, RENAME = 29, SAVEFH = 32, SETATTR = 34, WRITE = 38, EXCHANGE_ID = 42,
	CREATE_SESSION = 43, SEQUENCE = 53, RECLAIM_COMPLETE = 58, DEALLOCATE = 62, SEEK = 69,
};

/* The request is built in `bytes`, and the reply replaces it. */
struct slot {
	int socket;
	bool is_taken;
	uint32_t sequence, operations;
	char *at, *count_at, bytes[MESSAGE_MAX];
};

static struct slot slots[SLOTS];
static __thread struct slot *slot;
static sem_t free_slots;
static char session[16];
static uint64_t client_id;

static void put_raw(const void *bytes, size_t length)
{
	memset(mempcpy(slot->at, bytes, length), 0, 3);
	slot->at += (length + 3) & ~3;
}

static void put_words(const uint32_t *words, size_t count)
{
	while (count--)
		put_raw(&(uint32_t){ htonl(*words++) }, 4);
}

#define PUT(...) put_words((uint32_t[]){ __VA_ARGS__ }, sizeof((uint32_t[]){ __VA_ARGS__ }) / 4)
#define WIDE(value) (uint64_t)(value) >> 32, (value)
#define OP(...) (slot->operations++, PUT(__VA_ARGS__))

static void put_opaque(const void *bytes, size_t length)
{
	PUT(length);
	put_raw(bytes, length);
}

static char *take(size_t length)
{
	char *bytes = slot->at;
	slot->at += (length + 3) & ~3;
	return bytes;
}

static uint32_t get(void)
{
	return ntohl(*(uint32_t *)take(4));
}

static uint64_t get_wide(void)
{
	uint64_t high = get();
	return high << 32 | get();
}

static void begin_compound(void)
{
	static _Atomic uint32_t id;
	slot->at = slot->bytes + 4;
	slot->operations = 0;
	/* The RPC header as root with AUTH_SYS, an empty tag and the minor version. */
	PUT(++id, 0, 2, 100003, 4, 1, 1, 20, 0, 0, 0, 0, 0, 0, 0, 0, 2);
	slot->count_at = take(4);
}

/* Takes a slot, which this thread has until `end`. */
static void begin(void)
{
	while (sem_wait(&free_slots) < 0)
		;
	for (slot = slots; __atomic_test_and_set(&slot->is_taken, __ATOMIC_ACQUIRE);)
		slot = slots + (slot - slots + 1) % SLOTS;
	begin_compound();
	OP(SEQUENCE);
	put_raw(session, sizeof session);
	PUT(++slot->sequence, slot - slots, SLOTS - 1, false);
}

static int end(int result)
{
	__atomic_clear(&slot->is_taken, __ATOMIC_RELEASE);
	sem_post(&free_slots);
	return result;
}

static int to_errno(uint32_t status)
{
	switch (status) {
	case 63: return ENAMETOOLONG;
	case 66: return ENOTEMPTY;
	case 69: return EDQUOT;
	case 70: return ESTALE;
	case 10004: return EOPNOTSUPP;
	case 10010: return EAGAIN;
	default: return status < 63 ? (int)status : EIO;
	}
}

/* Returns 0 or a negative errno, and skips the results before that of `wanted`. These have no body, except SEQUENCE's. */
static int call(enum op wanted)
{
	size_t length = slot->at - slot->bytes;
	uint32_t mark, status, op;
	*(uint32_t *)slot->count_at = htonl(slot->operations);
	*(uint32_t *)slot->bytes = htonl(1u << 31 | (length - 4));
	if (send(slot->socket, slot->bytes, length, MSG_NOSIGNAL) != (ssize_t)length)
		return -EIO;
	for (mark = 0, slot->at = slot->bytes; !(mark >> 31); slot->at += length) {
		if (recv(slot->socket, &mark, 4, MSG_WAITALL) != 4)
			return -EIO;
		length = (mark = ntohl(mark)) & ~(1u << 31);
		if (slot->at + length > slot->bytes + MESSAGE_MAX || recv(slot->socket, slot->at, length, MSG_WAITALL) != (ssize_t)length)
			return -EIO;
	}
	slot->at = slot->bytes + 20;
	if (get() != 0)
		return -EIO;
	if ((status = get()) != 0)
		return -to_errno(status);
	take(get() + 4);
	while (op = get(), get(), op != wanted)
		take(op == SEQUENCE ? 36 : 0);
	return 0;
}

static int open_session(const char *address, int port)
{
	struct sockaddr_in server = { AF_INET, htons(port), { inet_addr(address) } };
	uint32_t name[2], sequence;
	int result;
	for (slot = slots + SLOTS; slot != slots;) {
		(--slot)->socket = socket(AF_INET, SOCK_STREAM, 0);
		setsockopt(slot->socket, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
		if (connect(slot->socket, (struct sockaddr *)&server, sizeof server) < 0)
			return -errno;
	}
	if (getrandom(name, sizeof name, 0) < 0 || sem_init(&free_slots, 0, SLOTS) < 0)
		return -errno;
	begin_compound();
	OP(EXCHANGE_ID, 0, 0, sizeof name, name[0], name[1], 0, 0, 0);
	if ((result = call(EXCHANGE_ID)) < 0)
		return result;
	client_id = get_wide();
	sequence = get();
	begin_compound();
	OP(CREATE_SESSION, WIDE(client_id), sequence, 0, 0, MESSAGE_MAX, MESSAGE_MAX, 4096, 16, SLOTS, 0, 0, 4096, 4096, 0, 2, 1, 0, 0, 1, 0);
	if ((result = call(CREATE_SESSION)) < 0)
		return result;
	memcpy(session, take(sizeof session), sizeof session);
	begin();
	OP(RECLAIM_COMPLETE, false);
	return end(call(RECLAIM_COMPLETE));
}
