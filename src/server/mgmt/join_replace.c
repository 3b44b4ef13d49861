/* Asks all pools about the rank. If one is silent, the hosts are polled for the right advice. */
#include "server/mgmt/join_replace.h"

#include <assert.h>
#include <stdio.h>

#include "common/advice.h"
#include "common/ranks.h"
#include "server/group/group.h"
#include "server/mgmt/silent_pool.h"
#include "server/pools/pools.h"
#include "system/reservation.h"

/* For the leader's own engine to start, or the leadership to move to a replica that has one. */
#define ENGINE_WAIT_MS (2 * 60 * 1000ULL)

struct replacement {
	struct srv_op               op;
	struct srv_mgmt            *s;
	struct srv_replacement_opts o;
	struct uuid                 silent_pool;
	bool                        needs_relay; /* this host has no engine to ask the pools */
};

/* ---- the refusals ---- */

static int
refuse_used_rank(struct replacement *x, const struct srv_found_ranks *found)
{
	struct strbuf names = STRBUF_INIT;
	struct fault *f     = &x->op.fault;
	char          rank[16];

	vec_foreach (&found->list, p)
		strbuf_addf(&names, "%s%s", names.len > 0 ? "," : "", p->pool);
	fault_set(f, FAULT_SERVER_JOIN_REPLACE_ENABLED_POOL_RANK,
		  "rank %u is enabled on %s %s and cannot be replaced until excluded on all pools",
		  found->list.v[0].ranks[0], found->list.n == 1 ? "pool" : "pools",
		  strbuf_str(&names));
	strbuf_fini(&names);
	(void)snprintf(rank, sizeof(rank), "%u", found->list.v[0].ranks[0]);
	fault_advise(f, ADVICE(MOUNT_STORAGE, .hosts = x->o.addr),
		     "check that the rank's storage is mounted");
	fault_advise(
	    f, ADVICE(EXCLUDE_RANKS, .ranks = rank),
	    "only if it is lost for good, follow \"Replace a rank\" in docs/repair.md, "
	    "where " CMD_NAME("dmg system exclude") " first excludes the rank from its pools");
	return -EPERM;
}

/*
 * Upstream's pool service would keep counting on a replica that the new storage does not have. Only
 * the pool's eviction of the dead rank takes it out of the service; an exclusion by command does not.
 * See DEFECT_EMPTIED_REPLICA.
 */
static int
check_no_service(const struct replacement *x, struct fault *f)
{
	const struct sys_db *db = x->op.db;
	struct sys_pools     pools;

	if (db == NULL || rank_key_extract(&x->o.req->base, &(struct rank_key){0}) != -ENOENT)
		return 0;
	pools = sys_db_pools(db);
	for (size_t i = 0; i < pools.n; i++) {
		const struct sys_pool *p = pools.v[i];

		if (p->state == SYS_POOL_READY &&
		    rank_is_among(x->o.rank, p->replicas, p->n_replicas))
			return fault_plain(
			    f, -EPERM,
			    "rank %u is still a service replica of pool %s and cannot be replaced "
			    "until the pool has dropped it, which needs exclude in "
			    "self_heal. " MARK_FIX "Repeat the format when " CMD_NAME(
				"dmg pool list -v") " no longer names the rank",
			    x->o.rank, str_empty(p->label) ? p->uuid.s : p->label);
	}
	return 0;
}

/* The other ranks that a reservation keeps down. */
static int
find_reserved_ranks(const struct replacement *x, struct rank_set *ret)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	struct sys_members                                       members;
	int                                                      r;

	if (x->op.db == NULL)
		return 0;
	r = sys_reservations_read(x->op.db, &table);
	if (r < 0)
		return r;
	members = sys_db_members(x->op.db);
	for (size_t i = 0; i < members.n; i++) {
		const struct sys_member *m = members.v[i];

		if (m->rank == x->o.rank || m->state != SYS_MEMBER_STOPPED)
			continue;
		vec_foreach (&table.list, reserved) {
			if (!rank_set_has(&reserved->ranks, m->rank))
				continue;
			r = rank_set_add(ret, m->rank);
			if (r < 0)
				return r;
		}
	}
	return 0;
}

/* The leader asks the pools through an engine of its own, and there is no replica to take over. */
static bool
has_nobody_to_ask(const struct replacement *x)
{
	const struct srv_net *net = &x->s->host->net;

	return net->replicas.n == 1 && har_harness_count(x->s->harness) == 1 &&
	       str_eq(x->o.addr, net->control_addr);
}

/* Its server repeats the join. The wait is limited, because a format cannot change an engine that joins. */
static int
wait_for_engine(struct replacement *x)
{
	struct srv_joins *joins = &x->s->joins;
	uint64_t          now   = loop_now_ms(x->s->loop);
	struct fault     *f     = &x->op.fault;

	if (joins->wait_end_ms == 0 || now > joins->wait_end_ms + ENGINE_WAIT_MS)
		joins->wait_end_ms = now + ENGINE_WAIT_MS;
	if (now < joins->wait_end_ms) {
		(void)fault_set(f, FAULT_SERVER_DATA_PLANE_NOT_STARTED, SRV_TEXT_NO_ENGINE_TO_ASK);
		if (str_eq(x->o.addr, x->s->host->net.control_addr))
			srv_leader_needs_other_engine(x->s->group);
		return -EIO;
	}
	joins->wait_end_ms = 0;
	(void)fault_plain(f, -EIO, "rank %u cannot be replaced: " SRV_TEXT_NO_ENGINE_TO_ASK,
			  x->o.rank);
	fault_advise(f, ADVICE(START_RANKS),
		     "start the engines of the replicas: " CMD(
			 "dmg system start") "; then repeat the format");
	fault_advise(
	    f, ADVICE(RENUMBER_RANKS, .hosts = x->o.addr),
	    "Only if all of them have lost their storage, give the engine a new "
	    "rank: " CMD_HARM(RENUMBER_RANKS, "dmg storage format --new-rank -l " HOST_ARG),
	    x->o.addr);
	return -EIO;
}

static int
refuse_without_poll(struct replacement *x)
{
	srv_advise_on_silent_pool(&x->op.fault, NULL, NULL, 0, x->o.rank);
	return -EIO;
}

/* Goes on to the poll, unless ranks are down on purpose: then silence is no sign that a pool is lost. */
static int
note_silence(struct replacement *x, const struct uuid *pool, const char *cause)
{
	_cleanup_(rank_set_fini) struct rank_set reserved = RANK_SET_INIT;
	_cleanup_(freep) char                   *ranks    = NULL;
	struct fault                            *f        = &x->op.fault;
	int                                      r;

	fault_plain(f, -EIO, "query on pool failed: %s", cause);
	r = find_reserved_ranks(x, &reserved);
	if (r < 0)
		return r;
	ranks = rank_set_text(&reserved);
	if (ranks == NULL)
		return -ENOMEM;
	if (!rank_set_empty(&reserved)) {
		fault_advise(f, ADVICE(START_RANKS, .ranks = ranks),
			     "ranks %s are stopped for maintenance: run " CMD(
				 "dmg system start --ranks " OPT_ARG
				 " --wait") ", then repeat the format",
			     ranks, ranks);
		return -EIO;
	}
	if (srv_db_if_leading(x->s->database) == NULL || str_empty(pool->s))
		return refuse_without_poll(x);
	x->silent_pool = *pool;
	return SRV_STEP_NEXT;
}

static int
judge_failed_search(struct replacement *x, const struct rpc_status *failed, const struct uuid *pool)
{
	char text[1200];

	(void)rpc_status_format(failed, text, sizeof(text));
	x->needs_relay = has_nobody_to_ask(x);
	if (x->needs_relay)
		return SRV_STEP_NEXT;
	if (failed->cause == RPC_CAUSE_SILENT_POOL)
		return note_silence(x, pool, text);
	if (!srv_pools_can_be_asked(x->s->pools))
		return wait_for_engine(x);
	return fault_plain(&x->op.fault, -EIO, "query on pool failed: %s", text);
}

/* ---- the steps ---- */

static int
replacement_ask_pools(void *arg)
{
	struct replacement *x = arg;
	int                 r;

	r = srv_pool_find_ranks(x->s->pools, &x->o.rank, 1, true, srv_op_time_left_ms(&x->op),
				srv_pool_step_on_ranks, x);
	return srv_op_wait(r);
}

static int
replacement_ask_pools_done(void *arg, const struct srv_outcome *outcome)
{
	struct replacement           *x     = arg;
	const struct srv_found_ranks *found = outcome->value;
	char                          text[SYS_POOL_LABEL_MAX + 64];
	int                           r;

	if (outcome->failed != NULL)
		return judge_failed_search(x, outcome->failed, &found->unasked_uuid);
	if (found->list.n > 0)
		return refuse_used_rank(x, found);
	if (found->unasked[0] != '\0') {
		(void)snprintf(text, sizeof(text), "the service of pool %s does not answer",
			       found->unasked);
		return note_silence(x, &found->unasked_uuid, text);
	}
	r = check_no_service(x, &x->op.fault);
	if (r < 0)
		return r;
	return SRV_STEP_FINISH;
}

static bool
replacement_needs_relay(const void *arg)
{
	const struct replacement *x = arg;

	return x->needs_relay;
}

static void
replacement_on_relayed(int err, const struct fault *f, void *arg)
{
	srv_op_resume(arg, &(struct srv_outcome){.err = err, .fault = f});
}

static int
replacement_relay(void *arg)
{
	struct replacement *x = arg;

	return srv_op_wait(
	    x->s->policy.confirm_unused(x->o.rank, replacement_on_relayed, x, x->s->policy.arg));
}

static int
replacement_relay_done(void *arg, const struct srv_outcome *outcome)
{
	struct replacement *x = arg;
	struct fault       *f = &x->op.fault;

	if (outcome->err == 0)
		return SRV_STEP_FINISH;
	(void)fault_plain(f, -EPERM, "rank %u cannot be replaced: %s", x->o.rank,
			  outcome->fault->set ? outcome->fault->description
					      : strerror(-outcome->err));
	fault_advise(
	    f, ADVICE(INSPECT),
	    "remove that cause, as " CMD_NAME("dmg system health") " says, and repeat the format");
	fault_advise(
	    f, ADVICE(RENUMBER_RANKS, .hosts = x->o.addr),
	    "The only replica has no other engine to change a pool. Only if that is "
	    "needed, and its storage is lost for good, give the engine a new "
	    "rank: " CMD_HARM(RENUMBER_RANKS, "dmg storage format --new-rank -l " HOST_ARG),
	    x->o.addr);
	return -EPERM;
}

struct polled_hosts {
	const struct sys_host_view *v;
	size_t                      n;
};

static void
replacement_on_hosts(const struct sys_host_view *hosts, size_t n, void *arg)
{
	srv_op_resume(arg, &(struct srv_outcome){.value = &(struct polled_hosts){hosts, n}});
}

static int
replacement_poll_hosts(void *arg)
{
	struct replacement *x = arg;

	/* The refusal is certain. The poll only chooses its advice. */
	assert(x->op.fault.set);

	if (srv_pools_poll_hosts(x->s->pools, replacement_on_hosts, x) < 0)
		return refuse_without_poll(x);
	return SRV_STEP_WAIT;
}

static int
replacement_poll_hosts_done(void *arg, const struct srv_outcome *outcome)
{
	struct replacement        *x     = arg;
	const struct polled_hosts *hosts = outcome->value;

	if (x->op.db == NULL)
		return refuse_without_poll(x);
	srv_advise_on_silent_pool(&x->op.fault, sys_db_pool(x->op.db, &x->silent_pool), hosts->v,
				  hosts->n, x->o.rank);
	return -EIO;
}

/* Admission has checked the leadership for the first step, and note_silence() for the last. */
static const struct srv_step replacement_steps[] = {
    {"ask the pools", SRV_NEEDS_NOTHING, .start = replacement_ask_pools,
     .done = replacement_ask_pools_done},
    {"ask through other hosts", SRV_NEEDS_NOTHING, .start = replacement_relay,
     .done = replacement_relay_done, .only_if = replacement_needs_relay},
    {"poll the hosts", SRV_NEEDS_NOTHING, .start = replacement_poll_hosts,
     .done = replacement_poll_hosts_done},
};

static void
replacement_finish(void *arg, struct rpc_status *failed)
{
	struct replacement *x = arg;

	/* No step fails with only a status. */
	assert(x->op.fault.set == (failed != NULL));

	x->o.cb(failed != NULL ? &x->op.fault : NULL, x->o.arg);
}

static const struct srv_op_type replacement_type = {
    .name    = "rank replacement",
    .size    = sizeof(struct replacement),
    .steps   = replacement_steps,
    .n_steps = ARRAY_SIZE(replacement_steps),
    .finish  = replacement_finish,
};

int
srv_join_check_replacement(struct srv_mgmt *s, const struct srv_replacement_opts *o)
{
	struct replacement *x = srv_op_new(s->runner, &replacement_type, srv_call_time_ms(o->call));

	if (x == NULL)
		return -ENOMEM;
	x->op.caller = o->call;
	x->s         = s;
	x->o         = *o;
	srv_op_start(&x->op);
	return 0;
}
