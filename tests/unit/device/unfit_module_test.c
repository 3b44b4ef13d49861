/* Requests with a module that does not fit the installed SPDK. The modules are really loaded. */
#include "device/module.h"
#include "fixture.h"

#define KERNEL_DRIVE "0000:81:00.0"
#define USER_DRIVE   "0000:82:00.0"
#define PAGES        "/sys/devices/system/node/node0/hugepages/hugepages-2048kB/nr_hugepages"

static const struct misfit {
	const char *file, *cause;
} misfits[] = {
    {"device/needs_other_version.so", "libspdk_nvme.so.0.1: cannot open shared object file"},
    {"device/needs_removed_function.so", "undefined symbol: spdk_removed_function"},
};

static const struct misfit *installed;

int __wrap_dev_module_check(const struct dev_env *env, struct fault *f);

int
__wrap_dev_module_check(const struct dev_env *env, struct fault *f)
{
	_cleanup_(freep) char     *path = fs_beside_us(installed->file);
	const struct dev_user_ops *ops;

	return dev_module_open(path, &ops, f);
}

static void
make_machine(struct machine *m, const struct misfit *module)
{
	installed = module;
	mac_init(m);
	mac_drive(m, KERNEL_DRIVE, 0);
	mac_device(m, USER_DRIVE, "0x010802\n", DEV_DRIVER_VFIO);
	mac_write(m, "/dev/nvme0n1", "superblock");
	mac_write(m, PAGES, "0\n");
}

static void
assert_refused(int (*request)(struct machine *, struct fault *))
{
	for (size_t i = 0; i < ARRAY_SIZE(misfits); i++) {
		struct fault   f = FAULT_INIT;
		struct machine m;

		make_machine(&m, &misfits[i]);
		assert_int_equal(request(&m, &f), -ELIBACC);
		assert_non_null(strstr(f.description, "does not fit the installed SPDK"));
		assert_non_null(strstr(f.description, misfits[i].cause));
		assert_non_null(strstr(f.resolution, "remove"));
		mac_driver_is(&m, KERNEL_DRIVE, DEV_DRIVER_NVME);
		mac_assert(&m, "/dev/nvme0n1", "superblock");
		mac_assert(&m, PAGES, "0\n");
		mac_fini(&m);
	}
}

static int
prepare(struct machine *m, struct fault *f)
{
	struct pbin_bdev_prepare_req  req  = {0};
	struct pbin_bdev_prepare_resp resp = {0};

	return dev_nvme_prepare(&m->env, &req, &resp, f);
}

static int
scan(struct machine *m, struct fault *f)
{
	struct pbin_bdev_scan_req  req  = {0};
	struct pbin_bdev_scan_resp resp = {0};

	return dev_nvme_scan(&m->env, &req, &resp, f);
}

static int
check_format(struct machine *m, struct fault *f)
{
	char                      *list[] = {TEXT(KERNEL_DRIVE)};
	struct pbin_bdev_scan_req  req    = {.devices = {.v = list, .n = 1}, .for_format = true};
	struct pbin_bdev_scan_resp resp   = {0};

	return dev_nvme_scan(&m->env, &req, &resp, f);
}

static int
format(struct machine *m, struct fault *f)
{
	char                        *list[] = {TEXT(KERNEL_DRIVE)};
	struct pbin_bdev_tier        tier   = {.devices = {.v = list, .n = 1}};
	struct pbin_bdev_format_resp resp   = {0};

	return dev_nvme_format(&m->env, &tier, &resp, f);
}

static void
requests_fail_with_the_cause_and_change_nothing(void **state)
{
	assert_refused(prepare);
	assert_refused(scan);
	assert_refused(check_format);
	assert_refused(format);
}

static void
a_reset_still_gives_drives_back(void **state)
{
	struct pbin_bdev_prepare_req  req  = {.reset = true};
	struct pbin_bdev_prepare_resp resp = {0};
	struct machine                m;

	make_machine(&m, &misfits[0]);
	assert_int_equal(dev_nvme_prepare(&m.env, &req, &resp, NULL), 0);
	mac_driver_is(&m, USER_DRIVE, DEV_DRIVER_NVME);
	mac_fini(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(requests_fail_with_the_cause_and_change_nothing),
	    cmocka_unit_test(a_reset_still_gives_drives_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
