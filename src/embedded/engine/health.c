/*
 * Failure detection: the swim room's machine with a timer, the fabric, and events to the management
 * service. Its messages also show who has an old group map.
 */
#include <string.h>

#include "common/version.h"
#include "engine/elog.h"
#include "engine/engine_private.h"
#include "engine/opcodes.h"
#include "engine/pools.h"

/* Nobody waits for it: what matters comes as a message of its own. */
static void
message_over(int err, int32_t status, const void *data, size_t len, void *arg)
{
}

/* `sender` and its URI: where an answer goes to who is not in this rank's map, or moved. */
static void
send_messages(struct engine *e, const struct swim_output *out, uint32_t sender, const char *uri)
{
	vec_foreach (&out->messages, m) {
		const struct eng_member *to = eng_group_find(&e->group, m->to);
		char                     bytes[SWIM_MESSAGE_BYTES];
		const char *where = m->to == sender ? uri : to != NULL ? to->uri : NULL;

		if (where == NULL)
			continue;
		/* one that cannot be sent is as good as lost */
		(void)fab_call(e->fabric, where, ENG_OP_SWIM, bytes, swim_message_pack(m, bytes),
			       e->env.swim_ping_ms, message_over, NULL);
	}
}

/* An engine that is about to stop, as all others may be, accuses nobody. */
static bool
may_report(const struct engine *e)
{
	return e->state == ENG_STATE_SERVING && !e->opts.check_mode;
}

static void
report(struct engine *e, enum eng_ras_id id, enum eng_ras_type type, const char *msg,
       const struct swim_update *u)
{
	int r = may_report(e) ? eng_report_rank(e, id, type, msg, u->rank, u->incarnation) : 0;

	if (r < 0)
		eng_log(swim, ERROR, "rank %u is not reported: %s", u->rank, strerror(-r));
}

static void
give_up_calls(struct engine *e, uint32_t rank)
{
	const struct eng_member *m = eng_group_find(&e->group, rank);

	if (m != NULL)
		fab_node_peer_died(e->fabric, m->uri);
}

static void
report_changes(struct engine *e, const struct swim_output *out)
{
	vec_foreach (&out->changes, c) {
		const struct swim_update *u = &c->now;

		if (u->state == SWIM_SUSPECT) {
			eng_log(swim, INFO, "rank %u does not answer: suspected", u->rank);
		} else if (u->state == SWIM_DEAD) {
			eng_log(swim, NOTE, "rank %u is dead, incarnation %lx", u->rank,
				u->incarnation);
			eng_metrics_dead_rank(e);
			give_up_calls(e, u->rank);
			report(e, ENG_RAS_SWIM_RANK_DEAD, ENG_RAS_STATE_CHANGE,
			       "SWIM marked rank as dead.", u);
		} else {
			eng_log(swim, INFO, "rank %u is alive", u->rank);
			if (c->before == SWIM_DEAD)
				report(e, ENG_RAS_SWIM_RANK_ALIVE, ENG_RAS_INFO,
				       "SWIM marked rank as alive.", u);
		}
		/* A rank that is alive again may restore the majority that an exclusion needs. */
		if (u->state != SWIM_SUSPECT && e->pools != NULL)
			eng_pools_rank_died(e);
	}
}

static void
step(struct loop_timer *t, void *arg)
{
	struct engine     *e    = arg;
	struct swim_output out  = {0};
	uint64_t           next = swim_step(e->swim, loop_now_ms(e->loop), &out);

	loop_timer_start(t, next > loop_now_ms(e->loop) ? next - loop_now_ms(e->loop) : 0, 0);
	send_messages(e, &out, DAOS_RANK_NIL, NULL);
	report_changes(e, &out);
	swim_output_fini(&out);
}

static void
handle_message(struct fab_request *req, const void *data, size_t len, void *arg)
{
	struct engine      *e   = arg;
	struct swim_output  out = {0};
	struct swim_message m;

	if (swim_message_unpack(data, len, &m) == 0) {
		swim_receive(e->swim, loop_now_ms(e->loop), &m, &out);
		send_messages(e, &out, m.from, fab_request_from(req));
		report_changes(e, &out);
		swim_output_fini(&out);
		if (fab_request_group_version(req) < e->group.version)
			eng_group_push(e, fab_request_from(req));
	}
	(void)fab_request_reply(req, 0, NULL, 0); /* see message_over() */
}

void
eng_health_group_changed(struct engine *e)
{
	size_t              n       = e->group.members.n;
	struct swim_update *members = calloc(MAX(n, 1UL), sizeof(*members));

	for (size_t i = 0; i < n && members != NULL; i++)
		members[i] = (struct swim_update){.rank        = e->group.members.v[i].rank,
						  .incarnation = e->group.members.v[i].incarnation};
	if (e->group.rank != DAOS_RANK_NIL && !e->is_watching) {
		swim_set_self(e->swim, e->group.rank, e->incarnation);
		loop_timer_start(e->swim_timer, 0, 0);
		e->is_watching = true;
	}
	if (members == NULL || swim_set_members(e->swim, members, n) < 0)
		eng_log(swim, ERROR, "out of memory: group version %u is not watched",
			e->group.version);
	free(members);
	if (e->pools != NULL)
		eng_pools_rank_died(e); /* some may not be in the group any more */
}

int
eng_health_open(struct engine *e)
{
	const struct swim_params p = {.period_ms          = e->env.swim_period_ms,
				      .ping_timeout_ms    = e->env.swim_ping_ms,
				      .suspect_timeout_ms = e->env.swim_suspect_ms,
				      .subgroup_size      = e->env.swim_subgroup};
	int                      r = swim_new(&p, e->incarnation, &e->swim);

	if (r == 0)
		r = loop_timer_new(e->loop, step, e, &e->swim_timer);
	if (r == 0)
		r = fab_node_serve(e->fabric, ENG_OP_SWIM, FAB_SERVE_MEMBERS, handle_message, e);
	return r;
}

void
eng_health_close(struct engine *e)
{
	loop_timer_free(e->swim_timer);
	e->swim = swim_free(e->swim);
}
