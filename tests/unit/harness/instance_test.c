/*
 * Instances with real processes: what becomes of engines that come up, that fail in every way, and
 * of the calls made to them. The processes are fake_engine with a script; storage is of class dir
 * in a temporary directory.
 */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "clear_dir.h"
#include "common/fs.h"
#include "common/log.h"
#include "common/str.h"
#include "config/config.h"
#include "harness/harness.h"
#include "harness/superblock.h"
#include "hw/hw.h"
#include "srv/srv.pb-c.h"
#include "storage/ops.h"
#include "storage/storage.h"

#define WAIT_MS 20000

struct fixture {
	char                dir[64];
	struct loop        *loop;
	struct loop_timer  *timer;
	bool                timed_out;
	struct cfg_server  *cfg;
	struct stor_host   *storage;
	struct drpc_server *drpc;
	struct har_harness *h;
	const char         *script;
	bool                metadata; /* control metadata apart from the SCM */
	struct hw_env       hw;
	enum har_join_state join_state;
	uint64_t            join_system_id;
	bool leader_began; /* a leader on this host sets the engine up before the join ends */
	/* what happened */
	unsigned n_await, n_ready, n_failed, n_exit, n_join, n_set_up;
	char     failure[1400];
	bool     exit_expected, exit_was_ready;
	char     exit_status[64];
	bool     replied;
	int      reply_err;
	char     reply_text[1200];
	bool     stopped;
};

/* ---- the owner's side ---- */

static void
on_await_format(struct har_instance *i, const char *type, void *arg)
{
	struct fixture         *fx   = arg;
	struct stor_format_req  req  = {0};
	struct stor_format_resp resp = {0};
	char                    path[128];

	fx->n_await++;
	assert_string_equal(type, "SCM");
	assert_int_equal(stor_format(fx->storage, &req, &resp, NULL), 0);
	stor_format_resp_fini(&resp);
	(void)snprintf(path, sizeof(path), "%s/scm/fake_engine.script", fx->dir);
	assert_int_equal(fs_write_atomic(path, fx->script, strlen(fx->script), 0600), 0);
	har_instance_storage_ready(i, false);
}

static void
on_set_up(const struct fault *f, void *arg)
{
	struct fixture *fx = arg;

	fx->n_set_up++;
	(void)snprintf(fx->failure, sizeof(fx->failure), "%s", f == NULL ? "" : f->description);
}

static void
on_join(struct har_instance *i, const struct har_notify *n, void *arg)
{
	struct fixture              *fx  = arg;
	const struct har_join_result res = {
	    .state = fx->join_state, .rank = 0, .map_version = 1, .system_id = fx->join_system_id};

	fx->n_join++;
	assert_int_equal(har_instance_state(i), HAR_STATE_JOINING);
	assert_true(n->incarnation != 0);
	if (fx->leader_began)
		assert_int_equal(har_instance_set_up(i, 0, 1, on_set_up, fx), 0);
	har_instance_joined(i, &res);
}

static void
on_ready(struct har_instance *i, void *arg)
{
	((struct fixture *)arg)->n_ready++;
}

static void
on_start_failed(struct har_instance *i, const struct fault *f, void *arg)
{
	struct fixture *fx = arg;

	fx->n_failed++;
	(void)fault_format(f, fx->failure, sizeof(fx->failure));
}

static void
on_engine_exit(struct har_instance *i, const struct har_exit *e, void *arg)
{
	struct fixture *fx = arg;

	fx->n_exit++;
	fx->exit_expected  = e->expected;
	fx->exit_was_ready = e->was_ready;
	(void)snprintf(fx->exit_status, sizeof(fx->exit_status), "%s", e->status);
}

/* What daos_server does with the engine's ready message. */
static void
notify_ready(struct drpc_call *call, void *arg)
{
	struct fixture      *fx = arg;
	size_t               len;
	const void          *body = drpc_call_body(call, &len);
	Srv__NotifyReadyReq *req  = srv__notify_ready_req__unpack(NULL, len, body);
	struct har_notify    n;
	struct fault         f = FAULT_INIT;

	assert_non_null(req);
	n = (struct har_notify){.uri         = req->uri,
				.nctxs       = req->nctxs,
				.ntgts       = req->ntgts,
				.incarnation = req->incarnation,
				.drpc_path   = req->drpclistenersock};
	if (har_instance_notify_ready(har_harness_get(fx->h, req->instanceidx), &n, &f) == 0)
		drpc_call_reply(call, NULL);
	else
		drpc_call_fail(call, DRPC__STATUS__FAILURE);
	srv__notify_ready_req__free_unpacked(req, NULL);
}

static const struct drpc_method methods[] = {{DRPC_SRV_NOTIFY_READY, notify_ready}};

/* ---- fixture ---- */

static void
too_late(struct loop_timer *t, void *arg)
{
	((struct fixture *)arg)->timed_out = true;
}

static void
run_until(struct fixture *fx, const bool *done)
{
	while (!*done && !fx->timed_out)
		(void)loop_run_once(fx->loop, true);
	assert_false(fx->timed_out);
}

static void
run_until_count(struct fixture *fx, const unsigned *n, unsigned want)
{
	while (*n < want && !fx->timed_out)
		(void)loop_run_once(fx->loop, true);
	if (fx->timed_out)
		fail_msg("waited for %u, got %u; last failure: %s", want, *n, fx->failure);
}

static void
run_until_state(struct fixture *fx, enum har_state s)
{
	while (har_instance_state(har_harness_get(fx->h, 0)) != s && !fx->timed_out)
		(void)loop_run_once(fx->loop, true);
	if (fx->timed_out)
		fail_msg("waited for state %s", har_state_name(s));
}

#define CONFIG                                                                                     \
	"name: daos_server\nprovider: ofi+tcp\nsocket_dir: %s\ntransport_config:\n"                \
	"  allow_insecure: true\ndisable_hugepages: true\nengine_path: %s\nengines:\n"             \
	"- targets: 1\n  fabric_iface: lo\n  fabric_iface_port: 31416\n"                           \
	"  log_file: %s/engine.log\n  storage:\n  - scm_mount: %s/scm\n    "
/* Control metadata goes with a ramdisk and a drive that has the roles. */
#define METADATA                                                                                   \
	"class: ram\n    scm_size: 4\n  - class: file\n    bdev_list: [%s/drive]\n"                \
	"    bdev_size: 1\n    bdev_roles: [wal, meta, data]\ncontrol_metadata:\n  path: "         \
	"%s/metadata\n"

static void
load_config(struct fixture *fx, const char *binary)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	char               *text;
	int                 r;

	text = fx->metadata ? str_format(CONFIG METADATA, fx->dir, binary, fx->dir, fx->dir,
					 fx->dir, fx->dir)
			    : str_format(CONFIG "class: dir\n", fx->dir, binary, fx->dir, fx->dir);
	r = cfg_server_load_text("test", text, strlen(text), &fx->cfg, &problems);
	if (r == 0)
		r = cfg_server_validate(fx->cfg, &problems);
	if (r < 0)
		fail_msg("configuration: %s",
			 cfg_problems_first_error(&problems)->fault.description);
	cfg_problems_fini(&problems);
	free(text);
}

/* ---- storage that needs no root and little room: a ramdisk is a directory that is emptied ---- */

static char ramdisk[128]; /* "" when none is mounted */

static bool
is_root(const struct stor_ops *o)
{
	return true;
}

static int
read_mounts(const struct stor_ops *o, char **ret)
{
	*ret = ramdisk[0] == '\0' ? strdup("")
				  : str_format("40 1 0:40 / %s rw - tmpfs tmpfs rw\n", ramdisk);
	return *ret == NULL ? -ENOMEM : 0;
}

static int
do_mount(const struct stor_ops *o, const struct stor_mount_args *args)
{
	(void)snprintf(ramdisk, sizeof(ramdisk), "%s", args->target);
	return 0;
}

static int
do_unmount(const struct stor_ops *o, const char *target)
{
	ramdisk[0] = '\0';
	return clear_dir(target, NULL);
}

static int
fs_info(const struct stor_ops *o, const char *path, struct stor_fs_info *ret)
{
	*ret = (struct stor_fs_info){.total_bytes = 4 * GIB, .avail_bytes = 4 * GIB};
	return fs_exists(path) ? 0 : -ENOENT;
}

static int
make_file(const struct stor_ops *o, const char *path, uint64_t size, mode_t mode, uid_t uid,
	  gid_t gid)
{
	return fs_write_atomic(path, "", 0, mode);
}

static _Atomic unsigned n_clean; /* requests to the helper, from a worker */

/* Refuses: a clean-up that fails keeps no engine from its start. */
static int
count_clean(const struct stor_ops *o, const char *name, const char *method,
	    const struct pbin_message *req_type, const void *req,
	    const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	n_clean += str_eq(method, "BdevPrepare");
	return -EIO;
}

static void
make_storage(struct fixture *fx)
{
	static struct stor_ops ops;
	static const char      memory[] =
	    "MemTotal: 67108864 kB\nMemFree: 67108864 kB\nMemAvailable: 67108864 kB\n";
	struct stor_host_opts opts = {
	    .cfg = fx->cfg, .hostname = "host1", .uid = getuid(), .gid = getgid()};
	char         path[128];
	struct fault f = FAULT_INIT;

	if (fx->metadata) {
		(void)snprintf(path, sizeof(path), "%s/proc", fx->dir);
		assert_int_equal(mkdir(path, 0700), 0);
		(void)snprintf(path, sizeof(path), "%s/proc/meminfo", fx->dir);
		assert_int_equal(fs_write_atomic(path, memory, strlen(memory), 0600), 0);
		ops             = stor_ops_system;
		ops.is_root     = is_root;
		ops.read_mounts = read_mounts;
		ops.mount       = do_mount;
		ops.unmount     = do_unmount;
		ops.fs_info     = fs_info;
		ops.make_file   = make_file;
		ops.helper      = count_clean;
		fx->hw.root     = fx->dir;
		opts.ops        = &ops;
		opts.hw         = &fx->hw;
	}
	if (stor_host_new(&opts, &fx->storage, &f) < 0)
		fail_msg("%s", f.description);
}

static void
new_harness(struct fixture *fx, uint64_t ready_ms, uint64_t setup_ms)
{
	struct har_opts har = {.fault_domain = "/host1"};
	struct fault    f   = FAULT_INIT;

	har.cfg            = fx->cfg;
	har.storage        = fx->storage;
	har.ready_limit_ms = ready_ms;
	har.setup_limit_ms = setup_ms;
	har.cb             = (struct har_callbacks){.on_await_format = on_await_format,
						    .on_join         = on_join,
						    .on_ready        = on_ready,
						    .on_start_failed = on_start_failed,
						    .on_exit         = on_engine_exit,
						    .arg             = fx};
	assert_int_equal(har_harness_new(fx->loop, &har, &fx->h, &f), 0);
}

static void
begin(struct fixture *fx, const char *binary, uint64_t ready_ms, uint64_t setup_ms)
{
	struct drpc_server_opts drpc = {0};
	char                    path[128];
	struct fault            f = FAULT_INIT;

	assert_non_null(mkdtemp(fx->dir));
	(void)snprintf(path, sizeof(path), "%s/scm", fx->dir);
	assert_int_equal(mkdir(path, 0700), 0);
	load_config(fx, binary);
	assert_int_equal(loop_new(&fx->loop), 0);
	assert_int_equal(loop_timer_new(fx->loop, too_late, fx, &fx->timer), 0);
	loop_timer_start(fx->timer, WAIT_MS, 0);
	make_storage(fx);
	(void)snprintf(path, sizeof(path), "%s/daos_server.sock", fx->dir);
	drpc.path = path;
	assert_int_equal(drpc_server_new(fx->loop, &drpc, &fx->drpc, &f), 0);
	assert_int_equal(drpc_server_add_module(fx->drpc, DRPC_MODULE_SRV, methods, 1, fx), 0);
	new_harness(fx, ready_ms, setup_ms);
}

static void
set_up(struct fixture *fx, const char *binary, const char *script, uint64_t ready_ms,
       uint64_t setup_ms)
{
	*fx = (struct fixture){.dir = "/tmp/instance_test.XXXXXX", .script = script};
	begin(fx, binary, ready_ms, setup_ms);
}

static void
on_stopped(void *arg)
{
	((struct fixture *)arg)->stopped = true;
}

static void
tear_down(struct fixture *fx)
{
	har_harness_stop(fx->h, on_stopped, fx);
	run_until(fx, &fx->stopped);
	fx->h       = har_harness_free(fx->h);
	fx->drpc    = drpc_server_free(fx->drpc, true);
	fx->storage = stor_host_free(fx->storage);
	fx->timer   = loop_timer_free(fx->timer);
	fx->loop    = loop_free(fx->loop);
	fx->cfg     = cfg_server_free(fx->cfg);
	assert_int_equal(fs_remove_tree(fx->dir), 0);
}

static const char *
fake_engine(void)
{
	const char *path = getenv("FAKE_ENGINE_PATH");

	if (path == NULL)
		fail_msg("FAKE_ENGINE_PATH is not set");
	return path;
}

/* ---- engines that come up ---- */

static void
test_engine_comes_up_and_ends_when_asked(void **state)
{
	struct fixture        fx;
	struct har_instance  *i;
	struct har_superblock sb;
	char                  path[128];

	set_up(&fx, fake_engine(), "listen; notify; serve", 0, 0);
	i = har_harness_get(fx.h, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	assert_int_equal(fx.n_await, 1);
	assert_int_equal(fx.n_join, 1);
	assert_int_equal(fx.n_failed, 0);
	assert_int_equal(har_instance_state(i), HAR_STATE_READY);
	assert_int_equal(har_instance_rank(i), 0);
	(void)snprintf(path, sizeof(path), "%s/scm/superblock", fx.dir);
	assert_int_equal(har_superblock_read(path, &sb, NULL), 0);
	assert_true(sb.valid_rank);
	assert_string_equal(sb.uuid.s, har_instance_uuid(i)->s);
	assert_true(sb.incarnation == har_instance_incarnation(i));
	assert_string_equal(sb.uri, har_instance_notify(i)->uri);

	assert_int_equal(har_instance_stop(i, SIGINT), 0);
	run_until_count(&fx, &fx.n_exit, 1);
	assert_true(fx.exit_expected);
	assert_true(fx.exit_was_ready);
	assert_string_equal(fx.exit_status, "process exited with 0");
	assert_int_equal(har_instance_state(i), HAR_STATE_STOPPED);

	/* Formatted storage: the same engine comes back without a format. */
	har_instance_request_start(i, false);
	run_until_count(&fx, &fx.n_ready, 2);
	assert_int_equal(fx.n_await, 1);
	tear_down(&fx);
}

/* An engine takes its rank once. The leader that began the set-up is lost, the join ends at another one. */
static void
test_engine_is_set_up_once(void **state)
{
	struct fixture       fx;
	struct har_instance *i;

	set_up(&fx, fake_engine(), "listen; notify; serve 2; fail", 0, 0);
	fx.leader_began = true;
	i               = har_harness_get(fx.h, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	assert_int_equal(fx.n_set_up, 1);
	assert_int_equal(har_instance_set_up(i, 0, 7, on_set_up, &fx), 0);
	assert_int_equal(fx.n_set_up, 2);
	assert_string_equal(fx.failure, "");
	assert_int_equal(har_instance_set_up(i, 3, 7, on_set_up, &fx), 0);
	assert_int_equal(fx.n_set_up, 3);
	assert_non_null(strstr(fx.failure, "rank 0 already"));

	/* the next process is set up anew */
	assert_int_equal(har_instance_stop(i, SIGKILL), 0);
	run_until_count(&fx, &fx.n_exit, 1);
	har_instance_request_start(i, false);
	run_until_count(&fx, &fx.n_ready, 2);
	assert_int_equal(fx.n_set_up, 4);
	tear_down(&fx);
}

static void
test_engine_that_dies_when_ready_is_reported_and_not_restarted(void **state)
{
	struct fixture       fx;
	struct har_instance *i;

	set_up(&fx, fake_engine(), "listen; notify; serve", 0, 0);
	i = har_harness_get(fx.h, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	assert_int_equal(kill(har_instance_pid(i), SIGKILL), 0);
	run_until_count(&fx, &fx.n_exit, 1);
	assert_false(fx.exit_expected);
	assert_string_equal(fx.exit_status, "signal: killed");
	assert_int_equal(fx.n_failed, 0);
	assert_int_equal(har_instance_state(i), HAR_STATE_STOPPED);
	tear_down(&fx);
}

static void
test_start_asked_for_while_stopping_happens_after_the_end(void **state)
{
	struct fixture       fx;
	struct har_instance *i;

	set_up(&fx, fake_engine(), "listen; notify; serve", 0, 0);
	i = har_harness_get(fx.h, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	assert_int_equal(har_instance_stop(i, SIGINT), 0);
	har_instance_request_start(i, false);
	assert_true(har_instance_starts_again(i));
	run_until_count(&fx, &fx.n_ready, 2);
	assert_false(har_instance_starts_again(i));
	assert_int_equal(fx.n_exit, 1);
	tear_down(&fx);
}

static void
on_reset(int err, void *arg)
{
	struct fixture *fx = arg;

	fx->replied   = true;
	fx->reply_err = err;
}

/* With control metadata something is left to do after the process has ended. */
static void
test_stopped_means_that_the_storage_is_free(void **state)
{
	struct fixture       fx = {.dir      = "/tmp/instance_test.XXXXXX",
				   .script   = "listen; notify; serve",
				   .metadata = true};
	struct har_instance *i;

	begin(&fx, fake_engine(), 0, 0);
	stor_host_set_spdk(fx.storage);
	i = har_harness_get(fx.h, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	assert_int_equal(n_clean, 1); /* of what an earlier engine left */
	assert_int_equal(har_instance_stop(i, SIGINT), 0);
	run_until_state(&fx, HAR_STATE_STOPPED);
	assert_int_equal(n_clean, 2);
	assert_int_equal(fx.n_exit, 1);
	assert_int_equal(har_instance_reset(i, on_reset, &fx), 0);
	run_until(&fx, &fx.replied);
	assert_int_equal(fx.reply_err, 0);
	tear_down(&fx);
}

static void
test_stop_gives_up_a_start_that_is_at_its_storage(void **state)
{
	struct fixture       fx;
	struct har_instance *i;

	set_up(&fx, fake_engine(), "listen; notify; serve", 0, 0);
	i = har_harness_get(fx.h, 0);
	har_harness_start(fx.h);
	assert_int_equal(har_instance_state(i), HAR_STATE_CHECKING);
	assert_int_equal(har_instance_stop(i, SIGKILL), 0);
	run_until_state(&fx, HAR_STATE_STOPPED);
	assert_int_equal(fx.n_await, 0);
	assert_int_equal(fx.n_failed, 0);
	har_instance_request_start(i, false);
	run_until_count(&fx, &fx.n_ready, 1);
	tear_down(&fx);
}

/* ---- engines that do not ---- */

static void
test_bad_engines_are_errors_at_once(void **state)
{
	static const struct {
		const char         *name, *script;
		uint64_t            ready_ms, setup_ms;
		enum har_join_state join;
		const char         *text;
		const char         *also;
	} rows[] = {
	    {"exits at once", "print no such core; exit 3", 0, 0, 0,
	     "ended before it was ready: exit status 3", "no such core"},
	    {"exits with success", "exit 0", 0, 0, 0,
	     "ended before it was ready: process exited with 0", "printed nothing"},
	    {"exits after listening", "listen; print late; exit 4", 0, 0, 0, "exit status 4",
	     "late"},
	    {"killed", "listen; signal 9", 0, 0, 0, "signal: killed", ""},
	    {"hangs before ready", "print waiting for nothing; hang", 300, 0, 0,
	     "did not report ready within 1 s", "waiting for nothing"},
	    {"answers garbage", "listen; notify; garbage", 0, 0, 0, "SetRank", "engine 0"},
	    {"half a header", "listen; notify; half", 0, 0, 0, "SetRank", ""},
	    {"drops the connection", "listen; notify; drop", 0, 0, 0, "SetRank", ""},
	    {"dRPC failure", "listen; notify; fail", 0, 0, 0, "SetRank", "FAILURE"},
	    {"refuses the rank", "listen; notify; status -1007; serve", 0, 0, 0, "SetRank", "DER_"},
	    {"refuses the set-up", "listen; notify; serve 1; status -1007; serve", 0, 0, 0, "SetUp",
	     "DER_"},
	    {"never answers", "listen; notify; mute", 0, 300, 0, "gave no answer", ""},
	    {"excluded by the system", "listen; notify; serve", 0, 0, HAR_JOIN_OUT, "excluded",
	     "rank 0"},
	};

	for (size_t k = 0; k < ARRAY_SIZE(rows); k++) {
		struct fixture fx;

		set_up(&fx, fake_engine(), rows[k].script, rows[k].ready_ms, rows[k].setup_ms);
		fx.join_state = rows[k].join;
		har_harness_start(fx.h);
		run_until_count(&fx, &fx.n_failed, 1);
		if (strstr(fx.failure, rows[k].text) == NULL ||
		    strstr(fx.failure, rows[k].also) == NULL)
			fail_msg("%s: %s", rows[k].name, fx.failure);
		run_until_count(&fx, &fx.n_exit, 1);
		run_until_state(&fx, HAR_STATE_STOPPED);
		assert_int_equal(fx.n_ready, 0);
		assert_int_equal(fx.n_failed, 1);
		tear_down(&fx);
	}
}

static void
test_lack_of_space_at_the_set_up_names_the_ramdisk(void **state)
{
	struct fixture fx = {.dir      = "/tmp/instance_test.XXXXXX",
			     .script   = "listen; notify; serve 1; status -1007; serve",
			     .metadata = true};

	begin(&fx, fake_engine(), 0, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_failed, 1);
	assert_non_null(strstr(fx.failure, "DER_NOSPACE"));
	assert_non_null(strstr(fx.failure, "/scm, which has 4 GiB"));
	assert_non_null(strstr(fx.failure, "system_ram_reserved"));
	run_until_state(&fx, HAR_STATE_STOPPED);
	tear_down(&fx);
}

static void
test_program_that_cannot_run_is_named(void **state)
{
	static const struct {
		const char *name;
		mode_t      mode; /* 0: no file */
		const char *text;
	} rows[] = {
	    {"missing", 0, "No such file"},
	    {"not executable", 0600, "not an executable file"},
	    {"not a program", 0700, "cannot be started"},
	};
	char path[] = "/tmp/instance_test_program.XXXXXX";
	int  fd     = mkstemp(path);

	assert_true(fd >= 0);
	assert_int_equal(write(fd, "not a program", 13), 13);
	(void)close(fd);
	for (size_t k = 0; k < ARRAY_SIZE(rows); k++) {
		const char    *binary = rows[k].mode == 0 ? "/nonexistent/daos_engine" : path;
		struct fixture fx;

		assert_int_equal(chmod(path, rows[k].mode), 0);
		set_up(&fx, binary, "", 0, 0);
		har_harness_start(fx.h);
		run_until_count(&fx, &fx.n_failed, 1);
		if (strstr(fx.failure, rows[k].text) == NULL || strstr(fx.failure, binary) == NULL)
			fail_msg("%s: %s", rows[k].name, fx.failure);
		assert_int_equal(fx.n_exit, 0);
		tear_down(&fx);
	}
	(void)unlink(path);
}

static void
test_damaged_superblock_stops_the_start_and_stays(void **state)
{
	struct fixture       fx;
	struct har_instance *i;
	char                 path[128];
	char                *text;
	size_t               len;

	set_up(&fx, fake_engine(), "listen; notify; serve", 0, 0);
	i = har_harness_get(fx.h, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	assert_int_equal(har_instance_stop(i, SIGKILL), 0);
	run_until_count(&fx, &fx.n_exit, 1);
	(void)snprintf(path, sizeof(path), "%s/scm/superblock", fx.dir);
	assert_int_equal(truncate(path, 100), 0);
	har_instance_request_start(i, false);
	run_until_count(&fx, &fx.n_failed, 1);
	assert_non_null(strstr(fx.failure, path));
	assert_int_equal(har_instance_state(i), HAR_STATE_STOPPED);
	assert_int_equal(har_instance_rank(i), 0); /* to be started again by it */
	assert_int_equal(fs_read_file(path, 1000, &text, &len), 0);
	assert_int_equal(len, 100);
	free(text);
	tear_down(&fx);
}

/* Who waits for the rank hears of it, also when the server that started it last was another. */
static void
test_rank_is_known_when_the_storage_is_refused(void **state)
{
	struct fixture       fx = {.dir      = "/tmp/instance_test.XXXXXX",
				   .script   = "listen; notify; serve",
				   .metadata = true};
	struct har_instance *i;
	char                 path[128];

	begin(&fx, fake_engine(), 0, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	har_harness_stop(fx.h, on_stopped, &fx);
	run_until(&fx, &fx.stopped);
	fx.stopped = false;
	fx.h       = har_harness_free(fx.h);
	(void)snprintf(path, sizeof(path), "%s/metadata/daos_control/engine0/daos_nvme.conf",
		       fx.dir);
	assert_int_equal(unlink(path), 0);
	new_harness(&fx, 0, 0);
	i = har_harness_get(fx.h, 0);
	assert_int_equal(har_instance_rank(i), DAOS_RANK_NIL);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_failed, 1);
	assert_int_equal(har_instance_rank(i), 0);
	assert_true(har_instance_incarnation(i) != 0);
	assert_int_equal(har_instance_state(i), HAR_STATE_STOPPED);
	tear_down(&fx);
}

/* ---- calls ---- */

static void
on_reply(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct fixture *fx = arg;

	fx->replied   = true;
	fx->reply_err = err;
	if (f != NULL)
		(void)fault_format(f, fx->reply_text, sizeof(fx->reply_text));
}

static void
call(struct fixture *fx, bool harness, uint64_t timeout_ms)
{
	struct har_instance *i = har_harness_get(fx->h, 0);

	fx->replied = false;
	if (harness)
		assert_int_equal(har_harness_call(fx->h, DRPC_MGMT_PING_RANK, NULL, timeout_ms,
						  on_reply, fx, NULL),
				 0);
	else
		assert_int_equal(
		    har_instance_call(i, DRPC_MGMT_PING_RANK, NULL, timeout_ms, on_reply, fx, NULL),
		    0);
	assert_false(fx->replied); /* never from inside */
	run_until(fx, &fx->replied);
}

static void
test_calls_say_why_they_cannot_be_made(void **state)
{
	struct fixture       fx;
	struct har_instance *i;

	set_up(&fx, fake_engine(), "listen; notify; serve", 0, 0);
	i = har_harness_get(fx.h, 0);
	call(&fx, true, 0);
	assert_int_equal(fx.reply_err, -EAGAIN);
	assert_non_null(strstr(fx.reply_text, "server: code = 610"));
	call(&fx, false, 0);
	assert_int_equal(fx.reply_err, -EAGAIN);
	assert_string_equal(
	    fx.reply_text,
	    "server: code = 611 description = \"DAOS I/O Engine instance not started or not "
	    "responding on dRPC\"");
	har_harness_start(fx.h);
	run_until_state(&fx, HAR_STATE_STARTING);
	call(&fx, false, 0);
	assert_int_equal(fx.reply_err, -EAGAIN);
	assert_string_equal(fx.reply_text, "engine not ready yet");
	run_until_state(&fx, HAR_STATE_READY);
	call(&fx, false, 0);
	assert_int_equal(fx.reply_err, 0);
	call(&fx, true, 0);
	assert_int_equal(fx.reply_err, 0);
	assert_int_equal(har_instance_stop(i, SIGKILL), 0);
	run_until_count(&fx, &fx.n_exit, 1);
	call(&fx, true, 0);
	assert_int_equal(fx.reply_err, -EAGAIN);
	assert_non_null(strstr(fx.reply_text, "code = 611"));
	tear_down(&fx);
}

static void
test_a_call_that_is_not_answered_times_out(void **state)
{
	struct fixture fx;

	set_up(&fx, fake_engine(), "listen; notify; serve 2; mute", 0, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	call(&fx, false, 200);
	assert_int_equal(fx.reply_err, -ETIMEDOUT);
	tear_down(&fx);
}

static void
test_only_a_query_can_be_repeated_if_its_connection_ends(void **state)
{
	static const enum drpc_mgmt_method asked[] = {DRPC_MGMT_POOL_QUERY, DRPC_MGMT_POOL_EXTEND};

	for (size_t k = 0; k < ARRAY_SIZE(asked); k++) {
		struct fixture fx;

		set_up(&fx, fake_engine(), "listen; notify; serve 2; drop", 0, 0);
		har_harness_start(fx.h);
		run_until_count(&fx, &fx.n_ready, 1);
		assert_int_equal(har_harness_call(fx.h, asked[k], NULL, 0, on_reply, &fx, NULL), 0);
		run_until(&fx, &fx.replied);
		assert_int_equal(fx.reply_err, k == 0 ? -EAGAIN : -ECONNRESET);
		tear_down(&fx);
	}
}

static void
test_calls_do_not_wait_for_an_engine_taken_for_dead(void **state)
{
	struct fixture       fx;
	struct har_instance *i;

	set_up(&fx, fake_engine(), "listen; notify; serve 2; mute", 0, 0);
	i = har_harness_get(fx.h, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	assert_int_equal(
	    har_harness_call(fx.h, DRPC_MGMT_PING_RANK, NULL, 0, on_reply, &fx, NULL), 0);
	har_instance_given_up(i);
	assert_false(fx.replied); /* never from inside */
	run_until(&fx, &fx.replied);
	assert_int_equal(fx.reply_err, -EHOSTDOWN);
	call(&fx, true, 0);
	assert_int_equal(fx.reply_err, -EAGAIN);
	call(&fx, false, 200); /* whoever wants this one may try */
	assert_int_equal(fx.reply_err, -ETIMEDOUT);
	tear_down(&fx);
}

static void
never(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	fail_msg("a call that was given up has an end");
}

/* Calls that were given up keep no place: the one that waited behind them has its turn. */
static void
test_calls_that_are_given_up_leave_their_places(void **state)
{
	struct fixture   fx;
	struct har_call *calls[HAR_CALLS_AT_ONCE + 1];
	const size_t     n = ARRAY_SIZE(calls);

	set_up(&fx, fake_engine(), "listen; notify; serve 2; mute", 0, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	for (size_t i = 0; i < n; i++)
		assert_int_equal(har_harness_call(fx.h, DRPC_MGMT_PING_RANK, NULL, 0, never, &fx,
						  &calls[i]),
				 0);
	assert_int_equal(har_instance_call(har_harness_get(fx.h, 0), DRPC_MGMT_PING_RANK, NULL, 200,
					   on_reply, &fx, NULL),
			 0);
	for (size_t i = n; i-- > 0;) /* the one that waits first */
		har_call_cancel(calls[i]);
	run_until(&fx, &fx.replied);
	assert_int_equal(fx.reply_err, -ETIMEDOUT);
	tear_down(&fx);
}

static void
ask(struct fixture *fx, enum drpc_mgmt_method method, uint64_t timeout_ms)
{
	fx->replied = false;
	assert_int_equal(har_instance_call(har_harness_get(fx->h, 0), method, NULL, timeout_ms,
					   on_reply, fx, NULL),
			 0);
}

static void
test_an_abandoned_drive_request_keeps_its_turn(void **state)
{
	static const enum drpc_mgmt_method requests[] = {
	    DRPC_MGMT_LED_MANAGE, DRPC_MGMT_SMD_DEVS,   DRPC_MGMT_SMD_POOLS,
	    DRPC_MGMT_BIO_HEALTH, DRPC_MGMT_SET_FAULTY, DRPC_MGMT_REPLACE_STORAGE};

	for (int is_cancelled = 0; is_cancelled < 2; is_cancelled++) {
		struct fixture   fx;
		struct har_call *first;

		set_up(&fx, fake_engine(), "listen; notify; serve 2; mute", 0, 0);
		har_harness_start(fx.h);
		run_until_count(&fx, &fx.n_ready, 1);
		assert_int_equal(har_instance_call(har_harness_get(fx.h, 0), DRPC_MGMT_LED_MANAGE,
						   NULL, 50, on_reply, &fx, &first),
				 0);
		if (is_cancelled)
			har_call_cancel(first);
		else
			run_until(&fx, &fx.replied);
		for (size_t i = 0; i < ARRAY_SIZE(requests); i++) {
			ask(&fx, requests[i], 20);
			run_until(&fx, &fx.replied);
			assert_int_equal(fx.reply_err, -ETIMEDOUT);
			assert_non_null(strstr(fx.reply_text, "was not sent"));
		}
		ask(&fx, DRPC_MGMT_SMD_DEVS, 0);
		call(&fx, false, 200); /* a ping overtakes it, and is sent */
		assert_non_null(strstr(fx.reply_text, "gave no answer"));
		fx.replied = false;
		assert_int_equal(har_instance_stop(har_harness_get(fx.h, 0), SIGKILL), 0);
		run_until(&fx, &fx.replied);
		assert_true(fx.reply_err < 0);
		tear_down(&fx);
	}
}

static void
test_released_calls_leave_their_places(void **state)
{
	struct fixture   fx;
	struct har_call *calls[HAR_CALLS_AT_ONCE];

	set_up(&fx, fake_engine(), "listen; notify; serve 2; mute", 0, 0);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
		assert_int_equal(
		    har_harness_call(fx.h, DRPC_MGMT_PING_RANK, NULL, 0, never, &fx, &calls[i]), 0);
	assert_int_equal(
	    har_harness_call(fx.h, DRPC_MGMT_PING_RANK, NULL, 200, on_reply, &fx, NULL), 0);
	har_call_release_place(calls[0]);
	run_until(&fx, &fx.replied);
	assert_int_equal(fx.reply_err, -ETIMEDOUT);
	for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
		har_call_cancel(calls[i]);
	tear_down(&fx);
}

static uint64_t
stored_system_id(struct fixture *fx)
{
	struct har_superblock sb;

	assert_int_equal(har_superblock_read(stor_superblock_path(fx->storage, 0), &sb, NULL), 0);
	return sb.system_id;
}

static void
test_join_records_the_system_id(void **state)
{
	struct fixture fx;

	set_up(&fx, fake_engine(), "listen; notify; serve 2; mute", 0, 0);
	fx.join_system_id = 7;
	assert_false(har_harness_has_rank(fx.h));
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	assert_true(har_harness_has_rank(fx.h));
	assert_int_equal(har_harness_system_id(fx.h), 7);
	assert_int_equal(har_instance_set_system_id(har_harness_get(fx.h, 0), 8), -EEXIST);

	fx.join_system_id = 0; /* a leader of an earlier release */
	assert_int_equal(har_instance_stop(har_harness_get(fx.h, 0), SIGKILL), 0);
	har_instance_request_start(har_harness_get(fx.h, 0), false);
	run_until_count(&fx, &fx.n_ready, 2);
	assert_int_equal(stored_system_id(&fx), 7);
	tear_down(&fx);
}

static void
test_running_engine_gets_a_system_id_while_it_is_stopped(void **state)
{
	struct fixture       fx;
	struct har_instance *i;

	set_up(&fx, fake_engine(), "listen; notify; serve 2; mute", 0, 0);
	i = har_harness_get(fx.h, 0);
	assert_int_equal(har_instance_set_system_id(i, 7), -EBUSY);
	har_harness_start(fx.h);
	run_until_count(&fx, &fx.n_ready, 1);
	assert_int_equal(har_instance_set_system_id(i, 7), 0);
	assert_int_equal(har_harness_system_id(fx.h), 0);
	assert_int_equal(har_instance_stop(i, SIGKILL), 0);
	run_until_state(&fx, HAR_STATE_STOPPED);
	assert_int_equal(har_harness_system_id(fx.h), 7);
	assert_int_equal(stored_system_id(&fx), 7);
	tear_down(&fx);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_engine_comes_up_and_ends_when_asked),
	    cmocka_unit_test(test_engine_is_set_up_once),
	    cmocka_unit_test(test_engine_that_dies_when_ready_is_reported_and_not_restarted),
	    cmocka_unit_test(test_start_asked_for_while_stopping_happens_after_the_end),
	    cmocka_unit_test(test_stopped_means_that_the_storage_is_free),
	    cmocka_unit_test(test_stop_gives_up_a_start_that_is_at_its_storage),
	    cmocka_unit_test(test_bad_engines_are_errors_at_once),
	    cmocka_unit_test(test_lack_of_space_at_the_set_up_names_the_ramdisk),
	    cmocka_unit_test(test_program_that_cannot_run_is_named),
	    cmocka_unit_test(test_damaged_superblock_stops_the_start_and_stays),
	    cmocka_unit_test(test_rank_is_known_when_the_storage_is_refused),
	    cmocka_unit_test(test_calls_say_why_they_cannot_be_made),
	    cmocka_unit_test(test_a_call_that_is_not_answered_times_out),
	    cmocka_unit_test(test_only_a_query_can_be_repeated_if_its_connection_ends),
	    cmocka_unit_test(test_calls_do_not_wait_for_an_engine_taken_for_dead),
	    cmocka_unit_test(test_calls_that_are_given_up_leave_their_places),
	    cmocka_unit_test(test_an_abandoned_drive_request_keeps_its_turn),
	    cmocka_unit_test(test_released_calls_leave_their_places),
	    cmocka_unit_test(test_join_records_the_system_id),
	    cmocka_unit_test(test_running_engine_gets_a_system_id_while_it_is_stopped),
	};

	log_set_level(LOG_LEVEL_ERROR);
	return cmocka_run_group_tests_name("instance", tests, NULL, NULL);
}
