/* Errors, arrays, ranges, and the hash that is being computed. */
#include "pieces.h"

#include <errno.h>
#include <openssl/evp.h>
#include <stdarg.h>

void require(bool is_ok, const char *doing)
{
	if (is_ok)
		return;
	fprintf(stderr, "muster-pieces: %s: %s\n", doing, strerror(errno));
	_exit(1);
}

/* For a disk that the caller has to read whole instead. */
void refuse(const char *reason)
{
	errno = ENOTSUP;
	require(progress.is_shown, reason);
	printf("{\"refusal\":\"%s\"}\n", reason);
	fflush(stdout);
	_exit(0);
}

void *reserve(void *items, size_t *capacity, size_t count, size_t item_size)
{
	if (count <= *capacity && items != NULL)
		return items;
	*capacity = MAX(count + 1, 2 * *capacity);
	items = reallocarray(items, *capacity, item_size);
	require(items != NULL, "allocating memory");
	return items;
}

char *format(const char *pattern, ...)
{
	char *text;
	va_list arguments;
	va_start(arguments, pattern);
	require(vasprintf(&text, pattern, arguments) >= 0, "allocating memory");
	va_end(arguments);
	return text;
}

/* Returns the added bytes, which are not initialized. */
unsigned char *extend(Buffer *buffer, size_t length)
{
	buffer->items = reserve(buffer->items, &buffer->capacity, buffer->count + length, 1);
	buffer->count += length;
	return buffer->items + buffer->count - length;
}

void append(Buffer *buffer, const void *bytes, size_t length)
{
	if (length > 0)
		memcpy(extend(buffer, length), bytes, length);
}

void pad(Buffer *buffer)
{
	size_t length = roundup(buffer->count, TAR_BLOCK) - buffer->count;
	memset(extend(buffer, length), 0, length);
}

bool load_file(const char *path, Buffer *buffer)
{
	struct stat found;
	int file = open(path, O_RDONLY);
	if (file < 0 || fstat(file, &found) < 0)
		return false;
	read_exactly(file, extend(buffer, found.st_size), (struct range){ 0, found.st_size });
	close(file);
	return true;
}

/* Returns the index of the first item that ends after the offset. Each item begins with a range, and none overlap. */
size_t find_range(const void *items, size_t count, size_t item_size, int64_t offset)
{
	size_t low = 0;
	while (low < count) {
		size_t middle = low + (count - low) / 2;
		const struct range *range = (const void *)((const char *)items + middle * item_size);
		if (offset - range->offset >= range->length)
			low = middle + 1;
		else
			count = middle;
	}
	return low;
}

/* The length is not positive if they do not overlap. */
struct range clip(struct range range, struct range bounds)
{
	int64_t offset = MAX(range.offset, bounds.offset);
	return (struct range){ offset, MIN(range.length - (offset - range.offset), bounds.length - (offset - bounds.offset)) };
}

static EVP_MD_CTX *current_hash(void)
{
	static EVP_MD_CTX *context;
	if (context == NULL)
		require((context = EVP_MD_CTX_new()) != NULL && EVP_DigestInit_ex(context, EVP_sha256(), NULL), "hashing");
	return context;
}

void hash(const void *bytes, size_t length)
{
	require(EVP_DigestUpdate(current_hash(), bytes, length), "hashing");
}

/* Also begins the next hash. */
void finish_hash(unsigned char *fingerprint)
{
	unsigned char digest[EVP_MAX_MD_SIZE];
	require(EVP_DigestFinal_ex(current_hash(), digest, NULL) && EVP_DigestInit_ex(current_hash(), NULL, NULL), "hashing");
	memcpy(fingerprint, digest, FINGERPRINT_BYTES);
}
