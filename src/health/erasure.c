/*
 * A rebuild also ends without the data that it could not find, so the pool's history has the failures
 * until they are acknowledged. The map adds those that the history has not seen yet.
 */
#include "health/erasure.h"

#include <assert.h>

#include "common/advice.h"
#include "common/error_cause.h"
#include "common/escape.h"
#include "health/closed_containers.h"
#include "health/health_private.h"
#include "health/rank_sets.h"

#define RANKS(name) _cleanup_(rank_set_fini) struct rank_set name = RANK_SET_INIT

#define LABEL_MAX 48 /* a longer one would not leave room for the whole advice */
#define REPEAT    "; then repeat the command"
#define AS_UPSTREAM                                                                                \
	"Upstream's dmg acknowledges with " CMD_NAME("dmg system set-attr mgmt.acknowledge:%s")

void
health_erasure_verdict_fini(struct health_erasure_verdict *v)
{
	rank_set_fini(&v->ranks);
}

/* 1 if the failure has any of the ranks, 0, or an error. */
static int
has_failed(const Health__PoolFailure *failure, const struct rank_set *ranks)
{
	RANKS(failed);

	if (failure == NULL)
		return 0;
	return health_ranks_parse(&failed, failure->ranks) ?: health_ranks_meet(&failed, ranks);
}

static bool
moves_no_data(const Health__PoolStatus *status)
{
	return status != NULL &&
	       status->reintegration == HEALTH__POOL_STATUS__REINTEGRATION__NO_DATA_SYNC;
}

static bool
can_lose_data(const struct health_erasure *x)
{
	const Health__PoolStatus *status = x->pool->status;

	if (status == NULL)
		return true;
	if (status->single_copy)
		return false; /* the embedded engine closes no container */
	if (status->has_containers && status->containers == 0)
		return false;
	return x->step >= HEALTH_BY_FORMAT || !moves_no_data(status);
}

/* 1 if the history has noted that these ranks lack their rebuild, 0, or an error. */
static int
is_recorded(const Health__PoolHistory *history, const struct rank_set *unrebuilt)
{
	RANKS(excluded);
	RANKS(known);

	if (history == NULL)
		return 0;
	return health_ranks_parse(&excluded, history->excluded_ranks)
		   ?: health_ranks_parse(&known, history->unrebuilt_ranks)
		   ?: (health_ranks_within(unrebuilt, &excluded) &&
		       health_ranks_within(unrebuilt, &known));
}

/* The fault domains of the ranks in both sets. */
static int
count_domains(const struct health_erasure *x, const struct rank_set *a, const struct rank_set *b,
	      size_t *ret)
{
	RANKS(both);

	return rank_set_copy(&both, a)
		   ?: rank_set_merge(&both, b) ?: health_count_domains(&both, x->domain_of, x->arg, ret);
}

/* What the map shows while a rebuild is outstanding. */
static int
judge_map(const struct health_erasure *x, struct health_erasure_verdict *v)
{
	RANKS(unrebuilt);
	RANKS(used);
	const Health__PoolStatus  *status  = x->pool->status;
	const Health__PoolHistory *history = x->pool->history;
	size_t                     n_all = 0, n_excluded = 0, n_failed = 0, tolerated;
	int                        r;

	if (status == NULL || !status->has_rd_fac || !status->degraded)
		return 0;
	r = health_ranks_parse(&unrebuilt, status->has_unrebuilt_ranks ? status->unrebuilt_ranks
								       : status->disabled_ranks);
	if (r < 0 || rank_set_empty(&unrebuilt))
		return r;
	r = health_used_ranks(status, &used)
		?: count_domains(x, &unrebuilt, &used, &n_all)
		?: count_domains(x, &unrebuilt, x->down, &n_failed)
		?: health_count_domains(&unrebuilt, x->domain_of, x->arg, &n_excluded)
		?: is_recorded(history, &unrebuilt);
	if (r < 0)
		return r;
	/* A pool that has shrunk to n domains stores at most n copies. */
	tolerated = MIN((size_t)status->rd_fac, n_all - 1);
	if (n_excluded <= tolerated) {
		if (n_failed > tolerated)
			v->risk = HEALTH_ERASURE_PREMATURE;
	} else if (r == 0 || history->tolerated != NULL) {
		v->risk          = HEALTH_ERASURE_LAST_COPIES;
		v->is_unrecorded = r == 0 && history != NULL;
	}
	return 0;
}

/*
 * Nobody knows whether ranks that left unseen, as before a restore of the database, were drained or
 * failed together. 1 if they may have exceeded the rd_fac, 0, or an error.
 */
static int
may_have_exceeded(const struct health_erasure *x, const struct rank_set *excluded,
		  struct health_erasure_verdict *v)
{
	RANKS(unknown);
	RANKS(known);
	const Health__PoolStatus  *status  = x->pool->status;
	const Health__PoolHistory *history = x->pool->history;
	size_t                     n       = 0;
	int r = rank_set_copy(&unknown, excluded)
		    ?: health_ranks_parse(&known, history->excluded_ranks)
		    ?: health_ranks_remove(&unknown, &known)
		    ?: health_count_domains(&unknown, x->domain_of, x->arg, &n);

	v->is_unrecorded |= status != NULL && status->has_rd_fac && n > status->rd_fac;
	if (r < 0 || history->unseen == NULL || history->unseen->domains <= history->unseen->rd_fac)
		return r;
	return has_failed(history->unseen, excluded);
}

/*
 * While a rank with last copies is out, every excluded rank counts: the return of another one would
 * change the layouts, so that the kept data is no longer where clients look for it.
 */
int
health_judge_erasure(const struct health_erasure *x, struct health_erasure_verdict *ret)
{
	RANKS(excluded);
	const Health__PoolStatus  *status  = x->pool->status;
	const Health__PoolHistory *history = x->pool->history;
	int                        r;

	health_erasure_verdict_fini(ret);
	*ret = (struct health_erasure_verdict){0};
	if ((status == NULL && history == NULL) || !can_lose_data(x))
		return 0;
	if (x->step == HEALTH_BY_DRAIN) {
		ret->risk = moves_no_data(status) ? HEALTH_ERASURE_UNMOVED : HEALTH_ERASURE_SAFE;
		return rank_set_copy(&ret->ranks, x->ranks);
	}
	r = health_ranks_parse(&excluded,
			       status != NULL ? status->disabled_ranks : history->excluded_ranks)
		?: rank_set_intersect(&excluded, x->ranks, &ret->ranks);
	if (r < 0 || rank_set_empty(&ret->ranks))
		return r;
	r = judge_map(x, ret);
	if (r < 0 || history == NULL)
		return r;
	r = has_failed(history->exceeded, &excluded) ?: may_have_exceeded(x, &excluded, ret);
	if (r > 0)
		ret->risk = HEALTH_ERASURE_LAST_COPIES;
	if (r < 0 || ret->risk != HEALTH_ERASURE_SAFE)
		return MIN(r, 0);
	r = has_failed(history->tolerated, &ret->ranks) ?: has_failed(history->unseen, &ret->ranks);
	if (r > 0)
		ret->risk = HEALTH_ERASURE_UNCHECKED;
	return MIN(r, 0);
}

/* ---- the texts ---- */

static void
advise_keeping(const struct health_erasure *x, const char *name, struct fault *f)
{
	struct advice_step step = ADVICE(REOPEN_CONTAINERS, .pool = x->pool->uuid);

	if (x->step == HEALTH_BY_DRIVE_REPLACEMENT)
		fault_advise(f, step,
			     "if the drive works, follow \"Keep the data of a faulty drive\" in "
			     "docs/repair.md, which ends with --keep-data");
	else
		fault_advise(f, step,
			     "to keep that data, %s" HEALTH_REOPEN_WITH(
				 CMD("dmg pool reintegrate " ARG " --keep-data")),
			     x->step == HEALTH_BY_MAINTENANCE_END
				 ? "add --force, which leaves the ranks out of that pool; then "
				 : "",
			     name);
}

int
health_refuse_erasure(const struct health_erasure *x, const struct health_erasure_verdict *v,
		      struct fault *f)
{
	_cleanup_(freep) char *ranks = rank_set_text(&v->ranks), *down = rank_set_text(x->down);
	const char            *name = health_pool_name(x->pool);
	const char            *noun = rank_set_count(&v->ranks) == 1 ? "rank" : "ranks";

	assert(v->risk >= HEALTH_ERASURE_PREMATURE);
	if (v->risk == HEALTH_ERASURE_UNMOVED) {
		(void)fault_plain(f, -EPERM,
				  "pool %s has reintegration:no_data_sync, so a drain moves "
				  "nothing, and %s %s" CAUSE_TEXT_ONLY_COPY "some data",
				  name, noun, ranks ?: "?");
		fault_advise(f, ADVICE(INSPECT),
			     "make the pool move data, as this says: " RUN_HEALTH REPEAT);
		return -EPERM;
	}
	if (v->risk == HEALTH_ERASURE_PREMATURE) {
		(void)fault_plain(f, -EPERM,
				  "pool %s also lacks ranks %s, which is more than its rd_fac "
				  "allows, so %s %s" CAUSE_TEXT_ONLY_COPY "some data",
				  name, down ?: "?", noun, ranks ?: "?");
		fault_advise(
		    f, ADVICE(INSPECT),
		    "first bring back the ranks that are down, as this says: " RUN_HEALTH REPEAT);
		return -EPERM;
	}
	(void)fault_plain(f, -EPERM,
			  "pool %s" CAUSE_TEXT_EXCEEDED ", so %s %s" CAUSE_TEXT_ONLY_COPY
			  "a closed container%s",
			  name, noun, ranks ?: "?",
			  x->step == HEALTH_BY_EXTENSION ? ", which an extension would lose" : "");
	if (strlen(name) > LABEL_MAX)
		name = x->pool->uuid;
	advise_keeping(x, name, f);
	fault_advise(f, ADVICE(ACKNOWLEDGE_POOL, .pool = x->pool->uuid),
		     "Only if that data is lost for good or not needed: " CMD(
			 "dmg pool acknowledge " ARG) REPEAT ". " AS_UPSTREAM,
		     name, x->pool->uuid);
	return -EPERM;
}

void
health_note_erasure(enum health_erasing_step step, const struct name_list *pools, const char *joint,
		    struct strbuf *out)
{
	_cleanup_(strbuf_fini) struct strbuf names = STRBUF_INIT;
	const char                          *named;

	if (pools->n == 0)
		return;
	name_list_write(pools, NULL, &names);
	named = pools->n == 1 ? strbuf_str(&names) : "POOL";
	escape_addf(out,
		    "the %s erases the ranks, and nobody has confirmed that their exclusion has "
		    "closed no container in these pools: %s",
		    step == HEALTH_BY_FORMAT ? "format" : "reintegration", strbuf_str(&names));
	strbuf_add(out, joint);
	escape_addf(out, "to find out, " HEALTH_INSPECT_ARG, named);
	strbuf_add(out, joint);
	escape_addf(out,
		    "to keep the data of a container that is closed, " HEALTH_REOPEN_WITH(
			CMD("dmg pool reintegrate " ARG " --keep-data")),
		    named);
}
