/*
 * Sums two metrics of upstream's engine over its targets: the transactions that wait for a batched
 * commit (dtx/dtx_srv.c), and the partial updates of erasure-coded stripes (object/obj_utils.c).
 */
#include "server/mgmt/recent_writes.h"

#include "common/str.h"
#include "telemetry/telemetry.h"

#define COMMITTABLE "io/dtx/committable/tgt_"
#define POOL        "pool/"
#define PARTIAL     "/EC_update/partial/tgt_"

struct reading {
	struct srv_recent_writes writes;
	bool                     has_gauge;
	int                      err;
};

static bool
is_partial_counter(const char *path, struct uuid *ret_pool)
{
	char        text[sizeof(ret_pool->s)];
	const char *end;

	if (!str_starts(path, POOL))
		return false;
	path += strlen(POOL);
	end = strchr(path, '/');
	if (end == NULL || (size_t)(end - path) != sizeof(text) - 1 || !str_starts(end, PARTIAL))
		return false;
	memcpy(text, path, sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	return uuid_from_text(text, ret_pool) == 0;
}

static int
add_updates(struct srv_recent_writes *w, const struct uuid *pool, uint64_t count)
{
	struct srv_pool_updates added = {.pool = *pool, .msg = ADMIN__PARTIAL_UPDATES__INIT};

	vec_foreach (&w->pools, p)
		if (strcmp(p->pool.s, pool->s) == 0) {
			p->msg.count += count;
			return 0;
		}
	added.msg.count = count;
	return vec_push(&w->pools, added);
}

static void
take_sample(const struct tm_sample *s, void *arg)
{
	struct reading *x = arg;
	struct uuid     pool;

	if (str_starts(s->path, COMMITTABLE)) {
		x->has_gauge = true;
		x->writes.uncommitted += s->value;
	} else if (x->err == 0 && s->value > 0 && is_partial_counter(s->path, &pool)) {
		x->err = add_updates(&x->writes, &pool, s->value);
	}
}

int
srv_recent_writes_read(struct tm_reader *reader, struct srv_recent_writes *ret)
{
	struct reading x = {0};
	int            r = tm_reader_walk(reader, take_sample, &x);

	if (r == 0)
		r = x.err;
	if (r == 0 && !x.has_gauge)
		r = -ENODATA;
	if (r < 0) {
		srv_recent_writes_fini(&x.writes);
		return r;
	}
	*ret = x.writes;
	return 0;
}

Admin__RecentWrites *
srv_recent_writes_message(struct srv_recent_writes *w)
{
	if (vec_reserve(&w->listing, w->pools.n) < 0)
		return NULL;
	w->listing.n = 0;
	vec_foreach (&w->pools, p) {
		p->msg.pool                  = p->pool.s;
		w->listing.v[w->listing.n++] = &p->msg;
	}
	admin__recent_writes__init(&w->msg);
	w->msg.uncommitted       = w->uncommitted;
	w->msg.partial_updates   = w->listing.v;
	w->msg.n_partial_updates = w->listing.n;
	return &w->msg;
}

void
srv_recent_writes_fini(struct srv_recent_writes *w)
{
	vec_fini(&w->pools);
	vec_fini(&w->listing);
}
