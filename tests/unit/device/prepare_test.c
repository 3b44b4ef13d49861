/* Drivers of drives: which change, and which are left alone. */
#include "device/pci.h"
#include "fixture.h"

#define PAGES   "/sys/devices/system/node/node0/hugepages/hugepages-2048kB/nr_hugepages"

static int
ask(struct machine *m, const struct pbin_bdev_prepare_req *req, struct fault *f)
{
	struct pbin_bdev_prepare_resp resp = {0};
	int                           r    = dev_nvme_prepare(&m->env, req, &resp, f);

	pbin_fini(&PBIN_BDEV_PREPARE_RESP, &resp);
	return r;
}

static void
make_machine(struct machine *m)
{
	mac_init(m);
	mac_write(m, PAGES, "0\n");
	mac_drive(m, "0000:81:00.0", 0);
	mac_drive(m, "0000:82:00.0", 1);
	mac_drive(m, "0000:83:00.0", 2);
}

static void
only_what_is_named_changes_its_driver(void **state)
{
	static const struct {
		const char *allow, *block, *mounted;
		bool        iommu, disable_vfio, keep;
		const char *drivers[3];
	} rows[] = {
	    {"0000:81:00.0", "", "", true, false, false, {"vfio-pci", "nvme", "nvme"}},
	    {"", "0000:82:00.0", "", true, false, false, {"vfio-pci", "nvme", "vfio-pci"}},
	    {"0000:81:00.0 0000:82:00.0",
	     "0000:82:00.0",
	     "",
	     true,
	     false,
	     false,
	     {"vfio-pci", "nvme", "nvme"}},
	    {"",
	     "",
	     "1 1 1:1 / /home rw - xfs /dev/nvme0n1p1 rw\n",
	     true,
	     false,
	     false,
	     {"nvme", "vfio-pci", "vfio-pci"}},
	    {"0000:81:00.0", "", "", false, false, false, {"uio_pci_generic", "nvme", "nvme"}},
	    {"0000:81:00.0", "", "", true, true, false, {"uio_pci_generic", "nvme", "nvme"}},
	    {"", "", "", true, false, true, {"nvme", "nvme", "nvme"}},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_bdev_prepare_req req = {.allow_list   = TEXT(rows[i].allow),
						    .block_list   = TEXT(rows[i].block),
						    .huge_nodes   = TEXT("nodes_hp[0]=128"),
						    .disable_vfio = rows[i].disable_vfio,
						    .keep_driver  = rows[i].keep};
		struct machine               m;
		struct fault                 f = FAULT_INIT;

		make_machine(&m);
		mac_write(&m, "/proc/self/mountinfo", rows[i].mounted);
		if (rows[i].iommu)
			mac_write(&m, "/sys/class/iommu/dmar0/x", "");
		if (ask(&m, &req, &f) < 0)
			fail_msg("row %zu: %s", i, f.description);
		mac_assert(&m, PAGES, "128");
		mac_driver_is(&m, "0000:81:00.0", rows[i].drivers[0]);
		mac_driver_is(&m, "0000:82:00.0", rows[i].drivers[1]);
		mac_driver_is(&m, "0000:83:00.0", rows[i].drivers[2]);
		req.reset = true; /* and back */
		assert_int_equal(ask(&m, &req, &f), 0);
		mac_driver_is(&m, "0000:81:00.0", "nvme");
		mac_driver_is(&m, "0000:82:00.0", "nvme");
		mac_assert(&m, PAGES, "0");
		mac_fini(&m);
	}
}

static int
no_program(char *const *argv, char **ret_out)
{
	return -ENOENT;
}

static void
a_missing_driver_is_named(void **state)
{
	struct pbin_bdev_prepare_req req = {.allow_list = TEXT("0000:81:00.0")};
	struct machine               m;
	struct fault                 f = FAULT_INIT;
	_cleanup_(freep) char       *driver = NULL;

	make_machine(&m);
	m.env.run = no_program;
	driver    = mac_path(&m, "/sys/bus/pci/drivers/uio_pci_generic");
	assert_int_equal(fs_remove_tree(driver), 0);
	assert_int_equal(ask(&m, &req, &f), -ENODEV);
	assert_non_null(strstr(f.resolution, "modprobe uio_pci_generic"));
	mac_driver_is(&m, "0000:81:00.0", "nvme");
	mac_fini(&m);
}

static void
bad_requests_change_nothing(void **state)
{
	static const struct pbin_bdev_prepare_req rows[] = {
	    {.allow_list = TEXT("0000:zz:00.0")},
	    {.block_list = TEXT("sda")},
	    {.target_user = TEXT("no-such-user")},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct machine m;
		struct fault   f = FAULT_INIT;

		make_machine(&m);
		assert_true(ask(&m, &rows[i], &f) < 0);
		assert_true(f.set);
		mac_driver_is(&m, "0000:81:00.0", "nvme");
		mac_assert(&m, PAGES, "0\n");
		mac_fini(&m);
	}
}

static void
lockfiles_of_named_drives_are_removed(void **state)
{
	static const struct {
		const char *allow, *block;
		bool        any;
		size_t      n;
	} rows[] = {{"0000:81:00.0 0000:82:00.0", "0000:82:00.0", false, 1},
		    {"0000:5d:05.5", "", false, 1},
		    {"", "", true, 3},
		    {"", "0000:81:00.0", false, 0}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_bdev_prepare_req  req  = {.clean_lockfiles     = true,
						      .clean_lockfiles_any = rows[i].any,
						      .allow_list          = TEXT(rows[i].allow),
						      .block_list          = TEXT(rows[i].block)};
		struct pbin_bdev_prepare_resp resp = {0};
		struct machine                m;

		make_machine(&m);
		mac_write(&m, "/var/tmp/spdk_pci_lock_0000:81:00.0", "");
		mac_write(&m, "/var/tmp/spdk_pci_lock_0000:82:00.0", "");
		mac_write(&m, "/var/tmp/spdk_pci_lock_5d0505:01:00.0", "");
		mac_write(&m, "/var/tmp/other", "");
		assert_int_equal(dev_nvme_prepare(&m.env, &req, &resp, NULL), 0);
		assert_int_equal(resp.lockfiles_removed.n, rows[i].n);
		pbin_fini(&PBIN_BDEV_PREPARE_RESP, &resp);
		mac_fini(&m);
	}
}

static void
no_iommu_mode_uses_vfio_and_its_group_file(void **state)
{
	struct pbin_bdev_prepare_req req = {.allow_list = TEXT("0000:81:00.0")};
	struct machine               m;
	char                         file[64];

	make_machine(&m);
	mac_write(&m, "/sys/module/vfio/parameters/enable_unsafe_noiommu_mode", "Y\n");
	assert_int_equal(ask(&m, &req, NULL), 0);
	mac_driver_is(&m, "0000:81:00.0", "vfio-pci");
	mac_assert(&m, "/sys/bus/pci/devices/0000:81:00.0/driver_override", "\n");
	mac_link(&m, "/sys/kernel/iommu_groups/3", "/sys/bus/pci/devices/0000:81:00.0/iommu_group");
	mac_write(&m, "/dev/vfio/noiommu-3", "");
	assert_true(dev_vfio_file(&m.env, "0000:81:00.0", file, sizeof(file)));
	assert_string_equal(file, "vfio/noiommu-3");
	mac_fini(&m);
}

static unsigned n_iommu_loads;

static int
count_iommu_loads(char *const *argv, char **ret_out)
{
	n_iommu_loads += str_eq(argv[0], "modprobe") && str_eq(argv[1], "vfio_iommu_type1");
	return -EIO;
}

static void
the_iommu_backend_of_vfio_is_loaded_if_it_is_missing(void **state)
{
	struct pbin_bdev_prepare_req req    = {0};
	_cleanup_(freep) char       *module = NULL;
	struct machine               m;

	make_machine(&m);
	m.env.run = count_iommu_loads;
	mac_write(&m, "/sys/class/iommu/dmar0/x", "");
	assert_int_equal(ask(&m, &req, NULL), 0);
	assert_int_equal(n_iommu_loads, 0);
	module = mac_path(&m, "/sys/module/vfio_iommu_type1");
	assert_int_equal(fs_remove_tree(module), 0);
	assert_int_equal(ask(&m, &req, NULL), 0);
	assert_int_equal(n_iommu_loads, 1);
	mac_fini(&m);
}

static void
a_drive_that_refuses_its_driver_does_not_stop_the_others(void **state)
{
	struct pbin_bdev_prepare_req req = {.huge_nodes = TEXT("nodes_hp[0]=128")};
	struct fault                 f   = FAULT_INIT;
	struct machine               m;

	make_machine(&m);
	m.refuses = "0000:81:00.0";
	assert_int_equal(ask(&m, &req, &f), -ETIMEDOUT);
	assert_non_null(strstr(f.description, "cannot give PCI device 0000:81:00.0"));
	mac_driver_is(&m, "0000:82:00.0", "uio_pci_generic");
	mac_driver_is(&m, "0000:83:00.0", "uio_pci_generic");
	mac_assert(&m, PAGES, "128");
	mac_fini(&m);
}

static void
a_drive_that_stays_late_is_left_with_advice(void **state)
{
	struct pbin_bdev_prepare_req  req  = {0};
	struct pbin_bdev_prepare_resp resp = {0};
	struct machine                m;

	make_machine(&m);
	m.env.late_wait_ms = 1;
	mac_write(&m, "/sys/class/nvme/nvme1/state", "connecting\n");
	assert_int_equal(dev_nvme_prepare(&m.env, &req, &resp, NULL), 0);
	assert_int_equal(resp.skipped.n, 1);
	assert_non_null(strstr(resp.skipped.v[0], "its controller is not ready"));
	assert_non_null(strstr(resp.skipped.v[0], "nvme-rebind -l HOST -a 0000:82:00.0"));
	mac_driver_is(&m, "0000:81:00.0", "uio_pci_generic");
	mac_driver_is(&m, "0000:82:00.0", "nvme");
	pbin_fini(&PBIN_BDEV_PREPARE_RESP, &resp);
	mac_fini(&m);
}

static bool second_cleanup;

int __real_unlinkat(int dir, const char *name, int flags);
int __wrap_unlinkat(int dir, const char *name, int flags);

int
__wrap_unlinkat(int dir, const char *name, int flags)
{
	if (second_cleanup)
		assert_int_equal(__real_unlinkat(dir, name, flags), 0);
	return __real_unlinkat(dir, name, flags);
}

static void
a_cleanup_goes_on_if_another_removes_a_file_first(void **state)
{
	struct pbin_bdev_prepare_req req = {
	    .clean_hugepages = true, .clean_lockfiles = true, .clean_lockfiles_any = true};
	struct machine m;
	int            r;

	make_machine(&m);
	mac_write(&m, "/dev/hugepages/spdk_pid7map_0", "");
	mac_write(&m, "/var/tmp/spdk_pci_lock_0000:81:00.0", "");
	second_cleanup = true;
	r              = ask(&m, &req, NULL);
	second_cleanup = false;
	assert_int_equal(r, 0);
	mac_fini(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_what_is_named_changes_its_driver),
	    cmocka_unit_test(a_missing_driver_is_named),
	    cmocka_unit_test(no_iommu_mode_uses_vfio_and_its_group_file),
	    cmocka_unit_test(the_iommu_backend_of_vfio_is_loaded_if_it_is_missing),
	    cmocka_unit_test(a_drive_that_refuses_its_driver_does_not_stop_the_others),
	    cmocka_unit_test(a_drive_that_stays_late_is_left_with_advice),
	    cmocka_unit_test(bad_requests_change_nothing),
	    cmocka_unit_test(a_cleanup_goes_on_if_another_removes_a_file_first),
	    cmocka_unit_test(lockfiles_of_named_drives_are_removed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
