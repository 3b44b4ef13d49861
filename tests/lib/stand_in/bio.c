/* The stand-in's libbio.so, which reads the headers of blobs through a function of its own. */
#include <assert.h>
#include <string.h>

#include "stand_in.h"

#define META_MAGIC 0xbc202210
#define WAL_MAGIC  0xaf202209
#define META_WORDS 64
#define WAL_WORDS  32
#define IO_ERROR   (-2001)

/* Weak, or clang would bind the calls below directly. */
__attribute__((weak)) int
bio_read(const struct blob *blob, struct blob_address address, struct blob_buffer *buffer)
{
	assert(address.flags == BLOB_FLAGS);
	memcpy(buffer->words, blob->words, buffer->length);
	return blob->error;
}

static uint32_t
checksum(const uint32_t *words, size_t n)
{
	uint32_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum = (sum * 31) + words[i];
	return sum;
}

/* A header of version 1 has half of the `n` words, and arbitrary ones follow it. */
static struct blob
blob_with(uint32_t magic, uint32_t version, size_t n)
{
	struct blob blob = {.words = {magic, version}};
	size_t      last = (version == 1 ? n / 2 : n) - 1;

	for (uint32_t i = 2; i < META_WORDS; i++)
		blob.words[i] = i;
	blob.words[last] = checksum(blob.words, last);
	return blob;
}

static bool
is_read_unchanged(struct blob blob, uint64_t offset, size_t n)
{
	uint32_t words[META_WORDS];
	int      rc = bio_read(&blob, (struct blob_address){offset, BLOB_FLAGS},
			       &(struct blob_buffer){words, sizeof(words), n * sizeof(words[0])});

	return rc == blob.error && memcmp(words, blob.words, n * sizeof(words[0])) == 0;
}

static bool
opens_old(struct blob blob, size_t n)
{
	uint32_t words[META_WORDS];

	(void)bio_read(&blob, (struct blob_address){0, BLOB_FLAGS},
		       &(struct blob_buffer){words, sizeof(words), n * sizeof(words[0])});
	assert(memcmp(words, blob.words, n / 2 * sizeof(words[0])) == 0);
	if (checksum(words, (n / 2) - 1) != words[n - 1])
		return false;
	for (size_t i = n / 2; i < n - 1; i++)
		assert(words[i] == 0);
	return true;
}

static bool
refuses(uint32_t magic, size_t n)
{
	struct blob old = blob_with(magic, 1, n), damaged = old, unreadable = old;

	damaged.words[2]++;
	unreadable.error = IO_ERROR;
	assert(!opens_old(damaged, n));
	assert(is_read_unchanged(unreadable, 0, n));
	assert(is_read_unchanged(old, 4096, n));
	assert(is_read_unchanged(old, 0, n - 2));
	assert(is_read_unchanged(blob_with(magic, 2, n), 0, n));
	assert(is_read_unchanged(blob_with(magic + 1, 1, n), 0, n));
	return !opens_old(old, n);
}

bool
refuses_old_headers(void)
{
	bool meta = refuses(META_MAGIC, META_WORDS), wal = refuses(WAL_MAGIC, WAL_WORDS);

	assert(meta == wal);
	return meta;
}
