#include "server/exporter/health_metrics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "health/conditions.h"
#include "health/pool_space.h"

static void
print_counts(const char *name, const char *help, const unsigned *counts, struct tm_page *p)
{
	tm_page_family(p, name, "gauge", help);
	for (enum health_check c = 0; c < _HEALTH_CHECK_MAX; c++)
		tm_page_sample(p,
			       TM_LABELS("check", health_check_id(c), "severity",
					 health_status_name(health_check_severity(c))),
			       counts[c]);
}

static void
print_checks(const struct health_report *report, struct tm_page *p)
{
	tm_page_gauge(p, "daos_health_status", "Health of the system: 0 OK, 1 WARN, 2 ERROR.",
		      report->status);
	print_counts("daos_health_problems", "Problems that a health check reports.",
		     report->counts, p);
	print_counts("daos_health_muted_problems", "Problems of a health check that are muted.",
		     report->muted_counts, p);
}

/* Problems that differ only in their texts have the same labels, and must be one series. */
struct subject {
	const char *check, *hosts, *ranks, *pool, *cause;
};

static int
compare_subjects(const void *left, const void *right)
{
	const struct subject *a = left, *b = right;
	int                   order = strcmp(a->check, b->check) ?: strcmp(a->cause, b->cause);

	order = order ?: strcmp(a->hosts, b->hosts) ?: strcmp(a->ranks, b->ranks);
	return order ?: strcmp(a->pool, b->pool);
}

/* Without memory the family is left out, and the alerts still have the counts. */
static void
print_subjects(const struct health_report *report, struct tm_page *p)
{
	const struct health_problem     *problems = report->problems.v;
	_cleanup_(freep) struct subject *v        = calloc(report->problems.n + 1, sizeof(*v));
	size_t                           n        = 0;

	if (v == NULL)
		return;
	vec_foreach (&report->problems, problem)
		if (problem->muted_until_ms == 0)
			v[n++] = (struct subject){
			    problem->id, problem->hosts, problem->ranks, problem->pool,
			    problem->cause != HEALTH_NO_PROBLEM ? problems[problem->cause].id : ""};
	qsort(v, n, sizeof(*v), compare_subjects);
	tm_page_family(p, "daos_health_problem_subjects", "gauge",
		       "Problems by their hosts, ranks, pool and cause.");
	for (size_t i = 0, end = 0; i < n; i = end) {
		while (end < n && compare_subjects(&v[i], &v[end]) == 0)
			end++;
		tm_page_sample(p,
			       TM_LABELS("check", v[i].check, "hosts", v[i].hosts, "ranks",
					 v[i].ranks, "label", v[i].pool, "cause", v[i].cause),
			       (double)(end - i));
	}
}

static void
print_maintenance(const struct health_report *report, struct tm_page *p)
{
	tm_page_family(p, "daos_system_host_in_maintenance", "gauge",
		       "1 for each host that is in maintenance.");
	vec_foreach (&report->items, item)
		if (item->check == HEALTH_HOST_MAINTENANCE && item->host != NULL)
			tm_page_sample(p, TM_LABELS("address", item->host->address), 1);
}

/* ---- mutes ---- */

#define NO_RANK (-1)

/* What other series call a finding's subject, so that alert rules can match the two. */
struct finding {
	const char *check, *address, *pool;
	int64_t     rank;
	bool        is_muted;
};

static struct finding
finding_of(const struct health_item *item)
{
	bool has_rank = item->host != NULL && rank_set_count(&item->ranks) == 1;

	return (struct finding){item->id, item->host != NULL ? item->host->address : "",
				item->pool_uuid, has_rank ? (int64_t)item->ranks.v[0].lo : NO_RANK,
				item->muted_until_ms != 0};
}

static int
compare_findings(const void *left, const void *right)
{
	const struct finding *a = left, *b = right;
	int                   order = strcmp(a->check, b->check) ?: strcmp(a->address, b->address);

	return order ?: strcmp(a->pool, b->pool) ?: (a->rank > b->rank) - (a->rank < b->rank);
}

/* A subject with a second finding of the same check, which is not muted, keeps its alerts. */
static void
print_muted(const struct health_report *report, struct tm_page *p)
{
	_cleanup_(freep) struct finding *v = calloc(report->items.n + 1, sizeof(*v));
	size_t                           n = 0;

	if (v == NULL)
		return;
	vec_foreach (&report->items, item)
		if (report->muted_counts[item->check] > 0)
			v[n++] = finding_of(item);
	qsort(v, n, sizeof(*v), compare_findings);
	tm_page_family(p, "daos_health_muted_subjects", "gauge",
		       "1 for each host, rank or pool whose problems of a check are muted.");
	for (size_t i = 0, end = 0; i < n; i = end) {
		bool is_muted = true;
		char rank[16] = "";

		while (end < n && compare_findings(&v[i], &v[end]) == 0)
			is_muted &= v[end++].is_muted;
		if (v[i].rank != NO_RANK)
			(void)snprintf(rank, sizeof(rank), "%u", (unsigned)v[i].rank);
		if (is_muted)
			tm_page_sample(p,
				       TM_LABELS("check", v[i].check, "address", v[i].address,
						 "rank", rank, "pool", v[i].pool),
				       1);
	}
}

/* ---- pools ---- */

/* The engines' metrics also have the UUID in the label `pool`. */
#define POOL_LABELS(pool)                                                                          \
	"pool", (pool)->uuid, "label", str_empty((pool)->label) ? (pool)->uuid : (pool)->label

static void
print_state(const Health__Pool *pool, struct tm_page *p)
{
	tm_page_sample(p, TM_LABELS(POOL_LABELS(pool), "state", pool->state), 1);
}

static void
print_up(const Health__Pool *pool, struct tm_page *p)
{
	tm_page_sample(p, TM_LABELS(POOL_LABELS(pool)), pool->status != NULL);
}

static void
print_targets(const Health__Pool *pool, struct tm_page *p)
{
	tm_page_sample(p, TM_LABELS(POOL_LABELS(pool)), pool->status->total_targets);
}

static void
print_disabled_targets(const Health__Pool *pool, struct tm_page *p)
{
	tm_page_sample(p, TM_LABELS(POOL_LABELS(pool)), pool->status->disabled_targets);
}

static void
print_degraded(const Health__Pool *pool, struct tm_page *p)
{
	tm_page_sample(p, TM_LABELS(POOL_LABELS(pool)), pool->status->degraded != 0);
}

static void
print_rebuild(const Health__Pool *pool, struct tm_page *p)
{
	static const char *const names[] = {
	    [HEALTH__POOL_STATUS__REBUILD__IDLE]    = "idle",
	    [HEALTH__POOL_STATUS__REBUILD__BUSY]    = "busy",
	    [HEALTH__POOL_STATUS__REBUILD__STOPPED] = "stopped",
	    [HEALTH__POOL_STATUS__REBUILD__FAILED]  = "failed",
	};
	size_t state = (size_t)pool->status->rebuild;

	if (state < ARRAY_SIZE(names))
		tm_page_sample(p, TM_LABELS(POOL_LABELS(pool), "state", names[state]), 1);
}

static void
print_rebuilt(const Health__Pool *pool, struct tm_page *p)
{
	tm_page_sample(p, TM_LABELS(POOL_LABELS(pool)), (double)pool->status->rebuilt_objects);
}

static void
print_space(const Health__Pool *pool, bool free_only, struct tm_page *p)
{
	for (int nvme = 0; nvme <= 1; nvme++) {
		uint64_t total = 0, free_bytes = 0;

		for (size_t i = 0; i < pool->status->n_tiers; i++) {
			const Health__PoolTier *tier = pool->status->tiers[i];

			if ((tier->nvme != 0) != nvme)
				continue;
			total += tier->total_bytes;
			free_bytes += tier->free_bytes;
		}
		if (total > 0)
			tm_page_sample(p,
				       TM_LABELS(POOL_LABELS(pool), "tier", nvme ? "nvme" : "scm"),
				       (double)(free_only ? free_bytes : total));
	}
}

static void
print_size(const Health__Pool *pool, struct tm_page *p)
{
	print_space(pool, false, p);
}

static void
print_free(const Health__Pool *pool, struct tm_page *p)
{
	print_space(pool, true, p);
}

static void
print_used(const Health__Pool *pool, struct tm_page *p)
{
	for (int nvme = 0; nvme <= 1; nvme++) {
		int percent = -1;

		for (size_t i = 0; i < pool->status->n_tiers; i++) {
			const Health__PoolTier *tier = pool->status->tiers[i];

			if ((tier->nvme != 0) == nvme && tier->total_bytes > 0)
				percent =
				    MAX(percent, (int)health_tier_used_percent(pool->status, tier));
		}
		if (percent >= 0)
			tm_page_sample(p,
				       TM_LABELS(POOL_LABELS(pool), "tier", nvme ? "nvme" : "scm"),
				       percent / 100.0);
	}
}

static const struct pool_family {
	const char *name, *help;
	void (*print)(const Health__Pool *pool, struct tm_page *p);
	bool needs_status;
} pool_families[] = {
    {"daos_pool_state", "1 for the state of the pool's record.", print_state, false},
    {"daos_pool_up", "1 if the pool's service has answered recently.", print_up, false},
    {"daos_pool_targets", "Targets of the pool.", print_targets, true},
    {"daos_pool_disabled_targets", "Disabled targets of the pool.", print_disabled_targets, true},
    {"daos_pool_degraded", "1 if data of failed targets has not been rebuilt.", print_degraded,
     true},
    {"daos_pool_rebuild_state", "1 for the state of the pool's rebuild.", print_rebuild, true},
    {"daos_pool_rebuilt_objects", "Objects that the latest rebuild has moved.", print_rebuilt,
     true},
    {"daos_pool_size_bytes", "Size of a storage tier of the pool.", print_size, true},
    {"daos_pool_free_bytes", "Free space in a storage tier of the pool.", print_free, true},
    {"daos_pool_used_ratio", "How full the fullest target is, with the engine's reserves.",
     print_used, true},
};

/* ---- conditions ---- */

/* Without memory both families are left out. */
static void
print_conditions(const Health__SystemFacts *facts, const struct health_report *report,
		 struct tm_page *p)
{
	_cleanup_(health_conditions_fini) struct health_conditions found = {0};

	if (health_find_conditions(facts, report, &found) < 0)
		return;
	tm_page_family(p, "daos_pool_condition", "gauge",
		       "1 for the pool's condition, as the status and the pool list name it.");
	for (size_t i = 0; i < facts->n_pools; i++)
		tm_page_sample(p,
			       TM_LABELS(POOL_LABELS(facts->pools[i]), "condition",
					 health_condition_name(found.pools[i])),
			       1);
	qsort((void *)found.ranks, facts->n_ranks, sizeof(const char *), str_order);
	tm_page_family(p, "daos_system_rank_conditions", "gauge",
		       "Ranks by their condition, as the status names it.");
	for (size_t i = 0, end = 0; i < facts->n_ranks; i = end) {
		while (end < facts->n_ranks && str_eq(found.ranks[i], found.ranks[end]))
			end++;
		tm_page_sample(p, TM_LABELS("condition", found.ranks[i]), (double)(end - i));
	}
}

void
srv_health_metrics_print(const Health__SystemFacts *facts, const struct health_report *report,
			 void *arg)
{
	struct tm_page *p = arg;

	print_checks(report, p);
	print_subjects(report, p);
	print_maintenance(report, p);
	print_muted(report, p);
	print_conditions(facts, report, p);
	for (size_t f = 0; f < ARRAY_SIZE(pool_families); f++) {
		const struct pool_family *family = &pool_families[f];

		tm_page_family(p, family->name, "gauge", family->help);
		for (size_t i = 0; i < facts->n_pools; i++)
			if (facts->pools[i]->status != NULL || !family->needs_status)
				family->print(facts->pools[i], p);
	}
}

/* ---- certificates ---- */

static void
print_certificate(const Health__Certificate *cert, void *arg)
{
	static const char *const kinds[] = {
	    [HEALTH__CERTIFICATE__KIND__SERVER] = "server",
	    [HEALTH__CERTIFICATE__KIND__CA]     = "ca",
	    [HEALTH__CERTIFICATE__KIND__CLIENT] = "client",
	};

	if (str_empty(cert->error) && (size_t)cert->kind < ARRAY_SIZE(kinds))
		tm_page_sample(arg, TM_LABELS("certificate", kinds[cert->kind]),
			       (double)cert->not_after);
}

void
srv_certificate_metrics_print(struct srv_health *health, struct tm_page *p)
{
	tm_page_family(
	    p, "daos_certificate_expiry_timestamp_seconds", "gauge",
	    "End of validity, since 1970, of the first certificate of a kind to expire.");
	srv_health_certificates(health, print_certificate, p);
}
