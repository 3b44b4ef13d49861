/* One token bucket for each class of similar events. A full bucket is reused for another class. */
#include "server/eventlog/limiter.h"

#include "common/crc.h"
#include "common/hostlist.h"
#include "common/rank_text.h"

#define BUCKETS_MAX 128
#define NAMES_MAX   4096 /* hosts that a summary collects */

struct summary {
	Admin__Event   *first; /* NULL: there is none */
	uint64_t        due_ms;
	struct rank_set ranks;
	bool            ranks_cut;
	struct hostset *hosts;
	struct hostset *addresses;
};

struct srv_bucket {
	uint32_t       key;
	uint64_t       full_ms; /* when it has all its tokens again */
	struct summary summary;
};

static uint32_t
key_of(const Admin__Event *e)
{
	const char *parts[] = {e->id,     e->message, e->pool_uuid, e->pool_label,
			       e->caller, e->error,   e->serial};
	uint32_t    key     = e->failed;

	for (size_t i = 0; i < (e->is_protected ? ARRAY_SIZE(parts) : 1); i++)
		key = crc32c(key, parts[i], strlen(parts[i]) + 1);
	return key;
}

static struct srv_bucket *
find_bucket(struct srv_limiter *l, uint32_t key, uint64_t now_ms, size_t max)
{
	struct srv_bucket *unused = NULL;

	vec_foreach (&l->buckets, b) {
		if ((*b)->key == key)
			return *b;
		if ((*b)->full_ms <= now_ms && (*b)->summary.first == NULL)
			unused = *b;
	}
	if (unused == NULL && l->buckets.n < max) {
		unused = calloc(1, sizeof(*unused));
		if (unused != NULL && vec_push(&l->buckets, unused) < 0) {
			free(unused);
			return NULL;
		}
	}
	if (unused != NULL)
		unused->key = key;
	return unused;
}

/* A name that is no host set is left out. */
static void
add_names(struct hostset **set, const char *names)
{
	if (str_empty(names) || (*set == NULL && hostset_new(set) < 0))
		return;
	if (hostset_count(*set) < NAMES_MAX)
		(void)hostset_insert(*set, names, NULL);
}

static void
keep_if_equal(char *field, const char *value)
{
	if (!str_eq(field, value) && field[0] != '\0')
		field[0] = '\0';
}

static void
fold(struct summary *s, const Admin__Event *e, uint64_t now_ms)
{
	if (s->first == NULL) {
		s->first  = srv_record_new(e);
		s->due_ms = now_ms + SRV_SUMMARY_MS;
		if (s->first == NULL)
			return;
	} else {
		s->first->count += e->count;
		s->first->severity = MIN(s->first->severity, e->severity);
		keep_if_equal(s->first->pool_uuid, e->pool_uuid);
		keep_if_equal(s->first->pool_label, e->pool_label);
		keep_if_equal(s->first->caller, e->caller);
		keep_if_equal(s->first->name, e->name);
		keep_if_equal(s->first->serial, e->serial);
	}
	s->ranks_cut |= !rank_text_read(e->ranks, &s->ranks);
	add_names(&s->hosts, e->host);
	add_names(&s->addresses, e->address);
}

bool
srv_limiter_admit(struct srv_limiter *l, const Admin__Event *e, uint64_t now_ms)
{
	/* Changes have any number of classes, and must leave buckets for the other events. */
	struct srv_bucket *b =
	    find_bucket(l, key_of(e), now_ms, e->is_protected ? BUCKETS_MAX / 2 : BUCKETS_MAX);

	if (b == NULL)
		return true;
	b->full_ms = MAX(b->full_ms, now_ms);
	if (b->full_ms + l->interval_ms <= now_ms + l->burst * l->interval_ms) {
		b->full_ms += l->interval_ms;
		return true;
	}
	fold(&b->summary, e, now_ms);
	return false;
}

static void
summary_fini(struct summary *s)
{
	(void)srv_record_free(s->first);
	rank_set_fini(&s->ranks);
	(void)hostset_free(s->hosts);
	(void)hostset_free(s->addresses);
	*s = (struct summary){0};
}

static Admin__Event *
summarize(const struct summary *s)
{
	_cleanup_(freep) char *ranks     = rank_set_text(&s->ranks);
	_cleanup_(freep) char *hosts     = s->hosts != NULL ? hostset_text(s->hosts) : NULL;
	_cleanup_(freep) char *addresses = s->addresses != NULL ? hostset_text(s->addresses) : NULL;
	_cleanup_(freep) char *marked =
	    str_format("%s%s", srv_record_text(ranks), s->ranks_cut ? RANK_TEXT_MORE : "");
	Admin__Event e = *s->first;

	e.uid     = 0; /* the first event may be stored already, if this is a retry of it */
	e.ranks   = marked;
	e.host    = hosts != NULL ? hosts : e.host;
	e.address = addresses;
	return srv_record_new(&e);
}

Admin__Event *
srv_limiter_take(struct srv_limiter *l, uint64_t now_ms)
{
	vec_foreach (&l->buckets, b) {
		struct summary *s = &(*b)->summary;
		Admin__Event   *e;

		if (s->first == NULL || s->due_ms > now_ms)
			continue;
		e = summarize(s);
		summary_fini(s);
		return e;
	}
	return NULL;
}

bool
srv_limiter_has_summary(const struct srv_limiter *l)
{
	vec_foreach (&l->buckets, b)
		if ((*b)->summary.first != NULL)
			return true;
	return false;
}

void
srv_limiter_fini(struct srv_limiter *l)
{
	vec_foreach (&l->buckets, b) {
		summary_fini(&(*b)->summary);
		free(*b);
	}
	vec_fini(&l->buckets);
}
