/* Drives behind a VMD, whose configured address differs from the kernel's. */
#include "fixture.h"

static void
add_drive(struct machine *m, const char *vmd, unsigned i)
{
	char dir[128], path[256], link[256];

	(void)snprintf(dir, sizeof(dir), "%s/pci1000%u:00/1000%u:01:00.0", vmd, i, i);
	(void)snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s/nvme/nvme%u/serial", dir, i);
	machine_file(m, path, vmd);
	(void)snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s/nvme/nvme%u/nvme%un1/size", dir,
		       i, i);
	machine_file(m, path, "");
	(void)snprintf(link, sizeof(link), "%s/sys/bus/pci/devices/%s", m->root, basename(dir));
	assert_int_equal(symlink(dir, link), 0);
}

static int
is_block(const char *path, unsigned namespace_id, void *want)
{
	return str_eq(path, want);
}

static void
the_vmd_in_an_address_selects_the_domain(void **state)
{
	struct hw_nvme drive;
	struct machine m;

	machine_init(&m);
	add_drive(&m, "0000:5d:05.5", 0);
	add_drive(&m, "0000:d7:05.5", 1);
	assert_int_equal(hw_nvme_read(&m.env, "5d0505:01:00.0", &drive), 0);
	assert_string_equal(drive.pci_addr, "5d0505:01:00.0");
	assert_string_equal(drive.serial, "0000:5d:05.5");
	assert_int_equal(
	    hw_nvme_each_block(&m.env, "d70505:01:00.0", is_block, (char *)"/dev/nvme1n1"), 1);
	assert_int_equal(hw_nvme_read(&m.env, "850505:01:00.0", &drive), -ENODEV);
	machine_fini(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_vmd_in_an_address_selects_the_domain),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
