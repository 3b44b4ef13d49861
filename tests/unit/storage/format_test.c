/* StorageFormat: rows, what is refused, and what stays untouched. */
#include "format_fixture.h"
#include "storage/inventory.h"

static void
a_new_directory_is_formatted(void **state)
{
	struct fix              x;
	struct stor_format_resp resp = {0};
	struct stor_need        need;
	struct stat             st;

	fix_init(&x);
	fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_FILE, "aio0", 0);
	assert_int_equal(stor_engine_check(&x.host, 0, &need, NULL), 0);
	assert_true(need.scm && need.superblock && !need.metadata);
	format(&x, &plain_req, &resp);
	assert_int_equal(resp.scm.n, 1);
	assert_int_equal(resp.bdev.n, 1);
	assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_SUCCESS, "", "");
	assert_row(&resp.bdev.v[0], "/aio0", STOR_STATUS_SUCCESS, "", "");
	assert_string_equal(resp.scm.v[0].info, "");
	assert_true(resp.ready[0]);
	assert_marker(&x, "formatted\n");
	assert_int_equal(stat(x.host.engines[0].bdevs[0].devices[0], &st), 0);
	assert_int_equal(st.st_size, 64 * KIB);
	assert_int_equal(st.st_mode & 07777, 0660);
	assert_int_equal(stat(x.host.engines[0].nvme_conf, &st), 0);
	assert_int_equal(st.st_mode & 07777, 0664);
	assert_int_equal(stat(x.host.engines[0].scm_mount, &st), 0);
	assert_int_equal(st.st_mode & 07777, 0775);
	stor_format_resp_fini(&resp);

	assert_int_equal(stor_engine_check(&x.host, 0, &need, NULL), 0);
	assert_true(!need.scm && need.superblock);
	fix_write(&x, "scm0/superblock", "version: 1\n");
	assert_int_equal(stor_engine_check(&x.host, 0, &need, NULL), 0);
	assert_true(!need.scm && !need.superblock);
	fix_fini(&x);
}

static void
a_formatted_engine_is_left_alone(void **state)
{
	static const enum stor_class classes[] = {STOR_CLASS_DIR, STOR_CLASS_RAM};

	for (size_t i = 0; i < ARRAY_SIZE(classes); i++) {
		struct fix              x;
		struct stor_format_resp resp   = {0};
		_cleanup_(freep) char  *before = NULL, *after = NULL;

		fix_init(&x);
		fix_tier(&x, fix_engine(&x, classes[i]), STOR_CLASS_FILE, "aio0", 0);
		assert_formatted(&x, &plain_req);
		fix_write(&x, "scm0/superblock", "version: 1\n");
		before = fix_dump(&x);
		format(&x, &plain_req, &resp);
		assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_SUCCESS, "",
			   "SCM is already formatted");
		assert_row(&resp.bdev.v[0], STOR_NIL_NAME, STOR_STATUS_SUCCESS, "",
			   "NVMe format skipped on instance 0, SCM was not formatted");
		assert_true(resp.ready[0]);
		after = fix_dump(&x);
		assert_string_equal(before, after);
		stor_format_resp_fini(&resp);
		fix_fini(&x);
	}
}

static void
force_destroys_what_was_there(void **state)
{
	static const enum stor_class classes[] = {STOR_CLASS_DIR, STOR_CLASS_RAM};

	for (size_t i = 0; i < ARRAY_SIZE(classes); i++) {
		struct fix x;

		fix_init(&x);
		fix_engine(&x, classes[i]);
		assert_formatted(&x, &plain_req);
		fix_write(&x, "scm0/superblock", "version: 1\n");
		fix_write(&x, "scm0/daos_sys", "precious");
		assert_formatted(&x, &force_req);
		assert_false(fix_exists(&x, "scm0/superblock"));
		assert_false(fix_exists(&x, "scm0/daos_sys"));
		fix_fini(&x);
	}
}

static void
a_plan_without_force_is_refused_when_formatted(void **state)
{
	static const enum stor_class classes[] = {STOR_CLASS_DIR, STOR_CLASS_RAM};

	for (size_t i = 0; i < ARRAY_SIZE(classes); i++) {
		struct stor_scm_state s = {.mounted = true, .exists = true};
		struct fault          f = FAULT_INIT;
		struct fix            x;

		fix_init(&x);
		assert_int_equal(
		    stor_gate(stor_inventory_mount(fix_engine(&x, classes[i]), &s, &f), &plain_req),
		    STOR_PROOF_NONE);
		assert_int_equal(f.code, FAULT_STORAGE_ALREADY_FORMATTED);
		fix_fini(&x);
	}
}

/* Whatever is asked, what is not ours stays. */
static void
foreign_contents_are_never_touched(void **state)
{
	const struct stor_format_req *reqs[] = {&plain_req, &force_req};

	for (size_t i = 0; i < ARRAY_SIZE(reqs); i++) {
		struct fix              x;
		struct stor_format_resp resp = {0};
		_cleanup_(freep) char  *dir  = NULL;

		fix_init(&x);
		fix_engine(&x, STOR_CLASS_DIR);
		dir = fix_path(&x, "scm0");
		assert_int_equal(fs_mkdir_all(dir, 0755), 0);
		fix_write(&x, "scm0/thesis.tex", "precious");
		format(&x, reqs[i], &resp);
		assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, "not of a DAOS engine",
			   "empty or new directory");
		assert_false(resp.ready[0]);
		assert_true(fix_exists(&x, "scm0/thesis.tex"));
		assert_int_equal(x.log.len, 0);
		stor_format_resp_fini(&resp);
		fix_fini(&x);
	}
}

/* A disk of its own for the directory, just made. */
static void
a_new_file_system_is_empty(void **state)
{
	struct fix             x;
	_cleanup_(freep) char *dir = NULL;

	fix_init(&x);
	fix_engine(&x, STOR_CLASS_DIR);
	dir = fix_path(&x, "scm0/lost+found");
	assert_int_equal(fs_mkdir_all(dir, 0700), 0);
	assert_formatted(&x, &plain_req);
	fix_fini(&x);
}

static void
a_foreign_mount_is_never_touched(void **state)
{
	const struct stor_format_req *reqs[] = {&plain_req, &force_req};

	for (size_t i = 0; i < ARRAY_SIZE(reqs); i++) {
		struct fix              x;
		struct stor_format_resp resp = {0};
		_cleanup_(freep) char  *line = NULL;

		fix_init(&x);
		line = str_format("9 1 8:17 / %s/scm0 rw - ext4 /dev/sdb1 rw\n", x.dir);
		fix_write(&x, "mountinfo", line);
		fix_engine(&x, STOR_CLASS_RAM);
		format(&x, reqs[i], &resp);
		assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, "/dev/sdb1", "");
		assert_false(resp.ready[0]);
		assert_int_equal(x.log.len, 0);
		stor_format_resp_fini(&resp);
		fix_fini(&x);
	}
}

static void
files_below_an_unmounted_ramdisk_need_force(void **state)
{
	struct fix              x;
	struct stor_format_resp resp = {0};
	_cleanup_(freep) char  *dir  = NULL;

	fix_init(&x);
	fix_engine(&x, STOR_CLASS_RAM);
	dir = fix_path(&x, "scm0/sub");
	assert_int_equal(fs_mkdir_all(dir, 0755), 0);
	format(&x, &plain_req, &resp);
	assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, "holds files", "move the files");
	assert_true(fix_exists(&x, "scm0/sub"));
	stor_format_resp_fini(&resp);
	fix_write(&x, "scm0/superblock", "version: 1\n");
	assert_formatted(&x, &force_req);
	assert_false(fix_exists(&x, "scm0/superblock"));
	assert_true(fix_exists(&x, "scm0/sub")); /* the fixture's mounts hide nothing */
	fix_fini(&x);
}

static void
ram_without_root_says_what_to_do(void **state)
{
	struct fix              x;
	struct stor_format_resp resp = {0};

	fix_init(&x);
	x.not_root = true;
	fix_engine(&x, STOR_CLASS_RAM);
	format(&x, &plain_req, &resp);
	assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM,
		   "class ram needs root to mount a tmpfs", "run daos_server as root");
	assert_int_equal(x.log.len, 0);
	stor_format_resp_fini(&resp);
	fix_fini(&x);
}

static void
without_its_device_persistent_memory_says_so(void **state)
{
	struct fix              x;
	struct stor_format_resp resp = {0};
	struct stor_need        need;
	struct fault            f = FAULT_INIT;
	char                   *device;

	fix_init(&x);
	device = fix_engine(&x, STOR_CLASS_DCPM)->scm_device;
	assert_int_equal(fs_remove_tree(device), 0);
	assert_true(stor_engine_check(&x.host, 0, &need, &f) < 0);
	assert_int_equal(f.code, 204);
	format(&x, &plain_req, &resp);
	assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, "does not exist", "scm prepare");
	assert_false(resp.ready[0]);
	stor_format_resp_fini(&resp);
	free(device);
	x.host.engines[0].scm_device = fix_path(&x, "file"); /* what dd leaves where no device was */
	fix_write(&x, "file", "");
	assert_true(stor_engine_check(&x.host, 0, &need, &f) < 0);
	assert_int_equal(f.code, 204);
	assert_non_null(strstr(f.description, "is no block device"));
	fix_fini(&x);
}

static void
persistent_memory_in_other_hands_is_refused(void **state)
{
	static const struct {
		const char *holds;
		const char *mounts;
		uint32_t    code;
		bool        with_force; /* also refused then */
		const char *dax;        /* what the kernel says of the device */
	} rows[] = {
	    {"xfs", "", 101, false, "1"},
	    {"", "", 213, true, "0"}, /* its namespace is one that modules come with */
	    {"", "40 1 0:40 / /elsewhere rw - ext4 /dev/pmem0 rw\n", 103, true, "1"},
	    {"ext4", "", 106, true, "1"}, /* its mount point is missing */
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct fix              x;
		struct stor_format_resp resp = {0};
		_cleanup_(freep) char  *want = str_format("code = %u", rows[i].code);

		fix_init(&x);
		fix_engine(&x, STOR_CLASS_DCPM);
		fix_write(&x, "pmem0", rows[i].holds);
		fix_write(&x, "mountinfo", rows[i].mounts);
		fix_device_says(&x, "size", "1048576");
		fix_device_says(&x, "queue/dax", rows[i].dax);
		format(&x, &plain_req, &resp);
		assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, want, "");
		assert_int_equal(x.log.len, 0);
		stor_format_resp_fini(&resp);
		if (rows[i].with_force) {
			format(&x, &force_req, &resp);
			assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, want, "");
			stor_format_resp_fini(&resp);
		} else {
			assert_formatted(&x, &force_req);
		}
		fix_fini(&x);
	}
}

/* Only drives of the configuration are erased, and one that is missing stops a reformat. */
static void
drives_are_erased_by_the_helper(void **state)
{
	struct fix              x;
	struct stor_format_resp resp = {0};

	make_layout(&x, LAYOUT_PMEM);
	x.drives = DRIVE " 0000:82:00.0";
	assert_formatted(&x, &plain_req);
	assert_non_null(strstr(strbuf_str(&x.log), "erase " DRIVE "\n"));
	assert_null(strstr(strbuf_str(&x.log), "0000:82:00.0"));
	strbuf_reset(&x.log);
	x.drives = "";
	format(&x, &force_req, &resp);
	assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, "nothing was changed", "");
	assert_int_equal(x.log.len, 0);
	stor_format_resp_fini(&resp);
	fix_fini(&x);
}

/* A device that cannot be formatted: its row says why, the engine is not ready, a later format
 * completes. */
static void
bad_devices_have_their_row(void **state)
{
	static const struct {
		const char *what, *device, *error, *info;
		enum stor_class class;
		uint64_t    avail;
		bool        read_only;
		const char *make_dir;
	} rows[] = {
	    {"no directory", "missing/aio0", "there is no directory", "create the directory",
	     STOR_CLASS_FILE, 0, false, NULL},
	    {"a directory", "adir", "not a regular file", "name a file", STOR_CLASS_FILE, 0, false,
	     "adir"},
	    {"no space", "aio0", "bdev_size needs 64 KiB", "lower bdev_size", STOR_CLASS_FILE, 4096,
	     false, NULL},
	    {"kdev missing", "nodev", "No such file", "bdev_list entry", STOR_CLASS_KDEV, 0, false,
	     NULL},
	    {"kdev is a directory", "adir", "not a block device", "bdev_list entry",
	     STOR_CLASS_KDEV, 0, false, "adir"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct fix              x;
		struct stor_engine     *e;
		struct stor_format_resp resp = {0};
		struct stor_need        need;

		print_message("%s\n", rows[i].what);
		fix_init(&x);
		e = fix_engine(&x, STOR_CLASS_DIR);
		fix_tier(&x, e, STOR_CLASS_FILE, "good0", 0);
		fix_tier(&x, e, rows[i].class, rows[i].device, 0);
		if (rows[i].make_dir) {
			_cleanup_(freep) char *p = fix_path(&x, rows[i].make_dir);

			assert_int_equal(fs_mkdir_all(p, 0755), 0);
		}
		x.avail_bytes = rows[i].avail;
		format(&x, &plain_req, &resp);
		assert_int_equal(resp.bdev.n, 2);
		assert_row(&resp.bdev.v[1], rows[i].device, STOR_STATUS_ERR_NVME, rows[i].error,
			   rows[i].info);
		assert_non_null(strstr(resp.bdev.v[1].error, "bdev: code = 302"));
		assert_false(resp.ready[0]);
		assert_marker(&x, "formatting\n");
		assert_false(fs_exists(e->nvme_conf));
		assert_int_equal(stor_engine_check(&x.host, 0, &need, NULL), 0);
		assert_true(need.scm);
		stor_format_resp_fini(&resp);

		x.avail_bytes = 0;
		free(e->bdevs[1].devices[0]);
		e->bdevs[1].devices[0] = fix_path(&x, "aio-fixed");
		e->bdevs[1].class      = STOR_CLASS_FILE;
		assert_formatted(&x, &plain_req);
		assert_marker(&x, "formatted\n");
		fix_fini(&x);
	}
}

static void
read_only_file_systems_are_refused(void **state)
{
	struct fix              x;
	struct stor_format_resp resp = {0};
	_cleanup_(freep) char  *dir  = NULL;

	fix_init(&x);
	fix_engine(&x, STOR_CLASS_DIR);
	dir = fix_path(&x, "scm0");
	assert_int_equal(fs_mkdir_all(dir, 0755), 0);
	x.read_only = true;
	format(&x, &plain_req, &resp);
	assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, "read-only", "");
	assert_int_equal(x.log.len, 0);
	stor_format_resp_fini(&resp);
	fix_fini(&x);
}

static void
force_with_a_bad_device_changes_nothing(void **state)
{
	struct fix              x;
	struct stor_engine     *e;
	struct stor_format_resp resp   = {0};
	_cleanup_(freep) char  *before = NULL, *after = NULL;

	fix_init(&x);
	e = fix_engine(&x, STOR_CLASS_RAM);
	fix_tier(&x, e, STOR_CLASS_FILE, "aio0", 0);
	assert_formatted(&x, &plain_req);
	fix_write(&x, "scm0/superblock", "version: 1\n");
	before                 = fix_dump(&x);
	x.avail_bytes          = 1;
	e->bdevs[0].size_bytes = 1024 * KIB;
	format(&x, &force_req, &resp);
	assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, "nothing was changed", "");
	assert_false(resp.ready[0]);
	after = fix_dump(&x);
	assert_string_equal(before, after);
	stor_format_resp_fini(&resp);
	fix_fini(&x);
}

static void
running_engines_are_refused(void **state)
{
	struct stor_format_req  req  = {.reformat = true, .running = {true}};
	struct stor_format_resp resp = {0};
	struct fix              x;

	fix_init(&x);
	fix_engine(&x, STOR_CLASS_DIR);
	fix_engine(&x, STOR_CLASS_DIR);
	format(&x, &req, &resp);
	assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM,
		   "instance 0: can't format storage of running instance", "");
	assert_row(&resp.scm.v[1], "/scm1", STOR_STATUS_SUCCESS, "", "");
	assert_true(!resp.ready[0] && resp.ready[1]);
	stor_format_resp_fini(&resp);
	fix_fini(&x);
}

static void
replace_needs_an_engine_to_format(void **state)
{
	struct stor_format_req  req  = {.replace = true};
	struct stor_format_resp resp = {0};
	struct fault            f    = FAULT_INIT;
	struct fix              x;

	fix_init(&x);
	fix_engine(&x, STOR_CLASS_DIR);
	assert_formatted(&x, &req);
	fix_write(&x, "scm0/superblock", "rank: 1\nvalidrank: true\n");
	assert_true(stor_format(&x.host, &req, &resp, &f) < 0);
	assert_non_null(strstr(f.description, "no engines need format"));
	fix_fini(&x);
}

static void
too_little_memory_is_refused(void **state)
{
	struct stor_format_resp resp = {0};
	struct fault            f    = FAULT_INIT;
	struct fix              x;

	fix_init(&x);
	fix_engine(&x, STOR_CLASS_RAM);
	fix_write(&x, "hw/proc/meminfo",
		  "MemTotal: 8000000 kB\nMemFree: 1 kB\nMemAvailable: 5000000 kB\n");
	assert_true(stor_format(&x.host, &plain_req, &resp, &f) < 0);
	assert_int_equal(f.code, FAULT_SCM_RAMDISK_LOW_MEM);
	assert_int_equal(x.log.len, 0);
	fix_fini(&x);
}

static void
without_hugepages_devices_are_left_alone(void **state)
{
	struct stor_format_req  req  = {.no_hugepages = true};
	struct stor_format_resp resp = {0};
	struct fix              x;

	fix_init(&x);
	fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_FILE, "aio0", 0);
	format(&x, &req, &resp);
	assert_row(&resp.bdev.v[0], STOR_NIL_NAME, STOR_STATUS_SUCCESS, "",
		   "NVMe format skipped on instance 0, use of hugepages disabled in config");
	assert_false(fix_exists(&x, "aio0"));
	assert_true(resp.ready[0]);
	assert_marker(&x, "formatted\n");
	stor_format_resp_fini(&resp);
	fix_fini(&x);
}

/* Every call that changes something names a path of the plan. */
static void
only_planned_paths_are_changed(void **state)
{
	static const char *const allowed[] = {"/scm0", "/scm0/.daos_format", "/scm0/daos_nvme.conf",
					      "/aio0"};
	struct fix               x;
	char                    *save = NULL;

	fix_init(&x);
	fix_tier(&x, fix_engine(&x, STOR_CLASS_RAM), STOR_CLASS_FILE, "aio0", 0);
	assert_formatted(&x, &plain_req);
	assert_formatted(&x, &force_req);
	for (char *l = strtok_r(x.log.s, "\n", &save); l; l = strtok_r(NULL, "\n", &save)) {
		const char *path = strchr(l, ' ') + 1;
		bool        ok   = false;

		assert_true(str_starts(path, x.dir));
		for (size_t i = 0; i < ARRAY_SIZE(allowed); i++)
			ok = ok || str_eq(path + strlen(x.dir), allowed[i]);
		if (!ok)
			fail_msg("%s is not in the plan", l);
	}
	fix_fini(&x);
}

/* ---- control metadata ---- */

static void
metadata_is_built_and_kept(void **state)
{
	struct fix       x;
	struct stor_need need;

	fix_init(&x);
	fix_metadata(&x);
	fix_tier(&x, fix_engine(&x, STOR_CLASS_RAM), STOR_CLASS_FILE, "aio0", 7);
	assert_int_equal(stor_engine_check(&x.host, 0, &need, NULL), 0);
	assert_true(need.metadata && need.scm && need.superblock);
	assert_formatted(&x, &plain_req);
	assert_true(fix_exists(&x, "meta/daos_control/engine0/daos_nvme.conf"));
	fix_write(&x, "meta/daos_control/engine0/superblock", "version: 1\n");

	/* a start makes the ramdisk anew and keeps the metadata */
	fix_write(&x, "scm0/data", "volatile");
	assert_int_equal(stor_engine_check(&x.host, 0, &need, NULL), 0);
	assert_true(!need.metadata && !need.scm && !need.superblock);
	assert_false(fix_exists(&x, "scm0/data"));
	assert_true(fix_exists(&x, "meta/daos_control/engine0/superblock"));
	assert_int_equal(stor_engine_after_exit(&x.host, 0, NULL), 0);

	assert_formatted(&x, &force_req);
	assert_false(fix_exists(&x, "meta/daos_control/engine0/superblock"));
	assert_false(fix_exists(&x, "meta/daos_control.old"));
	fix_fini(&x);
}

static void
metadata_needs_a_local_file_system(void **state)
{
	struct stor_format_resp resp = {0};
	struct fault            f    = FAULT_INIT;
	struct fix              x;

	make_layout(&x, LAYOUT_METADATA);
	x.nosuid = true;
	assert_true(stor_format(&x.host, &plain_req, &resp, &f) < 0);
	assert_int_equal(f.code, 1001);
	assert_int_equal(x.log.len, 0);
	fix_fini(&x);
}

static void
a_path_without_rights_is_named(void **state)
{
	struct stor_format_resp resp = {0};
	struct fix              x;

	make_layout(&x, LAYOUT_RAM);
	x.fail_call  = "mkdir";
	x.fail_errno = EACCES;
	format(&x, &plain_req, &resp);
	assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, "code = 105", "");
	stor_format_resp_fini(&resp);
	fix_fini(&x);
}

static void
a_dry_run_changes_nothing(void **state)
{
	static const char *const want[] = {"found at ",      "found on ",
					   "make directory", "note the beginning",
					   "set owner",      "aio0 as a file of 64 KiB"};
	struct stor_plan_text    t      = {0};
	struct fix               x;

	make_layout(&x, LAYOUT_DIR);
	assert_int_equal(stor_format_dry_run(&x.host, &plain_req, &t, NULL), 0);
	assert_int_equal(t.lines.n, 8);
	for (size_t i = 0; i < ARRAY_SIZE(want); i++)
		if (strstr(t.lines.v[i], want[i]) == NULL)
			fail_msg("line %zu is \"%s\"", i, t.lines.v[i]);
	assert_int_equal(x.log.len, 0);
	stor_plan_text_fini(&t);
	fix_fini(&x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_new_directory_is_formatted),
	    cmocka_unit_test(a_formatted_engine_is_left_alone),
	    cmocka_unit_test(force_destroys_what_was_there),
	    cmocka_unit_test(a_plan_without_force_is_refused_when_formatted),
	    cmocka_unit_test(foreign_contents_are_never_touched),
	    cmocka_unit_test(a_new_file_system_is_empty),
	    cmocka_unit_test(a_foreign_mount_is_never_touched),
	    cmocka_unit_test(files_below_an_unmounted_ramdisk_need_force),
	    cmocka_unit_test(ram_without_root_says_what_to_do),
	    cmocka_unit_test(without_its_device_persistent_memory_says_so),
	    cmocka_unit_test(persistent_memory_in_other_hands_is_refused),
	    cmocka_unit_test(drives_are_erased_by_the_helper),
	    cmocka_unit_test(bad_devices_have_their_row),
	    cmocka_unit_test(read_only_file_systems_are_refused),
	    cmocka_unit_test(force_with_a_bad_device_changes_nothing),
	    cmocka_unit_test(running_engines_are_refused),
	    cmocka_unit_test(replace_needs_an_engine_to_format),
	    cmocka_unit_test(too_little_memory_is_refused),
	    cmocka_unit_test(without_hugepages_devices_are_left_alone),
	    cmocka_unit_test(only_planned_paths_are_changed),
	    cmocka_unit_test(metadata_is_built_and_kept),
	    cmocka_unit_test(metadata_needs_a_local_file_system),
	    cmocka_unit_test(a_path_without_rights_is_named),
	    cmocka_unit_test(a_dry_run_changes_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
