/* The list is a sorted array: first the entries of serial numbers, then those of keys. */
#include "security/revocation.h"

#include <inttypes.h>
#include <stdio.h>

#define N_FIELDS       6
#define LINE_MAX_BYTES 1024
#define TIME_MAX_MS    (1ULL << 53)
#define CENTURY_MS     (36525ULL * 24 * 60 * 60 * 1000)

/* ---- one entry ---- */

/* Cuts between two characters, and leaves nothing that ends a field or a line. */
static void
copy_label(const char *text, char label[SEC_NAME_SIZE])
{
	size_t n = strnlen(text, SEC_NAME_SIZE - 1);

	while (n > 0 && ((unsigned char)text[n] & 0xC0) == 0x80)
		n--;
	for (size_t i = 0; i < n; i++)
		label[i] = (char)((unsigned char)text[i] < ' ' ? '?' : text[i]);
}

int
sec_revocation_init(struct sec_revocation *e, const char *serial, const char *key_id,
		    const char *name, const char *by)
{
	size_t key_len = strlen(key_id);

	*e = (struct sec_revocation){0};
	if (sec_serial_parse(serial, e->serial) < 0 ||
	    strspn(key_id, "0123456789ABCDEF") != key_len ||
	    (key_len != 0 && key_len != SEC_KEY_ID_SIZE - 1))
		return -EINVAL;
	memcpy(e->key_id, key_id, key_len);
	copy_label(name, e->name);
	copy_label(by, e->by);
	return 0;
}

void
sec_revocation_format(const struct sec_revocation *e, struct strbuf *out)
{
	const char *texts[] = {e->undone ? "undone" : "revoked", e->serial, e->key_id, e->name,
			       e->by};

	strbuf_addf(out, "%" PRIu64, e->time_ms);
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		strbuf_add_char(out, '\t');
		strbuf_add(out, texts[i]);
	}
}

int
sec_revocation_parse(const char *line, size_t len, struct sec_revocation *ret)
{
	char                  copy[LINE_MAX_BYTES];
	char                 *rest = copy;
	const char           *fields[N_FIELDS];
	struct sec_revocation e;

	if (len >= sizeof(copy))
		return -EBADMSG;
	memcpy(copy, line, len);
	copy[len] = '\0';
	for (size_t i = 0; i < N_FIELDS; i++)
		fields[i] = strsep(&rest, "\t");
	if (fields[N_FIELDS - 1] == NULL ||
	    sec_revocation_init(&e, fields[2], fields[3], fields[4], fields[5]) < 0 ||
	    str_to_u64(fields[0], 10, &e.time_ms) < 0 || e.time_ms > TIME_MAX_MS)
		return -EBADMSG;
	e.undone = str_eq(fields[1], "undone");
	if (!e.undone && !str_eq(fields[1], "revoked"))
		return -EBADMSG;
	*ret = e;
	return 0;
}

struct subject {
	const char *serial, *key_id;
};

static int
compare_to_entry(const void *subject, const void *entry)
{
	const struct subject        *a = subject;
	const struct sec_revocation *b = entry;

	if (a->key_id[0] == '\0' && b->key_id[0] == '\0')
		return strcmp(a->serial, b->serial);
	return strcmp(a->key_id, b->key_id);
}

static int
compare_subjects(const struct sec_revocation *a, const struct sec_revocation *b)
{
	return compare_to_entry(&(struct subject){a->serial, a->key_id}, b);
}

/* A total order, so that all hosts choose the same entry. At the same time a revocation wins. */
static int
compare_ages(const struct sec_revocation *a, const struct sec_revocation *b)
{
	if (a->time_ms != b->time_ms)
		return a->time_ms < b->time_ms ? -1 : 1;
	if (a->undone != b->undone)
		return a->undone ? -1 : 1;
	return strcmp(a->serial, b->serial) ?: strcmp(a->name, b->name) ?: strcmp(a->by, b->by);
}

/* ---- lists ---- */

void
sec_revocations_fini(struct sec_revocations *l)
{
	vec_fini(&l->entries);
}

int
sec_revocations_copy(struct sec_revocations *empty, const struct sec_revocations *l)
{
	if (l->entries.n == 0)
		return 0;
	if (vec_reserve(&empty->entries, l->entries.n) < 0)
		return -ENOMEM;
	memcpy(empty->entries.v, l->entries.v, l->entries.n * sizeof(*l->entries.v));
	empty->entries.n = l->entries.n;
	return 0;
}

static int
compare_latest_first(const void *a, const void *b)
{
	return compare_subjects(a, b) ?: compare_ages(b, a);
}

static bool
is_sorted(const struct sec_revocations *l)
{
	for (size_t i = 1; i < l->entries.n; i++)
		if (compare_subjects(&l->entries.v[i - 1], &l->entries.v[i]) >= 0)
			return false;
	return true;
}

void
sec_revocations_sort(struct sec_revocations *l)
{
	struct sec_revocation *v = l->entries.v;
	size_t                 n = 0;

	if (is_sorted(l))
		return;
	qsort(v, l->entries.n, sizeof(*v), compare_latest_first);
	for (size_t i = 0; i < l->entries.n; i++)
		if (n == 0 || compare_subjects(&v[n - 1], &v[i]) != 0)
			v[n++] = v[i];
	l->entries.n = n;
}

const struct sec_revocation *
sec_revocations_find(const struct sec_revocations *l, const char *serial, const char *key_id)
{
	struct subject wanted = {serial, key_id};

	if (l->entries.n == 0)
		return NULL;
	return bsearch(&wanted, l->entries.v, l->entries.n, sizeof(*l->entries.v),
		       compare_to_entry);
}

static bool
is_in_force(const struct sec_revocation *e)
{
	return e != NULL && !e->undone;
}

bool
sec_revocations_cover(const struct sec_revocations *l, const char *serial, const char *key_id)
{
	return is_in_force(sec_revocations_find(l, serial, key_id)) ||
	       is_in_force(sec_revocations_find(l, serial, ""));
}

/* ---- changes ---- */

static int
add_revocation(const struct sec_revocation *old, struct sec_revocation e, uint64_t now_ms,
	       struct sec_revocations *changes)
{
	if (is_in_force(old))
		return 0;
	e.undone  = false;
	e.time_ms = old != NULL ? MAX(now_ms, old->time_ms + 1) : now_ms;
	return vec_push(&changes->entries, e);
}

static int
add_undo(const struct sec_revocation *old, const struct sec_revocation *asked, uint64_t now_ms,
	 struct sec_revocations *changes)
{
	struct sec_revocation e;

	if (!is_in_force(old) || asked == NULL)
		return 0;
	e         = *old;
	e.undone  = true;
	e.time_ms = MAX(now_ms, old->time_ms + 1);
	memcpy(e.by, asked->by, sizeof(e.by));
	return vec_push(&changes->entries, e);
}

int
sec_revocations_plan(const struct sec_revocations *l, const struct sec_revocations *asked,
		     bool undo, uint64_t now_ms, struct sec_revocations *changes)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < asked->entries.n; i++) {
		const struct sec_revocation *e   = &asked->entries.v[i];
		const struct sec_revocation *old = sec_revocations_find(l, e->serial, e->key_id);

		r = undo ? add_undo(old, e, now_ms, changes)
			 : add_revocation(old, *e, now_ms, changes);
		if (r == 0 && undo && e->key_id[0] != '\0')
			r = add_undo(sec_revocations_find(l, e->serial, ""), e, now_ms, changes);
	}
	/* A serial number also names the key that was revoked with that certificate. */
	for (size_t i = 0; r == 0 && undo && i < l->entries.n; i++)
		if (l->entries.v[i].key_id[0] != '\0')
			r = add_undo(&l->entries.v[i],
				     sec_revocations_find(asked, l->entries.v[i].serial, ""),
				     now_ms, changes);
	sec_revocations_sort(changes);
	return r;
}

/* The order in which a full list gives entries up. */
static int
compare_value(const void *left, const void *right)
{
	const struct sec_revocation *a = left;
	const struct sec_revocation *b = right;

	if (a->undone != b->undone)
		return a->undone ? 1 : -1;
	return compare_ages(b, a) ?: compare_subjects(a, b);
}

static int
trim(struct sec_revocations *l)
{
	if (l->entries.n <= SEC_REVOCATIONS_MAX)
		return 0;
	qsort(l->entries.v, l->entries.n, sizeof(*l->entries.v), compare_value);
	if (!l->entries.v[SEC_REVOCATIONS_MAX].undone)
		return -E2BIG;
	l->entries.n = SEC_REVOCATIONS_MAX;
	sec_revocations_sort(l);
	return 0;
}

/* *out has room for both lists. */
static void
interleave(const struct sec_revocations *a, const struct sec_revocations *b,
	   struct sec_revocations *out)
{
	size_t i = 0;
	size_t k = 0;

	while (i < a->entries.n || k < b->entries.n) {
		int  order  = i == a->entries.n ? 1
			      : k == b->entries.n
				  ? -1
				  : compare_subjects(&a->entries.v[i], &b->entries.v[k]);
		bool take_a = order < 0 ||
			      (order == 0 && compare_ages(&a->entries.v[i], &b->entries.v[k]) >= 0);

		out->entries.v[out->entries.n++] = take_a ? a->entries.v[i] : b->entries.v[k];
		i += order <= 0;
		k += order >= 0;
	}
}

static bool
holds(const struct sec_revocations *l, const struct sec_revocation *e)
{
	const struct sec_revocation *own = sec_revocations_find(l, e->serial, e->key_id);

	return own != NULL && compare_ages(own, e) == 0;
}

int
sec_revocations_merge(struct sec_revocations *l, const struct sec_revocations *from,
		      struct sec_revocations *added)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations merged = {0};
	int                                                    r;

	if (from->entries.n == 0)
		return 0;
	r = vec_reserve(&merged.entries, l->entries.n + from->entries.n);
	if (r < 0)
		return r;
	interleave(l, from, &merged);
	r = trim(&merged);
	for (size_t i = 0; r == 0 && i < from->entries.n; i++)
		if (!holds(l, &from->entries.v[i]) && holds(&merged, &from->entries.v[i]))
			r = vec_push(&added->entries, from->entries.v[i]);
	if (r < 0)
		return r;
	sec_revocations_fini(l);
	*l               = merged;
	merged.entries.v = NULL;
	return 0;
}

/* The limit moves with the clock, so the successor of an accepted entry is soon accepted too. */
size_t
sec_revocations_limit_times(struct sec_revocations *l, uint64_t now_ms)
{
	size_t found = 0, n = 0;

	vec_foreach (&l->entries, e) {
		if (e->time_ms > now_ms + CENTURY_MS) {
			found++;
			if (e->undone)
				continue;
			e->time_ms = 0;
		}
		l->entries.v[n++] = *e;
	}
	l->entries.n = n;
	return found;
}

/* ---- text ---- */

void
sec_revocations_format(const struct sec_revocations *l, struct strbuf *out)
{
	vec_foreach (&l->entries, e) {
		sec_revocation_format(e, out);
		strbuf_add_char(out, '\n');
	}
}

int
sec_revocations_parse(const char *text, size_t len, struct sec_revocations *l)
{
	int r = 0;

	for (size_t at = 0; at < len && r != -ENOMEM;) {
		const char           *end = memchr(text + at, '\n', len - at);
		size_t                n   = end != NULL ? (size_t)(end - text) - at : len - at;
		struct sec_revocation e;

		if (end == NULL || sec_revocation_parse(text + at, n, &e) < 0)
			r = -EBADMSG;
		else if (vec_push(&l->entries, e) < 0)
			r = -ENOMEM;
		at += n + 1;
	}
	sec_revocations_sort(l);
	return r;
}

/* FNV-1a. The digest only saves a transfer between servers, which trust each other. */
static uint64_t
hash_text(uint64_t hash, const char *text)
{
	do
		hash = (hash ^ (unsigned char)*text) * 0x100000001B3ULL;
	while (*text++ != '\0');
	return hash;
}

uint64_t
sec_revocations_digest(const struct sec_revocations *l)
{
	uint64_t hash = 0;

	vec_foreach (&l->entries, e) {
		hash = hash_text(hash ^ e->time_ms, e->undone ? "undone" : "revoked");
		hash = hash_text(hash_text(hash, e->serial), e->key_id);
	}
	return hash;
}
