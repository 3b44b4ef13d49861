/* A format that fails starts no engine, reopens the database, and lets the next format run. */
#include "ctl/ranks.pb-c.h"
#include "ctl/storage.pb-c.h"
#include "loop/job.h"
#include "server/backup/backup.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/release.h"
#include "server/engines/engines.h"
#include "server/host/orphans.h"
#include "storage/device.h"
#include "storage/replacement.h"

#include "../mocks.h"

/* A replica with one engine. */
static struct fixture {
	struct srv_ctl    s;
	struct srv_host   host;
	struct srv_runner runner;
	struct cfg_server cfg;
	enum har_state    engine;
	const char       *failing; /* a step */
	srv_release_cb    released;
	void             *release_arg;
	bool              has_orphan, has_no_thread, has_pending_restart;
} f;

static int
step(const char *name)
{
	note_step(name);
	return str_eq(name, f.failing) ? -EIO : 0;
}

MOCK(int, loop_job_submit, struct loop *l, loop_fn work, loop_fn done, void *arg)
{
	if (f.has_no_thread)
		return -EAGAIN;
	return loop_post(l, work, arg) ?: loop_post(l, done, arg);
}

MOCK(bool, srv_call_is_abandoned, const struct rpc_call *c)
{
	return false;
}

MOCK(size_t, har_harness_count, const struct har_harness *h)
{
	return 1;
}

MOCK(struct har_instance *, har_harness_get, const struct har_harness *h, size_t idx)
{
	return NULL;
}

MOCK(void, har_instance_request_start, struct har_instance *i, bool check_mode)
{
	note_step("restart");
}

MOCK(void, har_harness_start, struct har_harness *h)
{
	note_step("start");
}

MOCK(enum har_state, har_instance_state, const struct har_instance *i)
{
	return f.engine;
}

MOCK(uint32_t, har_instance_rank, const struct har_instance *i)
{
	return 0;
}

MOCK(void, rpc_call_on_cancel, struct rpc_call *c, loop_fn cb, void *arg)
{
}

MOCK(void, srv_db_note_auto_format, struct srv_db *s)
{
}

MOCK(void, har_instance_storage_ready, struct har_instance *i, bool replace)
{
	note_step("ready");
}

MOCK(int, har_instance_stop, struct har_instance *i, int signum)
{
	f.engine = HAR_STATE_STOPPED;
	return step("kill");
}

MOCK(void, srv_engines_want_new_rank, struct srv_engines *s, unsigned idx, bool is_wanted)
{
}

MOCK(void, srv_restart_forget, struct srv_engines *s, unsigned idx)
{
	f.has_pending_restart = false;
}

MOCK(int, har_watch_add, struct har_harness *h, har_watch_cb cb, void *arg, struct har_watch **ret)
{
	return 0;
}

MOCK(void, srv_db_close, struct srv_db *s, loop_fn done, void *arg)
{
	note_step("close");
	assert_int_equal(loop_post(NULL, done, arg), 0);
}

MOCK(void, srv_db_resume, struct srv_db *s, enum srv_db_format format)
{
	note_step(format == SRV_DB_FORMAT_NONE ? "reopen" : "create");
}

MOCK(int, srv_backup_check_places, const struct srv_host *host, const struct stor_host *storage,
     struct fault *why)
{
	return 0;
}

MOCK(char *, srv_backup_save_copies, const struct srv_host *host, const struct stor_host *storage,
     struct fault *unsaved)
{
	note_step("save");
	return strdup("saved a copy");
}

MOCK(int, srv_check_orphaned_helpers, struct fault *why)
{
	return f.has_orphan ? fault_plain(why, -EBUSY, "a helper still runs") : 0;
}

MOCK(int, srv_release_ask, struct srv_ctl *s, const struct stor_format_req *req,
     enum srv_release_wait wait, const struct rpc_call *call, srv_release_cb cb, void *arg)
{
	f.released    = cb;
	f.release_arg = arg;
	return step("ask");
}

MOCK(void, har_harness_hold_starts, struct har_harness *h)
{
}

MOCK(void, har_harness_release_starts, struct har_harness *h)
{
}

MOCK(bool, stor_uses_nvme, const struct stor_host *h, unsigned idx)
{
	return true;
}

MOCK(int, stor_format_precheck, const struct stor_host *h, const struct stor_format_req *req,
     struct fault *why)
{
	return step("check");
}

MOCK(int, stor_format, const struct stor_host *h, const struct stor_format_req *req,
     struct stor_format_resp *ret, struct fault *why)
{
	if (str_eq(f.failing, "ask")) {
		assert_int_equal(req->release, STOR_RELEASE_SILENT);
		return step("refuse");
	}
	ret->ready[0] = true;
	return step("format");
}

MOCK(bool, stor_replacement_is_pending, const struct stor_host *h, unsigned idx)
{
	return false;
}

MOCK(int, stor_replacement_set, const struct stor_host *h, unsigned idx, bool replace,
     struct fault *why)
{
	return step("mark");
}

MOCK(unsigned, stor_host_n_engines, const struct stor_host *h)
{
	return 1;
}

MOCK(bool, stor_superblock_is_erased, const struct stor_host *h, unsigned idx)
{
	return false;
}

MOCK(const char *, stor_superblock_path, const struct stor_host *h, unsigned idx)
{
	return "";
}

static void
on_fatal(int err, const struct fault *why, void *arg)
{
	assert_true(err < 0 && why->set);
	note_step("exit");
}

static int
setup(void **state)
{
	mock_reset();
	f = (struct fixture){.s = {.host = &f.host, .cfg = &f.cfg, .on_fatal = on_fatal},
			     .host.net.is_replica = true,
			     .engine              = HAR_STATE_AWAIT_FORMAT,
			     .failing             = ""};

	f.runner.host = &f.host;
	f.s.runner    = &f.runner;
	srv_startup_send(&f.s, SRV_BOOT_HANDED_OVER);
	return 0;
}

static int
teardown(void **state)
{
	return f.s.boot.owner == SRV_OWNER_NONE && f.s.waiters == NULL ? 0 : -1;
}

static void
boot_with_auto_format(void)
{
	f.s.boot = (struct srv_boot){.has_auto_format = true};
	srv_start_engines(&f.s);
}

static void
shut_down(void)
{
	f.host.stopping = true;
	srv_ctl_shut_down(&f.s);
}

static void
request(struct rpc_call *call, bool force)
{
	Ctl__StorageFormatReq req = CTL__STORAGE_FORMAT_REQ__INIT;

	req.reformat = force;
	srv_storage_format(call, &req.base, &f.s);
}

/* The replicas answer, if they were asked, and all work ends. */
static void
finish(void)
{
	if (f.released != NULL && !str_eq(f.failing, "ask"))
		f.released(&(struct srv_release_answer){0}, f.release_arg);
	f.released = NULL;
	run_loop();
}

static void
assert_format_fails(bool force, const char *part)
{
	struct rpc_call call = {0};

	request(&call, force);
	finish();
	assert_failed(&call, part);
}

static void
a_refused_format_leaves_the_engine_running(void **state)
{
	f.engine  = HAR_STATE_READY;
	f.failing = "check";
	assert_format_fails(true, strerror(EIO));
	assert_steps("check");
	f.failing = "ask";
	assert_format_fails(false, strerror(EIO));
	assert_steps("ask");
	shut_down();
	assert_format_fails(true, "nothing was changed: the server is stopping");
	assert_steps("");
	f.has_orphan = true;
	assert_format_fails(true, "a helper still runs");
	assert_steps("");
}

static void
a_failed_format_reopens_the_database_and_names_the_saved_copy(void **state)
{
	f.failing = "mark";
	assert_format_fails(false, strerror(EIO));
	assert_steps("ask close format mark reopen");
	f.failing = "format";
	assert_format_fails(true, "saved a copy, but the format failed");
	assert_steps("kill close save format reopen");
	f.has_no_thread = true;
	assert_format_fails(true, strerror(EAGAIN));
	assert_steps("kill close reopen");
}

static void
a_forced_format_cancels_an_automatic_restart(void **state)
{
	struct rpc_call call = {0};

	f.engine              = HAR_STATE_STOPPED;
	f.has_pending_restart = true;
	request(&call, true);
	assert_steps("kill close");
	assert_false(f.has_pending_restart);
	finish();
	assert_true(call.has_replied);
}

static void
one_format_runs_at_a_time(void **state)
{
	struct rpc_call overtaken = {0}, forced = {0}, late = {0};

	request(&overtaken, false);
	request(&forced, true);
	request(&late, false);
	finish();
	assert_failed(&overtaken, "already running");
	assert_failed(&late, "already running");
	assert_true(forced.has_replied);
	assert_steps("ask kill close save format mark create ready restart");
}

static void
a_failed_auto_format_is_fatal_until_engines_run(void **state)
{
	f.failing = "format";
	boot_with_auto_format();
	finish();
	assert_steps("ask format exit");
	boot_with_auto_format();
	srv_startup_send(&f.s, SRV_BOOT_AUTO_FORMAT_WAITS);
	finish();
	assert_steps("ask start format");
}

static void
auto_format_does_not_run_beside_an_orphaned_helper(void **state)
{
	f.has_orphan = true;
	boot_with_auto_format();
	finish();
	assert_steps("ask exit");
	boot_with_auto_format();
	srv_startup_send(&f.s, SRV_BOOT_AUTO_FORMAT_WAITS);
	finish();
	assert_steps("ask start");
}

static void
auto_format_yields_to_a_command_and_to_a_shutdown(void **state)
{
	struct rpc_call call = {0};

	boot_with_auto_format();
	request(&call, true);
	finish();
	assert_true(call.has_replied);
	assert_steps("ask kill close save format mark create ready start");
	f.failing = "format";
	boot_with_auto_format();
	assert_format_fails(true, "the format failed");
	assert_steps("ask kill close save format reopen start");
	boot_with_auto_format();
	shut_down();
	finish();
	assert_steps("ask");
}

static void
replicas_that_cannot_be_asked_count_as_silent(void **state)
{
	f.failing = "ask";
	boot_with_auto_format();
	finish();
	assert_steps("ask refuse start");
}

static void
a_start_of_ranks_waits_for_auto_format_but_not_for_a_command(void **state)
{
	Ctl__RanksReq   req   = CTL__RANKS_REQ__INIT;
	struct rpc_call early = {0}, format = {0}, refused = {0};

	req.ranks = TEXT("1");
	boot_with_auto_format();
	f.released(&(struct srv_release_answer){0}, f.release_arg);
	srv_start_ranks(&early, &req.base, &f.s);
	assert_false(early.has_failed || early.has_replied);
	run_loop();
	assert_true(early.has_replied);

	request(&format, true);
	srv_start_ranks(&refused, &req.base, &f.s);
	assert_failed(&refused, "a storage format is running");
	run_loop();
}

static void
an_erase_excludes_formats_and_starts(void **state)
{
	Ctl__RanksReq   req   = CTL__RANKS_REQ__INIT;
	struct rpc_call start = {0};

	req.ranks = TEXT("0");
	assert_int_equal(srv_ctl_claim_storage(&f.s, SRV_BOOT_ERASE_CLAIMS), 0);
	assert_format_fails(false, "the system is being erased");
	assert_format_fails(true, "the system is being erased");
	srv_start_ranks(&start, &req.base, &f.s);
	assert_failed(&start, "the system is being erased");
	assert_steps("");
	srv_ctl_release_storage(&f.s);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(a_refused_format_leaves_the_engine_running),
	    CASE(a_failed_format_reopens_the_database_and_names_the_saved_copy),
	    CASE(a_forced_format_cancels_an_automatic_restart),
	    CASE(one_format_runs_at_a_time),
	    CASE(a_failed_auto_format_is_fatal_until_engines_run),
	    CASE(auto_format_does_not_run_beside_an_orphaned_helper),
	    CASE(auto_format_yields_to_a_command_and_to_a_shutdown),
	    CASE(replicas_that_cannot_be_asked_count_as_silent),
	    CASE(a_start_of_ranks_waits_for_auto_format_but_not_for_a_command),
	    CASE(an_erase_excludes_formats_and_starts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
