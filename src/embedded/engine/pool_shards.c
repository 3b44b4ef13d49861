/*
 * A rank's part of pools, as other engines ask for it: shards on every target, and replicas of services.
 */
#include <string.h>
#include <sys/statvfs.h>

#include "common/der.h"
#include "common/size.h"
#include "common/str.h"
#include "engine/elog.h"
#include "engine/opcodes.h"
#include "engine/pools.h"
#include "engine/ranks.h"

#define MARKS_MAX 1024
#define PAGE      4096

/* One request, worked on by all targets at once. */
struct shard_op {
	struct engine      *e;
	struct fab_request *req;
	Eng__ShardReq      *msg;
	struct uuid         pool;
	size_t              waiting;
	int32_t             status;
	int                 err; /* of the store, behind the status */
	bool                existed;
	bool                undoing;
	Eng__TargetSpace   *space; /* of each target, when asked for */
	uint64_t (*bytes)[2][PS_TIERS];
};

/* What one target works on: cb of the store room gets this. */
struct part {
	struct shard_op *op;
	unsigned         target;
};

void
eng_shard_reply(struct fab_request *req, int32_t status)
{
	Eng__ShardResp resp = ENG__SHARD_RESP__INIT;

	resp.status = status;
	eng_reply(req, &resp.base);
}

static void
op_free(struct shard_op *op)
{
	eng__shard_req__free_unpacked(op->msg, NULL);
	free(op->space);
	free(op->bytes);
	free(op);
}

static uint64_t
device_free_bytes(struct engine *e)
{
	struct store_device_info info;
	uint64_t                 bytes = 0;

	vec_foreach (&e->devices.list, d)
		if (store_device_info(e->store, &d->uuid, &info) == 0 && !info.faulty)
			bytes += info.free_bytes;
	return bytes;
}

/* Why shards could not be created, as far as the status leaves it open. */
static void
explain_create(const struct shard_op *op, struct strbuf *why)
{
	char           asked[SIZE_TEXT_MAX], left[SIZE_TEXT_MAX];
	struct statvfs fs;

	if (op->err == -EMFILE)
		strbuf_add(why, "the engine has too many open files (EMFILE); raise LimitNOFILE");
	else if (op->err < 0 && op->status == -DER_MISC)
		strbuf_add(why, strerror(-op->err));
	if (op->status == -DER_CSUM)
		strbuf_addf(why, "a file in %s/%s is damaged (see the engine log); restore it, or "
				 "replace the rank",
			    op->e->opts.storage, op->pool.s);
	if (op->status != -DER_NOSPACE || statvfs(op->e->opts.storage, &fs) < 0)
		return;
	strbuf_addf(why, "%s of SCM requested, %s free in %s (for all ranks on that file system)",
		    size_format_si(op->msg->tier_bytes[0], asked),
		    size_format_si((uint64_t)fs.f_bavail * fs.f_frsize, left), op->e->opts.storage);
	if (op->msg->tier_bytes[1] > 0)
		strbuf_addf(why, "; %s of NVMe requested, %s free (each target takes whole clusters)",
			    size_format_si(op->msg->tier_bytes[1], asked),
			    size_format_si(device_free_bytes(op->e), left));
}

static void
reply_with_space(struct shard_op *op)
{
	unsigned           n    = op->e->opts.targets;
	Eng__ShardResp     resp = ENG__SHARD_RESP__INIT;
	Eng__TargetSpace **list = calloc(n, sizeof(*list));
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;

	if (op->msg->op == ENG__SHARD_OP__SHARD_CREATE)
		explain_create(op, &why);
	resp.reason       = (char *)strbuf_str(&why);
	resp.status       = op->status;
	resp.existed      = op->existed;
	resp.target_count = n;
	if (list != NULL && op->space != NULL && op->status == 0) {
		for (unsigned t = 0; t < n; t++)
			list[t] = &op->space[t];
		resp.targets   = list;
		resp.n_targets = n;
	} else if (op->status == 0 && list == NULL) {
		resp.status = -DER_NOMEM;
	}
	eng_reply(op->req, &resp.base);
	free(list);
}

static void
op_end(void *arg)
{
	struct shard_op *op = arg;

	reply_with_space(op);
	op_free(op);
}

static void undo_create(struct shard_op *op);

static void
part_ended(void *arg)
{
	struct shard_op *op = arg;

	if (--op->waiting > 0)
		return;
	if (op->status != 0 && !op->undoing && !op->existed &&
	    op->msg->op == ENG__SHARD_OP__SHARD_CREATE) {
		undo_create(op);
		return;
	}
	if (op->msg->op == ENG__SHARD_OP__SHARD_DESTROY)
		eng_replica_destroy(op->e, op->pool.s, op_end, op);
	else
		op_end(op);
}

static void
part_done(int err, void *arg)
{
	struct part p = *(struct part *)arg;

	free(arg);
	if (err == -ENOENT && p.op->msg->op == ENG__SHARD_OP__SHARD_CONT_DESTROY)
		err = 0; /* an emptied rank has nothing to remove */
	if (err == -ENOENT && p.op->msg->op == ENG__SHARD_OP__SHARD_QUERY)
		p.op->status = -DER_NONEXIST; /* the pool's leader reports it */
	if (err < 0 && p.op->status == 0 && !p.op->undoing) {
		p.op->status = der_from_errno(err);
		p.op->err    = err;
		eng_log(mgmt, ERROR, "pool %s, target %u: %s", p.op->pool.s, p.target,
			strerror(-err));
	}
	part_ended(p.op);
}

/* Errors that say something about the storage, not about this moment. */
static bool
is_lost(int err)
{
	return err == -EBADMSG || err == -EIO;
}

static void
space_known(int err, const struct store_space *space, void *arg)
{
	const struct part *p = arg;

	if (is_lost(err)) {
		p->op->space[p->target].lost = der_from_errno(err);
		err                          = 0;
	} else if (err == 0) {
		uint64_t(*b)[PS_TIERS] = p->op->bytes[p->target];

		b[0][0] = space->scm_total_bytes;
		b[0][1] = space->data_total_bytes;
		b[1][0] = space->scm_free_bytes;
		b[1][1] = space->data_free_bytes;
		p->op->space[p->target].device_unavailable = space->device_unavailable;
	}
	part_done(err, arg);
}

/* ---- shards that are here ---- */

/* Shards remember which creation made them: its request may come again when this engine has ended in between. */
static uint32_t
maker_of(const Eng__ShardReq *m)
{
	return (uint32_t)m->begun_ms;
}

struct search {
	const struct uuid *pool;
	uint32_t           maker;
	bool               found;
	bool               of_another; /* maker */
};

static void
match_shard(const struct store_shard_info *i, void *arg)
{
	struct search *s = arg;

	if (strcmp(i->pool.s, s->pool->s) != 0)
		return;
	s->found = true;
	s->of_another |= i->maker != s->maker;
}

static struct search
find_shards(struct engine *e, const struct uuid *pool, const Eng__ShardReq *m)
{
	struct search s = {.pool = pool, .maker = maker_of(m)};

	store_shards(e->store, match_shard, &s);
	return s;
}

bool
eng_has_shards(struct engine *e, const struct uuid *pool)
{
	struct search s = {.pool = pool};

	store_shards(e->store, match_shard, &s);
	return s.found;
}

/* ---- what is asked of each target ---- */

/* Starts the work of one target; a negative errno when it cannot be started. */
typedef int (*part_fn)(struct shard_op *op, unsigned target, struct part *p);

/* Each target's part in whole pages, so that a pool is never smaller than it was asked for. */
static uint64_t
part_bytes(const struct shard_op *op, unsigned tier)
{
	unsigned n = op->e->opts.targets;

	return (op->msg->tier_bytes[tier] / n + PAGE - 1) / PAGE * PAGE;
}

static int
create_part(struct shard_op *op, unsigned target, struct part *p)
{
	return store_shard_create(op->e->store, &op->pool, target, part_bytes(op, 0),
				  part_bytes(op, 1), maker_of(op->msg), part_done, p);
}

static int
destroy_part(struct shard_op *op, unsigned target, struct part *p)
{
	return store_shard_destroy(op->e->store, &op->pool, target, part_done, p);
}

static int
query_part(struct shard_op *op, unsigned target, struct part *p)
{
	return store_shard_space(op->e->store, &op->pool, target, space_known, p);
}

/* A request names one container at a time. */
static int
cont_part(struct shard_op *op, unsigned target, struct part *p)
{
	struct store_at at = {.pool = op->pool, .target = target};

	if (op->msg->n_ids != 1 || uuid_from_text(op->msg->ids[0], &at.cont) < 0)
		return -EINVAL;
	return store_cont_destroy(op->e->store, &at, part_done, p);
}

static void
run_parts(struct shard_op *op, part_fn fn)
{
	op->waiting = 1;
	for (unsigned t = 0; t < op->e->opts.targets; t++) {
		struct part *p = malloc(sizeof(*p));
		int          r = -ENOMEM;

		if (p != NULL) {
			*p = (struct part){.op = op, .target = t};
			r  = fn(op, t, p);
		}
		op->waiting += r == 0;
		if (r == 0)
			continue;
		free(p);
		if (op->status == 0)
			op->status = der_from_errno(r);
	}
	part_ended(op);
}

static void
undo_create(struct shard_op *op)
{
	op->undoing = true;
	run_parts(op, destroy_part);
}

/* ---- requests ---- */

static void
create(struct shard_op *op)
{
	op->existed = find_shards(op->e, &op->pool, op->msg).of_another;
	if (op->msg->n_tier_bytes != PS_TIERS)
		op->status = -DER_INVAL;
	if (op->status == 0) {
		run_parts(op, create_part);
		return;
	}
	reply_with_space(op);
	op_free(op);
}

static void
replica_left(void *arg)
{
	struct shard_op *op = arg;

	eng_shard_reply(op->req, 0);
	op_free(op);
}

static void
query(struct shard_op *op)
{
	unsigned n = op->e->opts.targets;

	op->space = calloc(n, sizeof(*op->space));
	op->bytes = calloc(n, sizeof(*op->bytes));
	for (unsigned t = 0; t < n && op->space != NULL && op->bytes != NULL; t++) {
		eng__target_space__init(&op->space[t]);
		op->space[t].total   = op->bytes[t][0];
		op->space[t].n_total = PS_TIERS;
		op->space[t].free    = op->bytes[t][1];
		op->space[t].n_free  = PS_TIERS;
	}
	if (op->space != NULL && op->bytes != NULL) {
		run_parts(op, query_part);
		return;
	}
	eng_shard_reply(op->req, -DER_NOMEM);
	op_free(op);
}

/*
 * An empty replica, to be added by the leader. A leader whose engine was away may not know yet that the pool is destroyed: replicas
 * are only where shards are, and go after them.
 */
static int32_t
join(const struct shard_op *op)
{
	struct fault f = FAULT_INIT;
	int          r;

	if (!find_shards(op->e, &op->pool, op->msg).found)
		return -DER_NONEXIST;
	if (eng_replica_find(op->e, op->pool.s) != NULL)
		return -DER_EXIST;
	r = eng_replica_open(op->e, op->pool.s, NULL, &f);
	if (r < 0)
		eng_log(mgmt, ERROR, "pool %s: no replica of its service can start here: %s",
			op->pool.s, f.description);
	return der_from_errno(r);
}

/* ---- what counts ---- */

static struct eng_pool_mark *
find_mark(struct engine *e, const struct uuid *pool)
{
	struct eng_pool_mark new = {.pool = *pool};

	vec_foreach (&e->pools->marks, m)
		if (str_eq(m->pool.s, pool->s))
			return m;
	if (e->pools->marks.n == MARKS_MAX)
		vec_remove(&e->pools->marks, 0);
	return vec_push(&e->pools->marks, new) == 0 ? &e->pools->marks.v[e->pools->marks.n - 1]
						    : NULL;
}

/* Not what another creation made, or a later request wants, too: an extension takes shards that are there. */
static bool
may_undo(struct engine *e, const struct eng_pool_mark *mark, const Eng__ShardReq *m)
{
	return mark->made_ms <= m->begun_ms && !find_shards(e, &mark->pool, m).of_another;
}

/* 0: do it; 1: nothing is to be done; else the answer. */
static int32_t
judge(struct engine *e, const struct uuid *pool, const Eng__ShardReq *m)
{
	bool makes = m->op == ENG__SHARD_OP__SHARD_CREATE || m->op == ENG__SHARD_OP__SERVICE_JOIN ||
		     m->op == ENG__SHARD_OP__SERVICE_FOUND;
	struct eng_pool_mark *mark;

	if (!makes && m->op != ENG__SHARD_OP__SHARD_DESTROY)
		return 0;
	mark = find_mark(e, pool);
	if (mark == NULL)
		return -DER_NOMEM;
	if (makes && (m->begun_ms < mark->destroyed_ms || m->begun_ms < mark->made_ms))
		return -DER_AGAIN;
	if (makes) {
		mark->made_ms = m->begun_ms;
		return 0;
	}
	if (m->undo && !may_undo(e, mark, m))
		return 1;
	mark->destroyed_ms = MAX(mark->destroyed_ms, m->begun_ms + m->undo);
	return 0;
}

static void
serve_op(struct shard_op *op)
{
	int32_t judgement = judge(op->e, &op->pool, op->msg);

	if (judgement != 0) {
		eng_log(mgmt, INFO, "pool %s: a request that is out of date does nothing",
			op->pool.s);
		eng_shard_reply(op->req, MIN(judgement, 0));
		op_free(op);
		return;
	}
	switch (op->msg->op) {
	case ENG__SHARD_OP__SHARD_CREATE:
		eng_handles_forget(op->e, op->pool.s); /* a loss may have been recorded */
		create(op);
		return;
	case ENG__SHARD_OP__SHARD_DESTROY:
		run_parts(op, destroy_part);
		return;
	case ENG__SHARD_OP__SHARD_QUERY:
		query(op);
		return;
	case ENG__SHARD_OP__SHARD_CONT_DESTROY:
		eng_handles_forget(op->e, op->pool.s); /* before: nobody writes to it again */
		run_parts(op, cont_part);
		return;
	case ENG__SHARD_OP__SERVICE_JOIN:
		eng_shard_reply(op->req, join(op));
		break;
	case ENG__SHARD_OP__SERVICE_FOUND:
		eng_found_service(op->e, op->req, op->msg);
		break;
	case ENG__SHARD_OP__SERVICE_LEAVE:
		eng_replica_destroy(op->e, op->pool.s, replica_left, op);
		return;
	case ENG__SHARD_OP__SHARD_REVOKE:
		eng_handles_forget(op->e, op->pool.s);
		eng_shard_reply(op->req, 0);
		break;
	default:
		eng_shard_reply(op->req, -DER_NOSYS);
		break;
	}
	op_free(op);
}

static void
shard_request(struct fab_request *req, const void *data, size_t len, void *arg)
{
	struct engine   *e       = arg;
	int32_t          refusal = eng_check_asker(e, req);
	Eng__ShardReq   *msg     = refusal == 0 ? eng__shard_req__unpack(NULL, len, data) : NULL;
	struct shard_op *op      = msg != NULL ? calloc(1, sizeof(*op)) : NULL;

	if (op != NULL && uuid_from_text(msg->pool, &op->pool) == 0 &&
	    e->state >= ENG_STATE_SERVING && e->state < ENG_STATE_STOPPING) {
		op->e   = e;
		op->req = req;
		op->msg = msg;
		serve_op(op);
		return;
	}
	if (refusal == 0)
		refusal = e->state < ENG_STATE_SERVING ? -DER_AGAIN : -DER_INVAL;
	eng_shard_reply(req, refusal);
	if (msg != NULL)
		eng__shard_req__free_unpacked(msg, NULL);
	free(op);
}

int
eng_shards_serve(struct engine *e)
{
	return fab_node_serve(e->fabric, ENG_OP_SHARD, FAB_SERVE_ANY_VERSION, shard_request, e);
}
