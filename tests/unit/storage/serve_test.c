/* The helper's side of SCM, control metadata and device files: requests as a server sends them. */
#include "fixture.h"

static void
malformed_formats_have_their_faults(void **state)
{
	static struct pbin_ramdisk ram = {.size_gib = 4}, empty = {0};
	static struct pbin_dcpm    dcpm = {.device = TEXT("/dev/pmem0")}, none = {0};
	static const struct {
		struct pbin_scm_format_req req;
		uint32_t                   code;
	} rows[] = {
	    {{.ramdisk = &ram}, 203},
	    {{.mountpoint = TEXT("/mnt/x"), .ramdisk = &ram, .dcpm = &dcpm}, 206},
	    {{.mountpoint = TEXT("/mnt/x")}, 205},
	    {{.mountpoint = TEXT("/mnt/x"), .ramdisk = &empty}, 201},
	    {{.mountpoint = TEXT("/mnt/x"), .dcpm = &none}, 202},
	    {{.mountpoint = TEXT("mnt/x"), .ramdisk = &ram}, 0},
	    {{.mountpoint = TEXT("/mnt/../etc"), .ramdisk = &ram}, 0},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_scm_format_resp resp = {0};
		struct fault                f    = FAULT_INIT;
		struct fix                  x;

		fix_init(&x);
		assert_true(stor_serve_scm_format(&x.ops, &rows[i].req, &resp, &f) < 0);
		assert_int_equal(f.code, rows[i].code);
		f = (struct fault)FAULT_INIT;
		assert_true(stor_serve_scm_check(&x.ops, &rows[i].req, &resp, &f) < 0);
		assert_int_equal(f.code, rows[i].code);
		assert_int_equal(x.log.len, 0);
		fix_fini(&x);
	}
}

static void
a_ramdisk_is_checked_formatted_and_unmounted(void **state)
{
	struct pbin_ramdisk         ram  = {.size_gib = 4};
	struct pbin_scm_format_resp resp = {0};
	struct pbin_mount_resp      gone = {0};
	struct fault                f    = FAULT_INIT;
	struct fix                  x;
	_cleanup_(freep) char      *mount = NULL;
	struct pbin_scm_format_req  req   = {
	       .ramdisk = &ram, .owner_uid = getuid(), .owner_gid = getgid()};
	struct pbin_scm_mount_req off = {.class = TEXT("ram")};

	fix_init(&x);
	mount          = fix_path(&x, "scm0");
	req.mountpoint = off.target = mount;
	assert_int_equal(stor_serve_scm_check(&x.ops, &req, &resp, &f), 0);
	assert_false(resp.formatted || resp.mounted);
	pbin_fini(&PBIN_SCM_FORMAT_RESP, &resp);
	assert_int_equal(stor_serve_scm_format(&x.ops, &req, &resp, &f), 0);
	assert_true(resp.formatted && resp.mounted);
	assert_string_equal(resp.mountpoint, mount);
	pbin_fini(&PBIN_SCM_FORMAT_RESP, &resp);
	assert_true(stor_serve_scm_format(&x.ops, &req, &resp, &f) < 0); /* not without force */
	assert_int_equal(f.code, 101);
	assert_true(stor_serve_scm_mount(&x.ops, &off, &gone, &f) < 0);
	assert_int_equal(f.code, 104);
	assert_int_equal(stor_serve_scm_unmount(&x.ops, &off, &gone, &f), 0);
	assert_false(gone.mounted);
	pbin_fini(&PBIN_MOUNT_RESP, &gone);
	fix_fini(&x);
}

static void
metadata_is_formatted_below_its_root_only(void **state)
{
	int64_t                     engines[] = {0, 1};
	struct pbin_bool            needs     = {0};
	struct fault                f         = FAULT_INIT;
	struct fix                  x;
	_cleanup_(freep) char      *root = NULL;
	_cleanup_(freep) char      *data = NULL;
	struct pbin_meta_format_req req  = {
	     .owner_uid = getuid(), .owner_gid = getgid(), .engine_idxs = {.v = engines, .n = 2}};

	fix_init(&x);
	root          = fix_path(&x, "meta");
	data          = fix_path(&x, "meta/daos_control");
	req.root_path = root;
	req.data_path = TEXT("/elsewhere");
	assert_true(stor_serve_meta_format(&x.ops, &req, &f) < 0);
	assert_int_equal(x.log.len, 0);
	req.data_path = data;
	assert_int_equal(stor_serve_meta_check(&x.ops, &req, &needs, &f), 0);
	assert_true(needs.value);
	assert_int_equal(stor_serve_meta_format(&x.ops, &req, &f), 0);
	assert_true(fix_exists(&x, "meta/daos_control/engine1"));
	assert_int_equal(stor_serve_meta_check(&x.ops, &req, &needs, &f), 0);
	assert_false(needs.value);
	fix_fini(&x);
}

static void
device_files_are_written_and_read(void **state)
{
	char                 *addrs[] = {TEXT("0000:81:00.0")};
	struct pbin_bdev_tier tier    = {
	       .class = TEXT("nvme"), .devices = {.v = addrs, .n = 1}, .tier = 1, .roles = 7};
	struct fault                      f = FAULT_INIT;
	struct fix                        x;
	_cleanup_(freep) char            *path = NULL;
	_cleanup_(freep) char            *text = NULL;
	struct pbin_bdev_write_config_req req  = {.owner_uid = getuid(),
						  .owner_gid = getgid(),
						  .tiers     = {.v = &tier, .n = 1},
						  .hostname  = TEXT("host1"),
						  .hotplug   = true,
						  .bus_end   = 7};
	struct pbin_bdev_read_config_req  read = {0};

	fix_init(&x);
	assert_true(stor_serve_write_config(&x.ops, &req, &f) < 0);
	req.path = read.path = path = fix_path(&x, "daos_nvme.conf");
	assert_int_equal(stor_serve_write_config(&x.ops, &req, &f), 0);
	assert_int_equal(fs_read_file(path, MIB, &text, NULL), 0);
	assert_non_null(strstr(text, "\"Nvme_host1_0_1_7\""));
	assert_non_null(strstr(text, "hotplug_busid_range"));
	assert_int_equal(stor_serve_read_config(&x.ops, &read, &f), 0);
	fix_write(&x, "daos_nvme.conf", "{");
	assert_true(stor_serve_read_config(&x.ops, &read, &f) < 0);
	fix_fini(&x);
}

static void
drives_behind_a_vmd_take_its_place(void **state)
{
	char                 *addrs[] = {TEXT("0000:5d:05.5"), TEXT("0000:81:00.0")};
	struct pbin_bdev_tier tier    = {
	       .class = TEXT("nvme"), .devices = {.v = addrs, .n = 2}, .tier = 1};
	struct pbin_nvme_ctrlr            scanned[] = {{.pci_addr = TEXT("5d0505:03:00.0")},
						       {.pci_addr = TEXT("5d0505:01:00.0")},
						       {.pci_addr = TEXT("0000:82:00.0")}};
	struct pbin_bdev_write_config_req req       = {.owner_uid   = getuid(),
						       .owner_gid   = getgid(),
						       .tiers       = {.v = &tier, .n = 1},
						       .hostname    = TEXT("host1"),
						       .vmd_enabled = true,
						       .scanned     = {.v = scanned, .n = 3}};
	struct fix                        x;
	_cleanup_(freep) char            *path = NULL;
	_cleanup_(freep) char            *text = NULL;

	fix_init(&x);
	req.path = path = fix_path(&x, "daos_nvme.conf");
	assert_int_equal(stor_serve_write_config(&x.ops, &req, NULL), 0);
	assert_int_equal(fs_read_file(path, MIB, &text, NULL), 0);
	assert_non_null(strstr(text, "5d0505:01:00.0"));
	assert_non_null(strstr(text, "5d0505:03:00.0"));
	assert_non_null(strstr(text, "0000:81:00.0"));
	assert_non_null(strstr(text, "vmd_enable"));
	assert_null(strstr(text, "0000:5d:05.5"));
	assert_null(strstr(text, "0000:82:00.0"));
	fix_fini(&x);
}

static void
other_classes_are_refused(void **state)
{
	struct pbin_bdev_format_req  req  = {.properties.class = TEXT("floppy")};
	struct pbin_bdev_format_resp resp = {0};
	struct fault                 f    = FAULT_INIT;

	assert_true(stor_serve_bdev_format(NULL, &req, &resp, &f) < 0);
	assert_int_equal(f.code, 301);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(malformed_formats_have_their_faults),
	    cmocka_unit_test(a_ramdisk_is_checked_formatted_and_unmounted),
	    cmocka_unit_test(metadata_is_formatted_below_its_root_only),
	    cmocka_unit_test(device_files_are_written_and_read),
	    cmocka_unit_test(drives_behind_a_vmd_take_its_place),
	    cmocka_unit_test(other_classes_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
