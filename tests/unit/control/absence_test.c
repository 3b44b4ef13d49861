/* What a slow request says about the servers and ranks that are down. */
#include "control/absence.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Two ranks on each of two hosts. States: j joined, s stopped, X excluded by an administrator. */
static const struct {
	const char *method, *states;
	bool        second_is_down;
	const char *text;
} cases[] = {
    {"PoolQuery", "jjjj", false, ""},
    {"PoolQuery", "jsjj", false, "rank 1 does not run"},
    {"SystemDrain", "ssjX", false, "ranks 0-1 do not run"},
    {"PoolCreate", "jsjj", false, "rank 1 does not run"},
    {"SystemStart", "jsjs", true, "daos_server on h2:1 (ranks 2-3) does not answer"},
    {"SystemStop", "jjXX", true, ""},
    {"PoolDestroy", "jsjX", true,
     "daos_server on h2:1 (rank 2) does not answer, and rank 1 does not run"},
};

static void
test_texts(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		Health__SystemFacts facts   = HEALTH__SYSTEM_FACTS__INIT;
		Health__Host        hosts[] = {HEALTH__HOST__INIT, HEALTH__HOST__INIT};
		Health__Rank        ranks[4];
		struct strbuf       text = STRBUF_INIT;

		hosts[1].address = (char *)"h2:1";
		if (cases[i].second_is_down)
			hosts[1].contact = HEALTH__HOST__CONTACT__UNREACHABLE;
		for (uint32_t k = 0; k < ARRAY_SIZE(ranks); k++) {
			char c = cases[i].states[k];

			health__rank__init(&ranks[k]);
			ranks[k].rank  = k;
			ranks[k].host  = k / 2;
			ranks[k].state = (char *)(c == 'j'   ? "joined"
						  : c == 's' ? "stopped"
							     : "adminexcluded");
		}
		facts.hosts   = (Health__Host *[]){&hosts[0], &hosts[1]};
		facts.n_hosts = ARRAY_SIZE(hosts);
		facts.ranks   = (Health__Rank *[]){&ranks[0], &ranks[1], &ranks[2], &ranks[3]};
		facts.n_ranks = ARRAY_SIZE(ranks);
		ctl_absence_describe(&facts, ctl_absence_scope_of(cases[i].method), &text);
		assert_string_equal(strbuf_str(&text), cases[i].text);
		strbuf_fini(&text);
	}
	assert_int_equal(ctl_absence_scope_of("SystemSetAttr"), CTL_ABSENCE_NONE);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_texts)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
