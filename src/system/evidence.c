/*
 * The votes are counted once for all members, because a host that is cut off holds every other
 * rank dead. is_dead() holds the rules.
 */
#include "system/evidence.h"

#include <string.h>

#include "common/sorted.h"
#include "system/membership.h"

#define NOT_RUNNING (SYS_MEMBER_STOPPED | SYS_MEMBER_ERRORED)

enum role {
	ROLE_NONE, /* the host has no engine that could vote */
	ROLE_UNKNOWN,
	ROLE_LEGACY,
	ROLE_VOTER,
	_ROLE_MAX
};

/* What the reported rank's own host says. */
enum presence { PRESENCE_UNTOLD, PRESENCE_STOPPED, PRESENCE_SILENT, PRESENCE_ANSWERS };

struct votes {
	bool   held_dead; /* by any engine */
	bool   by_own_host;
	size_t hosts;
	size_t undisputed; /* hosts whose voting engine nobody holds dead */
};

struct sys_evidence {
	struct sys_members          ms;
	const struct sys_host_view *hosts;
	size_t                      n_hosts;
	enum role                  *roles; /* by host */
	size_t                      n_with_role[_ROLE_MAX];
	struct votes               *votes; /* by member */
};

bool
sys_member_may_vote(const struct sys_member *m)
{
	return (m->state & (SYS_MEMBERS_EXCLUDED | NOT_RUNNING | SYS_MEMBER_STOPPING)) == 0;
}

/* ---- lookups ---- */

/* NULL: no member. */
static struct votes *
votes_of(const struct sys_evidence *e, uint32_t rank)
{
	size_t at = sorted_position(i, e->ms.n, e->ms.v[i]->rank < rank);

	return at < e->ms.n && e->ms.v[at]->rank == rank ? &e->votes[at] : NULL;
}

static int
compare_addr(const void *addr, const void *host)
{
	return strcmp(addr, ((const struct sys_host_view *)host)->addr);
}

static const struct sys_host_view *
host_of(const struct sys_evidence *e, const struct sys_member *m)
{
	if (m == NULL || e->n_hosts == 0)
		return NULL;
	return bsearch(m->addr, e->hosts, e->n_hosts, sizeof(*e->hosts), compare_addr);
}

static bool
may_vote(const struct sys_evidence *e, const struct sys_host_view *w,
	 const struct sys_engine_view *t)
{
	const struct sys_member *m = sys_members_by_rank(&e->ms, t->rank);

	return m != NULL && sys_member_may_vote(m) && strcmp(m->addr, w->addr) == 0;
}

static bool
has_vote(const struct sys_evidence *e, const struct sys_host_view *w,
	 const struct sys_engine_view *t)
{
	return t->answered && may_vote(e, w, t);
}

/* ---- counting ---- */

static enum role
role_of(const struct sys_evidence *e, const struct sys_host_view *w)
{
	enum role role = ROLE_NONE;

	if (w->state == SYS_REPLY_PENDING || w->state == SYS_REPLY_SILENT)
		return ROLE_UNKNOWN;
	if (w->state == SYS_REPLY_LEGACY)
		return ROLE_LEGACY;
	vec_foreach (&w->engines, t) {
		if (has_vote(e, w, t))
			return ROLE_VOTER;
		if (may_vote(e, w, t))
			role = ROLE_UNKNOWN;
	}
	return role;
}

static void
assign_roles(struct sys_evidence *e)
{
	for (size_t i = 0; i < e->ms.n; i++) {
		const struct sys_host_view *w = host_of(e, e->ms.v[i]);

		if (w != NULL && sys_member_may_vote(e->ms.v[i]))
			e->roles[w - e->hosts] = role_of(e, w);
	}
	for (size_t i = 0; i < e->n_hosts; i++)
		e->n_with_role[e->roles[i]]++;
}

typedef void (*death_fn)(struct sys_evidence *e, const struct sys_host_view *w,
			 const struct sys_engine_view *t, uint32_t rank);

/* Calls fn for each member that a voting engine holds dead. */
static void
each_death(struct sys_evidence *e, death_fn fn)
{
	for (const struct sys_host_view *w = e->hosts; w < e->hosts + e->n_hosts; w++) {
		vec_foreach (&w->engines, t) {
			if (!has_vote(e, w, t))
				continue;
			rank_set_foreach(&t->dead, rank)
			{
				if (rank != t->rank && votes_of(e, (uint32_t)rank) != NULL)
					fn(e, w, t, (uint32_t)rank);
			}
		}
	}
}

static void
mark_held_dead(struct sys_evidence *e, const struct sys_host_view *w,
	       const struct sys_engine_view *t, uint32_t rank)
{
	votes_of(e, rank)->held_dead = true;
}

/* The first engine of a host casts the vote for all of them. */
static void
cast_vote(struct sys_evidence *e, const struct sys_host_view *w, const struct sys_engine_view *t,
	  uint32_t rank)
{
	struct votes *v          = votes_of(e, rank);
	bool          undisputed = false;

	vec_foreach (&w->engines, other) {
		if (other->rank == rank || !has_vote(e, w, other))
			continue;
		if (other < t || !rank_set_has(&other->dead, rank))
			return;
		undisputed = undisputed || !votes_of(e, other->rank)->held_dead;
	}
	v->hosts++;
	v->undisputed += undisputed;
	v->by_own_host = v->by_own_host || host_of(e, sys_members_by_rank(&e->ms, rank)) == w;
}

int
sys_evidence_new(const struct sys_members *ms, const struct sys_host_view *hosts, size_t n,
		 struct sys_evidence **ret)
{
	struct sys_evidence *e = calloc(1, sizeof(*e));

	if (e == NULL)
		return -ENOMEM;
	*e = (struct sys_evidence){.ms      = *ms,
				   .hosts   = hosts,
				   .n_hosts = n,
				   .roles   = calloc(n + 1, sizeof(*e->roles)),
				   .votes   = calloc(ms->n + 1, sizeof(*e->votes))};
	if (e->roles == NULL || e->votes == NULL) {
		sys_evidence_free(e);
		return -ENOMEM;
	}
	assign_roles(e);
	each_death(e, mark_held_dead);
	each_death(e, cast_vote);
	*ret = e;
	return 0;
}

struct sys_evidence *
sys_evidence_free(struct sys_evidence *e)
{
	if (e != NULL) {
		free(e->roles);
		free(e->votes);
		free(e);
	}
	return NULL;
}

void
sys_host_view_fini(struct sys_host_view *w)
{
	vec_foreach (&w->engines, t) {
		rank_set_fini(&t->dead);
		vec_fini(&t->partial_updates);
	}
	vec_fini(&w->engines);
}

/* ---- judging ---- */

static enum presence
presence_of(const struct sys_member *m, const struct sys_host_view *home)
{
	enum sys_host_reply state = home != NULL ? home->state : SYS_REPLY_PENDING;

	if (state == SYS_REPLY_ANSWERED) {
		vec_foreach (&home->engines, t)
			if (t->rank == m->rank)
				return t->answered ? PRESENCE_ANSWERS : PRESENCE_SILENT;
		return PRESENCE_STOPPED;
	}
	if ((m->state & NOT_RUNNING) != 0)
		return PRESENCE_STOPPED;
	return state == SYS_REPLY_SILENT || state == SYS_REPLY_NO_SERVER ? PRESENCE_SILENT
									 : PRESENCE_UNTOLD;
}

static struct sys_tally
count_hosts(const struct sys_evidence *e, const struct sys_death_report *a,
	    const struct sys_host_view *home, enum presence presence)
{
	const struct votes *v      = votes_of(e, a->rank);
	enum role           role   = home != NULL ? e->roles[home - e->hosts] : ROLE_NONE;
	size_t              legacy = e->n_with_role[ROLE_LEGACY] - (role == ROLE_LEGACY);
	struct sys_tally    r      = {.dead_votes = v->hosts + MIN(a->legacy_reports, legacy),
				      .unknown    = e->n_with_role[ROLE_UNKNOWN]};

	r.alive_votes = e->n_with_role[ROLE_VOTER] + legacy - r.dead_votes;
	/* An engine that answers votes "alive", whatever the other engines of its host say. */
	if (presence == PRESENCE_ANSWERS && (v->by_own_host || role != ROLE_VOTER))
		r.alive_votes++;
	if (role == ROLE_UNKNOWN && presence != PRESENCE_UNTOLD)
		r.unknown--;
	return r;
}

static bool
is_dead(const struct sys_tally *r, const struct votes *v, enum presence presence, bool overdue)
{
	if (presence == PRESENCE_STOPPED)
		return v->held_dead || r->dead_votes > 0;
	if (r->dead_votes > r->alive_votes + r->unknown)
		return true;
	/*
	 * In a large system a death takes seconds to reach the majority, and upstream's engine never
	 * reports a rank that it has not heard from since its own start. So a few hosts suffice for a
	 * rank that is silent on both networks, unless they or the leader may be the ones cut off.
	 * See DEFECT_UNHEARD_RANKS.
	 */
	return presence == PRESENCE_SILENT && v->undisputed >= (overdue ? 1 : 2) &&
	       r->dead_votes + r->alive_votes > r->unknown;
}

struct sys_tally
sys_evidence_judge(const struct sys_evidence *e, const struct sys_death_report *a)
{
	const struct sys_member    *m    = sys_members_by_rank(&e->ms, a->rank);
	const struct sys_host_view *home = host_of(e, m);
	const struct votes         *v    = votes_of(e, a->rank);
	enum presence               presence;
	struct sys_tally            r;

	if (m == NULL || sys_event_rank_dead(&e->ms, a->rank, a->incarnation) != SYS_EVENT_APPLY)
		return (struct sys_tally){.finding = SYS_FINDING_OBSOLETE};
	presence = presence_of(m, home);
	r        = count_hosts(e, a, home, presence);
	if (is_dead(&r, v, presence, a->overdue))
		r.finding = SYS_FINDING_DEAD;
	else if (!v->held_dead && r.dead_votes == 0 && r.unknown == 0)
		r.finding = SYS_FINDING_WITHDRAWN;
	else
		r.finding = SYS_FINDING_UNCONFIRMED;
	return r;
}
