#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "alloc_fault.h"
#include "client/client_private.h"

/* An answer of two ranks, the second on a host of the management service. */
struct answer {
	Mgmt__GetAttachInfoResp           resp;
	Mgmt__GetAttachInfoResp__RankUri  ranks[2];
	Mgmt__GetAttachInfoResp__RankUri *list[2];
	uint32_t                          ms_rank;
	char                              uris[2][32], name[16];
};

static void
init(struct answer *a)
{
	mgmt__get_attach_info_resp__init(&a->resp);
	(void)strcpy(a->name, "sys");
	(void)strcpy(a->uris[0], "ofi+tcp://127.0.0.1:1");
	(void)strcpy(a->uris[1], "ofi+tcp://127.0.0.1:2");
	for (uint32_t i = 0; i < 2; i++) {
		mgmt__get_attach_info_resp__rank_uri__init(&a->ranks[i]);
		a->ranks[i].rank = i + 4;
		a->ranks[i].uri  = a->uris[i];
		a->list[i]       = &a->ranks[i];
	}
	a->ms_rank          = 5;
	a->resp.sys         = a->name;
	a->resp.rank_uris   = a->list;
	a->resp.n_rank_uris = 2;
	a->resp.ms_ranks    = &a->ms_rank;
	a->resp.n_ms_ranks  = 1;
}

static void
addresses_are_taken_whole_or_not_at_all(void **state)
{
	struct answer        a;
	struct dae_attach    got;
	struct daos_kv_error e;
	long                 n = 0;
	int                  r;

	init(&a);
	if (!alloc_fault_works())
		skip();
	do {
		alloc_fault_begin(++n);
		r = dae_attach_take(&a.resp, &got, &e);
		if (r == 0)
			dae_attach_fini(&got);
		assert_int_equal(alloc_fault_end(), 0);
		assert_int_equal(r, alloc_fault_happened() ? -ENOMEM : 0);
	} while (alloc_fault_happened());
	assert_int_equal(dae_attach_take(&a.resp, &got, &e), 0);
	assert_int_equal(got.ranks.n, 2);
	assert_int_equal(got.ranks.v[1].rank, 5);
	assert_string_equal(got.ranks.v[1].uri, a.uris[1]);
	assert_int_equal(got.ms_ranks.v[0], 5);
	dae_attach_fini(&got);
}

static void
a_system_without_ranks_cannot_be_used(void **state)
{
	struct answer        a;
	struct dae_attach    got;
	struct daos_kv_error e;

	init(&a);
	a.resp.n_rank_uris = 0;
	assert_int_equal(dae_attach_take(&a.resp, &got, &e), -EHOSTUNREACH);
	assert_string_equal(e.text, "system sys has no rank that is up");
	init(&a);
	a.resp.status = -DER_NO_PERM;
	assert_int_equal(dae_attach_take(&a.resp, &got, &e), -EACCES);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(addresses_are_taken_whole_or_not_at_all),
	    cmocka_unit_test(a_system_without_ranks_cannot_be_used),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
