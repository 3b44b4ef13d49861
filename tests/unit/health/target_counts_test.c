/* Engines with different numbers of targets: the refusals, and what health says of them. */
#include "health/target_counts.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/str.h"
#include "health/health.h"

#define N_HOSTS 3

static const char *const addresses[] = {"n0:1", "n1:1", "n2:1", "n3:1", "n4:1"};

/* One digit for each rank, which has a host of its own. */
static struct health_target_counts
counts_of(const char *digits)
{
	struct health_target_counts counts = {0};

	for (uint32_t rank = 0; digits[rank] != '\0'; rank++) {
		struct health_target_count c = {rank, addresses[rank],
						(uint32_t)(digits[rank] - '0')};

		assert_int_equal(vec_push(&counts.list, c), 0);
	}
	return counts;
}

/* A creation is an extension of a pool without a number. `want` is NULL if nothing is refused. */
static void
assert_refusal(uint32_t pool_targets, const char *digits, const char *want)
{
	struct health_target_counts counts = counts_of(digits);
	struct fault                f      = FAULT_INIT;

	assert_int_equal(health_targets_check_extension(&counts, pool_targets, &f),
			 want != NULL ? -EINVAL : 0);
	if (want != NULL && strstr(f.description, want) == NULL)
		fail_msg("%s", f.description);
	health_target_counts_fini(&counts);
}

static void
known_numbers_must_be_equal(void **state)
{
	assert_refusal(0, "222", NULL);
	assert_refusal(0, "1102",
		       "is 1 on n[0-1]:1 (ranks 0-1), and 2 on n3:1 (rank 3); name ranks");
	assert_refusal(0, "4321", "3 on n1:1 (rank 1), and more on other hosts; ");
	assert_refusal(2, "22", NULL);
	assert_refusal(2, "23", "is 2 on the pool's ranks, but 3 on n1:1 (rank 1); leave");
	assert_refusal(2, "11", "change their targets to 2");
}

static void
an_unknown_number_refuses_nothing(void **state)
{
	assert_refusal(0, "", NULL);
	assert_refusal(0, "00", NULL);
	assert_refusal(0, "020", NULL);
	assert_refusal(2, "02", NULL);
}

static void
most_ranks_decide_the_number(void **state)
{
	struct health_target_counts counts = counts_of("00122"), unknown = counts_of("00");

	assert_int_equal(health_targets_of_most(&counts), 2);
	assert_int_equal(health_targets_of_most(&unknown), 0);
	health_target_counts_fini(&counts);
	health_target_counts_fini(&unknown);
}

static void
the_remedy_survives_long_lists(void **state)
{
	static char                 names[4000][24];
	struct health_target_counts counts = {0};
	struct fault                f      = FAULT_INIT;

	for (uint32_t rank = 0; rank < ARRAY_SIZE(names); rank++) {
		struct health_target_count c = {rank, names[rank], 1 + rank % 5};

		(void)snprintf(names[rank], sizeof(names[0]), "10.0.%u.%u:10001", rank / 250,
			       rank % 250);
		assert_int_equal(vec_push(&counts.list, c), 0);
	}
	assert_int_equal(health_targets_check_extension(&counts, 8, &f), -EINVAL);
	assert_non_null(strstr(f.description, ",...), and 2 on 10.0."));
	assert_non_null(strstr(f.description, "in docs/maintenance.md"));
	health_target_counts_fini(&counts);
}

/* ---- health ---- */

struct pool {
	const char *label, *enabled, *disabled; /* at most one rank is disabled */
	uint32_t    n_ranks, targets;
};

/* Three joined ranks with these numbers. Returns "ID pool ranks: fix" for each problem of a pool. */
static char *
evaluate(const char *digits, const struct pool *given, size_t n_pools)
{
	Health__SystemFacts  facts = HEALTH__SYSTEM_FACTS__INIT;
	Health__Database     db    = HEALTH__DATABASE__INIT;
	Health__Host         hosts[N_HOSTS], *host_list[N_HOSTS];
	Health__HostFacts    host_facts[N_HOSTS];
	Health__Engine       engines[N_HOSTS], *engine_list[N_HOSTS];
	Health__Rank         ranks[N_HOSTS], *rank_list[N_HOSTS];
	Health__Pool         pools[2], *pool_list[2];
	Health__PoolStatus   status[2];
	struct health_report report;
	struct strbuf        text = STRBUF_INIT;

	for (uint32_t i = 0; i < N_HOSTS; i++) {
		health__host__init(host_list[i] = &hosts[i]);
		health__host_facts__init(&host_facts[i]);
		health__engine__init(engine_list[i] = &engines[i]);
		health__rank__init(rank_list[i] = &ranks[i]);
		hosts[i].address        = TEXT(addresses[i]);
		hosts[i].contact        = HEALTH__HOST__CONTACT__ANSWERED;
		hosts[i].facts          = &host_facts[i];
		host_facts[i].engines   = &engine_list[i];
		host_facts[i].n_engines = 1;
		engines[i].rank = ranks[i].rank = ranks[i].host = i;
		engines[i].state                                = HEALTH__ENGINE__STATE__READY;
		engines[i].targets                              = (uint32_t)(digits[i] - '0');
		ranks[i].state                                  = TEXT("joined");
		ranks[i].fault_domain                           = TEXT(addresses[i]);
	}
	db.state               = HEALTH__DATABASE__STATE__RUNNING;
	db.is_leader           = true;
	hosts[0].role          = HEALTH__HOST__ROLE__VOTER;
	host_facts[0].database = &db;
	for (size_t i = 0; i < n_pools; i++) {
		health__pool__init(pool_list[i] = &pools[i]);
		health__pool_status__init(&status[i]);
		pools[i].uuid = pools[i].label = TEXT(given[i].label);
		pools[i].state                 = TEXT("Ready");
		pools[i].status                = &status[i];
		pools[i].service_ranks         = &ranks[0].rank;
		pools[i].n_service_ranks       = 1;
		status[i].enabled_ranks        = TEXT(given[i].enabled);
		status[i].disabled_ranks       = TEXT(given[i].disabled);
		status[i].total_targets        = given[i].n_ranks * given[i].targets;
		status[i].disabled_targets = str_empty(given[i].disabled) ? 0 : given[i].targets;
		status[i].has_rd_fac       = true;
		status[i].rd_fac           = 1;
	}
	facts.has_database = true;
	facts.hosts        = host_list;
	facts.ranks        = rank_list;
	facts.pools        = pool_list;
	facts.n_hosts = facts.n_ranks = N_HOSTS;
	facts.n_pools                 = n_pools;
	assert_int_equal(health_evaluate(&facts, &report), 0);
	vec_foreach (&report.problems, p)
		if (!str_empty(p->pool))
			strbuf_addf(&text, "%s %s %s: %s\n", p->id, p->pool, p->ranks, p->fix);
	health_report_fini(&report);
	return strbuf_take(&text) ?: strdup("");
}

static void
assert_health(const char *digits, const struct pool *pools, size_t n, const char *present,
	      const char *absent)
{
	_cleanup_(freep) char *text = evaluate(digits, pools, n);

	if (strstr(text, present) == NULL || strstr(text, absent) != NULL)
		fail_msg("%s", text);
}

static void
health_compares_each_rank_with_its_own_pools(void **state)
{
	const struct pool all = {"all", "0-2", "", 3, 2}, two = {"two", "0-1", "", 2, 2};

	assert_health("222", &all, 1, "", "MISMATCH");
	assert_health("220", &all, 1, "", "MISMATCH");
	assert_health("224", &two, 1, "", "MISMATCH");
	assert_health("224", &all, 1, "MISMATCH all 2: on n2:1, set targets to 2 ", "all 0");
	assert_health("211", &two, 1, "MISMATCH two 1: on n1:1, set targets to 2 ", "two 0");
}

static void
health_advises_no_reintegration_that_would_abort(void **state)
{
	const struct pool pools[] = {{"old", "0-1", "2", 3, 2}, {"new", "2", "", 1, 4}};

	assert_health("222", pools, 1, "dmg pool reintegrate", "MISMATCH");
	assert_health("224", pools, 1, "see RANK_TARGETS_MISMATCH first", "dmg pool reintegrate");
	assert_health("224", pools, 2, "MISMATCH old 2: other pools need", "set targets");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(known_numbers_must_be_equal),
	    cmocka_unit_test(an_unknown_number_refuses_nothing),
	    cmocka_unit_test(most_ranks_decide_the_number),
	    cmocka_unit_test(the_remedy_survives_long_lists),
	    cmocka_unit_test(health_compares_each_rank_with_its_own_pools),
	    cmocka_unit_test(health_advises_no_reintegration_that_would_abort),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
