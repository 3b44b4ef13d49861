/* Finds hosts that are in one fault domain only because of a name that some no longer have. */
#include <stdio.h>
#include <string.h>

#include "health/health_private.h"

/* The domain that the rank would get if it joined for the first time now, as far as that is known. */
static const char *
due_domain(const struct health_run *run, const Health__Rank *rank)
{
	const Health__HostFacts *facts = health_host_facts(health_rank_host(run, rank));

	return facts == NULL || str_empty(facts->named_domain) ? rank->fault_domain
							       : facts->named_domain;
}

static void
report(struct health_run *run, const Health__Rank *rank)
{
	char summary[HEALTH_TEXT_SIZE];

	(void)snprintf(summary, sizeof(summary),
		       "these hosts count as one fault domain, %.200s, only because of a former "
		       "host name",
		       rank->fault_domain);
	health_add(
	    run, HEALTH_FAULT_DOMAIN_SHARED,
	    (struct health_finding){
		.summary = summary,
		.fix     = FIXES(STEP(RESTART_SERVER,
				      "a renamed host that no pool uses takes its new name at a "
					  "restart: " HEALTH_FIX_RESTART),
				 STEP(EDIT_CONFIG,
				      "If the warning stays, give each host a fault_path of its own, "
					  "and restart it likewise. Existing pools keep their placement, "
					  "so copy their data into new pools")),
		.host    = health_rank_host(run, rank),
		.rank    = &rank->rank});
}

/* ranks are those of one domain. */
static void
check_domain(struct health_run *run, const Health__Rank *const *ranks, size_t n)
{
	bool differs = false;

	for (size_t i = 1; i < n; i++)
		differs |= !str_eq(due_domain(run, ranks[i]), due_domain(run, ranks[0]));
	for (size_t i = 0; differs && i < n; i++)
		report(run, ranks[i]);
}

static int
compare_domains(const void *a, const void *b)
{
	const Health__Rank *x = *(const Health__Rank *const *)a;
	const Health__Rank *y = *(const Health__Rank *const *)b;

	return strcmp(x->fault_domain, y->fault_domain)
		   ?: (x->rank > y->rank) - (x->rank < y->rank);
}

void
health_check_shared_domains(struct health_run *run)
{
	_cleanup_(freep) const Health__Rank **ranks       = NULL;
	size_t                                n           = run->facts->n_ranks;
	bool                                  any_renamed = false;

	for (size_t i = 0; i < n; i++)
		any_renamed |= !str_eq(due_domain(run, run->facts->ranks[i]),
				       run->facts->ranks[i]->fault_domain);
	if (!any_renamed)
		return;
	ranks = calloc(n, sizeof(const Health__Rank *));
	if (ranks == NULL) {
		health_note_error(run, -ENOMEM);
		return;
	}
	for (size_t i = 0; i < n; i++)
		ranks[i] = run->facts->ranks[i];
	qsort(ranks, n, sizeof(const Health__Rank *), compare_domains);
	for (size_t first = 0, end = 0; first < n; first = end) {
		while (end < n && str_eq(ranks[end]->fault_domain, ranks[first]->fault_domain))
			end++;
		check_domain(run, ranks + first, end - first);
	}
}
