/* Which members a request means: over a real database of four members on two hosts, one of them excluded. */
#include <stdio.h>
#include <string.h>

#include "server/request/resolve.h"
#include "sys_db_fixture.h"

static void
on_providers(int err, const struct fault *f, enum sys_providers_verdict verdict, const char *before,
	     void *arg)
{
	on_done(err, f, arg);
}

static void
on_join(int err, const struct fault *f, const struct sys_join_outcome *o, size_t n,
	uint32_t version, void *arg)
{
	for (size_t k = 0; err == 0 && k < n; k++)
		assert_int_equal(o[k].result, SYS_JOIN_ADDED);
	on_done(err, f, arg);
}

/* Ranks 0 and 1 at 10.0.0.1:10001, 2 and 3 at 10.0.0.2:10001; 3 is admin-excluded. */
static int
set_up(void **state)
{
	static const uint32_t    excluded   = 3;
	struct sys_join_req      reqs[4];
	char                     uuids[4][UUID_TEXT_LEN + 1];

	(void)set_up_db(state);
	assert_int_equal(await(sys_db_check_providers(x.db, "ofi+tcp", on_providers, NULL)), 0);
	for (uint32_t k = 0; k < 4; k++) {
		(void)snprintf(uuids[k], sizeof(uuids[k]), "00000000-0000-4000-8000-00000000000%u",
			       k);
		reqs[k] = (struct sys_join_req){.rank = k,
						.uuid = uuids[k],
						.addr = k < 2 ? "10.0.0.1:10001" : "10.0.0.2:10001",
						.uri  = "ofi+tcp://10.0.0.1:31416",
						.nctxs        = 1,
						.fault_domain = k < 2 ? "/a" : "/b",
						.incarnation  = 1};
	}
	assert_int_equal(await(sys_db_join(x.db, reqs, 4, on_join, NULL)), 0);
	assert_int_equal(await(sys_db_admin_exclude(x.db, &excluded, 1, false, on_done, NULL)), 0);
	return 0;
}

static void
ranks_text(const struct srv_selection *sel, char *buf, size_t size)
{
	size_t at = 0;

	buf[0] = '\0';
	for (size_t k = 0; k < sel->n; k++)
		at += (size_t)snprintf(buf + at, size - at, "%s%u", k == 0 ? "" : ",",
				       sel->v[k]->rank);
}

static void
test_selection(void **state)
{
	static const struct {
		const char *ranks, *hosts;
		int         r;
		const char *hit, *absent_ranks, *absent_hosts;
	} rows[] = {
	    {"", "", 0, "0,1,2,3", "", ""},
	    {NULL, NULL, 0, "0,1,2,3", "", ""},
	    {"1-2", "", 0, "1,2", "", ""},
	    {"[0,7-9]", "", 0, "0", "7-9", ""},
	    {"9", "", 0, "", "9", ""},
	    {"x", "", -EINVAL, "", "", ""},
	    {"", "10.0.0.2", 0, "2,3", "", ""},
	    {"", "10.0.0.1:10001", 0, "0,1", "", ""},
	    {"", "10.0.0.1:10002", 0, "", "", "10.0.0.1:10002"},
	    {"", "10.0.0.[2,9]", 0, "2,3", "", "10.0.0.9"},
	    {"", "10.0.0.[7-9],10.0.0.9:10001,10.0.0.9:5", 0, "", "", "10.0.0.[7-9],10.0.0.9:5"},
	    {"", "10.0.0.9:10001", 0, "", "", "10.0.0.9:10001"},
	    {"0", "10.0.0.1", -EINVAL, "", "", ""},
	};

	for (size_t k = 0; k < ARRAY_SIZE(rows); k++) {
		struct srv_selection sel = {0};
		struct fault         f   = FAULT_INIT;
		char                 hit[64];

		if (srv_select(x.db, NULL, rows[k].ranks, rows[k].hosts, &sel, &f) != rows[k].r)
			fail_msg("row %zu: %s", k, f.description);
		if (rows[k].r < 0) {
			assert_true(f.set);
			continue;
		}
		ranks_text(&sel, hit, sizeof(hit));
		assert_string_equal(hit, rows[k].hit);
		assert_string_equal(sel.absent_ranks, rows[k].absent_ranks);
		assert_string_equal(sel.absent_hosts, rows[k].absent_hosts);
		srv_selection_fini(&sel);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_selection),
	};

	return cmocka_run_group_tests_name("resolve", tests, set_up, tear_down_db);
}
