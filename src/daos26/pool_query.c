/*
 * Builds 2.8's answer to PoolQuery from those of 2.6, one request at a time: the query itself, the
 * enabled ranks, the targets of the disabled ranks, and once for each server the roles of its drives.
 */
#include <string.h>

#include "common/der.h"
#include "common/message_bytes.h"
#include "common/message_marks.h"
#include "common/str.h"
#include "common/version.h"
#include "daos26_private.h"

#define MASK_REBUILD   0x02ULL
#define MASK_ENABLED   0x04ULL
#define MASK_DISABLED  0x08ULL
#define MASK_DEAD      0x10ULL
#define MASK_SELF_HEAL 0x40ULL
#define MASK_DEFAULT   (~(MASK_ENABLED | MASK_DEAD | MASK_SELF_HEAL)) /* 2.8's, for a mask of 0 */

#define OLD_DEAD_RANKS   21
#define NEW_DEAD_RANKS   22
#define RANK_TARGETS_MAX 1024
#define RESTARTS_MAX     3
#define DRIVES_MS        1000 /* another engine of the host may hang */

#define REBUILD(name) MGMT__POOL_REBUILD_STATUS__STATE__##name
#define TARGET(name)  MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__##name

enum stage { STAGE_QUERY, STAGE_ENABLED, STAGE_TARGETS, STAGE_DRIVES };

struct daos26_query {
	struct daos26_server *server;
	uint64_t              mask; /* the caller's */
	enum stage            stage;
	unsigned              restarts;
	Mgmt__PoolQueryResp  *answer;

	struct rank_set alive, dead; /* the disabled ranks that have not been asked */
	uint32_t        uncounted;   /* disabled targets that no answer has shown yet */

	Mgmt__PoolQueryReq       query;
	Mgmt__PoolQueryTargetReq targets;
	Ctl__SmdQueryReq         drives;
	uint32_t                 indexes[RANK_TARGETS_MAX];
};

/* A message without fields keeps all that it gets as unknown ones. */
static const ProtobufCMessageDescriptor opaque = {.magic = PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC,
						  .name  = "Opaque",
						  .sizeof_message = sizeof(ProtobufCMessage)};

static Mgmt__PoolQueryResp *
answer_free(Mgmt__PoolQueryResp *m)
{
	if (m != NULL)
		mgmt__pool_query_resp__free_unpacked(m, NULL);
	return NULL;
}

static void
clear_text(char *text)
{
	if (!str_empty(text)) /* the empty default is constant */
		*text = '\0';
}

/* Returns NULL if the answer is damaged, or without memory. */
static Mgmt__PoolQueryResp *
decode(ProtobufCMessage *old)
{
	bool                 has_dead = false;
	Mgmt__PoolQueryResp *m;

	for (unsigned i = 0; i < old->n_unknown_fields; i++) {
		if (old->unknown_fields[i].tag != OLD_DEAD_RANKS)
			continue;
		old->unknown_fields[i].tag = NEW_DEAD_RANKS;
		has_dead                   = true;
	}
	m = message_repack(old, &mgmt__pool_query_resp__descriptor);
	if (m == NULL)
		return NULL;
	message_defuse(m);
	for (char **set = (char *[]){m->enabled_ranks, m->disabled_ranks, m->dead_ranks, NULL};
	     *set != NULL; set++)
		if (str_eq(*set, "[]"))
			clear_text(*set);
	if (!has_dead) /* before 2.6.3 */
		m->query_mask &= ~MASK_DEAD;
	return m;
}

/* ---- the steps ---- */

static void
ask_pool(struct daos26_query *q, enum stage stage, struct rpc_step *step)
{
	uint64_t mask = q->mask;

	if ((mask & MASK_REBUILD) != 0) /* for `degraded` */
		mask |= MASK_DISABLED | MASK_DEAD;
	if ((mask & MASK_DISABLED) != 0)
		mask &= ~MASK_ENABLED;
	q->stage            = stage;
	q->query.query_mask = stage == STAGE_QUERY ? mask : MASK_ENABLED;
	*step               = daos26_step(&mgmt__mgmt_svc__descriptor, "PoolQuery", &q->query.base);
	step->output        = &opaque;
}

/*
 * A pool is degraded while a target is down and not yet rebuilt. The engine asks a target that is in
 * use for its space, so a dead rank is asked only if the count proves that it has no such target.
 * If it has one, its data is out of reach anyway.
 */
static bool
ask_targets(struct daos26_query *q, struct rpc_step *step)
{
	struct rank_set *ranks = !rank_set_empty(&q->alive) ? &q->alive : &q->dead;

	if (q->uncounted == 0 || rank_set_empty(ranks) || q->answer->rebuild->degraded)
		return false;
	if (ranks == &q->dead && q->uncounted < rank_set_count(ranks) * q->targets.n_targets) {
		q->answer->rebuild->degraded = true;
		return false;
	}
	q->stage        = STAGE_TARGETS;
	q->targets.rank = ranks->v[0].lo;
	(void)rank_set_del(ranks, q->targets.rank); /* the first one needs no memory */
	*step = daos26_step(&mgmt__mgmt_svc__descriptor, "PoolQueryTarget", &q->targets.base);
	return true;
}

static bool
ask_more(struct daos26_query *q, struct rpc_step *step)
{
	if (q->stage == STAGE_QUERY && (q->mask & ~q->query.query_mask & MASK_ENABLED) != 0) {
		ask_pool(q, STAGE_ENABLED, step);
		return true;
	}
	if (q->stage == STAGE_DRIVES)
		return false;
	if (ask_targets(q, step))
		return true;
	if (q->server->storage != DAOS26_STORAGE_UNKNOWN)
		return false;
	q->stage       = STAGE_DRIVES;
	*step          = daos26_step(&ctl__ctl_svc__descriptor, "SmdQuery", &q->drives.base);
	step->limit_ms = DRIVES_MS;
	return true;
}

/* ---- the answers ---- */

static int
find_disabled(struct daos26_query *q)
{
	_cleanup_(rank_set_fini) struct rank_set disabled = RANK_SET_INIT, dead = RANK_SET_INIT;
	const Mgmt__PoolQueryResp               *m = q->answer;
	int                                      r = 0;

	rank_set_fini(&q->alive);
	rank_set_fini(&q->dead);
	q->uncounted = (q->mask & MASK_REBUILD) != 0 ? m->disabled_targets : 0;
	if (q->uncounted == 0)
		return 0;
	q->targets.id        = m->uuid;
	q->targets.n_targets = m->total_engines > 0 ? m->total_targets / m->total_engines : 0;
	if (q->targets.n_targets == 0 || q->targets.n_targets > RANK_TARGETS_MAX ||
	    rank_set_parse(&disabled, m->disabled_ranks, NULL) < 0 ||
	    rank_set_parse(&dead, m->dead_ranks, NULL) < 0)
		return -EBADMSG;
	for (uint64_t rank = 0; r == 0 && rank_set_next(&disabled, &rank); rank++)
		r = rank_set_add(rank_set_has(&dead, (uint32_t)rank) ? &q->dead : &q->alive,
				 (uint32_t)rank);
	return r;
}

/* Up to 2.6.4, the engine ends a list after 512 bytes. */
static bool
is_cut(const Mgmt__PoolQueryResp *m)
{
	return strstr(m->enabled_ranks, ",]") != NULL || strstr(m->disabled_ranks, ",]") != NULL ||
	       strstr(m->dead_ranks, ",]") != NULL;
}

static int
take_query(struct daos26_query *q, ProtobufCMessage *resp)
{
	static const Mgmt__PoolRebuildStatus__State states[] = {REBUILD(IDLE), REBUILD(DONE),
								REBUILD(BUSY)};
	Mgmt__PoolRebuildStatus                    *rebuild;

	answer_free(q->answer);
	q->answer = decode(resp);
	rebuild   = q->answer != NULL ? q->answer->rebuild : NULL;
	if (rebuild == NULL || (unsigned)rebuild->state >= ARRAY_SIZE(states))
		return -EBADMSG;
	rebuild->state = states[rebuild->state];
	return is_cut(q->answer) ? -EOVERFLOW : find_disabled(q);
}

/* -EAGAIN: the pool's map has changed since the first answer. */
static int
take_enabled(struct daos26_query *q, ProtobufCMessage *resp)
{
	Mgmt__PoolQueryResp *m = decode(resp);
	char                *ranks;
	int                  r;

	if (m == NULL)
		return -EBADMSG;
	r                        = is_cut(m) ? -EOVERFLOW : 0;
	ranks                    = m->enabled_ranks;
	m->enabled_ranks         = q->answer->enabled_ranks;
	q->answer->enabled_ranks = ranks;
	if (m->version != q->answer->version)
		r = -EAGAIN;
	answer_free(m);
	return r;
}

static int
take_targets(struct daos26_query *q, const Mgmt__PoolQueryTargetResp *m)
{
	for (size_t i = 0; i < m->n_infos; i++) {
		q->answer->rebuild->degraded |= m->infos[i]->state == TARGET(DOWN);
		q->uncounted -= q->uncounted > 0 && m->infos[i]->state == TARGET(DOWN_OUT);
	}
	return m->n_infos == q->targets.n_targets ? 0 : -EBADMSG;
}

/* Drives have roles only with MD-on-SSD, which all engines of a system use or none. */
static void
take_drives(struct daos26_query *q, const Ctl__SmdQueryResp *m)
{
	if (m == NULL || m->n_ranks == 0)
		return;
	q->server->storage = DAOS26_STORAGE_SCM;
	for (size_t i = 0; i < m->n_ranks; i++)
		for (size_t k = 0; k < m->ranks[i]->n_devices; k++)
			if (m->ranks[i]->devices[k]->role_bits != 0)
				q->server->storage = DAOS26_STORAGE_MD_ON_SSD;
}

static void
complete(struct daos26_query *q)
{
	Mgmt__PoolQueryResp *m = q->answer;

	m->query_mask = q->mask & (m->query_mask | ~MASK_DEAD);
	if ((q->mask & MASK_DISABLED) == 0)
		clear_text(m->disabled_ranks);
	if ((q->mask & MASK_DEAD) == 0)
		clear_text(m->dead_ranks);
	m->md_on_ssd_active = q->server->storage == DAOS26_STORAGE_MD_ON_SSD;
	if (m->md_on_ssd_active && m->n_tier_stats > 0) /* 2.6 keeps all metadata in memory */
		m->mem_file_bytes = m->tier_stats[0]->total;
}

static void
fail(const struct daos26_query *q, int err, struct rpc_status *status)
{
	if (err == -EAGAIN)
		rpc_status_from_daos(status, -DER_AGAIN);
	else if (err == -EOVERFLOW)
		rpc_status_set(status, RPC_OUT_OF_RANGE,
			       "DAOS %s cannot report so long a list of the pool's ranks",
			       q->server->version);
	else
		rpc_status_set(status, RPC_INTERNAL, "unable to read the answer of DAOS %s: %s",
			       q->server->version, strerror(-err));
}

bool
daos26_query_next(struct daos26_query *q, struct rpc_status *status, ProtobufCMessage **resp,
		  struct rpc_step *step)
{
	int r = 0;

	if (q->stage == STAGE_DRIVES) /* without them, the tiers have the names of 2.6 */
		take_drives(q, (const Ctl__SmdQueryResp *)*resp);
	else if (*resp == NULL)
		return false;
	else if (q->stage == STAGE_QUERY)
		r = take_query(q, *resp);
	else if (q->stage == STAGE_ENABLED)
		r = take_enabled(q, *resp);
	else
		r = take_targets(q, (const Mgmt__PoolQueryTargetResp *)*resp);
	if (r == -EAGAIN && q->restarts++ < RESTARTS_MAX) {
		ask_pool(q, STAGE_QUERY, step);
		return true;
	}
	if (r < 0) {
		fail(q, r, status);
		return false;
	}
	if (ask_more(q, step))
		return true;
	complete(q);
	rpc_status_fini(status); /* which leaves RPC_OK */
	*resp = &q->answer->base;
	return false;
}

struct daos26_query *
daos26_query_new(const Mgmt__PoolQueryReq *req, struct daos26_server *server, struct rpc_step *step)
{
	struct daos26_query *q = calloc(1, sizeof(*q));

	if (q == NULL)
		return NULL;
	q->server = server;
	q->mask   = req->query_mask != 0 ? req->query_mask : MASK_DEFAULT;
	q->query  = *req;
	mgmt__pool_query_target_req__init(&q->targets);
	q->targets.sys     = req->sys;
	q->targets.targets = q->indexes;
	for (uint32_t i = 0; i < RANK_TARGETS_MAX; i++)
		q->indexes[i] = i;
	ctl__smd_query_req__init(&q->drives);
	q->drives.omit_pools = true;
	q->drives.rank       = DAOS_RANK_NIL;
	ask_pool(q, STAGE_QUERY, step);
	return q;
}

struct daos26_query *
daos26_query_free(struct daos26_query *q)
{
	if (q == NULL)
		return NULL;
	answer_free(q->answer);
	rank_set_fini(&q->alive);
	rank_set_fini(&q->dead);
	free(q);
	return NULL;
}
