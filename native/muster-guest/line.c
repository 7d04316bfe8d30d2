/* Encodes and decodes messages as lines, in the format that `main.c` describes. */
#include "guest.h"
#include "../muster-session/files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINE_BYTES (MESSAGE_BYTES / 3 * 4 + 32)

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

int port;

void say(char type, unsigned id, const void *bytes, size_t length)
{
	static char line[LINE_BYTES];
	/* The first message starts with a newline, which ends any line that an earlier agent left unfinished. */
	char *at = line + sprintf(line, "%s%c%u ", type == 'S' || type == 'H' ? "\n" : "", type, id);
	unsigned bits = 0, count = 0;

	for (size_t index = 0; index < length; index++) {
		bits = bits << 8 | ((const unsigned char *)bytes)[index];
		for (count += 8; count >= 6; count -= 6)
			*at++ = digits[bits >> (count - 6) & 63];
	}
	if (count > 0)
		*at++ = digits[bits << (6 - count) & 63];
	write_all(port, line, stpcpy(at, ".\n") - line);
}

/* In place. */
static size_t decode(char *text)
{
	static unsigned char values[256];
	unsigned bits = 0, count = 0;
	size_t length = 0;

	for (int value = 0; value < 64; value++)
		values[(int)digits[value]] = value;
	for (const char *at = text; *at != '.' && *at != '='; at++) {
		bits = bits << 6 | values[(unsigned char)*at];
		if ((count += 6) >= 8)
			text[length++] = bits >> (count -= 8);
	}
	text[length] = '\0';
	return length;
}

bool read_port(void (*hear)(char type, unsigned id, char *bytes, size_t length))
{
	static char held[LINE_BYTES];
	static size_t have;
	ssize_t length = read(port, held + have, sizeof held - have);
	char *line = held, *fresh = held + have, *end, *text;

	if (length <= 0)
		return false;
	have += length;
	for (; (end = memchr(fresh, '\n', held + have - fresh)) != NULL; line = fresh = end + 1) {
		if (end - line < 4 || end[-1] != '.')
			continue;
		unsigned id = strtoul(line + 1, &text, 10);
		if (*text++ == ' ')
			hear(line[0], id, text, decode(text));
	}
	have = (held + have - line) % sizeof held;
	memmove(held, line, have);
	return true;
}
