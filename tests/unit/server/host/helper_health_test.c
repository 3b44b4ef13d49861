/* The helper's figures reach the fields of the same name. */
#include "server/host/helper_health.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* It also runs the assertions for each field of the helper's table. */
static void
test_drive_figures_join_those_of_the_engine(void **state)
{
	const struct pbin_nvme_health from = {.temperature     = 300,
					      .power_cycles    = 1LL << 40,
					      .percentage_used = 95,
					      .temp_warn       = true,
					      .link_max_speed  = 16e9};
	Ctl__BioHealthResp            to   = CTL__BIO_HEALTH_RESP__INIT;

	to.bio_read_errs = 7;
	to.media_errs    = 1;
	srv_put_helper_health(&from, &to);
	assert_int_equal(to.temperature, 300);
	assert_int_equal(to.power_cycles, 1ULL << 40);
	assert_int_equal(to.percentage_used, 95);
	assert_true(to.temp_warn && !to.avail_spare_warn);
	assert_true(to.link_max_speed > 15.9e9F && to.link_max_speed < 16.1e9F);
	assert_int_equal(to.media_errs, 0);
	assert_int_equal(to.bio_read_errs, 7);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_drive_figures_join_those_of_the_engine),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
