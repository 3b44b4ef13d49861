/*
 * Whether a replica without a usable database starts a new generation.
 */
#include "server/db/begin.h"

/* So often a replica that is no longer configured may be silent until it counts as gone. */
#define GONE_ROUNDS 5
/* So often the replicas of a system that was just formatted may be unable to tell: one whose storage is broken never can. */
#define FRESH_ROUNDS 150

/* Whether a majority of the replicas may have a database that this one knows nothing of. */
static bool
majority_is_unknown(const struct srv_begin_view *v)
{
	return v->n_away + v->n_starting > v->n_blank;
}

/* Only `ms recover` shrinks a group. A group of one may have moved to this address. */
static enum srv_begin_verdict
decide_for_unlisted_group(const struct srv_begin_view *v)
{
	if (v->n_away + v->n_starting > 0 && v->rounds < GONE_ROUNDS)
		return SRV_BEGIN_ASK;
	return v->n_voters == 1 && v->n_starting == 0 ? SRV_BEGIN_ANEW : SRV_BEGIN_REFUSE;
}

enum srv_begin_verdict
srv_begin_decide(const struct srv_begin_view *v)
{
	/* A clone: neither its address nor its configuration ties it to a group that runs. */
	if (v->found == SYS_DB_UNLISTED && !v->is_in_group && !v->has_successor && v->n_running > 0)
		return SRV_BEGIN_REFUSE;
	if (v->found == SYS_DB_GROUP || v->n_running > 0)
		return SRV_BEGIN_AS_IT_IS;
	if (v->found == SYS_DB_UNLISTED)
		return decide_for_unlisted_group(v);
	if (!v->is_bootstrap)
		return SRV_BEGIN_AS_IT_IS;
	if (v->is_replacement || v->n_members > 0)
		return SRV_BEGIN_ASK;
	if (v->n_starting > 0 && !(v->is_fresh && v->rounds >= FRESH_ROUNDS))
		return SRV_BEGIN_ASK;
	/* There has been a system. Only a format of most of its replicas ends it. */
	if ((v->had_database || v->has_rank) && (!v->is_fresh || majority_is_unknown(v)))
		return SRV_BEGIN_ASK;
	/* Formatted storage without a database or a rank: the first start was cut off. */
	return v->n_away > 0 && !v->is_fresh ? SRV_BEGIN_ASK : SRV_BEGIN_ANEW;
}
