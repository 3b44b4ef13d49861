/* The state that earlier releases hand over: tests/stored/handover-N.hex. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/fs.h"
#include "harness/handover.h"
#include "harness/settings.h"
#include "server/daemon/resume_private.h"
#include "storage/storage.h"

/* Where the value of the first field, the version, is encoded. */
#define VERSION_OFFSET 1

static int
open_fixture(const char *name)
{
	char *path = str_format("%s/../stored/handover-%s.hex", getenv("TEST_DATA_DIR"), name);
	char *text = NULL;
	int   fd   = memfd_create("state", MFD_CLOEXEC);

	assert_int_equal(fs_read_file(path, MIB, &text, NULL), 0);
	for (const char *p = text; *p != '\0'; p += 2 + (p[2] == '\n')) {
		const char digits[] = {p[0], p[1], '\0'};
		uint32_t   value;

		assert_int_equal(str_to_u32(digits, 16, &value), 0);
		assert_int_equal(write(fd, &(uint8_t){(uint8_t)value}, 1), 1);
	}
	free(text);
	free(path);
	return fd;
}

static void
on_engine_exit(struct har_instance *i, const struct har_exit *e, void *arg)
{
	assert_true(e->was_ready && !e->expected);
	assert_int_equal(e->incarnation, 3020244117985165312ULL);
	assert_string_equal(e->status, "exit status 7");
	loop_stop(arg);
}

static void
restore_engines(const Handover__State *saved, struct har_harness *harness)
{
	struct har_instance *running = har_harness_get(harness, 0);
	struct har_instance *crashed = har_harness_get(harness, 1);
	struct fault         f       = FAULT_INIT;
	pid_t                child   = fork();

	if (child == 0)
		_exit(7);
	saved->engines[0]->process->pid = child;
	assert_int_equal(har_instance_restore(running, saved->engines[0], &f), 0);
	assert_int_equal(har_instance_state(running), HAR_STATE_READY);
	assert_int_equal(har_instance_rank(running), 0);
	assert_string_equal(har_instance_notify(running)->drpc_path,
			    "/mnt/daos/run/daos_engine_8232.sock");

	assert_int_equal(har_instance_restore(crashed, saved->engines[1], &f), 0);
	assert_int_equal(har_instance_state(crashed), HAR_STATE_STOPPED);
	assert_int_equal(har_instance_rank(crashed), 1);
	assert_non_null(strstr(har_instance_last_error(crashed), "signal: killed"));
}

static void
version_1_is_taken_over(void **state)
{
	_cleanup_(closep) int fd      = open_fixture("1");
	struct srv_resume    *resume  = NULL;
	struct cfg_server    *cfg     = NULL;
	struct stor_host     *storage = NULL;
	struct har_harness   *harness = NULL;
	struct loop          *loop    = NULL;
	struct fault          f       = FAULT_INIT;
	struct har_opts       opts    = {.cb.on_exit = on_engine_exit};

	assert_int_equal(srv_resume_open(fd, &resume, &f), 0);
	assert_string_equal(srv_resume_program(resume), "/mnt/daos/bin/daos_server");
	assert_true(resume->state->database->mounted && resume->state->database->serving);
	assert_int_equal(resume->state->database->applied_index, 8);
	assert_true(resume->state->engines[0]->restart->was_ready);
	assert_int_equal(resume->state->engines[0]->process->partial_stdout.len,
			 strlen("half a line"));
	assert_int_equal(srv_resume_load_config(resume, &cfg, &f), 0);
	assert_int_equal(srv_resume_check(resume, cfg, &f), 0);

	assert_int_equal(loop_new(&loop), 0);
	assert_int_equal(stor_host_new(&(struct stor_host_opts){.cfg = cfg}, &storage, &f), 0);
	opts.cfg     = cfg;
	opts.storage = storage;
	opts.cb.arg  = loop;
	assert_int_equal(har_harness_new(loop, &opts, &harness, &f), 0);
	restore_engines(resume->state, harness);
	loop_run(loop);

	har_harness_free(harness);
	loop_free(loop);
	stor_host_free(storage);
	cfg_server_free(cfg);
	srv_resume_free(resume);
}

static void
version_2_is_taken_over_with_its_joining_engine(void **state)
{
	_cleanup_(closep) int fd      = open_fixture("2");
	struct srv_resume    *resume  = NULL;
	struct cfg_server    *cfg     = NULL;
	struct stor_host     *storage = NULL;
	struct har_harness   *harness = NULL;
	struct loop          *loop    = NULL;
	struct har_instance  *engine;
	pid_t                 child = fork();

	if (child == 0)
		_exit(0);
	assert_int_equal(srv_resume_open(fd, &resume, NULL), 0);
	assert_int_equal(resume->state->version, 2);
	assert_int_equal(srv_resume_load_config(resume, &cfg, NULL), 0);
	assert_int_equal(loop_new(&loop), 0);
	assert_int_equal(stor_host_new(&(struct stor_host_opts){.cfg = cfg}, &storage, NULL), 0);
	assert_int_equal(har_harness_new(loop, &(struct har_opts){.cfg = cfg, .storage = storage},
					 &harness, NULL),
			 0);

	engine                                  = har_harness_get(harness, 0);
	resume->state->engines[0]->process->pid = child;
	assert_int_equal(har_instance_restore(engine, resume->state->engines[0], NULL), 0);
	assert_int_equal(har_instance_state(engine), HAR_STATE_JOINING);
	assert_non_null(har_instance_notify(engine));
	assert_true(har_instance_system_id(engine) != 0);

	har_harness_free(harness);
	loop_free(loop);
	stor_host_free(storage);
	cfg_server_free(cfg);
	srv_resume_free(resume);
}

/* Engine 0 was launched before an edit, and engine 1 could not start after it. */
static void
older_settings_and_a_failed_start_are_taken_over(void **state)
{
	static const char other_text[] = "engines: [{log_mask: ERR}, {}]";

	_cleanup_(closep) int fd      = open_fixture("settings");
	struct srv_resume    *resume  = NULL;
	struct cfg_server    *cfg     = NULL;
	struct stor_host     *storage = NULL;
	struct har_harness   *harness = NULL;
	struct loop          *loop    = NULL;
	struct har_instance  *running, *failed;
	Handover__Engine    **saved;

	assert_int_equal(srv_resume_open(fd, &resume, NULL), 0);
	assert_int_equal(resume->state->version, 1); /* earlier releases can take it over */
	assert_int_equal(srv_resume_load_config(resume, &cfg, NULL), 0);
	free(cfg->socket_dir);
	cfg->socket_dir = strdup("/dev/null"); /* so that no file is written */
	assert_int_equal(loop_new(&loop), 0);
	assert_int_equal(stor_host_new(&(struct stor_host_opts){.cfg = cfg}, &storage, NULL), 0);
	assert_int_equal(har_harness_new(loop, &(struct har_opts){.cfg = cfg, .storage = storage},
					 &harness, NULL),
			 0);
	running = har_harness_get(harness, 0);
	failed  = har_harness_get(harness, 1);
	saved   = resume->state->engines;

	assert_int_equal(
	    har_instance_restore_settings(running, saved[0], resume->state->config_text, NULL), 0);
	assert_string_equal(cfg->engines[0].log_mask, "ERR");
	assert_null(har_instance_launch_config(running)->engines[0].log_mask);
	assert_int_equal(
	    har_instance_restore_settings(failed, saved[1], resume->state->config_text, NULL), 0);
	assert_int_equal(har_instance_restore_settings(
			     failed, saved[1],
			     (ProtobufCBinaryData){strlen(other_text), (uint8_t *)other_text},
			     NULL),
			 1);
	assert_ptr_equal(har_instance_launch_config(failed), cfg);

	har_harness_free(harness);
	loop_free(loop);
	stor_host_free(storage);
	cfg_server_free(cfg);
	srv_resume_free(resume);
}

static void
a_pool_that_did_not_start_is_handed_over(void **state)
{
	_cleanup_(closep) int       fd     = open_fixture("failed-pool");
	struct srv_resume          *resume = NULL;
	const Handover__FailedPool *failed;

	assert_int_equal(srv_resume_open(fd, &resume, NULL), 0);
	assert_int_equal(resume->state->version, 1); /* earlier releases can take it over */
	assert_int_equal(resume->state->n_failed_pools, 1);
	failed = resume->state->failed_pools[0];
	assert_int_equal(failed->pid, resume->state->engines[failed->engine]->process->pid);
	assert_string_equal(failed->uuid, "11111111-0000-4000-8000-000000000001");
	assert_int_equal(failed->error, -2021);
	srv_resume_free(resume);
}

static void
a_newer_version_is_refused(void **state)
{
	_cleanup_(closep) int fd     = open_fixture("1");
	const uint8_t         newer  = SRV_HANDOVER_VERSION + 1;
	struct srv_resume    *resume = NULL;
	struct fault          f      = FAULT_INIT;

	assert_int_equal(pwrite(fd, &newer, 1, VERSION_OFFSET), 1);
	assert_int_equal(srv_resume_open(fd, &resume, &f), -EPROTO);
	assert_non_null(strstr(f.description, "reads only up to version"));
}

static void
every_truncated_state_is_refused(void **state)
{
	_cleanup_(closep) int fd     = open_fixture("1");
	struct srv_resume    *resume = NULL;
	struct fault          f      = FAULT_INIT;

	for (off_t size = lseek(fd, 0, SEEK_END) - 1; size >= 0; size--) {
		assert_int_equal(ftruncate(fd, size), 0);
		assert_int_equal(srv_resume_open(fd, &resume, &f), -EBADMSG);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(version_1_is_taken_over),
	    cmocka_unit_test(version_2_is_taken_over_with_its_joining_engine),
	    cmocka_unit_test(older_settings_and_a_failed_start_are_taken_over),
	    cmocka_unit_test(a_pool_that_did_not_start_is_handed_over),
	    cmocka_unit_test(a_newer_version_is_refused),
	    cmocka_unit_test(every_truncated_state_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
