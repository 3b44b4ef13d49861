/* Hugepages of NUMA nodes: taken, and given back. */
#include "device/prepare.h"
#include "fixture.h"

#define PAGES(node) "/sys/devices/system/node/node" node "/hugepages/hugepages-2048kB/nr_hugepages"

static void
lists_of_nodes_are_read(void **state)
{
	static const struct {
		const char *text;
		int         err;
		size_t      n;
	} rows[] = {{"nodes_hp[0]=128", 0, 1},
		    {"nodes_hp[0]=1,nodes_hp[3]=2", 0, 2},
		    {"", 0, 0},
		    {"nodes_hp[0]=", -EINVAL, 0},
		    {"nodes_hp[0]=1x", -EINVAL, 0},
		    {"0=1", -EINVAL, 0},
		    {"nodes_hp[0]=1,nodes_hp[1]=1,nodes_hp[2]=1,nodes_hp[3]=1", -EINVAL, 0}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct huge_node nodes[3];
		size_t           n = 0;

		assert_int_equal(dev_huge_nodes_parse(rows[i].text, nodes, 3, &n), rows[i].err);
		assert_int_equal(n, rows[i].n);
	}
}

/* Two prepares, one reset: each node is as it was before the first. */
static void
a_reset_gives_back_what_was_taken(void **state)
{
	const struct huge_node first[] = {{0, 128}}, second[] = {{0, 64}, {1, 256}};
	struct machine         m;
	struct fault           f = FAULT_INIT;

	mac_init(&m);
	mac_write(&m, PAGES("0"), "16\n");
	mac_write(&m, PAGES("1"), "0\n");
	assert_int_equal(dev_huge_release(&m.env, &f), 0); /* nothing was taken */
	assert_int_equal(dev_huge_allocate(&m.env, first, 1, &f), 0);
	mac_assert(&m, PAGES("0"), "128");
	assert_int_equal(dev_huge_allocate(&m.env, second, 2, &f), 0);
	mac_assert(&m, PAGES("0"), "128"); /* never fewer */
	mac_assert(&m, PAGES("1"), "256");
	assert_int_equal(dev_huge_release(&m.env, &f), 0);
	mac_assert(&m, PAGES("0"), "16");
	mac_assert(&m, PAGES("1"), "0");
	mac_fini(&m);
}

/* The kernel gives what it can, which would leave the host without memory. */
static void
more_than_a_node_has_is_not_taken(void **state)
{
	const struct huge_node fits[] = {{0, 8}}, too_many[] = {{0, 9}};
	struct machine         m;
	struct fault           f = FAULT_INIT;

	mac_init(&m);
	mac_write(&m, "/proc/meminfo",
		  "MemTotal: 16384 kB\nMemFree: 16384 kB\nHugepagesize: 2048 kB\n");
	mac_write(&m, PAGES("0"), "1\n");
	assert_true(dev_huge_allocate(&m.env, too_many, 1, &f) < 0);
	assert_non_null(strstr(f.description, "NUMA node 0 has 1 hugepages instead of 9"));
	mac_assert(&m, PAGES("0"), "1\n");
	assert_int_equal(dev_huge_allocate(&m.env, fits, 1, &f), 0);
	mac_assert(&m, PAGES("0"), "8");
	mac_fini(&m);
}

/* All nodes at once, each with its reason, and what to change. */
static void
missing_pages_have_a_reason(void **state)
{
	static const struct {
		struct huge_result nodes[3];
		const char        *what[2], *cure[2];
	} rows[] = {
	    {{{0, 8, 8, 2 * MIB, GIB, 0}}, {NULL}, {NULL}},
	    {{{0, 8, 2, 2 * MIB, GIB, 11 * MIB}},
	     {"NUMA node 0 has 2 hugepages instead of 8: its memory is short", ""},
	     {"nr_hugepages", "targets"}},
	    {{{1, 8, 2, 2 * MIB, GIB, 12 * MIB}},
	     {"NUMA node 1 has 2 hugepages instead of 8: its free memory is fragmented", ""},
	     {"kernel parameter hugepages=", ""}},
	    {{{0, 8, 8, 2 * MIB, GIB, 0}, {1, 8, 0, 2 * MIB, 0, 0}, {2, 8, 7, 2 * MIB, GIB, GIB}},
	     {"NUMA node 1 has no memory; ", "NUMA node 2 has 7"},
	     {"pinned_numa_node", "hugepages="}},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct fault f = FAULT_INIT;
		int          r = dev_huge_judge(rows[i].nodes, 3, &f);

		assert_int_equal(r < 0, rows[i].what[0] != NULL);
		for (size_t k = 0; r < 0 && k < 2; k++) {
			assert_non_null(strstr(f.description, rows[i].what[k]));
			assert_non_null(strstr(f.resolution, rows[i].cure[k]));
		}
	}
}

static void
a_node_without_hugepages_is_named(void **state)
{
	const struct huge_node nodes[] = {{3, 128}};
	struct machine         m;
	struct fault           f = FAULT_INIT;

	mac_init(&m);
	assert_true(dev_huge_allocate(&m.env, nodes, 1, &f) < 0);
	assert_non_null(strstr(f.description, "NUMA node 3"));
	mac_fini(&m);
}

static void
files_of_dead_processes_are_removed(void **state)
{
	struct machine m;
	int64_t        n = 0;

	mac_init(&m);
	mac_write(&m, "/proc/77/stat", "");
	mac_write(&m, "/dev/hugepages/spdk_pid77map_0", "");
	mac_write(&m, "/dev/hugepages/spdk_pid78map_0", "");
	mac_write(&m, "/dev/hugepages/spdk_pid78map_1", "");
	mac_write(&m, "/dev/hugepages/other78map_1", "");
	assert_int_equal(dev_huge_clean(&m.env, &n), 0);
	assert_int_equal(n, 2);
	mac_assert(&m, "/dev/hugepages/spdk_pid77map_0", "");
	mac_assert(&m, "/dev/hugepages/other78map_1", "");
	mac_fini(&m);
}

static void
files_of_zombies_are_removed_unless_a_thread_runs(void **state)
{
	struct machine m;
	int64_t        n = 0;

	mac_init(&m);
	mac_write(&m, "/proc/76/status", "Name:\tx\nState:\tS (sleeping)\nThreads:\t1\n");
	mac_write(&m, "/proc/77/status", "Name:\tx\nState:\tZ (zombie)\nThreads:\t12\n");
	mac_write(&m, "/proc/78/status", "Name:\tx\nState:\tZ (zombie)\nThreads:\t1\n");
	mac_write(&m, "/dev/hugepages/spdk_pid76map_0", "");
	mac_write(&m, "/dev/hugepages/spdk_pid77map_0", "");
	mac_write(&m, "/dev/hugepages/spdk_pid78map_0", "");
	assert_int_equal(dev_huge_clean(&m.env, &n), 0);
	assert_int_equal(n, 1);
	mac_assert(&m, "/dev/hugepages/spdk_pid76map_0", "");
	mac_assert(&m, "/dev/hugepages/spdk_pid77map_0", "");
	mac_fini(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(lists_of_nodes_are_read),
	    cmocka_unit_test(a_reset_gives_back_what_was_taken),
	    cmocka_unit_test(more_than_a_node_has_is_not_taken),
	    cmocka_unit_test(missing_pages_have_a_reason),
	    cmocka_unit_test(a_node_without_hugepages_is_named),
	    cmocka_unit_test(files_of_dead_processes_are_removed),
	    cmocka_unit_test(files_of_zombies_are_removed_unless_a_thread_runs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
