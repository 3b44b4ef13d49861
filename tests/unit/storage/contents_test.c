/* A format judges a drive by what it holds and what it is, whatever path names it. */
#include "common/engine_mark.h"
#include "common/uuid.h"
#include "format_fixture.h"
#include "storage/drive_owner.h"

#define RANKED "rank: 1\nvalidrank: true\n"
/* The UUIDs of sixteen bytes "a" and "b". */
#define UUID_A "61616161-6161-6161-6161-616161616161"
#define UUID_B "62626262-6262-6262-6262-626262626262"

#define STRANGER "belongs to another engine, host or system"

static const struct stor_format_req granted_req = {.release = STOR_RELEASE_GRANTED};
static const struct stor_format_req empty_req   = {
      .replace = true, .empties_engine = true, .release = STOR_RELEASE_GRANTED};

static void
write_at(struct fix *x, const char *name, off_t at, const void *data, size_t len)
{
	_cleanup_(freep) char *path = fix_path(x, name);
	_cleanup_(freep) char *dir  = fs_join(path, "..");
	_cleanup_(closep) int  fd   = -EBADF;

	assert_int_equal(fs_mkdir_all(dir, 0755), 0);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	assert_int_equal(pwrite(fd, data, len, at), len);
}

static void
write_text(struct fix *x, const char *name, const char *text)
{
	write_at(x, name, 0, text, strlen(text));
}

/* As upstream's engine leaves a drive. */
static void
write_blobstore(struct fix *x, const char *name, char letter)
{
	char head[4096] = "SPDKBLOB";

	memset(head + 56, letter, UUID_BYTES);
	write_at(x, name, 0, head, sizeof(head));
}

static void
write_swap(struct fix *x, const char *name)
{
	static const uint32_t header[] = {1, 255};

	write_at(x, name, 1024, header, sizeof(header));
	write_at(x, name, 4086, "SWAPSPACE2", 10);
	write_at(x, name, MIB - 1, "", 1);
}

static void
assert_plan(struct fix *x, const struct stor_format_req *req, const char *part, bool has_it)
{
	_cleanup_(freep) char *plan = dry_run_text(x, req, true);

	if ((strstr(plan, part) != NULL) != has_it)
		fail_msg("\"%s\" %s \"%s\"", plan, has_it ? "lacks" : "has", part);
}

/* The dry run and the format give this reason, and nothing is written. */
static void
assert_refused(struct fix *x, const struct stor_format_req *req, const char *reason)
{
	struct stor_format_resp resp = {0};
	struct fault            f    = FAULT_INIT;

	assert_plan(x, req, reason, true);
	strbuf_reset(&x->log);
	if (stor_format(&x->host, req, &resp, &f) == 0)
		f = resp.refusal;
	assert_non_null(strstr(f.description, reason));
	assert_string_equal(strbuf_str(&x->log), "");
	stor_format_resp_fini(&resp);
}

static void
assert_emptied(struct fix *x)
{
	struct stor_format_resp resp = {0};

	format(x, &empty_req, &resp);
	assert_true(resp.ready[0]);
	stor_format_resp_fini(&resp);
}

/* Two engines with MD-on-SSD and a rank. Their drives are "a" and "b". */
static void
make_pair(struct fix *x)
{
	fix_init(x);
	fix_metadata(x);
	fix_tier(x, fix_engine(x, STOR_CLASS_RAM), STOR_CLASS_FILE, "aio0", 7);
	fix_tier(x, fix_engine(x, STOR_CLASS_RAM), STOR_CLASS_FILE, "aio1", 7);
	assert_formatted(x, &plain_req);
	write_text(x, "meta/daos_control/engine0/superblock", RANKED);
	write_text(x, "meta/daos_control/engine1/superblock", RANKED);
	write_blobstore(x, "aio0", 'a');
	write_blobstore(x, "aio1", 'b');
}

static void
list_drives(struct fix *x)
{
	write_text(x, "meta/daos_control/engine0/superblock.drives",
		   "drives 1\n" UUID_A " system /dev/sda\n");
	write_text(x, "meta/daos_control/engine1/superblock.drives",
		   "drives 1\n" UUID_B " system /dev/sdb\n");
}

/* As after upstream's server, which keeps no list. One key lies across a boundary of 1 MiB. */
static void
fill_sys_dbs(struct fix *x)
{
	write_at(x, "meta/daos_control/engine0/daos_sys/sys_db", 77, "aaaaaaaaaaaaaaaa",
		 UUID_BYTES);
	write_at(x, "meta/daos_control/engine1/daos_sys/sys_db", (2 * MIB) - 5, "bbbbbbbbbbbbbbbb",
		 UUID_BYTES);
}

static void
a_foreign_signature_needs_force(void **state)
{
	static const enum layout layouts[] = {LAYOUT_DIR, LAYOUT_RAM, LAYOUT_METADATA};

	for (size_t i = 0; i < ARRAY_SIZE(layouts); i++) {
		struct fix x;

		make_layout(&x, layouts[i]);
		write_swap(&x, "aio0");
		assert_refused(&x, &plain_req, "not DAOS's: swap");
		assert_refused(&x, &granted_req, "not DAOS's: swap");
		assert_plan(&x, &plain_req, "format --force", true);
		assert_formatted(&x, &force_req);
		fix_fini(&x);
	}
}

static void
an_erase_does_not_cover_what_was_written_since(void **state)
{
	struct fix x;

	make_layout(&x, LAYOUT_DIR);
	assert_formatted(&x, &plain_req);
	write_text(&x, "scm0/superblock", RANKED);
	write_text(&x, "scm0/superblock.drives", "drives 1\n" UUID_A " system /dev/sda\n");
	assert_int_equal(stor_superblock_remove(&x.host, 0, NULL), 0);
	write_swap(&x, "aio0");
	assert_refused(&x, &plain_req, "not DAOS's");
	write_blobstore(&x, "aio0", 0);
	assert_refused(&x, &plain_req, "blobstore of another program");
	write_blobstore(&x, "aio0", 'c');
	assert_refused(&x, &plain_req, STRANGER);
	write_blobstore(&x, "aio0", 'a');
	assert_formatted(&x, &plain_req);
	fix_fini(&x);
}

static void
a_replacement_erases_only_the_engines_own_drives(void **state)
{
	static void (*const records[])(struct fix *) = {list_drives, fill_sys_dbs};

	for (size_t i = 0; i < ARRAY_SIZE(records); i++) {
		struct fix x;

		make_pair(&x);
		records[i](&x);
		write_blobstore(&x, "aio0", 'b');
		assert_refused(&x, &empty_req, "holds the drive " UUID_B " of engine 1");
		write_blobstore(&x, "aio0", 'c');
		assert_refused(&x, &empty_req, STRANGER);
		assert_plan(&x, &empty_req, "--force", false); /* it would take engine 1 too */
		write_blobstore(&x, "aio0", 'a');
		assert_emptied(&x);
		fix_fini(&x);
	}
}

/* The engine has tried to start after the exchange. */
static void
a_new_drive_with_an_empty_blobstore_is_accepted(void **state)
{
	static const uint32_t clean = 1, mask_pages[] = {1, 1}, n_bits = 800;
	struct fix            x;

	make_pair(&x);
	list_drives(&x);
	write_blobstore(&x, "aio0", 'c');
	write_at(&x, "aio0", 32, mask_pages, sizeof(mask_pages));
	write_at(&x, "aio0", 4096 + 1, &n_bits, sizeof(n_bits));
	assert_refused(&x, &empty_req, STRANGER); /* its mask may be outdated */
	write_at(&x, "aio0", 16, &clean, sizeof(clean));
	write_at(&x, "aio0", 4096 + 5 + 99, "\x80", 1);
	assert_refused(&x, &empty_req, STRANGER);
	write_at(&x, "aio0", 4096 + 5 + 99, "", 1);
	write_at(&x, "aio0", 56, "bbbbbbbbbbbbbbbb", UUID_BYTES);
	assert_refused(&x, &empty_req, "of engine 1");
	write_at(&x, "aio0", 56, "cccccccccccccccc", UUID_BYTES);
	assert_emptied(&x);
	fix_fini(&x);
}

/* As after a new installation of the operating system, or with the drive of another system. */
static void
an_unrecorded_drive_needs_a_lost_rank(void **state)
{
	struct stor_question question;
	struct fix           x;

	make_layout(&x, LAYOUT_METADATA);
	fix_tier(&x, x.host.engines, STOR_CLASS_FILE, "aio1", 7);
	write_blobstore(&x, "aio0", 'a');
	write_blobstore(&x, "aio1", 'b');
	assert_refused(&x, &plain_req, STRANGER);
	assert_refused(&x, &(struct stor_format_req){.release = STOR_RELEASE_DENIED},
		       "of this or another host");
	stor_format_question(&x.host, &plain_req, &question);
	assert_true(question.is_needed);
	assert_int_equal(question.n_engines, 1);
	assert_formatted(&x, &granted_req);
	fix_fini(&x);
}

static void
the_state_directory_knows_drives_after_the_metadata_is_gone(void **state)
{
	struct fix x;

	make_pair(&x);
	list_drives(&x);
	x.host.state_dir = fix_path(&x, "state");
	stor_record_drives(&x.host, 0);
	assert_true(fix_exists(&x, "state/own_drives/" UUID_A ".0"));
	remove_path(&x, "meta");
	assert_refused(&x, &plain_req, UUID_B);
	write_text(&x, "state/own_drives/" UUID_B ".1", "");
	write_blobstore(&x, "aio0", 'c'); /* the lost rank cannot have had it */
	assert_refused(&x, &granted_req, STRANGER);
	write_blobstore(&x, "aio0", 'a');
	assert_formatted(&x, &plain_req);
	fix_fini(&x);
}

static void
a_lost_ramdisk_frees_only_its_own_drives(void **state)
{
	const struct stor_format_req silent_req = {0};
	struct fix                   x;

	make_layout(&x, LAYOUT_RAM);
	write_blobstore(&x, "aio0", 'a');
	assert_plan(&x, &silent_req, "(volatile)", true); /* the host keeps no records */

	x.host.state_dir         = fix_path(&x, "state");
	x.host.has_own_state_dir = true;
	if (!stor_drive_records_persist(&x.host)) {
		fix_fini(&x);
		skip(); /* TMPDIR is in memory */
	}
	assert_refused(&x, &plain_req, STRANGER);
	write_text(&x, "state/own_drives/" UUID_A ".0", ""); /* from a time with class dcpm */
	assert_refused(&x, &plain_req, STRANGER);
	write_text(&x, "state/own_drives/" UUID_A ".0.volatile", "");
	assert_formatted(&x, &silent_req);
	fix_fini(&x);
}

static void
the_embedded_label_of_another_host_is_refused(void **state)
{
	_cleanup_(freep) char *own = NULL;
	struct fix             x;

	make_layout(&x, LAYOUT_DIR);
	own =
	    str_format(ENGINE_LABEL_MAGIC "\1\1\1\1aaaaaaaaaaaaaaaa%s", x.host.engines->scm_mount);
	fix_write(&x, "aio0", ENGINE_LABEL_MAGIC "\1\1\1\1aaaaaaaaaaaaaaaa/of/another/host");
	assert_refused(&x, &plain_req, STRANGER);
	fix_write(&x, "aio0", own);
	assert_formatted(&x, &plain_req);

	/* Hosts have the same paths, but an engine with its files knows its labels. */
	write_text(&x, "scm0/superblock", RANKED);
	write_text(&x, "scm0/daos_sys/smd", "");
	fix_write(&x, "aio0", own);
	assert_refused(&x, &empty_req, STRANGER);
	write_text(&x, "scm0/" ENGINE_LABEL_BLOCK UUID_A, "");
	assert_emptied(&x);
	fix_fini(&x);
}

/* The hosts of a site have the same scm_mount. */
static void
a_label_with_the_own_scm_mount_needs_a_record(void **state)
{
	_cleanup_(freep) char *label = NULL;
	struct fix             x;

	make_layout(&x, LAYOUT_DIR);
	x.host.state_dir         = fix_path(&x, "state");
	x.host.has_own_state_dir = true;
	if (!stor_drive_records_persist(&x.host)) {
		fix_fini(&x);
		skip(); /* TMPDIR is in memory */
	}
	label =
	    str_format(ENGINE_LABEL_MAGIC "\1\1\1\1aaaaaaaaaaaaaaaa%s", x.host.engines->scm_mount);
	fix_write(&x, "aio0", label);
	assert_refused(&x, &plain_req, STRANGER);
	fix_fini(&x);
}

static void
one_device_under_two_names_is_refused_also_with_force(void **state)
{
	for (int way = 0; way < 4; way++) {
		_cleanup_(freep) char *first = NULL, *second = NULL;
		struct stor_prediction prediction;
		struct fix             x;

		make_layout(&x, LAYOUT_DIR);
		fix_tier(&x, way == 3 ? x.host.engines : fix_engine(&x, STOR_CLASS_DIR),
			 STOR_CLASS_FILE, "aio1", 0);
		first  = fix_path(&x, "aio0");
		second = fix_path(&x, "aio1");
		if (way > 0) /* otherwise the format would create it */
			fix_write(&x, "aio0", "");
		assert_int_equal((way == 1 ? link : symlink)(first, second), 0);
		assert_refused(&x, &plain_req, "are the same device");
		assert_refused(&x, &force_req, "are the same device");
		stor_predict(&x.host, &prediction);
		assert_non_null(strstr(prediction.engines[0].description, "are the same device"));
		fix_fini(&x);
	}
}

static void
a_drive_is_not_listed_beside_its_vmd(void **state)
{
	struct fix x;

	fix_init(&x);
	x.helper = true;
	x.drives = "0000:5d:05.5 5d0505:01:00.0";
	fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_NVME, "0000:5d:05.5", 0);
	fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_NVME, "5d0505:01:00.0", 0);
	assert_refused(&x, &plain_req, "are the same device");
	fix_fini(&x);
}

static void
make_cached_drive(struct fix *x, bool has_metadata)
{
	fix_init(x);
	if (has_metadata)
		fix_metadata(x);
	fix_tier(x, fix_engine(x, STOR_CLASS_RAM), STOR_CLASS_KDEV, "pmem-ssd",
		 has_metadata ? 7 : 0);
	fix_write(x, "pmem-ssd", "");
	fix_device_says(x, "size", "4096\n");
	fix_device_says(x, "queue/write_cache", "write back\n");
	x->host.prep.spdk = true;
}

static void
a_first_format_refuses_a_volatile_write_cache(void **state)
{
	struct fix x;

	make_cached_drive(&x, true);
	assert_refused(&x, &plain_req, "volatile write cache");
	assert_refused(&x, &force_req, "volatile write cache");
	assert_plan(&x, &plain_req, "bdev_power_protected: true", true);
	x.host.is_power_protected = true;
	assert_plan(&x, &plain_req, "refused", false);
	x.host.is_power_protected = false;
	fix_device_says(&x, "queue/write_cache", "write through\n");
	assert_plan(&x, &plain_req, "refused", false);
	fix_fini(&x);
}

static void
a_write_cache_does_not_stop_other_work(void **state)
{
	struct fix x;

	make_cached_drive(&x, false); /* a loss of power ends its pools anyway */
	assert_plan(&x, &plain_req, "refused", false);
	fix_fini(&x);

	make_cached_drive(&x, true);
	x.host.prep.spdk = false; /* the embedded engine flushes */
	assert_plan(&x, &plain_req, "refused", false);
	x.host.prep.spdk = true;
	write_text(&x, "meta/daos_control/engine0/superblock", RANKED);
	assert_plan(&x, &empty_req, "refused", false);
	assert_plan(&x, &force_req, "refused", false);
	remove_path(&x, "meta");
	fix_device_says(&x, "loop/offset", "0\n");
	assert_plan(&x, &plain_req, "refused", false);
	fix_fini(&x);
}

/* The drive has a user-space driver, so only the stored record tells what it holds. */
static void
the_record_of_a_bound_drive_counts_until_its_erasure(void **state)
{
	_cleanup_(freep) char *stored =
	    fs_join(getenv("TEST_DATA_DIR"), "../stored/drive_contents");
	_cleanup_(freep) char *driver = NULL, *text = NULL;
	struct fix             x;

	make_layout(&x, LAYOUT_PMEM);
	x.host.state_dir = fix_path(&x, "state");
	driver           = fix_path(&x, "hw/sys/bus/pci/devices/" DRIVE "/driver");
	write_text(&x, "hw/sys/bus/pci/devices/" DRIVE "/class", "0x010802\n");
	assert_int_equal(symlink("../../drivers/vfio-pci", driver), 0);
	assert_int_equal(fs_read_file(stored, MIB, &text, NULL), 0);
	write_text(&x, "state/drive_contents." DRIVE, text);
	assert_refused(&x, &plain_req, DRIVE " holds data that is not DAOS's: xfs, label archive");
	assert_formatted(&x, &force_req);
	assert_false(fix_exists(&x, "state/drive_contents." DRIVE));
	fix_fini(&x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_foreign_signature_needs_force),
	    cmocka_unit_test(an_erase_does_not_cover_what_was_written_since),
	    cmocka_unit_test(a_replacement_erases_only_the_engines_own_drives),
	    cmocka_unit_test(a_new_drive_with_an_empty_blobstore_is_accepted),
	    cmocka_unit_test(an_unrecorded_drive_needs_a_lost_rank),
	    cmocka_unit_test(the_state_directory_knows_drives_after_the_metadata_is_gone),
	    cmocka_unit_test(a_lost_ramdisk_frees_only_its_own_drives),
	    cmocka_unit_test(the_embedded_label_of_another_host_is_refused),
	    cmocka_unit_test(a_label_with_the_own_scm_mount_needs_a_record),
	    cmocka_unit_test(one_device_under_two_names_is_refused_also_with_force),
	    cmocka_unit_test(a_drive_is_not_listed_beside_its_vmd),
	    cmocka_unit_test(a_first_format_refuses_a_volatile_write_cache),
	    cmocka_unit_test(a_write_cache_does_not_stop_other_work),
	    cmocka_unit_test(the_record_of_a_bound_drive_counts_until_its_erasure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
