/* The space that pools take on a new rank. The first case has the figures of upstream's engine. */
#include "control/extend/extend_space.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define CLUSTER   (128 * MIB)
#define ALL_ROLES (DAOSCTL_ROLE_DATA | DAOSCTL_ROLE_META | DAOSCTL_ROLE_WAL)

#define RANK_WITH(drives_)                                                                         \
	{                                                                                          \
		.service_bytes = 128 * MIB, .scm_free_bytes = 64 * GIB, .drives = {                \
			.v = (drives_),                                                            \
			.n = ARRAY_SIZE(drives_)                                                   \
		}                                                                                  \
	}

static void
assert_tier(const struct ctl_rank_space *s, size_t index, const char *name, uint64_t needed_bytes,
	    uint64_t free_bytes)
{
	struct ctl_tier_space tiers[CTL_TIERS_MAX];

	assert_true(index < ctl_rank_space_tiers(s, tiers));
	assert_string_equal(tiers[index].name, name);
	assert_int_equal(tiers[index].needed_bytes, needed_bytes);
	assert_int_equal(tiers[index].free_bytes, free_bytes);
}

static void
test_each_blob_takes_whole_clusters_and_a_service_takes_its_own(void **state)
{
	struct ctl_drive_space drives[] = {{ALL_ROLES, 1, true, CLUSTER, 20 * GIB},
					   {ALL_ROLES, 1, false, CLUSTER, 20 * GIB}};
	struct ctl_rank_space  s        = RANK_WITH(drives);

	ctl_rank_space_add(&s, &(struct ctl_pool_demand){288 * MIB, 288 * MIB, 2200000000});
	assert_int_equal(drives[1].needed_bytes, 1792 * MIB);
	ctl_rank_space_clear(&s);
	ctl_rank_space_add(&s, &(struct ctl_pool_demand){256 * MIB, 256 * MIB, 2560 * MIB, 1});
	assert_int_equal(drives[0].needed_bytes, 2048 * MIB);
	assert_int_equal(drives[1].needed_bytes, 1664 * MIB);
	assert_tier(&s, 0, "scm", 384 * MIB, 64 * GIB);
}

static void
test_each_role_is_a_tier_and_the_log_has_a_limit(void **state)
{
	struct ctl_drive_space drives[] = {{DAOSCTL_ROLE_WAL, 2, true, CLUSTER, 20 * GIB},
					   {DAOSCTL_ROLE_META, 2, true, CLUSTER, 99 * GIB},
					   {DAOSCTL_ROLE_DATA, 2, false, CLUSTER, 999 * GIB}};
	struct ctl_rank_space  s        = RANK_WITH(drives);
	struct ctl_pool_demand pool     = {4 * GIB, 16 * GIB, 100 * GIB};

	assert_true(ctl_rank_space_fits(&s, &pool));
	ctl_rank_space_add(&s, &pool);
	assert_tier(&s, 0, "scm", 4 * GIB, 64 * GIB);
	assert_tier(&s, 1, "data", 100 * GIB, 999 * GIB);
	assert_tier(&s, 2, "meta", 16 * GIB, 99 * GIB);
	assert_tier(&s, 3, "wal", 12 * GIB, 20 * GIB);
	assert_true(ctl_rank_space_fits(&s, NULL));
	assert_false(ctl_rank_space_fits(&s, &pool));
}

static void
test_the_fullest_drive_decides(void **state)
{
	struct ctl_drive_space drives[] = {{0, 2, false, CLUSTER, 100 * GIB},
					   {0, 2, false, CLUSTER, 4 * GIB}};
	struct ctl_rank_space  s        = RANK_WITH(drives);

	assert_true(ctl_rank_space_fits(&s, &(struct ctl_pool_demand){GIB, 0, 8 * GIB}));
	ctl_rank_space_add(&s, &(struct ctl_pool_demand){GIB, 0, 10 * GIB});
	assert_false(ctl_rank_space_fits(&s, NULL));
	assert_tier(&s, 1, "nvme", 10 * GIB, 8 * GIB);
}

static void
test_a_rank_without_drives_takes_no_data(void **state)
{
	struct ctl_rank_space s = {.scm_free_bytes = GIB};

	assert_true(ctl_rank_space_fits(&s, &(struct ctl_pool_demand){GIB}));
	assert_false(ctl_rank_space_fits(&s, &(struct ctl_pool_demand){GIB + 1}));
	assert_false(ctl_rank_space_fits(&s, &(struct ctl_pool_demand){MIB, 0, GIB}));
	ctl_rank_space_add(&s, &(struct ctl_pool_demand){MIB, 0, GIB});
	assert_false(ctl_rank_space_fits(&s, NULL));
	assert_tier(&s, 1, "nvme", GIB, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_each_blob_takes_whole_clusters_and_a_service_takes_its_own),
	    cmocka_unit_test(test_each_role_is_a_tier_and_the_log_has_a_limit),
	    cmocka_unit_test(test_the_fullest_drive_decides),
	    cmocka_unit_test(test_a_rank_without_drives_takes_no_data),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
