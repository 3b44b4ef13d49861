/* An engine looks blank, but its storage holds the data of another engine or configuration. */
#include <sys/file.h>

#include "assert_text.h"
#include "common/engine_mark.h"
#include "format_fixture.h"
#include "storage/absent.h"
#include "storage/claim.h"

#define POOL   "11111111-0000-4000-8000-000000000000"
#define RANKED "rank: 1\nvalidrank: true\n"

/* Sixteen bytes "a" are this UUID. */
#define LABEL      ENGINE_LABEL_MAGIC "\1\1\1\1aaaaaaaaaaaaaaaa"
#define LABEL_UUID "61616161-6161-6161-6161-616161616161"

static const struct stor_format_req replace_req = {.replace = true,
						   .release = STOR_RELEASE_GRANTED};

static void
make_dir(struct fix *x, const char *name)
{
	_cleanup_(freep) char *path = fix_path(x, name);

	assert_int_equal(fs_mkdir_all(path, 0755), 0);
}

static void
set_path(struct fix *x, char **field, const char *name)
{
	free(*field);
	*field = fix_path(x, name);
}

static void
swap(char **a, char **b)
{
	char *first = *a;

	*a = *b;
	*b = first;
}

/* Each format without force, and its dry run, gives this reason and leaves the engine's files alone. */
static void
assert_refused(struct fix *x, unsigned idx, const char *reason)
{
	const struct stor_format_req *reqs[] = {&plain_req, &replace_req, &plain_req};
	_cleanup_(freep) char        *plan   = dry_run(x, &plain_req);

	assert_contains(plan, reason);
	for (size_t i = 0; i < ARRAY_SIZE(reqs); i++) {
		struct stor_format_resp resp = {0};
		struct fault            f    = FAULT_INIT;
		int                     r;

		strbuf_reset(&x->log);
		r = stor_format(&x->host, reqs[i], &resp, &f);
		if (r == 0 || reqs[i] == &plain_req)
			assert_contains(r < 0 ? f.description : resp.scm.v[idx].error, reason);
		assert_false(resp.ready[idx]);
		assert_null(strstr(strbuf_str(&x->log), x->host.engines[idx].scm_mount));
		assert_null(strstr(strbuf_str(&x->log), "make "));
		assert_null(strstr(strbuf_str(&x->log), "erase "));
		stor_format_resp_fini(&resp);
	}
}

static void
assert_start_refused(struct fix *x, unsigned idx, const char *reason)
{
	struct stor_need need;
	struct fault     f = FAULT_INIT;

	strbuf_reset(&x->log);
	assert_true(stor_engine_check(&x->host, idx, &need, &f) < 0);
	assert_contains(f.description, reason);
	assert_null(strstr(strbuf_str(&x->log), "mount "));
}

/* Two engines of class dir with a file each. Both have a rank. */
static void
make_pair(struct fix *x)
{
	fix_init(x);
	fix_tier(x, fix_engine(x, STOR_CLASS_DIR), STOR_CLASS_FILE, "aio0", 0);
	fix_tier(x, fix_engine(x, STOR_CLASS_DIR), STOR_CLASS_FILE, "aio1", 0);
	assert_formatted(x, &plain_req);
	fix_write(x, "scm0/superblock", RANKED);
	fix_write(x, "scm1/superblock", RANKED);
}

static void
make_used_ramdisk(struct fix *x)
{
	make_layout(x, LAYOUT_METADATA);
	assert_formatted(x, &plain_req);
	fix_write(x, "meta/daos_control/engine0/superblock", RANKED);
	make_dir(x, "scm0/" POOL);
}

static void
an_engine_added_above_takes_neither_ramdisk_nor_device(void **state)
{
	struct stor_engine *e;
	struct fix          x;

	make_used_ramdisk(&x);
	e = x.host.engines;
	fix_tier(&x, fix_engine(&x, STOR_CLASS_RAM), STOR_CLASS_FILE, "aio1", 7);
	swap(&e[0].scm_mount, &e[1].scm_mount);
	swap(&e[0].marker, &e[1].marker);
	swap(&e[0].bdevs[0].devices[0], &e[1].bdevs[0].devices[0]);
	assert_start_refused(&x, 0, "bdev_list differs");
	assert_start_refused(&x, 1, "holds pools");
	assert_refused(&x, 1, "holds pools");
	assert_true(fix_exists(&x, "scm0/" POOL));

	/* As with upstream's engine, whose pools are on the devices. No format has rewritten the record. */
	assert_int_equal(stor_engine_unmount(&x.host, 1, NULL), 0);
	assert_refused(&x, 1, "belongs to engine 0");
	assert_start_refused(&x, 0, "bdev_list differs");
	fix_fini(&x);
}

static void
blank_metadata_beside_a_full_ramdisk_is_refused(void **state)
{
	static const char *const signs[] = {"scm0/" POOL, "scm0/superblock"};

	for (size_t i = 0; i < ARRAY_SIZE(signs); i++) {
		struct fix x;

		make_layout(&x, LAYOUT_METADATA);
		assert_formatted(&x, &plain_req);
		fix_write(&x, signs[i], "");
		remove_path(&x, "meta");
		assert_refused(&x, 0, "has no record of that");
		assert_false(fix_exists(&x, "meta"));
		assert_int_equal(stor_engine_unmount(&x.host, 0, NULL), 0);
		assert_formatted(&x, &plain_req);
		fix_fini(&x);
	}
}

static void
files_left_at_the_former_path_keep_their_devices(void **state)
{
	struct stor_engine *e;
	struct fix          x;

	make_used_ramdisk(&x);
	e                = x.host.engines;
	x.host.state_dir = strdup(x.dir);
	stor_record_mount_point(&x.host, 0);
	assert_int_equal(stor_engine_after_exit(&x.host, 0, NULL), 0);
	set_path(&x, &x.host.meta_path, "new");
	set_path(&x, &x.host.meta_dir, "new/daos_control");
	set_path(&x, &x.host.meta_staging, "new/daos_control.staging");
	set_path(&x, &e->superblock, "new/daos_control/engine0/superblock");
	set_path(&x, &e->nvme_conf, "new/daos_control/engine0/daos_nvme.conf");
	assert_refused(&x, 0, "the engine that ran in");
	assert_false(fix_exists(&x, "new"));
	remove_path(&x, "meta/daos_control/engine0/superblock");
	assert_formatted(&x, &plain_req);
	fix_fini(&x);

	make_pair(&x);
	e                = &x.host.engines[1];
	x.host.state_dir = strdup(x.dir);
	stor_record_mount_point(&x.host, 1);
	set_path(&x, &e->scm_mount, "new");
	set_path(&x, &e->superblock, "new/superblock");
	set_path(&x, &e->marker, "new/" STOR_MARKER);
	assert_refused(&x, 1, "the engine that ran in");
	fix_fini(&x);
}

static void
a_start_recreates_only_a_cache(void **state)
{
	struct stor_need need;
	struct fix       x;

	make_used_ramdisk(&x);
	assert_int_equal(stor_engine_check(&x.host, 0, &need, NULL), 0);
	assert_false(fix_exists(&x, "scm0/" POOL));

	/* The embedded engine's, although its control metadata does not say so. */
	make_dir(&x, "scm0/daos_sys/smd");
	assert_int_equal(stor_engine_check(&x.host, 0, &need, NULL), 0);
	assert_true(fix_exists(&x, "scm0/daos_sys/smd"));

	remove_path(&x, "scm0/daos_sys");
	fix_write(&x, "scm0/superblock", RANKED);
	assert_start_refused(&x, 0, "an engine with its superblock");
	fix_fini(&x);
}

static void
the_dry_run_lists_exactly_the_devices_that_are_formatted(void **state)
{
	static const char *const removed[] = {"nothing", "meta/daos_control/engine0/superblock",
					      "meta"};

	for (size_t i = 0; i < 2 * ARRAY_SIZE(removed); i++) {
		_cleanup_(freep) char *plan = NULL;
		struct fix             x;

		make_used_ramdisk(&x);
		remove_path(&x, "scm0/" POOL);
		remove_path(&x, removed[i / 2]);
		if (i % 2 == 1)
			assert_int_equal(stor_engine_unmount(&x.host, 0, NULL), 0);
		plan = dry_run(&x, &plain_req);
		strbuf_reset(&x.log);
		assert_formatted(&x, &plain_req);
		assert_int_equal(strstr(plan, "aio0 as a file") != NULL, i / 2 > 0);
		assert_int_equal(strstr(strbuf_str(&x.log), "make ") != NULL, i / 2 > 0);
		fix_fini(&x);
	}
}

static void
a_format_leaves_the_cache_of_a_stopped_engine_to_its_start(void **state)
{
	for (int not_root = 0; not_root <= 1; not_root++) {
		_cleanup_(freep) char  *plan = NULL;
		struct stor_format_resp resp = {0};
		struct stor_need        need;
		struct stor_mount       m;
		struct fix              x;

		make_used_ramdisk(&x);
		x.helper = x.not_root = not_root;
		assert_int_equal(stor_engine_after_exit(&x.host, 0, NULL), 0);
		strbuf_reset(&x.log);
		plan = dry_run(&x, &plain_req);
		assert_contains(plan, "a cache that the engine's start refills), rank 1");
		assert_contains(plan, "engine 0: nothing to do");
		format(&x, &plain_req, &resp);
		assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_SUCCESS, "", "already formatted");
		assert_true(resp.ready[0]);
		assert_int_equal(x.log.len, 0);

		assert_int_equal(stor_engine_check(&x.host, 0, &need, NULL), 0);
		assert_false(need.scm || need.superblock);
		assert_int_equal(stor_find_mount(&x.host, x.host.engines[0].scm_mount, &m), 0);
		stor_format_resp_fini(&resp);
		fix_fini(&x);
	}
}

static void
a_device_in_the_file_of_another_engine_is_refused(void **state)
{
	struct fix x;

	make_pair(&x);
	remove_path(&x, "scm1");
	set_path(&x, &x.host.engines[0].bdevs[0].devices[0], "new");
	set_path(&x, &x.host.engines[1].bdevs[0].devices[0], "./aio0");
	assert_start_refused(&x, 0, "bdev_list differs");
	assert_refused(&x, 1, "belongs to engine 0");

	assert_int_equal(stor_superblock_remove(&x.host, 0, NULL), 0);
	assert_formatted(&x, &plain_req);
	fix_fini(&x);
}

static void
drives_may_change_but_not_between_engines(void **state)
{
	struct stor_need need;
	struct fix       x;

	fix_init(&x);
	x.helper = true;
	x.drives = DRIVE " 0000:82:00.0";
	fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_NVME, DRIVE, 0);
	assert_formatted(&x, &plain_req);
	fix_write(&x, "scm0/superblock", RANKED);
	x.host.engines[0].bdevs[0].devices[0][6] = '2';
	assert_int_equal(stor_engine_check(&x.host, 0, &need, NULL), 0);

	fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_NVME, DRIVE, 0);
	assert_start_refused(&x, 0, "bdev_list differs");
	assert_refused(&x, 1, "belongs to engine 0");
	fix_fini(&x);
}

static void
only_the_label_of_another_engine_is_refused(void **state)
{
	struct fix x;

	make_pair(&x);
	remove_path(&x, "scm1");
	fix_write(&x, "aio1", LABEL);
	make_dir(&x, "scm0/daos_sys");
	fix_write(&x, "scm0/" ENGINE_LABEL_BLOCK LABEL_UUID, "");
	assert_refused(&x, 1, "has the label of a device of engine 0");

	remove_path(&x, "scm0/daos_sys");
	assert_formatted(&x, &replace_req);
	fix_fini(&x);
}

static void
a_locked_file_is_in_use(void **state)
{
	const struct stor_format_req stopping = {.reformat = true, .running = {true}};
	struct stor_format_resp      resp     = {0};
	_cleanup_(freep) char       *plan     = NULL;
	_cleanup_(closep) int        fd       = -EBADF;
	struct fix                   x;

	make_layout(&x, LAYOUT_DIR);
	fix_write(&x, "aio0", "precious");
	fd = open(x.host.engines[0].bdevs[0].devices[0], O_RDONLY);
	assert_int_equal(flock(fd, LOCK_EX), 0);
	format(&x, &force_req, &resp);
	assert_row(&resp.bdev.v[0], "aio0", STOR_STATUS_ERR_NVME, "in use", "");
	assert_null(strstr(strbuf_str(&x.log), "make "));
	stor_format_resp_fini(&resp);

	/* The lock may be that of the engine which the format stops. */
	assert_int_equal(stor_format_precheck(&x.host, &stopping, NULL), 0);
	plan = dry_run(&x, &stopping);
	assert_contains(plan, "aio0 as a file");
	fix_fini(&x);
}

static void
storage_within_another_ramdisk_is_refused(void **state)
{
	_cleanup_(freep) char *link = NULL;
	struct stor_prediction prediction;
	struct stor_engine    *e;
	struct fix             x;

	make_layout(&x, LAYOUT_RAM);
	assert_formatted(&x, &plain_req);
	fix_write(&x, "scm0/superblock", RANKED);
	e    = fix_engine(&x, STOR_CLASS_DIR);
	link = fix_path(&x, "link");
	assert_int_equal(symlink("scm0", link), 0);
	set_path(&x, &e->scm_mount, "link/inner");
	set_path(&x, &e->superblock, "link/inner/superblock");
	set_path(&x, &e->marker, "link/inner/" STOR_MARKER);
	assert_refused(&x, 1, "the scm_mount of engine 0");
	stor_predict(&x.host, &prediction);
	assert_contains(prediction.engines[1].description, "the scm_mount of engine 0");

	/* An earlier release has formatted it. */
	make_dir(&x, "scm0/inner");
	fix_write(&x, "scm0/inner/superblock", RANKED);
	assert_int_equal(stor_superblock_remove(&x.host, 0, NULL), 0);
	assert_refused(&x, 0, "the scm_mount of engine 0");
	fix_fini(&x);
}

static void
storage_within_another_directory_survives_its_format(void **state)
{
	struct stor_engine *e;
	struct fix          x;

	make_pair(&x);
	e = &x.host.engines[1];
	set_path(&x, &e->scm_mount, "scm0/inner");
	set_path(&x, &e->superblock, "scm0/inner/superblock");
	set_path(&x, &e->marker, "scm0/inner/" STOR_MARKER);
	set_path(&x, &e->bdevs[0].devices[0], "scm0/aio1");
	make_dir(&x, "scm0/inner/" POOL);
	fix_write(&x, "scm0/inner/superblock", RANKED);
	fix_write(&x, "scm0/aio1", LABEL);
	assert_int_equal(stor_superblock_remove(&x.host, 0, NULL), 0);
	assert_formatted(&x, &plain_req);
	assert_true(fix_exists(&x, "scm0/inner/" POOL));
	assert_true(fix_exists(&x, "scm0/aio1"));
	fix_fini(&x);
}

static void
the_label_of_a_stopped_server_is_refused(void **state)
{
	_cleanup_(freep) char *label = NULL;
	struct fix             x;

	make_layout(&x, LAYOUT_DIR);
	label = str_format(LABEL "%s/other", x.dir);
	fix_write(&x, "aio0", label);
	make_dir(&x, "other/daos_sys");
	fix_write(&x, "other/" ENGINE_LABEL_BLOCK LABEL_UUID, "");
	assert_refused(&x, 0, "has the label of a device of the engine in");
	remove_path(&x, "other/daos_sys");
	assert_formatted(&x, &plain_req);
	fix_fini(&x);
}

static void
a_link_does_not_hide_an_absent_file_system(void **state)
{
	_cleanup_(freep) char *line = NULL;
	struct fix             x;

	make_layout(&x, LAYOUT_DIR);
	make_dir(&x, "disk");
	assert_int_equal(symlink("disk", x.host.engines[0].scm_mount), 0);
	line = str_format("LABEL=daos %s/disk xfs nofail\n", x.dir);
	fix_write(&x, "fstab", line);
	assert_refused(&x, 0, "not mounted");
	fix_fini(&x);
}

static void
restored_data_outranks_the_marker(void **state)
{
	static const char *const signs[]   = {"scm0/" POOL, "scm0/superblock"};
	static const enum layout layouts[] = {LAYOUT_DIR, LAYOUT_RAM, LAYOUT_PMEM};

	for (size_t i = 0; i < ARRAY_SIZE(signs) * ARRAY_SIZE(layouts); i++) {
		struct fix x;

		make_layout(&x, layouts[i / 2]);
		assert_formatted(&x, &plain_req);
		fix_write(&x, "scm0/" STOR_MARKER, "formatting\n");
		fix_write(&x, signs[i % 2], RANKED);
		assert_refused(&x, 0, "unfinished format");
		assert_formatted(&x, &force_req);
		assert_false(fix_exists(&x, signs[i % 2]));
		fix_fini(&x);
	}
}

static void
a_first_engine_is_not_formatted_beside_a_database(void **state)
{
	struct fix x;

	make_pair(&x);
	remove_path(&x, "scm0");
	make_dir(&x, "scm1/control_raft");
	assert_refused(&x, 0, "list that engine first");
	remove_path(&x, "scm1/control_raft");
	assert_formatted(&x, &plain_req);
	fix_fini(&x);
}

/* --force would destroy the other engines too. */
static void
advice_about_one_engine_names_no_forced_format(void **state)
{
	_cleanup_(freep) char *plan = NULL;
	struct fault           f    = FAULT_INIT;
	bool                   written;
	struct fix             x;

	make_pair(&x);
	remove_path(&x, "scm1/daos_nvme.conf");
	assert_int_equal(stor_engine_check_nvme_conf(&x.host, 1, &written, &f), -ENOENT);
	assert_null(strstr(f.resolution, "force"));
	assert_contains(f.resolution, "empty file");
	fix_write(&x, "scm1/daos_nvme.conf", "");
	assert_int_equal(stor_engine_check_nvme_conf(&x.host, 1, &written, NULL), 0);
	assert_true(written);

	remove_path(&x, "scm1/superblock");
	make_dir(&x, "scm1/" POOL);
	plan = dry_run(&x, &plain_req);
	assert_contains(plan, "Discard the data of one engine");
	assert_null(strstr(plan, "force"));
	fix_fini(&x);
}

static void
storage_of_another_server_is_refused_while_it_runs(void **state)
{
	static const char       reason[] = "that server runs on this machine";
	struct stor_format_req  forced   = {.reformat = true};
	struct stor_format_resp resp     = {0};
	struct fault            f        = FAULT_INIT;
	struct stor_host        other;
	struct fix              x;

	make_layout(&x, LAYOUT_DIR);
	assert_int_equal(stor_format(&x.host, &plain_req, &resp, &f), 0);
	stor_format_resp_fini(&resp);
	assert_int_equal(
	    fs_write_atomic(x.host.engines[0].superblock, RANKED, strlen(RANKED), 0600), 0);
	other           = x.host;
	other.claim_fd  = stor_claim_open();
	x.host.claim_fd = stor_claim_open();
	stor_claim(&x.host, 0);
	assert_int_equal(stor_format_precheck(&x.host, &forced, &f), 0);

	stor_claim(&other, 0);
	assert_int_equal(stor_format_precheck(&x.host, &forced, &f), -EBUSY);
	assert_contains(f.description, reason);
	assert_int_equal(stor_format(&x.host, &forced, &resp, &f), 0);
	assert_contains(resp.refusal.description, reason);
	stor_format_resp_fini(&resp);
	assert_true(fs_exists(x.host.engines[0].superblock));

	/* Only the device is shared, and this server has no superblock. */
	set_path(&x, &x.host.engines[0].scm_mount, "blank");
	set_path(&x, &x.host.engines[0].superblock, "blank/superblock");
	set_path(&x, &x.host.engines[0].marker, "blank/" STOR_MARKER);
	assert_refused(&x, 0, reason);

	assert_int_equal(close(other.claim_fd), 0);
	assert_int_equal(stor_format_precheck(&x.host, &forced, &f), 0);
	assert_int_equal(close(x.host.claim_fd), 0);
	fix_fini(&x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_engine_added_above_takes_neither_ramdisk_nor_device),
	    cmocka_unit_test(blank_metadata_beside_a_full_ramdisk_is_refused),
	    cmocka_unit_test(files_left_at_the_former_path_keep_their_devices),
	    cmocka_unit_test(a_start_recreates_only_a_cache),
	    cmocka_unit_test(the_dry_run_lists_exactly_the_devices_that_are_formatted),
	    cmocka_unit_test(a_format_leaves_the_cache_of_a_stopped_engine_to_its_start),
	    cmocka_unit_test(a_device_in_the_file_of_another_engine_is_refused),
	    cmocka_unit_test(drives_may_change_but_not_between_engines),
	    cmocka_unit_test(only_the_label_of_another_engine_is_refused),
	    cmocka_unit_test(storage_of_another_server_is_refused_while_it_runs),
	    cmocka_unit_test(a_locked_file_is_in_use),
	    cmocka_unit_test(storage_within_another_ramdisk_is_refused),
	    cmocka_unit_test(storage_within_another_directory_survives_its_format),
	    cmocka_unit_test(the_label_of_a_stopped_server_is_refused),
	    cmocka_unit_test(a_link_does_not_hide_an_absent_file_system),
	    cmocka_unit_test(restored_data_outranks_the_marker),
	    cmocka_unit_test(a_first_engine_is_not_formatted_beside_a_database),
	    cmocka_unit_test(advice_about_one_engine_names_no_forced_format),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
