/* The table of dmg system hosts stays short in a large system, and hides no exception. */
#include "host_table.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cli/cli.h"

#define HOSTS 1024

struct host {
	Admin__HostSummary summary;
	Admin__HostRank    ranks[2], *rank_list[2];
	Admin__HostSpace   space;
	char               address[32], domain[48];
};

static struct host         hosts[HOSTS];
static Admin__HostSummary *list[HOSTS];
static Admin__HostView     view;
static struct strbuf       text;

static void
make_system(unsigned n, unsigned per_rack)
{
	admin__host_view__init(&view);
	view.hosts = list;
	for (unsigned i = 0; i < n; i++) {
		struct host *h = &hosts[i];

		admin__host_summary__init(&h->summary);
		admin__host_space__init(&h->space);
		(void)snprintf(h->address, sizeof(h->address), "node%u:1", i);
		(void)snprintf(h->domain, sizeof(h->domain), "/hall%u/rack%u/node%u", i / 512,
			       i / per_rack, i);
		for (unsigned k = 0; k < 2; k++) {
			admin__host_rank__init(&h->ranks[k]);
			h->ranks[k].rank         = 2 * i + k;
			h->ranks[k].condition    = TEXT("joined");
			h->ranks[k].fault_domain = h->domain;
			h->rank_list[k]          = &h->ranks[k];
		}
		h->space.free_bytes        = (100ULL + i % 2) * 1000000000;
		h->summary.address         = h->address;
		h->summary.project_version = TEXT("1.0.0");
		h->summary.ranks           = h->rank_list;
		h->summary.n_ranks         = 2;
		h->summary.scm = h->summary.nvme = &h->space;
		h->summary.pool_count            = 3;
		list[view.n_hosts++]             = &h->summary;
	}
}

/* Leaves the table in `text`, with single blanks. Returns its number of lines. */
static size_t
print_table(bool may_fold)
{
	_cleanup_(strbuf_fini) struct strbuf out   = STRBUF_INIT;
	size_t                               lines = 0;

	strbuf_fini(&text);
	dmg_add_host_table(&out, &view, may_fold);
	assert_int_equal(strbuf_error(&out), 0);
	for (const char *s = out.s; *s != '\0'; s++) {
		lines += *s == '\n';
		if (*s != ' ' || (s[1] != ' ' && s[1] != '\n'))
			strbuf_add_char(&text, *s);
	}
	return lines;
}

static void
assert_row(const char *row)
{
	_cleanup_(freep) char *line = str_format("\n%s\n", row);

	if (strstr(text.s, line) == NULL)
		fail_msg("no row \"%s\" in:\n%s", row, text.s);
}

static void
test_small_system_has_a_row_for_each_host(void **state)
{
	make_system(DMG_HOST_ROWS_MAX, 16);
	assert_int_equal(print_table(true), 2 + DMG_HOST_ROWS_MAX);
	assert_row("node17:1 34-35 joined /hall0/rack1/node17 - 1.0.0 101 GB 101 GB 3");
}

static void
test_racks_share_rows(void **state)
{
	make_system(HOSTS, 64);
	hosts[70].summary.pool_count           = 1;
	hosts[71].summary.unchecked_pool_count = 2;
	assert_int_equal(print_table(true), 2 + 16 + 2);
	assert_row("node[64-127]:1 128-255 joined /hall0/rack1/* - 1.0.0 "
		   "100 GB-101 GB 100 GB-101 GB 1 to 5");
	assert_int_equal(print_table(false), 2 + HOSTS);
}

static void
test_too_many_racks_give_way_to_the_level_above(void **state)
{
	make_system(HOSTS, 4);
	assert_int_equal(print_table(true), 2 + 2 + 2);
	assert_row("node[0-511]:1 0-1023 joined /hall0/* - 1.0.0 100 GB-101 GB 100 GB-101 GB 3");
}

static void
test_exceptions_keep_their_rows(void **state)
{
	Admin__HostMaintenance removal = ADMIN__HOST_MAINTENANCE__INIT;

	make_system(HOSTS, 4);
	removal.kind                      = TEXT("removal");
	removal.state                     = TEXT("draining");
	hosts[10].ranks[1].condition      = TEXT("excluded");
	hosts[20].summary.maintenance     = &removal;
	hosts[30].summary.project_version = TEXT("0.9.0");
	hosts[40].summary.nvme            = NULL;
	hosts[42].summary.nvme            = NULL;
	hosts[1023].summary.n_ranks       = 0;
	assert_int_equal(print_table(true), 2 + 2 + 5 + 2);
	assert_row("node10:1 20-21 joined,excluded /hall0/rack2/node10 - 1.0.0 100 GB 100 GB 3");
	assert_row(
	    "node20:1 40-41 joined /hall0/rack5/node20 removal: draining 1.0.0 100 GB 100 GB 3");
	assert_row("node30:1 60-61 joined /hall0/rack7/node30 - 0.9.0 100 GB 100 GB 3");
	assert_row("node[40,42]:1 80-81,84-85 joined /hall0/rack10/* - 1.0.0 100 GB - 3");
	assert_row("node1023:1 - - - - 1.0.0 101 GB 101 GB 3");
	assert_row("node0:1 and 506 more 1014 ranks joined /hall0/* - 1.0.0 100 GB-101 GB "
		   "100 GB-101 GB 3");
}

static int
release_text(void **state)
{
	strbuf_fini(&text);
	return 0;
}

int __wrap_cli_main(const struct cli_app *program, int argc, char *const *argv);

int
__wrap_cli_main(const struct cli_app *program, int argc, char *const *argv)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_small_system_has_a_row_for_each_host),
	    cmocka_unit_test(test_racks_share_rows),
	    cmocka_unit_test(test_too_many_racks_give_way_to_the_level_above),
	    cmocka_unit_test(test_exceptions_keep_their_rows),
	};

	return cmocka_run_group_tests(tests, NULL, release_text);
}
