/* The work of the checks grows linearly. It is counted as calls of two functions that the linker wraps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "health/health_private.h"
#include "health/mutes.h"

#define SMALL 250
#define LARGE (4 * SMALL)

static size_t calls;

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's names
int                 __real_strcmp(const char *a, const char *b);
int                 __wrap_strcmp(const char *a, const char *b);
const Health__Host *__real_health_rank_host(const struct health_run *run, const Health__Rank *rank);
const Health__Host *__wrap_health_rank_host(const struct health_run *run, const Health__Rank *rank);

int
__wrap_strcmp(const char *a, const char *b)
{
	calls++;
	return __real_strcmp(a, b);
}

const Health__Host *
__wrap_health_rank_host(const struct health_run *run, const Health__Rank *rank)
{
	calls++;
	return __real_health_rank_host(run, rank);
}
// NOLINTEND(bugprone-reserved-identifier)

/* Host i has rank i, and does not answer. */
static struct {
	Health__SystemFacts facts;
	Health__Host        hosts[LARGE], *host_list[LARGE];
	Health__Rank        ranks[LARGE], *rank_list[LARGE];
	Health__Mute        mutes[LARGE], *mute_list[LARGE];
	Admin__Reservation  reservations[LARGE], *reservation_list[LARGE];
	char                addresses[LARGE][16];
} s;

static void
make_system(unsigned n)
{
	health__system_facts__init(&s.facts);
	for (unsigned i = 0; i < n; i++) {
		(void)snprintf(s.addresses[i], sizeof(s.addresses[i]), "n%04u:1", i);
		health__host__init(s.host_list[i] = &s.hosts[i]);
		health__rank__init(s.rank_list[i] = &s.ranks[i]);
		health__mute__init(s.mute_list[i] = &s.mutes[i]);
		admin__reservation__init(s.reservation_list[i] = &s.reservations[i]);
		s.hosts[i].address = s.mutes[i].host = s.reservations[i].name = s.addresses[i];
		s.hosts[i].role = i == 0 ? HEALTH__HOST__ROLE__VOTER : HEALTH__HOST__ROLE__MEMBER;
		s.hosts[i].contact = HEALTH__HOST__CONTACT__UNREACHABLE;
		s.ranks[i].rank = s.ranks[i].host = i;
		s.ranks[i].state                  = TEXT("joined");
		s.mutes[i].check                  = TEXT("SERVER_UNREACHABLE");
		s.mutes[i].until_ms               = 1;
	}
	s.facts.has_database = true;
	s.facts.hosts        = s.host_list;
	s.facts.ranks        = s.rank_list;
	s.facts.mutes        = s.mute_list;
	s.facts.reservations = s.reservation_list;
	s.facts.n_hosts = s.facts.n_ranks = n;
}

static void
evaluate(void)
{
	struct health_report report;

	assert_int_equal(health_evaluate(&s.facts, &report), 0);
	assert_true(report.items.n >= 2 * s.facts.n_hosts);
	health_report_fini(&report);
}

static void
evaluate_muted(void)
{
	s.facts.n_mutes = s.facts.n_hosts;
	evaluate();
}

static void
evaluate_reserved(void)
{
	s.facts.n_reservations = s.facts.n_hosts;
	evaluate();
}

static void
lift_mutes(void)
{
	Health__MuteList       old = HEALTH__MUTE_LIST__INIT, list;
	Health__ChangeMutesReq req = HEALTH__CHANGE_MUTES_REQ__INIT;

	req.lift  = true;
	old.mutes = req.mutes = s.mute_list;
	old.n_mutes = req.n_mutes = s.facts.n_hosts;
	assert_int_equal(health_mutes_change(&old, &req, 0, &list, NULL), 0);
	assert_int_equal(list.n_mutes, 0);
	free((void *)list.mutes);
}

static size_t
count_calls(unsigned n, void (*work)(void))
{
	make_system(n);
	calls = 0;
	work();
	return calls;
}

/* Four times the size would be sixteen times the work if it were quadratic. */
static void
assert_linear(void (*work)(void))
{
	size_t small = count_calls(SMALL, work);

	assert_in_range(count_calls(LARGE, work), LARGE, 6 * small);
}

static void
finding_causes_is_linear(void **state)
{
	assert_linear(evaluate);
}

static void
applying_mutes_is_linear(void **state)
{
	assert_linear(evaluate_muted);
}

static void
reporting_reservations_is_linear(void **state)
{
	assert_linear(evaluate_reserved);
}

static void
changing_mutes_is_linear(void **state)
{
	assert_linear(lift_mutes);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(finding_causes_is_linear),
	    cmocka_unit_test(applying_mutes_is_linear),
	    cmocka_unit_test(reporting_reservations_is_linear),
	    cmocka_unit_test(changing_mutes_is_linear),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
