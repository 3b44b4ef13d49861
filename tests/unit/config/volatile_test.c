/* Which storage gets the notice that a reboot erases the drives' pools. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "config/volatile.h"

#define ENGINE(scm, tiers) "- storage: [{class: " scm "}, " tiers "]\n"
#define DRIVE              "{class: kdev, bdev_list: [/dev/a]}"
#define MD_ON_SSD          "{class: kdev, bdev_list: [/dev/a], bdev_roles: [wal, meta, data]}"
#define TEMPLATE           "server-template-md-on-ssd.yml"

static bool
embedded(const struct cfg_server *cfg, const struct cfg_engine *engine)
{
	return true;
}

static void
test_notice(void **state)
{
	static const struct {
		const char        *text;
		cfg_is_embedded_fn is_embedded;
		const char        *advice;
	} rows[] = {
	    {"engines:\n" ENGINE("ram", DRIVE), NULL, TEMPLATE},
	    {"engines:\n" ENGINE("ram", "{class: nvme, bdev_list: ['0000:01:00.0']}"), NULL,
	     TEMPLATE},
	    {"engines:\n" ENGINE("ram", "") ENGINE("ram", DRIVE), NULL, TEMPLATE},
	    {"engines:\n" ENGINE("ram", MD_ON_SSD), embedded, "class dir"},
	    {"engines:\n" ENGINE("ram", MD_ON_SSD), NULL, NULL},
	    {"engines:\n" ENGINE("ram", ""), embedded, NULL},
	    {"engines:\n" ENGINE("dcpm", DRIVE), NULL, NULL},
	    {"engines:\n" ENGINE("dir", DRIVE), embedded, NULL},
	    {"engines: [{targets: 1}]", NULL, NULL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct cfg_problems problems = CFG_PROBLEMS_INIT;
		struct cfg_server  *cfg      = NULL;
		const char         *text     = rows[i].text, *notice;

		assert_int_equal(cfg_server_load_text("test", text, strlen(text), &cfg, &problems),
				 0);
		notice = cfg_volatile_drives_notice(cfg, rows[i].is_embedded);
		if (rows[i].advice == NULL)
			assert_null(notice);
		else
			assert_true(notice != NULL && strstr(notice, rows[i].advice) != NULL);
		(void)cfg_server_free(cfg);
		cfg_problems_fini(&problems);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_notice)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
