/* The verdict on the space for an upgrade. The first cases are upgrades that upstream's engine has run. */
#include "control/pool/upgrade_space.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MB 1000000ULL

static const struct daosctl_pool_tier roomy = {.total = 160 * MB, .free = 159 * MB, .min = 39 * MB};

static struct daosctl_pool_tier
even_tier(uint32_t targets, uint64_t total_mb, uint64_t free_mb)
{
	return (struct daosctl_pool_tier){
	    .total = total_mb * MB, .free = free_mb * MB, .min = free_mb * MB / targets};
}

static struct ctl_upgrade_space
judge(uint32_t targets, struct daosctl_pool_tier scm, struct daosctl_pool_tier nvme, bool garbage)
{
	const struct daosctl_pool_tier tiers[] = {scm, nvme};

	return ctl_upgrade_judge_space(
	    &(struct daosctl_pool){.active_targets = targets, .tiers = tiers, .n_tiers = 2},
	    garbage);
}

static enum ctl_upgrade_fit
fit_of_data(uint32_t targets, uint64_t total_mb, uint64_t free_mb)
{
	struct daosctl_pool_tier scm = even_tier(targets, 40ULL * targets, 40ULL * targets);

	return judge(targets, scm, even_tier(targets, total_mb, free_mb), false).fit;
}

static void
upgrades_that_failed_are_refused(void **state)
{
	assert_int_equal(fit_of_data(2, 2200, 624), CTL_UPGRADE_DOES_NOT_FIT);
	assert_int_equal(fit_of_data(4, 4400, 1264), CTL_UPGRADE_DOES_NOT_FIT);
}

static void
the_estimate_covers_what_the_engine_copied(void **state)
{
	struct ctl_upgrade_space space = judge(4, roomy, even_tier(4, 4400, 3797), false);

	assert_int_equal(space.fit, CTL_UPGRADE_FITS);
	assert_int_equal(space.tier, 1);
	/* With the class S1 it copied 345 MB, and with SX 926 MB. */
	assert_in_range(space.least_bytes, 310 * MB, 345 * MB);
	assert_in_range(space.most_bytes, 926 * MB, 1800 * MB);
}

static void
the_limits_depend_on_the_number_of_targets(void **state)
{
	assert_int_equal(fit_of_data(1, 100000, 0), CTL_UPGRADE_FITS);
	assert_int_equal(fit_of_data(2, 200000, 70000), CTL_UPGRADE_MAY_NOT_FIT);
	assert_int_equal(fit_of_data(1000, 200000000, 70000000), CTL_UPGRADE_DOES_NOT_FIT);
	assert_int_equal(fit_of_data(1000, 200000000, 98000000), CTL_UPGRADE_MAY_NOT_FIT);
	assert_int_equal(fit_of_data(1000, 200000000, 190000000), CTL_UPGRADE_MAY_NOT_FIT);
	assert_int_equal(fit_of_data(1000, 200000000, 199900000), CTL_UPGRADE_FITS);
}

static void
one_full_target_is_only_a_warning(void **state)
{
	struct daosctl_pool_tier nvme = even_tier(4, 4400, 3797);

	nvme.min = 10 * MB;
	assert_int_equal(judge(4, roomy, nvme, false).fit, CTL_UPGRADE_MAY_NOT_FIT);
}

static void
garbage_makes_no_shortage_certain(void **state)
{
	assert_int_equal(judge(4, roomy, even_tier(4, 4400, 0), true).fit, CTL_UPGRADE_MAY_NOT_FIT);
}

static void
the_first_tier_counts_too(void **state)
{
	const struct daosctl_pool_tier none  = {0};
	struct ctl_upgrade_space       space = judge(4, even_tier(4, 400000, 40000), none, false);

	assert_int_equal(space.fit, CTL_UPGRADE_DOES_NOT_FIT);
	assert_int_equal(space.tier, 0);
	space = judge(4, even_tier(4, 400000, 150000), even_tier(4, 4400, 4000), false);
	assert_int_equal(space.fit, CTL_UPGRADE_MAY_NOT_FIT);
	assert_int_equal(space.tier, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(upgrades_that_failed_are_refused),
	    cmocka_unit_test(the_estimate_covers_what_the_engine_copied),
	    cmocka_unit_test(the_limits_depend_on_the_number_of_targets),
	    cmocka_unit_test(one_full_target_is_only_a_warning),
	    cmocka_unit_test(garbage_makes_no_shortage_certain),
	    cmocka_unit_test(the_first_tier_counts_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
