/* Drives on the bus and their names. */
#include "device/pci.h"
#include "fixture.h"

static void
drives_are_found_by_class(void **state)
{
	struct machine m;
	dev_drives     d;

	mac_init(&m);
	mac_drive(&m, "0000:82:00.0", 1);
	mac_device(&m, "0000:81:00.0", "0x010802\n", "vfio-pci");
	mac_device(&m, "0000:00:1f.0", "0x060100\n", "");
	assert_int_equal(dev_drives_read(&m.env, &d), 0);
	assert_int_equal(d.n, 2);
	assert_string_equal(d.v[0].text, "0000:81:00.0");
	assert_string_equal(d.v[0].driver, "vfio-pci");
	assert_string_equal(d.v[0].ctrl, "");
	assert_string_equal(d.v[1].ctrl, "nvme1");
	assert_int_equal(d.v[1].numa_node, 1);
	vec_fini(&d);
	mac_fini(&m);
}

static void
a_drive_behind_a_vmd_has_its_address(void **state)
{
	struct machine m;
	dev_drives     d;

	mac_init(&m);
	mac_write(&m, "/sys/devices/pci0000:5d/0000:5d:05.5/pci10000:00/10000:01:00.0/class",
		  "0x010802\n");
	mac_link(&m, "/sys/devices/pci0000:5d/0000:5d:05.5/pci10000:00/10000:01:00.0",
		 "/sys/bus/pci/devices/10000:01:00.0");
	assert_int_equal(dev_drives_read(&m.env, &d), 0);
	assert_int_equal(d.n, 1);
	assert_string_equal(d.v[0].text, "5d0505:01:00.0");
	assert_string_equal(d.v[0].kernel, "10000:01:00.0");
	assert_true(d.v[0].addr.behind_vmd);
	vec_fini(&d);
	mac_fini(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(drives_are_found_by_class),
	    cmocka_unit_test(a_drive_behind_a_vmd_has_its_address),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
