/* What is told of the PCIe links of drives, scan after scan. */
#include "server/ctl/link_watch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static void
on_change(struct srv_event *e, void *arg)
{
	struct strbuf *b = arg;

	strbuf_addf(b, "%u %u %s\n", e->id, e->severity, e->msg);
}

#define MSG(addr, what, now, max)                                                                  \
	"NVMe PCIe device at \"" addr "\" port-3: link " what " changed to " now " (max " max ")"  \
											      "\n"

static void
test_only_changes_are_told(void **state)
{
	static const struct {
		const char        *name, *addr;
		struct hw_pci_link link;
		const char        *told;
	} rows[] = {
	    {"at its best when first seen", "0000:81:00.0", {3, 16e9F, 16e9F, 4, 4}, ""},
	    {"slower",
	     "0000:81:00.0",
	     {3, 16e9F, 2.5e9F, 4, 4},
	     "27 2 " MSG("0000:81:00.0", "speed", "2.5 GT/s", "16 GT/s")},
	    {"as slow as before", "0000:81:00.0", {3, 16e9F, 2.5e9F, 4, 4}, ""},
	    {"faster again, but narrower",
	     "0000:81:00.0",
	     {3, 16e9F, 16e9F, 4, 1},
	     "27 3 " MSG("0000:81:00.0", "speed", "16 GT/s",
			 "16 GT/s") "28 2 " MSG("0000:81:00.0", "width", "x1", "x4")},
	    {"another drive, narrow when first seen",
	     "0000:82:00.0",
	     {3, 8e9F, 8e9F, 4, 2},
	     "28 2 " MSG("0000:82:00.0", "width", "x2", "x4")},
	    {"all is well",
	     "0000:81:00.0",
	     {3, 16e9F, 16e9F, 4, 4},
	     "28 3 " MSG("0000:81:00.0", "width", "x4", "x4")},
	    {"and stays so", "0000:81:00.0", {3, 16e9F, 16e9F, 4, 4}, ""},
	};
	struct srv_links links = {0};

	for (size_t k = 0; k < ARRAY_SIZE(rows); k++) {
		struct strbuf b = STRBUF_INIT;

		srv_links_see(&links, rows[k].addr, &rows[k].link, on_change, &b);
		if (!str_eq(strbuf_str(&b), rows[k].told))
			fail_msg("%s: %s", rows[k].name, strbuf_str(&b));
		strbuf_fini(&b);
	}
	srv_links_fini(&links);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_only_changes_are_told),
	};

	return cmocka_run_group_tests_name("link_watch", tests, NULL, NULL);
}
