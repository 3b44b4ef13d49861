#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "server/pools/pool_private.h"

struct row {
	const char         *what;
	struct srv_size_env env;
	uint32_t            ranks;
	uint64_t            total;
	double              ratio[2];
	uint64_t            bytes[2];
	float               mem_ratio;
	int                 code; /* expected fault; -1: a plain one; 0: success */
	uint64_t            want[2];
	float               want_ratio;
};

#define PLAIN                                                                                      \
	{                                                                                          \
		.has_engines = true, .has_bdevs = true, .targets = 4                               \
	}
#define SCM_ONLY                                                                                   \
	{                                                                                          \
		.has_engines = true, .targets = 4                                                  \
	}
#define ON_SSD                                                                                     \
	{                                                                                          \
		.has_engines = true, .has_bdevs = true, .md_on_ssd = true, .targets = 4            \
	}

static const struct row rows[] = {
    {"a total is split over tiers, then ranks",
     PLAIN,
     3,
     300 * GIB,
     {0.06, 0.94},
     .want = {6442450944, 100931731456}},
    {"without devices all is SCM", SCM_ONLY, 2, 10 * GIB, {0.06, 0.94}, .want = {5 * GIB, 0}},
    {"bytes stay", PLAIN, 3, .bytes = {GIB, 8 * GIB}, .want = {GIB, 8 * GIB}},
    {"no NVMe is fine", PLAIN, 3, .bytes = {GIB, 0}, .want = {GIB, 0}},
    {"NVMe without devices", SCM_ONLY, 3, .bytes = {GIB, 8 * GIB}, .code = -1},
    {"too little SCM", PLAIN, 3, .bytes = {64 * MIB - 1, 0}, .code = 604},
    {"just enough SCM", PLAIN, 3, .bytes = {64 * MIB, 0}, .want = {64 * MIB, 0}},
    {"too little NVMe", PLAIN, 3, .bytes = {GIB, 4 * GIB - 1}, .code = 605},
    {"a memory ratio needs roles", PLAIN, 1, .bytes = {GIB, 0}, .mem_ratio = 0.5F, .code = 619},
    {"whole memory file by default", ON_SSD, 1, .bytes = {GIB, 0}, .want = {GIB, 0},
     .want_ratio = 1},
    {"memory ratio", ON_SSD, 1, .bytes = {GIB, 0}, .mem_ratio = 0.5F, .want = {GIB, 0},
     .want_ratio = 0.5F},
    {"bytes and a total", PLAIN, 1, GIB, .bytes = {GIB, 0}, .code = -1},
    {"neither", PLAIN, 1, .code = -1},
    {"no engine", {0}, 1, .bytes = {GIB, 0}, .code = -1},
    {"no targets", {.has_engines = true}, 1, .bytes = {GIB, 0}, .code = -1},
    {"a ratio beyond all measure", PLAIN, 1, GIB, {1e300, -1}, .code = 604},
};

static uint64_t *
dup_bytes(const uint64_t *from)
{
	uint64_t *to = calloc(2, sizeof(*to));

	memcpy(to, from, 2 * sizeof(*to));
	return to;
}

static void
sizes_follow_the_rules(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		const struct row   *r   = &rows[i];
		Mgmt__PoolCreateReq req = MGMT__POOL_CREATE_REQ__INIT;
		double              ratio[2];
		struct fault        f = FAULT_INIT;
		int                 rc;

		memcpy(ratio, r->ratio, sizeof(ratio));
		req.n_ranks      = r->ranks;
		req.total_bytes  = r->total;
		req.mem_ratio    = r->mem_ratio;
		req.num_ranks    = 7;
		req.tier_ratio   = ratio;
		req.n_tier_ratio = ratio[0] != 0 ? 2 : 0;
		if (r->bytes[0] != 0) {
			req.tier_bytes   = dup_bytes(r->bytes);
			req.n_tier_bytes = 2;
		}
		rc = srv_pool_size(&r->env, &req, &f);
		if ((rc == 0) != (r->code == 0) || (r->code > 0 && (int)f.code != r->code) ||
		    (r->code < 0 && fault_is_coded(&f)))
			fail_msg("%s: %d, %s", r->what, rc, f.description);
		if (rc == 0) {
			if (req.n_tier_bytes != 2 || req.tier_bytes[0] != r->want[0] ||
			    req.tier_bytes[1] != r->want[1] || req.mem_ratio != r->want_ratio)
				fail_msg("%s: other bytes", r->what);
			assert_int_equal(req.total_bytes + req.n_tier_ratio + req.num_ranks, 0);
		}
		free(req.tier_bytes);
	}
}

static void
what_is_needed_is_said(void **state)
{
	struct srv_size_env env      = PLAIN;
	Mgmt__PoolCreateReq req      = MGMT__POOL_CREATE_REQ__INIT;
	uint64_t            small    = 1;
	uint64_t            bytes[2] = {small, GIB};
	struct fault        f        = FAULT_INIT;

	req.n_ranks      = 2;
	req.tier_bytes   = bytes;
	req.n_tier_bytes = 2;
	assert_true(srv_pool_size(&env, &req, &f) < 0);
	assert_string_equal(f.description,
			    "requested SCM capacity is too small (min 16 MiB per target)");
	assert_string_equal(f.resolution,
			    "ask for a pool of at least 8.1 GiB, of which 129 MiB are SCM");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(sizes_follow_the_rules),
	    cmocka_unit_test(what_is_needed_is_said),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
