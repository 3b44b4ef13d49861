/* Groups ranks by release, and words the refusal of a move. */
#include "health/releases.h"

#include <stdio.h>
#include <string.h>

#include "common/advice.h"
#include "common/engine_defects.h"
#include "common/engine_faults.h"
#include "common/error_cause.h"
#include "health/fix_commands.h"
#include "health/health.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"

#define RANKS_SHOWN 60 /* characters of a list of ranks, so that the way on always fits */

struct health_engine_release
health_engine_release_of(const Health__Engine *engine)
{
	struct health_engine_release release = {0};

	if (engine == NULL || engine->version == NULL || engine->next_version == NULL ||
	    str_eq(engine->version->text, ENGINE_VERSION_EMBEDDED) ||
	    str_eq(engine->next_version->text, ENGINE_VERSION_EMBEDDED))
		return release;
	release.is_joining = engine->state == HEALTH__ENGINE__STATE__JOINING;
	release.runs       = engine->state == HEALTH__ENGINE__STATE__READY || release.is_joining;
	release.awaits_corrections =
	    release.runs && (engine->restart_ends & ~(uint32_t)ENGINE_FAULT_STALE_READS) != 0;
	(void)snprintf(release.running, sizeof(release.running), "%s", engine->version->text);
	(void)snprintf(release.installed, sizeof(release.installed), "%s",
		       engine->next_version->text);
	return release;
}

/* NULL without memory. */
static struct health_release *
find_or_add(struct health_releases *releases, const char *text)
{
	struct health_release *release;
	size_t                 at = 0;

	while (at < releases->list.n && strverscmp(releases->list.v[at].text, text) < 0)
		at++;
	if (at < releases->list.n && str_eq(releases->list.v[at].text, text))
		return &releases->list.v[at];
	if (vec_reserve(&releases->list, releases->list.n + 1) < 0)
		return NULL;
	release = &releases->list.v[at];
	memmove(release + 1, release, (releases->list.n++ - at) * sizeof(*release));
	*release = (struct health_release){0};
	(void)snprintf(release->text, sizeof(release->text), "%s", text);
	return release;
}

int
health_releases_add(struct health_releases *releases, uint32_t rank,
		    const struct health_engine_release *engine)
{
	struct health_release *release;

	if (engine->is_joining && rank_set_add(&releases->joining, rank) < 0)
		return -ENOMEM;
	if (engine->awaits_corrections && rank_set_add(&releases->uncorrected, rank) < 0)
		return -ENOMEM;
	if (engine->runs) {
		release = find_or_add(releases, engine->running);
		if (release == NULL || rank_set_add(&release->running, rank) < 0)
			return -ENOMEM;
	}
	if (str_empty(engine->installed))
		return 0;
	release = find_or_add(releases, engine->installed);
	return release != NULL ? rank_set_add(&release->installed, rank) : -ENOMEM;
}

void
health_releases_fini(struct health_releases *releases)
{
	vec_foreach (&releases->list, release) {
		rank_set_fini(&release->running);
		rank_set_fini(&release->installed);
	}
	vec_fini(&releases->list);
	rank_set_fini(&releases->joining);
	rank_set_fini(&releases->uncorrected);
	rank_set_fini(&releases->silent);
}

int
health_releases_among(const struct health_releases *all, const struct rank_set *ranks,
		      struct health_releases *out)
{
	vec_foreach (&all->list, from) {
		struct health_release *to;

		if (!health_ranks_meet(&from->running, ranks) &&
		    !health_ranks_meet(&from->installed, ranks))
			continue;
		to = find_or_add(out, from->text);
		if (to == NULL || rank_set_intersect(&from->running, ranks, &to->running) < 0 ||
		    rank_set_intersect(&from->installed, ranks, &to->installed) < 0)
			return -ENOMEM;
	}
	return rank_set_intersect(&all->joining, ranks, &out->joining)
		   ?: rank_set_intersect(&all->uncorrected, ranks, &out->uncorrected)
		   ?: rank_set_intersect(&all->silent, ranks, &out->silent);
}

bool
health_releases_conflict(const char *a, const char *b)
{
	return !str_eq(a, b) && (engine_release_has(a, DEFECT_MIXED_RELEASES) ||
				 engine_release_has(b, DEFECT_MIXED_RELEASES));
}

static bool
is_within(const struct rank_set *ranks, uint32_t rank)
{
	return rank_set_count(ranks) == (size_t)rank_set_has(ranks, rank);
}

/* A single engine that changes its release meets no other. */
static bool
share_only_rank(const struct health_release *a, const struct health_release *b)
{
	uint64_t rank = 0;

	if (!rank_set_next(rank_set_empty(&a->running) ? &a->installed : &a->running, &rank))
		return true;
	return is_within(&a->running, (uint32_t)rank) && is_within(&a->installed, (uint32_t)rank) &&
	       is_within(&b->running, (uint32_t)rank) && is_within(&b->installed, (uint32_t)rank);
}

bool
health_releases_are_mixed(const struct health_releases *releases)
{
	vec_foreach (&releases->list, a)
		vec_foreach (&releases->list, b)
			if (health_releases_conflict(a->text, b->text) && !share_only_rank(a, b))
				return true;
	return false;
}

bool
health_releases_run_mixed(const struct health_releases *releases)
{
	size_t n = 0;

	vec_foreach (&releases->list, release)
		n += !rank_set_empty(&release->running);
	return n > 1;
}

static const char *
name_of(const char *release)
{
	return str_empty(release) ? "an unknown release" : release;
}

static void
add_ranks(struct strbuf *out, const struct rank_set *ranks)
{
	_cleanup_(freep) char *text = rank_set_text(ranks);
	const char            *cut  = NULL;

	if (text != NULL && strlen(text) > RANKS_SHOWN)
		cut = memrchr(text, ',', RANKS_SHOWN);
	strbuf_add(out, rank_set_count(ranks) == 1 ? "rank " : "ranks ");
	if (cut != NULL)
		strbuf_addf(out, "%.*s and others", (int)(cut - text), text);
	else
		strbuf_add(out, text ?: "?");
}

void
health_releases_describe(const struct health_releases *releases, struct strbuf *out)
{
	const char *separator = "";

	vec_foreach (&releases->list, release) {
		if (rank_set_empty(&release->running))
			continue;
		strbuf_addf(out, "%s%s runs on ", separator, name_of(release->text));
		add_ranks(out, &release->running);
		separator = ", ";
	}
	vec_foreach (&releases->list, release) {
		_cleanup_(rank_set_fini) struct rank_set waiting = RANK_SET_INIT;

		if (rank_set_copy(&waiting, &release->installed) < 0 ||
		    health_ranks_remove(&waiting, &release->running) < 0 ||
		    rank_set_empty(&waiting))
			continue;
		strbuf_addf(out, "%s%s is installed for ", separator, release->text);
		add_ranks(out, &waiting);
		separator = ", ";
	}
}

int
health_moving_ranks(const Health__PoolStatus *status, const uint32_t *service_ranks, size_t n,
		    struct rank_set *out)
{
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT;

	return health_used_ranks(status, &used)
		   ?: rank_set_add_array(&used, service_ranks, n) ?: rank_set_merge(out, &used);
}

static int
refuse_uncorrected(const struct rank_set *ranks, const char *pool, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	add_ranks(&text, ranks);
	(void)fault_plain(f, -EXDEV, "pool %s" CAUSE_TEXT_UNCORRECTED "%s", pool,
			  strbuf_str(&text));
	fault_advise(f, ADVICE(ROLLING_RESTART), HEALTH_FIX_CORRECT_IN_STEPS);
	fault_advise(f, ADVICE(STOP_RANKS, .ranks = "?"), HEALTH_FIX_CORRECT_AT_ONCE);
	return -EXDEV;
}

int
health_may_move(const struct health_releases *releases, const char *pool, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	if (health_releases_are_mixed(releases)) {
		health_releases_describe(releases, &text);
		(void)fault_plain(f, -EXDEV, "pool %s" CAUSE_TEXT_MIXED ": %s", pool,
				  strbuf_str(&text));
		if (health_releases_run_mixed(releases))
			fault_advise(f, ADVICE(ENTER_MAINTENANCE, .hosts = "?"),
				     HEALTH_FIX_ONE_HOST);
		else
			fault_advise(f, ADVICE(INSPECT), HEALTH_FIX_INSTALLED);
		fault_advise(f, ADVICE(INSPECT), HEALTH_FIX_ALL_HOSTS);
		return -EXDEV;
	}
	if (!rank_set_empty(&releases->uncorrected))
		return refuse_uncorrected(&releases->uncorrected, pool, f);
	if (rank_set_empty(&releases->silent))
		return 0;
	add_ranks(&text, &releases->silent);
	(void)fault_plain(f, -EHOSTUNREACH,
			  "pool %s" CAUSE_TEXT_RELEASE_UNKNOWN "%s, whose server does not answer",
			  pool, strbuf_str(&text));
	fault_advise(f, ADVICE(INSPECT),
		     "repeat the command once that server answers, or its ranks are excluded; "
		     "see " CMD("dmg system health"));
	return -EHOSTUNREACH;
}

bool
health_pool_has_move(const Health__PoolStatus *status, bool returns)
{
	if (status->rebuild == HEALTH__POOL_STATUS__REBUILD__IDLE)
		return false;
	if (status->rebuild == HEALTH__POOL_STATUS__REBUILD__FAILED &&
	    !status->rebuild_keeps_failing)
		return false;
	return !status->degraded || status->fills_targets || returns;
}

/* In a pool that is mixed already, a refusal would prevent nothing, and block the way out. */
int
health_may_join_move(const struct health_releases *others, uint32_t rank, const char *release,
		     const char *pool, struct fault *f)
{
	const struct health_release *other = NULL;

	vec_foreach (&others->list, candidate) {
		if (rank_set_empty(&candidate->running))
			continue;
		if (health_releases_conflict(candidate->text, release))
			other = candidate;
		else if (!health_ranks_within(&candidate->running, &others->joining))
			return 0;
	}
	if (other == NULL)
		return 0;
	return fault_plain(f, -EXDEV,
			   "pool %s" CAUSE_TEXT_MIXED ": rank %u has started with %s, while the "
			   "pool moves data on %s; " MARK_FIX
			   "install the release with which the move began on all hosts of the pool "
			   "again; then: " CMD("dmg system start --ranks %u"),
			   pool, rank, name_of(release), name_of(other->text), rank);
}
