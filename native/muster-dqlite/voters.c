/* One request of dqlite's wire protocol, for when musterd, the usual client, is not running. All numbers are little-endian. */
#define _GNU_SOURCE
#include "voters.h"

#include <endian.h>
#include <stdint.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "sockets.h"

#define PROTOCOL_VERSION 1
#define REQUEST_CLUSTER 16
#define FORMAT_WITH_ROLES 1
#define RESPONSE_NODES 3
#define ROLE_VOTER 0
#define TIMEOUT_SECONDS 5

static bool read_word(int fd, uint64_t *word)
{
	if (recv(fd, word, sizeof *word, MSG_WAITALL) != (ssize_t)sizeof *word)
		return false;
	*word = le64toh(*word);
	return true;
}

/* A header, a count, and for each node its ID, its address as a text padded to whole words, and its role. */
static int read_voters(int fd)
{
	uint64_t word, nodes;
	int voters = 0;

	if (!read_word(fd, &word) || (word >> 32 & 255) != RESPONSE_NODES || !read_word(fd, &nodes))
		return -1;
	for (; nodes > 0; nodes--) {
		if (!read_word(fd, &word))
			return -1;
		do {
			if (!read_word(fd, &word))
				return -1;
		} while (memchr(&word, '\0', sizeof word) == NULL);
		if (!read_word(fd, &word))
			return -1;
		voters += word == ROLE_VOTER;
	}
	return voters;
}

int count_voters(const char *socket_path)
{
	/* A header holds the number of words that follow in its lower half, and then the type. */
	const uint64_t request[] = {
		htole64(PROTOCOL_VERSION),
		htole64(1 | (uint64_t)REQUEST_CLUSTER << 32),
		htole64(FORMAT_WITH_ROLES),
	};
	const struct timeval timeout = {.tv_sec = TIMEOUT_SECONDS};
	int fd = connect_unix(socket_path);
	int voters = -1;

	if (fd < 0)
		return -1;
	if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == 0 &&
	    write_all(fd, (const char *)request, sizeof request))
		voters = read_voters(fd);
	close(fd);
	return voters;
}
