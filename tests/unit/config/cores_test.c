/* The cores of upstream's engine on hosts whose NUMA nodes are not their sockets. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "config/cores.h"

#define UNPINNED   (-1)
#define PROCESSORS 128

static const struct numa_layout unknown;
static const struct numa_layout clustered   = {{{0, 0, 16}, {1, 16, 16}, {2, 32, 16}, {3, 48, 16}},
					       4};
static const struct numa_layout interleaved = {{{0, 0, 16}, {2, 16, 20}, {1, 36, 16}, {3, 52, 20}},
					       4};
static const struct numa_layout with_hbm = {{{0, 0, 32}, {2, 0, 32}, {1, 32, 32}, {3, 32, 32}}, 4};

static void
an_engine_must_fit_the_node_that_it_takes(void **state)
{
	static const struct {
		const struct numa_layout *layout;
		int                       node, targets;
		const char               *error, *variable;
	} rows[] = {
	    {&clustered, 1, 10},
	    {&clustered, 1, 11, "NUMA node 1 has 16 physical cores"},
	    {&clustered, 1, 11, NULL, "DAOS_TARGET_OVERSUBSCRIBE=1"},
	    {&clustered, 1, 11, NULL, "HWLOC_XMLFILE=/etc/topology.xml"},
	    {&clustered, 4, 1, "from 0 to 3"},
	    {&interleaved, 1, 14},
	    {&interleaved, 2, 14, "NUMA node 1 has 16"},
	    {&with_hbm, UNPINNED, 58},
	    {&with_hbm, UNPINNED, 59, "this host has 64 physical cores"},
	    {&unknown, 7, 122},
	    {&unknown, 7, 123, "128 processors"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct cfg_engine e = {
		    .targets          = rows[i].targets,
		    .nr_xs_helpers    = 4,
		    .pinned_numa_node = {rows[i].node != UNPINNED, rows[i].node}};
		struct fault f = FAULT_INIT;

		if (rows[i].variable != NULL)
			assert_int_equal(cfg_list_add(&e.env_vars, rows[i].variable), 0);
		assert_int_equal(cfg_cores_check(&e, rows[i].layout, PROCESSORS, &f),
				 rows[i].error != NULL ? -ENODEV : 0);
		if (rows[i].error != NULL && strstr(f.description, rows[i].error) == NULL)
			fail_msg("row %zu: %s", i, f.description);
		cfg_list_fini(&e.env_vars);
	}
}

static void
wrong_and_shared_cores_are_noted(void **state)
{
	static const struct {
		const struct numa_layout *layout;
		int                       second_node;
		bool                      is_wrong, is_shared;
	} rows[] = {
	    {&clustered, 2}, {&interleaved, 3}, {&interleaved, 1, true}, {&with_hbm, 1, true, true},
	    {&unknown, 1},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct cfg_engine engines[] = {{.pinned_numa_node = {true, 0}},
					       {.pinned_numa_node = {true, rows[i].second_node}}};
		struct cfg_server cfg       = {.engines = engines, .n_engines = 2};
		struct strbuf     notes     = STRBUF_INIT;

		cfg_cores_add_notes(&cfg, 0, rows[i].layout, &notes);
		assert_int_equal(notes.len, 0);
		cfg_cores_add_notes(&cfg, 1, rows[i].layout, &notes);
		assert_int_equal(strstr(strbuf_str(&notes), "takes the cores of") != NULL,
				 rows[i].is_wrong);
		assert_int_equal(strstr(strbuf_str(&notes), "the same cores") != NULL,
				 rows[i].is_shared);
		strbuf_fini(&notes);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_engine_must_fit_the_node_that_it_takes),
	    cmocka_unit_test(wrong_and_shared_cores_are_noted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
