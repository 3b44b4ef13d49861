/* References to the manual, resolved in a directory that has one page. */
#include "common/manual.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/marks.h"

static void
only_references_to_installed_pages_change(void **state)
{
	static const char *const unchanged[] = {
	    "see docs/backup.md",
	    "cannot open /srv/docs/repair.md",
	    "cannot open \"docs/repair.md\"",
	    ("run " CMD("dmg system backup docs/repair.md")),
	    "see docs/",
	};
	char                   dir[] = "/tmp/manual_XXXXXX";
	_cleanup_(freep) char *page = NULL, *expected = NULL, *resolved = NULL;

	assert_non_null(mkdtemp(dir));
	page = fs_join(dir, "repair.md");
	assert_int_equal(fs_write_atomic(page, "#", 1, 0644), 0);
	expected = str_format("%s has it (%s), and %s.", page, page, page);
	resolved =
	    manual_resolve_in(dir, "docs/repair.md has it (docs/repair.md), and docs/repair.md.");
	assert_string_equal(resolved, expected);
	for (size_t i = 0; i < ARRAY_SIZE(unchanged); i++)
		assert_null(manual_resolve_in(dir, unchanged[i]));
	assert_int_equal(fs_remove_tree(dir), 0);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_references_to_installed_pages_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
