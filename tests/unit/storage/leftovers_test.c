/* Formats of storage without a superblock, for every layout: what is removed, and on whose word. */
#include "format_fixture.h"
#include "storage/absent.h"
#include "storage/replacement.h"

#include <sys/wait.h>

#define POOL "11111111-0000-4000-8000-000000000000"

static const struct stor_format_req replace_req  = {.replace = true};
static const struct stor_format_req released_req = {.replace = true,
						    .release = STOR_RELEASE_GRANTED};

/* The path of a file beside the superblock, valid until the next call. */
static const char *
beside_superblock(const struct fix *x, const char *name)
{
	static char path[128];

	(void)snprintf(path, sizeof(path), "%s/%s",
		       x->host.meta_path != NULL ? "meta/daos_control/engine0" : "scm0", name);
	return path;
}

static void
make_used(struct fix *x, enum layout layout)
{
	make_layout(x, layout);
	assert_formatted(x, &plain_req);
	fix_write(x, beside_superblock(x, "superblock"), "rank: 1\nvalidrank: true\n");
	fix_write(x, beside_superblock(x, "daos_sys"), "pools");
	fix_write(x, beside_superblock(x, "control_raft"), "database");
	fix_write(x, "scm0/" POOL, "values");
	if (layout == LAYOUT_TWO)
		fix_write(x, "scm1/superblock", "rank: 2\nvalidrank: true\n");
	strbuf_fini(&x->log);
}

/* The refusal of the host, or else that of its first engine. */
static const char *
refusal(struct fix *x, const struct stor_format_req *req)
{
	static struct fault     f;
	struct stor_format_resp resp    = {0};
	struct fault            checked = FAULT_INIT;

	if (stor_format(&x->host, req, &resp, &f) == 0)
		f = resp.refusal;
	stor_format_resp_fini(&resp);
	assert_true(f.set);
	assert_true(stor_format_precheck(&x->host, req, &checked) < 0);
	assert_string_equal(checked.description, f.description);
	assert_string_equal(strbuf_str(&x->log), "");
	return f.description;
}

static void
assert_purged(struct fix *x, enum layout layout)
{
	assert_false(fix_exists(x, "scm0/" POOL));
	assert_false(fix_exists(x, beside_superblock(x, "daos_sys")));
	assert_false(fix_exists(x, beside_superblock(x, "superblock.erased")));
	assert_true(fix_exists(x, beside_superblock(x, "control_raft")));
	assert_non_null(strstr(strbuf_str(&x->log), layout == LAYOUT_PMEM ? DRIVE : "aio0"));
}

static void
a_format_after_an_erase_removes_the_data(void **state)
{
	for (int layout = 0; layout < _LAYOUT_MAX; layout++) {
		struct stor_format_resp resp = {0};
		struct fix              x;

		make_used(&x, layout);
		assert_int_equal(stor_superblock_remove(&x.host, 0, NULL), 0);
		x.fail_call  = layout == LAYOUT_PMEM ? "erase" : "make";
		x.fail_errno = EIO;
		format(&x, &plain_req, &resp);
		assert_false(resp.ready[0]);
		stor_format_resp_fini(&resp);
		x.fail_call = NULL;
		strbuf_fini(&x.log);
		assert_formatted(&x, &plain_req);
		assert_purged(&x, layout);
		fix_fini(&x);
	}
}

static void
a_lost_superblock_needs_consent(void **state)
{
	for (int layout = 0; layout < _LAYOUT_MAX; layout++) {
		struct stor_format_resp resp = {0};
		struct fix              x;

		make_used(&x, layout);
		assert_int_equal(unlink(x.host.engines[0].superblock), 0);
		for (int replace = 0; replace <= 1; replace++) {
			format(&x, replace ? &replace_req : &plain_req, &resp);
			assert_row(&resp.scm.v[0], "scm0", STOR_STATUS_ERR_SCM,
				   "superblock is missing",
				   "restore that file to keep the data. If the data is lost");
			assert_false(resp.ready[0]);
			assert_string_equal(strbuf_str(&x.log), "");
			stor_format_resp_fini(&resp);
		}
		fix_write(&x, beside_superblock(&x, "superblock.erased"), "");
		assert_formatted(&x, &replace_req);
		assert_purged(&x, layout);
		fix_fini(&x);
	}
}

/* With control metadata, this is the procedure for a failed system SSD. */
static void
a_replacement_that_the_leader_grants_is_consent(void **state)
{
	for (int layout = 0; layout < _LAYOUT_MAX; layout++) {
		struct stor_question question;
		struct fix           x;

		make_used(&x, layout);
		assert_int_equal(unlink(x.host.engines[0].superblock), 0);
		stor_format_question(&x.host, &replace_req, &question);
		assert_true(question.is_needed);
		assert_int_equal(question.n_engines, 1);
		assert_int_equal(question.pools.list.n, 1);
		assert_string_equal(question.pools.list.v[0], POOL);
		stor_names_fini(&question.pools);
		assert_formatted(&x, &released_req);
		assert_purged(&x, layout);
		fix_fini(&x);
	}
}

static void
a_damaged_marker_is_no_consent(void **state)
{
	struct fix x;

	make_used(&x, LAYOUT_DIR);
	fix_write(&x, "scm0/" STOR_MARKER, "");
	assert_formatted(&x, &plain_req);
	assert_true(fix_exists(&x, "scm0/" POOL));
	fix_fini(&x);
}

static void
devices_are_checked_before_control_metadata_is_removed(void **state)
{
	struct stor_format_resp resp = {0};
	struct fault            f    = FAULT_INIT;
	struct fix              x;
	const char             *device;

	make_used(&x, LAYOUT_METADATA);
	device = x.host.engines[0].bdevs[0].devices[0];
	assert_int_equal(unlink(device), 0);
	assert_int_equal(mkdir(device, 0700), 0);
	assert_true(stor_format(&x.host, &force_req, &resp, &f) < 0);
	assert_non_null(strstr(f.description, "nothing was changed"));
	assert_string_equal(strbuf_str(&x.log), "");
	fix_fini(&x);
}

static void
a_file_system_that_is_not_mounted_is_not_blank(void **state)
{
	static const enum layout layouts[] = {LAYOUT_DIR, LAYOUT_METADATA};

	for (size_t i = 0; i < ARRAY_SIZE(layouts); i++) {
		struct fix x;
		char       text[1024];

		make_layout(&x, layouts[i]);
		(void)snprintf(text, sizeof(text),
			       "\n# x %s\nx / ext4\nx %s/scm\nLABEL=daos\t%s/ xfs nofail\n", x.dir,
			       x.dir, x.dir);
		fix_write(&x, "fstab", text);
		assert_non_null(strstr(refusal(&x, &plain_req), "not mounted"));
		assert_non_null(strstr(refusal(&x, &released_req), "not mounted"));

		(void)snprintf(text, sizeof(text), "22 1 8:1 / %s rw - xfs /dev/sda1 rw\n", x.dir);
		fix_write(&x, "mountinfo", text);
		assert_formatted(&x, &plain_req);
		fix_fini(&x);
	}
}

/* The record of version 1, for this fixture's directory. */
static char *
stored_record(const struct fix *x)
{
	_cleanup_(freep) char *path =
	    str_format("%s/../stored/mount_point-1", getenv("TEST_DATA_DIR"));
	_cleanup_(freep) char *text = NULL;
	struct strbuf          b    = STRBUF_INIT;
	const char            *at;

	assert_int_equal(fs_read_file(path, 4096, &text, NULL), 0);
	for (at = text; str_starts(at, "@DIR@"); at = strchr(at, '\n') + 1)
		strbuf_addf(&b, "%s%.*s\n", x->dir, (int)strcspn(at + 5, "\n"), at + 5);
	return strbuf_take(&b);
}

static void
a_recorded_mount_point_is_not_blank(void **state)
{
	struct fix             x;
	char                   mounts[1024];
	_cleanup_(freep) char *record   = NULL;
	_cleanup_(freep) char *expected = NULL;
	_cleanup_(freep) char *text     = NULL;

	make_used(&x, LAYOUT_DIR);
	x.host.state_dir = x.dir;
	record           = fix_path(&x, "mount_point.0");
	expected         = stored_record(&x);
	(void)snprintf(mounts, sizeof(mounts), "22 1 8:1 / %s rw - xfs /dev/sda1 rw\n", x.dir);
	fix_write(&x, "mountinfo", mounts);
	stor_record_mount_point(&x.host, 0);
	assert_int_equal(fs_read_file(record, 4096, &text, NULL), 0);
	assert_string_equal(text, expected);

	fix_write(&x, "mountinfo", "");
	assert_int_equal(fs_remove_tree(x.host.engines[0].scm_mount), 0);
	stor_record_mount_point(&x.host, 0);
	assert_non_null(strstr(refusal(&x, &plain_req), record));
	assert_non_null(strstr(refusal(&x, &released_req), record));

	fix_write(&x, "mount_point.1", text); /* it was the second engine */
	assert_int_equal(fs_remove_tree(record), 0);
	assert_non_null(strstr(refusal(&x, &plain_req), "not mounted"));

	fix_write(&x, "mountinfo", mounts); /* a new disk */
	assert_formatted(&x, &plain_req);
	x.host.state_dir = NULL;
	fix_fini(&x);
}

static void
another_engine_does_not_overwrite_a_record(void **state)
{
	static const char      other[] = "/mnt/other/scm\n/mnt/other\n";
	struct fix             x;
	_cleanup_(freep) char *record = NULL;
	_cleanup_(freep) char *text   = NULL;
	_cleanup_(freep) char *own    = NULL;

	make_used(&x, LAYOUT_DIR);
	x.host.state_dir = x.dir;
	record           = fix_path(&x, "mount_point.0");
	fix_write(&x, "mountinfo", "");
	fix_write(&x, "mount_point.0", other);
	stor_record_mount_point(&x.host, 0);
	stor_record_mount_point(&x.host, 0);
	assert_int_equal(fs_read_file(record, 4096, &text, NULL), 0);
	assert_string_equal(text, other);
	own = stor_recorded_path(&x.host, STOR_MAX_ENGINES);
	assert_string_equal(own, x.host.engines[0].scm_mount);
	assert_null(stor_recorded_path(&x.host, 2 * STOR_MAX_ENGINES));
	x.host.state_dir = NULL;
	fix_fini(&x);
}

static const struct stor_format_req emptying_req = {
    .replace = true, .empties_engine = true, .release = STOR_RELEASE_GRANTED};

static void
assert_emptied(struct fix *x, enum layout layout)
{
	struct stor_format_resp resp = {0};

	format(x, &emptying_req, &resp);
	assert_int_equal(resp.scm.n, 1);
	assert_true(resp.ready[0] && !resp.ready[1]);
	stor_format_resp_fini(&resp);
	assert_purged(x, layout);
	assert_false(fix_exists(x, beside_superblock(x, "superblock")));
	assert_true(stor_replacement_is_pending(&x->host, 0));
	assert_null(strstr(strbuf_str(&x->log), "scm1"));
	assert_null(strstr(strbuf_str(&x->log), "aio1"));
}

static void
one_engine_is_emptied_only_with_the_leaders_consent(void **state)
{
	for (int layout = 0; layout < _LAYOUT_MAX; layout++) {
		struct stor_format_req req = emptying_req;
		struct fix             x;

		make_used(&x, layout);
		for (req.release = 0; req.release < STOR_RELEASE_GRANTED; req.release++)
			(void)refusal(&x, &req);
		assert_true(fix_exists(&x, beside_superblock(&x, "superblock")));
		assert_emptied(&x, layout);
		fix_fini(&x);
	}
}

/* Returns whether the process was killed before that call. */
static bool
empty_until(struct fix *x, unsigned call)
{
	int   status;
	pid_t pid = fork();

	assert_true(pid >= 0);
	if (pid == 0) {
		struct stor_format_resp resp = {0};

		x->calls   = 0;
		x->kill_at = call;
		_exit(stor_format(&x->host, &emptying_req, &resp, NULL) == 0 ? 0 : 1);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFSIGNALED(status) || WEXITSTATUS(status) == 0);
	return WIFSIGNALED(status);
}

static void
the_same_request_finishes_an_emptying_that_was_killed_at_any_call(void **state)
{
	for (int layout = 0; layout < _LAYOUT_MAX; layout++) {
		bool     was_killed = true;
		unsigned call       = 0;

		while (was_killed) {
			struct fix x;

			make_used(&x, layout);
			was_killed = empty_until(&x, ++call);
			/* It is intact, or cannot come back as a new rank. */
			assert_true(fix_exists(&x, beside_superblock(&x, "superblock"))
					? fix_exists(&x, "scm0/" POOL)
					: stor_replacement_is_pending(&x.host, 0));
			assert_emptied(&x, layout);
			fix_fini(&x);
		}
		assert_true(call > 4);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_format_after_an_erase_removes_the_data),
	    cmocka_unit_test(a_lost_superblock_needs_consent),
	    cmocka_unit_test(a_replacement_that_the_leader_grants_is_consent),
	    cmocka_unit_test(a_file_system_that_is_not_mounted_is_not_blank),
	    cmocka_unit_test(another_engine_does_not_overwrite_a_record),
	    cmocka_unit_test(a_damaged_marker_is_no_consent),
	    cmocka_unit_test(devices_are_checked_before_control_metadata_is_removed),
	    cmocka_unit_test(a_recorded_mount_point_is_not_blank),
	    cmocka_unit_test(one_engine_is_emptied_only_with_the_leaders_consent),
	    cmocka_unit_test(the_same_request_finishes_an_emptying_that_was_killed_at_any_call),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
