/*
 * The first replica of a new pool's service: leads at once as the only one, stores the pool's state, has the other ranks start
 * empty replicas, and adds them one by one. Who asked gets an answer when all of them vote; when something goes wrong
 * on the way they have the pool destroyed everywhere, which ends this too.
 */
#include <string.h>

#include "common/der.h"
#include "common/str.h"
#include "engine/elog.h"
#include "engine/pools.h"
#include "engine/ranks.h"

#define JOIN_TIMEOUT_MS 30000

struct eng_founding {
	struct eng_replica *r;
	struct fab_request *req;
	void               *state; /* a packed command */
	size_t              state_len;
	uint32_t            ranks[PS_REPLICAS_MAX]; /* the first is this one */
	size_t              n_ranks;
	size_t              n_added;
	bool                stored;
	uint64_t            begun_ms;
};

/* Nothing of it is used any more by a callback still to come: those look the founding up by the replica. */
static void
finish(struct eng_founding *g, int32_t status)
{
	struct eng_replica *r = g->r;

	r->founding = NULL;
	if (status == 0)
		eng_log(mgmt, INFO, "pool %s: service founded with %zu replicas", r->pool.s,
			g->n_ranks);
	else
		eng_log(mgmt, ERROR, "pool %s: its service cannot be founded: %s", r->pool.s,
			der_name(status));
	eng_shard_reply(g->req, status);
	free(g->state);
	free(g);
	if (status == 0 && r->svc != NULL && ps_svc_is_leader(r->svc))
		eng_replica_report(r);
}

void
eng_founding_cancel(struct eng_replica *r)
{
	finish(r->founding, -DER_CANCELED);
}

/* What callbacks of other rooms are given: the replica may be gone when they come. */
struct later {
	struct engine *e;
	char           pool[UUID_TEXT_LEN + 1];
};

static struct later *
later_new(const struct eng_founding *g)
{
	struct later *l = malloc(sizeof(*l));

	if (l != NULL) {
		l->e = g->r->e;
		memcpy(l->pool, g->r->pool.s, sizeof(l->pool));
	}
	return l;
}

static struct eng_founding *
later_take(void *arg)
{
	struct later        l = *(struct later *)arg;
	struct eng_replica *r = eng_replica_find(l.e, l.pool);

	free(arg);
	return r != NULL ? r->founding : NULL;
}

static void add_next(struct eng_founding *g);

static void
added(int err, void *result, void *arg)
{
	struct eng_founding *g = later_take(arg);

	if (g == NULL)
		return;
	if (err < 0 && err != -EALREADY) {
		finish(g, err == -ECANCELED ? -DER_CANCELED : der_from_errno(err));
		return;
	}
	g->n_added++;
	add_next(g);
}

static void
add_next(struct eng_founding *g)
{
	char          address[ENG_ADDRESS_MAX];
	struct later *l;
	int           r;

	if (g->n_added == g->n_ranks) {
		finish(g, 0);
		return;
	}
	l = later_new(g);
	(void)eng_replica_address(g->ranks[g->n_added], address);
	r = l == NULL
		? -ENOMEM
		: rep_node_add_voter(ps_svc_node(g->r->svc), rep_id(address), address, added, l);
	if (r == 0)
		return;
	free(l);
	finish(g, der_from_errno(r));
}

static void
others_started(const struct eng_answer *answers, size_t n, void *arg)
{
	struct eng_founding *g = later_take(arg);

	if (g == NULL)
		return;
	for (size_t i = 0; i < n; i++) {
		/* There is one when the request came twice: nobody else makes them for a new pool. */
		if (answers[i].status != 0 && answers[i].status != -DER_EXIST) {
			finish(g, answers[i].status);
			return;
		}
	}
	g->n_added = 1; /* this one */
	add_next(g);
}

static void
start_others(struct eng_founding *g)
{
	Eng__ShardReq req = ENG__SHARD_REQ__INIT;
	struct later *l   = later_new(g);

	req.op       = ENG__SHARD_OP__SERVICE_JOIN;
	req.begun_ms = g->begun_ms;
	req.pool     = g->r->pool.s;
	if (l != NULL && eng_ask_ranks(g->r->e, g->ranks + 1, g->n_ranks - 1, &req, JOIN_TIMEOUT_MS,
				       others_started, l) == 0)
		return;
	free(l);
	finish(g, -DER_NOMEM);
}

static int32_t
first_state(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const struct eng_founding *g = ((struct eng_replica *)arg)->founding;

	return g == NULL ? -DER_CANCELED : ps_edit_add_command(e, g->state, g->state_len);
}

static void
state_stored(int32_t status, void *arg)
{
	struct eng_replica *r = arg; /* the service answers before the replica goes */

	if (r->founding == NULL)
		return;
	if (status < 0)
		finish(r->founding, status);
	else
		start_others(r->founding);
}

void
eng_founding_goes_on(struct eng_replica *r)
{
	struct eng_founding *g = r->founding;
	int                  n;

	if (g->stored)
		return;
	g->stored = true;
	n         = ps_svc_change(r->svc, "create", first_state, state_stored, r);
	if (n < 0)
		finish(g, der_from_errno(n));
}

static struct eng_founding *
founding_new(struct fab_request *req, const Eng__ShardReq *msg)
{
	struct eng_founding *g = calloc(1, sizeof(*g));

	if (g == NULL)
		return NULL;
	g->req       = req;
	g->begun_ms  = msg->begun_ms;
	g->state_len = msg->state.len;
	g->state     = malloc(msg->state.len + 1);
	g->n_ranks   = msg->n_replicas;
	if (g->state == NULL) {
		free(g);
		return NULL;
	}
	memcpy(g->state, msg->state.data, msg->state.len);
	memcpy(g->ranks, msg->replicas, msg->n_replicas * sizeof(*msg->replicas));
	return g;
}

/* -DER_EXIST: this rank has a replica of that pool, which must not be touched. */
static int32_t
open_first(struct engine *e, const char *pool, struct eng_replica **ret)
{
	_cleanup_(freep) char *dir = str_format("%s/%s/%s", e->opts.storage, ENG_POOL_DIR, pool);
	char                   address[ENG_ADDRESS_MAX];
	struct fault           f = FAULT_INIT;
	int                    r;

	if (dir == NULL)
		return -DER_NOMEM;
	if (eng_replica_find(e, pool) != NULL)
		return -DER_EXIST;
	r = ps_svc_found(dir, eng_replica_address(e->group.rank, address), &f);
	if (r == 0)
		r = eng_replica_open(e, pool, ret, &f);
	if (r < 0)
		eng_log(mgmt, ERROR, "pool %s: no service can be made here: %s", pool,
			f.description);
	return der_from_errno(r);
}

void
eng_found_service(struct engine *e, struct fab_request *req, const Eng__ShardReq *msg)
{
	struct eng_founding *g = NULL;
	struct eng_replica  *r;
	int32_t              status = -DER_INVAL;

	if (msg->n_replicas > 0 && msg->n_replicas <= PS_REPLICAS_MAX &&
	    msg->replicas[0] == e->group.rank) {
		g      = founding_new(req, msg);
		status = g == NULL ? -DER_NOMEM : open_first(e, msg->pool, &r);
	}
	if (status < 0) {
		if (g != NULL)
			free(g->state);
		free(g);
		eng_shard_reply(req, status);
		return;
	}
	g->r        = r;
	r->founding = g; /* goes on when the replica leads, which it does by itself */
}
