/* The rule for what a format may write: all combinations, and what each proof does on a host. */
#include <sys/wait.h>

#include "format_fixture.h"

#define POOL "11111111-0000-4000-8000-000000000000"

/*
 * A column for each request: plain, with --replace, forced. A letter for each answer: silent, denied,
 * no system, granted. The letter is the proof's initial, or "-" for a refusal.
 */
static const struct {
	struct stor_facts facts; /* content, erased, volatile */
	const char       *proofs;
} table[] = {
    {{STOR_HOLDS_NOTHING, false, false}, "bbbb bbbb bbbb"},
    {{STOR_HOLDS_NOTHING, false, true}, "bbbb bbbb bbbb"},
    {{STOR_HOLDS_NOTHING, true, false}, "bbbb bbbb bbbb"},
    {{STOR_HOLDS_NOTHING, true, true}, "bbbb bbbb bbbb"},
    {{STOR_HOLDS_DATA, false, false}, "--rr --rr oooo"},
    {{STOR_HOLDS_DATA, false, true}, "vvvv vvvv oooo"},
    {{STOR_HOLDS_DATA, true, false}, "eeee eeee oooo"},
    {{STOR_HOLDS_DATA, true, true}, "eeee eeee oooo"},
    {{STOR_HOLDS_POOLS, false, false}, "---- ---r oooo"},
    {{STOR_HOLDS_POOLS, false, true}, "---- ---r oooo"},
    {{STOR_HOLDS_POOLS, true, false}, "eeee eeee oooo"},
    {{STOR_HOLDS_POOLS, true, true}, "eeee eeee oooo"},
    {{STOR_HOLDS_OWNED, false, false}, "---- ---- oooo"},
    {{STOR_HOLDS_OWNED, false, true}, "---- ---- oooo"},
    {{STOR_HOLDS_OWNED, true, false}, "---- ---- oooo"},
    {{STOR_HOLDS_OWNED, true, true}, "---- ---- oooo"},
    {{STOR_HOLDS_IN_USE, false, false}, "---- ---- ----"},
    {{STOR_HOLDS_IN_USE, false, true}, "---- ---- ----"},
    {{STOR_HOLDS_IN_USE, true, false}, "---- ---- ----"},
    {{STOR_HOLDS_IN_USE, true, true}, "---- ---- ----"},
};

static void
every_combination_has_its_proof(void **state)
{
	assert_int_equal(ARRAY_SIZE(table), _STOR_HOLDS_MAX * 4);
	for (size_t i = 0; i < ARRAY_SIZE(table); i++)
		for (unsigned k = 0; k < 4 * _STOR_RELEASE_MAX; k++) {
			struct stor_format_req req = {
			    .replace = (k & 1) != 0, .reformat = (k & 2) != 0, .release = k / 4};
			enum stor_proof proof  = stor_gate(table[i].facts, &req);
			unsigned        column = req.reformat ? 2 : req.replace;
			int letter = proof == STOR_PROOF_NONE ? '-' : stor_proof_name(proof)[0];

			if (letter != table[i].proofs[(5 * column) + req.release])
				fail_msg("row %zu, request %u: %s", i, k, stor_proof_name(proof));
		}
}

/* With --replace, an erase that can be undone is no proof. */
static void
a_replacement_does_not_rely_on_an_erase(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(table); i++)
		for (unsigned k = 0; table[i].facts.is_erased && k < 2 * _STOR_RELEASE_MAX; k++) {
			struct stor_format_req req = {.replace = (k & 1) != 0, .release = k / 2};
			struct stor_facts      undoable = table[i].facts, same = table[i].facts;

			undoable.is_undoable = true;
			same.is_erased       = !req.replace;
			assert_int_equal(stor_gate(undoable, &req), stor_gate(same, &req));
		}
}

/* Neither an erase, a lost ramdisk nor a new system says whose such a drive is. */
static void
an_unrecorded_drive_needs_the_leader_or_force(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(table); i++)
		for (unsigned k = 0; k < 2 * _STOR_RELEASE_MAX; k++) {
			struct stor_format_req req   = {.reformat = (k & 1) != 0, .release = k / 2};
			struct stor_facts      facts = table[i].facts;

			facts.content       = STOR_HOLDS_DATA;
			facts.is_unrecorded = true;
			assert_int_equal(stor_gate(facts, &req) != STOR_PROOF_NONE,
					 req.reformat || req.release == STOR_RELEASE_GRANTED);
		}
}

static void
a_write_without_a_proof_aborts(void **state)
{
	struct fix x;
	int        status;
	pid_t      pid;

	make_layout(&x, LAYOUT_DIR);
	pid = fork();
	if (pid == 0) {
		const struct stor_engine *e    = x.host.engines;
		struct stor_step          step = {.kind   = STOR_STEP_BDEV_FORMAT,
						  .engine = e,
						  .tier   = e->bdevs,
						  .object = e->bdevs->devices[0]};

		(void)close(STDERR_FILENO);
		_exit(stor_exec_step(&(struct stor_exec){.host = &x.host}, &step, NULL) == 0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
	assert_false(fix_exists(&x, "aio0"));
	fix_fini(&x);
}

/* The dry run and the format agree, and a refusal changes nothing. */
static bool
is_formatted_with(struct fix *x, enum stor_release release, bool replace)
{
	struct stor_format_req  req  = {.replace = replace, .release = release};
	struct stor_format_resp resp = {0};
	_cleanup_(freep) char  *plan = dry_run(x, &req);
	bool                    ready;

	strbuf_reset(&x->log);
	ready = stor_format(&x->host, &req, &resp, NULL) == 0 && resp.ready[0];
	stor_format_resp_fini(&resp);
	assert_int_equal(strstr(plan, "refused") == NULL, ready);
	assert_int_equal(x->log.len > 0, ready);
	return ready;
}

static bool
needs_leader(struct fix *x)
{
	struct stor_question question;

	stor_format_question(&x->host, &(struct stor_format_req){0}, &question);
	stor_names_fini(&question.pools);
	return question.is_needed;
}

/* As after a new installation of the operating system, with the SCM's disk not mounted. */
static void
used_devices_beside_blank_scm_need_a_release(void **state)
{
	static const enum layout layouts[] = {LAYOUT_DIR, LAYOUT_METADATA, LAYOUT_PMEM};

	for (size_t i = 0; i < 2 * ARRAY_SIZE(layouts); i++) {
		struct stor_prediction prediction;
		bool                   replace = i % 2 == 1;
		struct fix             x;

		make_layout(&x, layouts[i / 2]);
		assert_int_equal(needs_leader(&x), layouts[i / 2] == LAYOUT_PMEM);
		fix_write(&x, "aio0", "unknown bytes");
		assert_true(needs_leader(&x));
		stor_predict(&x.host, &prediction);
		assert_false(prediction.host.set || prediction.engines[0].set);
		assert_false(is_formatted_with(&x, STOR_RELEASE_SILENT, replace));
		assert_false(is_formatted_with(&x, STOR_RELEASE_DENIED, replace));
		assert_true(is_formatted_with(&x, STOR_RELEASE_GRANTED, replace));
		fix_fini(&x);
	}
}

static void
the_devices_of_a_lost_ramdisk_need_none(void **state)
{
	struct fix x;

	make_layout(&x, LAYOUT_RAM);
	fix_write(&x, "aio0", "unknown bytes");
	assert_false(needs_leader(&x));
	assert_true(is_formatted_with(&x, STOR_RELEASE_DENIED, false));
	fix_fini(&x);
}

static void
make_used(struct fix *x, enum layout layout)
{
	make_layout(x, layout);
	assert_formatted(x, &plain_req);
	fix_write(x, "scm0/superblock", "rank: 1\nvalidrank: true\n");
	fix_write(x, "scm0/" POOL, "values");
	fix_write(x, "aio0", "unknown bytes");
}

static void
an_erase_covers_only_the_devices_that_it_recorded(void **state)
{
	struct fix x;

	make_used(&x, LAYOUT_DIR);
	assert_int_equal(stor_superblock_remove(&x.host, 0, NULL), 0);
	assert_false(needs_leader(&x));
	fix_tier(&x, x.host.engines, STOR_CLASS_FILE, "added", 0);
	fix_write(&x, "added", "unknown bytes");
	assert_false(is_formatted_with(&x, STOR_RELEASE_SILENT, false));
	assert_true(is_formatted_with(&x, STOR_RELEASE_NO_SYSTEM, false));
	fix_fini(&x);
}

static void
an_erased_engine_is_replaced_only_when_the_leader_agrees(void **state)
{
	struct stor_question question;
	struct fix           x;

	make_used(&x, LAYOUT_DIR);
	assert_int_equal(stor_superblock_remove(&x.host, 0, NULL), 0);
	stor_format_question(&x.host, &(struct stor_format_req){.replace = true}, &question);
	assert_true(question.is_needed);
	assert_int_equal(question.n_engines, 1);
	assert_int_equal(question.pools.list.n, 0);
	assert_false(is_formatted_with(&x, STOR_RELEASE_SILENT, true));
	assert_false(is_formatted_with(&x, STOR_RELEASE_DENIED, true));
	assert_false(is_formatted_with(&x, STOR_RELEASE_NO_SYSTEM, true));
	assert_true(fix_exists(&x, "scm0/" POOL));
	assert_true(is_formatted_with(&x, STOR_RELEASE_GRANTED, true));
	assert_false(fix_exists(&x, "scm0/" POOL));
	fix_fini(&x);
}

/* An erased trial lies on the root file system, and the disk that was mounted over it is missing. */
static void
a_missing_mount_outweighs_an_erase(void **state)
{
	static const enum layout layouts[] = {LAYOUT_DIR, LAYOUT_METADATA};

	for (size_t i = 0; i < ARRAY_SIZE(layouts); i++) {
		_cleanup_(freep) char *record = NULL;
		_cleanup_(freep) char *text   = NULL;
		struct fix             x;

		make_layout(&x, layouts[i]);
		assert_formatted(&x, &plain_req);
		fix_write(&x, x.host.engines->superblock + strlen(x.dir) + 1, "rank: 1\n");
		assert_int_equal(stor_superblock_remove(&x.host, 0, NULL), 0);
		x.host.state_dir = x.dir;
		record           = fix_path(&x, "mount_point.0");
		text = str_format("%s\n%s\n", x.host.meta_path ?: x.host.engines->scm_mount, x.dir);
		fix_write(&x, "mount_point.0", text);
		assert_false(is_formatted_with(&x, STOR_RELEASE_GRANTED, false));
		assert_int_equal(unlink(record), 0);
		assert_true(is_formatted_with(&x, STOR_RELEASE_SILENT, false));
		x.host.state_dir = NULL;
		fix_fini(&x);
	}
}

static void
a_silent_pool_is_answered_by_a_start(void **state)
{
	const struct stor_format_req req  = {.release         = STOR_RELEASE_DENIED,
					     .has_silent_pool = true};
	_cleanup_(freep) char       *plan = NULL;
	struct fix                   x;

	make_layout(&x, LAYOUT_DIR);
	fix_write(&x, "aio0", "unknown bytes");
	plan = dry_run(&x, &req);
	assert_non_null(strstr(plan, "dmg system start"));
	assert_null(strstr(plan, "Replace a rank"));
	fix_fini(&x);
}

/* An erase skips a host that has never joined, so its devices stay those of its first format. */
static void
new_devices_of_a_host_without_a_rank_need_a_forced_format(void **state)
{
	for (int has_rank = 0; has_rank <= 1; has_rank++) {
		struct fault     f = FAULT_INIT;
		struct stor_need need;
		struct fix       x;

		make_layout(&x, LAYOUT_DIR);
		assert_formatted(&x, &plain_req);
		fix_write(&x, "scm0/superblock",
			  has_rank ? "validrank: true\n" : "validrank: false\n");
		free(x.host.engines->bdevs->devices[0]);
		x.host.engines->bdevs->devices[0] = fix_path(&x, "second");
		assert_int_equal(stor_engine_check(&x.host, 0, &need, &f), -EINVAL);
		assert_int_equal(strstr(f.resolution, "format --force -l") == NULL, has_rank);
		fix_fini(&x);
	}
}

/* rm -rf SCM_MOUNT/ with a glob spares the hidden marker. */
static void
a_wipe_by_hand_is_followed_by_a_whole_format(void **state)
{
	struct fix x;

	make_used(&x, LAYOUT_DIR);
	assert_int_equal(clear_dir(x.host.engines->scm_mount, STOR_MARKER), 0);
	assert_true(is_formatted_with(&x, STOR_RELEASE_NO_SYSTEM, false));
	assert_non_null(strstr(strbuf_str(&x.log), "make "));
	assert_true(fix_exists(&x, "scm0/daos_nvme.conf"));
	fix_fini(&x);
}

static void
only_names_of_daos_are_removed(void **state)
{
	static const char *const foreign[]  = {"scm0/ca.tar", "scm0/superblock.bak",
					       "scm0/control_raft.damaged", "scm0/daos_sys.tar"};
	static const char *const database[] = {"scm0/control_raft", "scm0/control_raft.old.2",
					       "scm0/control_raft.backup-20260102-030405",
					       "scm0/control_raft.events"};

	for (int forced = 0; forced <= 1; forced++) {
		_cleanup_(freep) char *plan = NULL;
		struct fix             x;

		make_used(&x, LAYOUT_DIR);
		for (size_t i = 0; i < ARRAY_SIZE(foreign); i++) {
			fix_write(&x, foreign[i], "");
			fix_write(&x, database[i], "");
		}
		assert_int_equal(stor_superblock_remove(&x.host, 0, NULL), 0);
		plan = dry_run(&x, forced ? &force_req : &plain_req);
		assert_formatted(&x, forced ? &force_req : &plain_req);
		assert_false(fix_exists(&x, "scm0/" POOL));
		assert_non_null(strstr(plan, POOL));
		for (size_t i = 0; i < ARRAY_SIZE(foreign); i++) {
			assert_true(fix_exists(&x, foreign[i]));
			assert_null(strstr(plan, strchr(foreign[i], '/') + 1));
			assert_int_equal(fix_exists(&x, database[i]), !forced);
			assert_int_equal(strstr(plan, strchr(database[i], '/') + 1) != NULL,
					 forced);
		}
		fix_fini(&x);
	}
}

static void
the_dry_run_names_the_files_of_a_file_system_that_is_made_anew(void **state)
{
	static const enum layout layouts[] = {LAYOUT_RAM, LAYOUT_PMEM, LAYOUT_HELPER};

	for (size_t i = 0; i < ARRAY_SIZE(layouts); i++) {
		_cleanup_(freep) char *plan = NULL;
		struct fix             x;

		make_used(&x, layouts[i]);
		fix_write(&x, "scm0/ca.tar", "");
		plan = dry_run(&x, &force_req);
		assert_non_null(strstr(plan, "ca.tar"));
		fix_fini(&x);
	}
}

static void
a_restored_database_survives_the_first_format(void **state)
{
	struct fix x;

	make_layout(&x, LAYOUT_DIR);
	assert_int_equal(mkdir(x.host.engines->scm_mount, 0700), 0);
	fix_write(&x, "scm0/control_raft", "");
	assert_formatted(&x, &plain_req);
	assert_true(fix_exists(&x, "scm0/control_raft"));
	fix_fini(&x);

	/* Also on the ramdisk of a format that failed. */
	make_layout(&x, LAYOUT_RAM);
	assert_formatted(&x, &plain_req);
	fix_write(&x, "scm0/" STOR_MARKER, "formatting\n");
	fix_write(&x, "scm0/control_raft", "");
	assert_formatted(&x, &plain_req);
	assert_true(fix_exists(&x, "scm0/control_raft"));
	assert_false(fix_exists(&x, "scm0/" STOR_MARKER));
	fix_fini(&x);
}

static void
a_ramdisk_is_not_mounted_over_another_file_system(void **state)
{
	struct stor_format_resp resp = {0};
	_cleanup_(freep) char  *line = NULL;
	struct fix              x;

	make_layout(&x, LAYOUT_RAM);
	assert_int_equal(mkdir(x.host.engines->scm_mount, 0700), 0);
	fix_write(&x, "scm0/other", "");
	line = str_format("9 1 8:17 / %s/scm0/other rw - ext4 /dev/sdb1 rw\n", x.dir);
	fix_write(&x, "mountinfo", line);
	format(&x, &force_req, &resp);
	assert_row(&resp.scm.v[0], "/scm0", STOR_STATUS_ERR_SCM, "below scm_mount", "");
	assert_int_equal(x.log.len, 0);
	stor_format_resp_fini(&resp);
	fix_fini(&x);
}

static void
a_format_after_an_erase_applies_a_new_size(void **state)
{
	for (uint64_t size = 6; size <= 7; size++) {
		struct fix x;

		make_used(&x, LAYOUT_RAM);
		x.host.engines->scm_size_bytes = size * GIB;
		assert_int_equal(stor_superblock_remove(&x.host, 0, NULL), 0);
		assert_true(is_formatted_with(&x, STOR_RELEASE_SILENT, false));
		assert_int_equal(strstr(strbuf_str(&x.log), "mount ") != NULL, size != 6);
		fix_fini(&x);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_combination_has_its_proof),
	    cmocka_unit_test(a_replacement_does_not_rely_on_an_erase),
	    cmocka_unit_test(an_unrecorded_drive_needs_the_leader_or_force),
	    cmocka_unit_test(a_write_without_a_proof_aborts),
	    cmocka_unit_test(used_devices_beside_blank_scm_need_a_release),
	    cmocka_unit_test(the_devices_of_a_lost_ramdisk_need_none),
	    cmocka_unit_test(an_erase_covers_only_the_devices_that_it_recorded),
	    cmocka_unit_test(an_erased_engine_is_replaced_only_when_the_leader_agrees),
	    cmocka_unit_test(a_missing_mount_outweighs_an_erase),
	    cmocka_unit_test(a_silent_pool_is_answered_by_a_start),
	    cmocka_unit_test(new_devices_of_a_host_without_a_rank_need_a_forced_format),
	    cmocka_unit_test(a_wipe_by_hand_is_followed_by_a_whole_format),
	    cmocka_unit_test(only_names_of_daos_are_removed),
	    cmocka_unit_test(the_dry_run_names_the_files_of_a_file_system_that_is_made_anew),
	    cmocka_unit_test(a_restored_database_survives_the_first_format),
	    cmocka_unit_test(a_ramdisk_is_not_mounted_over_another_file_system),
	    cmocka_unit_test(a_format_after_an_erase_applies_a_new_size),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
