/*
 * The entries are an unordered array with a checksum of each name. A pass over a full array takes
 * microseconds, far less than the handshake that causes it, and each insertion wipes what has
 * expired.
 */
#include "session_cache_private.h"

#include <pthread.h>
#include <string.h>
#include <time.h>

#include <openssl/crypto.h>

#include "common/crc.h"
#include "common/vec.h"

/* Precedes the bytes of an entry in an export. Only the host that wrote an export reads it. */
struct header {
	int64_t  until;
	uint32_t name_size; /* with the NUL */
	uint32_t value_len;
};

struct entry {
	struct header header;
	uint32_t      hash;
	char         *bytes; /* the name, then the value */
};

struct sec_cache {
	pthread_mutex_t lock;
	int64_t         lifetime_s;
	bool            changed;
	VEC(struct entry) entries;
};

static size_t
size_of(const struct header *h)
{
	return (size_t)h->name_size + h->value_len;
}

static uint32_t
hash_of(const char *name)
{
	return crc32c(0, name, strlen(name));
}

/* A clock that was set back must not extend a life. */
static bool
is_live(const struct sec_cache *c, const struct header *h, int64_t now)
{
	return now < h->until && h->until - now <= c->lifetime_s;
}

static void
drop(struct sec_cache *c, struct entry *e)
{
	OPENSSL_clear_free(e->bytes, size_of(&e->header));
	*e = c->entries.v[--c->entries.n];
}

static struct entry *
find(struct sec_cache *c, const char *name)
{
	uint32_t hash = hash_of(name);

	vec_foreach (&c->entries, e)
		if (e->hash == hash && str_eq(e->bytes, name))
			return e;
	return NULL;
}

static void
make_room(struct sec_cache *c, int64_t now)
{
	size_t first = 0;

	for (size_t i = c->entries.n; i > 0; i--)
		if (!is_live(c, &c->entries.v[i - 1].header, now))
			drop(c, &c->entries.v[i - 1]);
	if (c->entries.n < SEC_CACHE_ENTRIES_MAX)
		return;
	for (size_t i = 1; i < c->entries.n; i++)
		if (c->entries.v[i].header.until < c->entries.v[first].header.until)
			first = i;
	drop(c, &c->entries.v[first]);
}

static void
append(struct sec_cache *c, const struct header *h, const char *name, const void *value)
{
	struct entry e = {*h, hash_of(name), OPENSSL_malloc(size_of(h))};

	if (e.bytes == NULL || vec_push(&c->entries, e) < 0) {
		OPENSSL_free(e.bytes);
		return;
	}
	memcpy(e.bytes, name, h->name_size);
	memcpy(e.bytes + h->name_size, value, h->value_len);
}

struct sec_cache *
sec_cache_new(int64_t lifetime_s)
{
	struct sec_cache *c = malloc(sizeof(*c));

	if (c != NULL)
		*c =
		    (struct sec_cache){.lock = PTHREAD_MUTEX_INITIALIZER, .lifetime_s = lifetime_s};
	return c;
}

struct sec_cache *
sec_cache_free(struct sec_cache *c)
{
	if (c == NULL)
		return NULL;
	while (c->entries.n > 0)
		drop(c, &c->entries.v[0]);
	vec_fini(&c->entries);
	free(c);
	return NULL;
}

void
sec_cache_put(struct sec_cache *c, const char *name, const void *value, size_t len, int64_t until)
{
	int64_t       now = time(NULL);
	struct header h   = {MIN(until, now + c->lifetime_s), (uint32_t)strlen(name) + 1,
			     (uint32_t)len};
	struct entry *old;

	if (len > SEC_CACHE_VALUE_MAX)
		return;
	pthread_mutex_lock(&c->lock);
	old = find(c, name);
	if (old != NULL)
		drop(c, old);
	make_room(c, now);
	append(c, &h, name, value);
	c->changed = true;
	pthread_mutex_unlock(&c->lock);
}

void *
sec_cache_get(struct sec_cache *c, const char *name, size_t *ret_len)
{
	const struct entry *e;
	char               *copy = NULL;

	pthread_mutex_lock(&c->lock);
	e = find(c, name);
	if (e != NULL && is_live(c, &e->header, time(NULL)))
		copy = calloc(1, (size_t)e->header.value_len + 1);
	if (copy != NULL) {
		memcpy(copy, e->bytes + e->header.name_size, e->header.value_len);
		*ret_len = e->header.value_len;
	}
	pthread_mutex_unlock(&c->lock);
	return copy;
}

bool
sec_cache_export(struct sec_cache *c, struct strbuf *out)
{
	bool changed;

	pthread_mutex_lock(&c->lock);
	changed    = c->changed;
	c->changed = false;
	for (size_t i = 0; changed && i < c->entries.n; i++) {
		const struct entry *e = &c->entries.v[i];

		strbuf_add_len(out, &e->header, sizeof(e->header));
		strbuf_add_len(out, e->bytes, size_of(&e->header));
	}
	pthread_mutex_unlock(&c->lock);
	return changed;
}

void
sec_cache_import(struct sec_cache *c, const uint8_t *data, size_t len)
{
	int64_t       now = time(NULL);
	struct header h;

	pthread_mutex_lock(&c->lock);
	while (len >= sizeof(h) && c->entries.n < SEC_CACHE_ENTRIES_MAX) {
		const char *name = (const char *)data + sizeof(h);

		memcpy(&h, data, sizeof(h));
		len -= sizeof(h);
		if (h.name_size == 0 || size_of(&h) > len || name[h.name_size - 1] != '\0')
			break;
		if (is_live(c, &h, now))
			append(c, &h, name, name + h.name_size);
		data += sizeof(h) + size_of(&h);
		len -= size_of(&h);
	}
	pthread_mutex_unlock(&c->lock);
}
