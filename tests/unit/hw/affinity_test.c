/* The NUMA node of a set of processors. */
#include "fixture.h"
#include "hw/affinity.h"

static uint32_t
node_of(const struct hw_cpu_map *map, unsigned first_cpu, unsigned second_cpu)
{
	struct hw_cpu_mask mask = {0};

	CPU_SET_S(first_cpu, sizeof(mask), mask.sets);
	CPU_SET_S(second_cpu, sizeof(mask), mask.sets);
	return hw_cpu_map_node(map, &mask);
}

static void
the_first_node_that_shares_a_processor_counts(void **state)
{
	struct machine    m;
	struct hw_cpu_map map;

	machine_init(&m);
	machine_file(&m, "/sys/devices/system/node/online", "0-1,4\n");
	machine_file(&m, "/sys/devices/system/node/node0/cpulist", "\n"); /* memory only */
	machine_file(&m, "/sys/devices/system/node/node1/cpulist", "4-7\n");
	machine_file(&m, "/sys/devices/system/node/node4/cpulist", "0-3,2000\n");
	assert_int_equal(hw_cpu_map_read(&m.env, &map), 0);
	assert_int_equal(node_of(&map, 0, 3), 4);
	assert_int_equal(node_of(&map, 2000, 2000), 4);
	assert_int_equal(node_of(&map, 0, 7), 1);
	assert_int_equal(node_of(&map, 8, 9), 0);
	hw_cpu_map_fini(&map);
	machine_fini(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_first_node_that_shares_a_processor_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
