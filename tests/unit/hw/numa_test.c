/* NUMA nodes, their sockets, PCI buses. */
#include "fixture.h"

#include "hw/hw_private.h"

static void
bad_lists_are_refused(void **state)
{
	static const char *const texts[] = {"x", "3-1", "0-99999999", "1-", "-1"};
	struct machine           m;
	struct hw_numa           n;

	machine_init(&m);
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		machine_file(&m, "/sys/devices/system/node/online", texts[i]);
		assert_true(hw_node_ids(&m.env, &n) < 0);
	}
	machine_fini(&m);
}

static void
bus_range_spans_the_devices_of_a_node(void **state)
{
	struct machine m;
	uint8_t        begin = 9, end = 9;

	machine_init(&m);
	assert_int_equal(hw_pci_bus_range(&m.env, 0, &begin, &end), -ENODEV);
	machine_file(&m, "/sys/bus/pci/devices/0000:00:1f.0/numa_node", "-1\n");
	machine_file(&m, "/sys/bus/pci/devices/0000:17:00.0/numa_node", "0\n");
	machine_file(&m, "/sys/bus/pci/devices/0000:81:00.0/numa_node", "1\n");
	machine_file(&m, "/sys/bus/pci/devices/0000:af:00.1/numa_node", "1\n");
	machine_file(&m, "/sys/bus/pci/devices/10000:01:00.0/numa_node", "1\n");
	assert_int_equal(hw_pci_bus_range(&m.env, 0, &begin, &end), 0);
	assert_int_equal(begin, 0x00);
	assert_int_equal(end, 0x17);
	assert_int_equal(hw_pci_bus_range(&m.env, 1, &begin, &end), 0);
	assert_int_equal(begin, 0x81);
	assert_int_equal(end, 0xaf);
	assert_int_equal(hw_pci_bus_range(&m.env, 2, &begin, &end), -ENODEV);
	/* A root port with an empty slot below it. */
	machine_file(&m, "/sys/bus/pci/devices/0000:af:00.1/subordinate_bus_number", "180\n");
	assert_int_equal(hw_pci_bus_range(&m.env, 1, &begin, &end), 0);
	assert_int_equal(begin, 0x81);
	assert_int_equal(end, 180);
	machine_fini(&m);
}

static void
a_node_is_on_the_socket_of_its_cpus(void **state)
{
	struct machine m;
	uint64_t       socket;

	machine_init(&m);
	machine_file(&m, "/sys/devices/system/node/node2/cpulist", "24-35,72-83\n");
	machine_file(&m, "/sys/devices/system/node/node4/cpulist", "\n");
	machine_file(&m, "/sys/devices/system/cpu/cpu24/topology/physical_package_id", "1\n");
	assert_int_equal(hw_numa_socket(&m.env, 2, &socket), 0);
	assert_int_equal(socket, 1);
	assert_int_equal(hw_numa_socket(&m.env, 4, &socket), -ENOENT);
	machine_fini(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_node_is_on_the_socket_of_its_cpus),
	    cmocka_unit_test(bad_lists_are_refused),
	    cmocka_unit_test(bus_range_spans_the_devices_of_a_node),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
