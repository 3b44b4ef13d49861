/*
 * Observes the recent writes that a stop or a movement of data could damage, and gives the writers
 * time to pause. health/fault_gate.h says which writes matter for which engines.
 */
#include "common/rank_table.h"
#include "server/absence/machine_private.h"

#define CEASE_MS       30000 /* for the writers to pause, and the engines to commit */
#define AGGREGATION_MS 60000 /* an idle engine takes about 50 s */
#define SILENCE_MS     10000
#define LULL_MS        5000 /* under steady writes, nothing is uncommitted just after each batch */

static int
record_updates(struct avail_pool *p, struct avail_updates seen, uint64_t now_ms)
{
	size_t at = rank_table_position(&p->updates, seen.rank);

	if (at == p->updates.n || p->updates.v[at].rank != seen.rank) {
		if (vec_push(&p->updates, seen) < 0)
			return -ENOMEM;
		memmove(&p->updates.v[at + 1], &p->updates.v[at],
			(p->updates.n - at - 1) * sizeof(seen));
	} else if (p->updates.v[at].count == seen.count) {
		return 0;
	} else {
		p->risen_ms = now_ms;
	}
	p->updates.v[at] = seen;
	p->updated_ms    = now_ms;
	return 0;
}

int
avail_record_writes(struct avail *a, const struct sys_engine_view *engine, uint64_t now_ms)
{
	int r = engine->has_writes ? rank_set_add(&a->hosts.measured, engine->rank) : 0;

	if (r == 0 && engine->uncommitted > 0)
		r = rank_set_add(&a->hosts.uncommitted, engine->rank);
	vec_foreach (&engine->partial_updates, updates) {
		struct avail_pool *p = avail_find_pool(a, &updates->pool);

		if (r == 0 && p != NULL && updates->count > 0)
			r = record_updates(p, (struct avail_updates){engine->rank, updates->count},
					   now_ms);
	}
	return r;
}

static void
add_ranks(struct strbuf *why, const char *before, const struct rank_set *ranks, const char *after)
{
	_cleanup_(freep) char *text = rank_set_text(ranks);

	strbuf_addf(why, "%s%s%s", before, text != NULL ? text : "?", after);
}

/* What the reservation would risk if there were writes of every kind. */
static struct health_gate
ask_gate(struct avail_step *s, const struct avail_item *x, const struct rank_set *pool_ranks)
{
	bool moves = x->msg->degrade || reservation_is_drain(x->msg);
	AVAIL_RANKS(running);

	avail_intersect(s, &x->ranks, &s->joined, &running);
	return health_gate_decide(
	    (struct health_gate_input){.work      = moves ? HEALTH_WORK_MOVE : HEALTH_WORK_RESTART,
				       .is_forced = x->msg->force,
				       .rank_faults         = avail_faults_of(s, &running),
				       .pool_faults         = avail_faults_of(s, pool_ranks),
				       .has_uncommitted     = true,
				       .has_partial_updates = true});
}

/* The writes that matter for a reservation. */
struct exposure {
	const struct avail_pool *written; /* the pool with the latest partial updates */
	bool                     needs_commits;
	enum avail_writes        outcome; /* if they do not cease */
};

/* Adds the ranks whose metrics show those writes to *sources. */
static struct exposure
find_exposure(struct avail_step *s, const struct avail_item *x, struct rank_set *sources)
{
	struct exposure e = {0};

	vec_foreach (&s->a->pools, p) {
		struct health_gate gate;
		AVAIL_RANKS(ranks);

		if (p->known && (p->map.single_copy || !avail_overlap(&x->ranks, &p->map.used)))
			continue;
		avail_intersect(s, p->known ? &p->map.used : &s->joined, &s->joined, &ranks);
		gate = ask_gate(s, x, &ranks);
		if (gate.verdict == HEALTH_GATE_GO)
			continue;
		e.outcome =
		    gate.verdict == HEALTH_GATE_WARN ? AVAIL_WRITES_FORCED : AVAIL_WRITES_AT_RISK;
		e.needs_commits |= (gate.faults & ENGINE_FAULT_STALE_READS) != 0;
		avail_intersect(s, &x->ranks, &ranks, sources);
		if (gate.faults == ENGINE_FAULT_STALE_READS)
			continue;
		if (p->known)
			avail_check(s, rank_set_merge(sources, &ranks));
		if (p->updates.n > 0 && s->in->now_ms - p->updated_ms < AGGREGATION_MS &&
		    (e.written == NULL || p->updated_ms > e.written->updated_ms))
			e.written = p;
	}
	return e;
}

/* One poll can fall between two bursts of writes, so the polls must span a lull. */
static bool
has_watched_a_lull(const struct avail_step *s, const struct avail_item *x)
{
	if (x->progress->sampled_ms == 0)
		x->progress->sampled_ms = s->a->hosts.ended_ms;
	return s->a->hosts.ended_ms - x->progress->sampled_ms >= LULL_MS;
}

enum avail_writes
avail_judge_writes(struct avail_step *s, const struct avail_item *x, struct strbuf *why)
{
	const struct avail_hosts *h     = &s->a->hosts;
	uint64_t                  since = x->progress->since_ms, now = s->in->now_ms;
	bool                      drains = reservation_is_drain(x->msg), uncommitted;
	struct exposure           e;
	AVAIL_RANKS(unchecked);

	if (!avail_overlap(&x->ranks, &s->joined))
		return AVAIL_WRITES_SAFE;
	if (!h->has_writes || !avail_hosts_are_current(s->a))
		return AVAIL_WRITES_WAIT;
	e = find_exposure(s, x, &unchecked);
	avail_subtract(s, &unchecked, &h->measured);
	if (avail_overlap(&x->ranks, &h->uncommitted))
		x->progress->uncommitted_ms = now;
	uncommitted = e.needs_commits && x->progress->uncommitted_ms != 0 &&
		      now - x->progress->uncommitted_ms < LULL_MS;
	if (e.needs_commits && !has_watched_a_lull(s, x))
		return AVAIL_WRITES_WAIT;
	if (e.written != NULL && e.written->updated_ms <= since + CEASE_MS + SILENCE_MS)
		return AVAIL_WRITES_WAIT;
	if (e.written != NULL) {
		strbuf_addf(
		    why,
		    "clients keep updating parts of erasure-coded stripes in pool %s, which "
		    "uncorrected engines can damage in a %s (" CMD_NAME(
			"daos container check") " finds that); the remedy is a pause in "
						"those writes, from %d s before until the ranks "
						"are %s",
		    e.written->stored->name,
		    drains ? "drain" : "restart, with or without --degrade", AGGREGATION_MS / 1000,
		    drains ? "drained, and again for their return" : "back");
		return e.outcome;
	}
	if ((uncommitted && now - since < CEASE_MS) ||
	    (!rank_set_empty(&unchecked) && now - since < SILENCE_MS))
		return AVAIL_WRITES_WAIT;
	if (uncommitted) {
		add_ranks(why, "ranks ", &x->ranks,
			  " keep having uncommitted writes, and reads after a restart could miss "
			  "them; the remedy is a pause in the writes, --degrade, or "
			  "DAOS_DTX_BATCHED_ULT_MAX=0 for the engines");
		return e.outcome;
	}
	if (!rank_set_empty(&unchecked))
		add_ranks(why, "the recent writes of ranks ", &unchecked, " could not be checked");
	return AVAIL_WRITES_SAFE;
}

/* ---- while data moves ---- */

/* The leader's request is still to come, so the risk can be stored before the engine acts. */
static bool
is_about_to_move(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p)
{
	AVAIL_RANKS(lacking);

	if (x->state == AVAIL_STATE(DRAINING_POOLS))
		return avail_overlap(&x->ranks, &p->map.used);
	avail_lacking_ranks(s, x, p, &lacking);
	return !rank_set_empty(&lacking);
}

/* Such work cannot be refused any more, and a return never is. */
static bool
moves_data_at_risk(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p)
{
	struct health_gate_input in = {
	    .work = HEALTH_WORK_MOVE, .is_forced = true, .has_partial_updates = true};
	AVAIL_RANKS(ranks);
	AVAIL_RANKS(running);

	if (!p->known || !avail_moves_data(x->state))
		return false;
	if (!p->map.busy && (p->map.single_copy || !is_about_to_move(s, x, p)))
		return false;
	avail_own_ranks(s, x, p, &ranks);
	if (rank_set_empty(&ranks))
		return false;
	avail_intersect(s, &ranks, &s->a->hosts.running, &running);
	avail_intersect(s, &p->map.used, &s->a->hosts.running, &running);
	in.pool_faults = avail_faults_of(s, &running);
	return health_gate_decide(in).verdict == HEALTH_GATE_WARN;
}

bool
avail_watch_writes(struct avail_step *s)
{
	bool is_needed = false;

	vec_foreach (&s->items, x)
		vec_foreach (&s->a->pools, p) {
			if (!moves_data_at_risk(s, x, p))
				continue;
			is_needed = true;
			if (p->risen_ms == 0 || s->in->now_ms - p->risen_ms >= AGGREGATION_MS ||
			    p->reported_ms >= x->progress->since_ms)
				continue;
			p->reported_ms = s->in->now_ms;
			avail_check(s, vec_push(&s->out->at_risk, p->uuid));
		}
	return is_needed;
}

/* ---- dmg system stop ---- */

static void
add_risk(struct strbuf *out, const struct rank_set *ranks, const char *risk)
{
	_cleanup_(freep) char *text = rank_set_text(ranks);

	if (!rank_set_empty(ranks) && text != NULL)
		strbuf_addf(out, "%s %s had %s; ", rank_set_count(ranks) == 1 ? "rank" : "ranks",
			    text, risk);
}

char *
avail_stop_warning(const struct sys_host_view *hosts, size_t n, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set uncommitted = RANK_SET_INIT,
						 partial     = RANK_SET_INIT;
	_cleanup_(strbuf_fini) struct strbuf out             = STRBUF_INIT;
	int                                  r               = 0;

	for (size_t i = 0; i < n; i++)
		vec_foreach (&hosts[i].engines, t) {
			struct health_gate gate = health_gate_decide((struct health_gate_input){
			    .work                = HEALTH_WORK_RESTART,
			    .is_forced           = true,
			    .rank_faults         = ENGINE_FAULTS_ALL & ~t->absent_faults,
			    .has_uncommitted     = t->uncommitted > 0,
			    .has_partial_updates = t->partial_updates.n > 0});

			if (!rank_set_has(ranks, t->rank))
				continue;
			if (r == 0 && (gate.faults & ENGINE_FAULT_STALE_READS) != 0)
				r = rank_set_add(&uncommitted, t->rank);
			if (r == 0 && (gate.faults & ENGINE_FAULT_WRONG_PARITY) != 0)
				r = rank_set_add(&partial, t->rank);
		}
	add_risk(&out, &uncommitted,
		 "uncommitted writes, so reads may return older values after the next start");
	add_risk(&out, &partial,
		 "partial erasure-coded updates, and the parity of the latest may stay wrong");
	if (r < 0 || out.len == 0 || strbuf_error(&out) != 0)
		return NULL;
	return str_format("%ssee docs/uncorrected-engines.md", strbuf_str(&out));
}
