/*
 * One engine's life: the state machine between a start request and the end of its process. Steps
 * that block are started with har_work_start() and go on in a `*_done` function; every failure ends
 * in start_failed(), every end of a process in child_exited(). The dRPC calls are in call.c,
 * command line and environment in launch.c.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/corrections_report.h"
#include "common/io_queue.h"
#include "common/log.h"
#include "common/str.h"
#include "config/config.h"
#include "harness/embedded.h"
#include "harness/engine_version.h"
#include "harness/commits.h"
#include "harness/harness_private.h"
#include "harness/launch.h"
#include "harness/launch_check.h"
#include "harness/write_times.h"
#include "storage/storage.h"

extern char **environ;

static void begin_start(struct har_instance *i);
static void check_storage(struct har_instance *i);
static void check_done(struct har_instance *i, struct har_work *w);
static void prepare(struct har_instance *i);

/* ---- small helpers ---- */

static void
set_state(struct har_instance *i, enum har_state to)
{
	enum har_state from = i->state;

	assert(har_state_may_move(from, to));
	log_debug("engine %u: %s -> %s", i->idx, har_state_name(from), har_state_name(to));
	i->state        = to;
	i->join_retried = false;
	har_harness_state_changed(i, from, to);
}

/* ---- ends ---- */

/* A start went wrong. A process, if any, is killed and reported by child_exited(). */
static void
start_failed(struct har_instance *i, const struct fault *f)
{
	const struct har_callbacks *cb = &i->h->opts.cb;

	loop_timer_stop(i->limit);
	fault_format(f, i->last_error, sizeof(i->last_error));
	i->start_failed = !i->expected;
	if (har_state_has_process(i->state) && i->child != NULL) {
		if (i->state != HAR_STATE_STOPPING)
			set_state(i, HAR_STATE_STOPPING);
		(void)har_process_signal(i, SIGKILL); /* gone already: its exit follows */
	} else if (i->state != HAR_STATE_STOPPED) {
		set_state(i, HAR_STATE_STOPPED);
	}
	if (cb->on_start_failed != NULL && !i->h->stopping)
		cb->on_start_failed(i, f, cb->arg);
	har_harness_check_stopped(i->h);
}

static void
start_failed_errno(struct har_instance *i, int err, const char *what)
{
	struct fault f = FAULT_INIT;

	fault_plain(&f, err, "engine %u: %s: %s", i->idx, what, strerror(-err));
	start_failed(i, &f);
}

/* Starts again when somebody asked for it meanwhile. */
static void
start_if_wanted(struct har_instance *i)
{
	if (i->want_start && i->state == HAR_STATE_STOPPED && i->work == NULL && !i->h->stopping)
		begin_start(i);
	har_harness_check_stopped(i->h);
}

static void
after_exit_done(struct har_instance *i, struct har_work *w)
{
	if (w->err < 0) {
		char text[1200];

		log_debug("engine %u: %s", i->idx, fault_format(&w->f, text, sizeof(text)));
	}
	set_state(i, HAR_STATE_STOPPED);
	start_if_wanted(i);
}

/*
 * The process is gone. What it leaves is cleaned up first, with control metadata its tmpfs: who waits for a
 * stopped instance may format its storage or reset it at once.
 */
static void
end_stopping(struct har_instance *i)
{
	if (i->state != HAR_STATE_STOPPING || i->child != NULL || i->work != NULL)
		return; /* the busy worker's end comes here again */
	if (!i->h->stopping && stor_engine_leaves(i->h->opts.storage, i->idx) &&
	    har_work_start(i, WORK_AFTER_EXIT, after_exit_done) == 0)
		return;
	set_state(i, HAR_STATE_STOPPED);
	start_if_wanted(i);
}

#define UNLINK_WAIT_MS 500

static int
unlink_path(const void *path)
{
	return unlink(path) == 0 ? 0 : -errno;
}

/* The engine leaves its listener behind; only a file in our own socket directory is removed. */
static void
remove_socket(struct har_instance *i)
{
	const char *dir  = i->h->opts.cfg->socket_dir;
	const char *path = i->notify.drpc_path;
	size_t      len  = strlen(dir);

	if (path == NULL || strncmp(path, dir, len) != 0 || path[len] != '/' ||
	    strchr(path + len + 1, '/') != NULL)
		return;
	/* the engine may have removed it itself */
	(void)io_queue_run_once(unlink_path, path, strlen(path) + 1, UNLINK_WAIT_MS);
}

/* The start goes on with another process, so the exit is no failure. */
static void
start_once_more(struct har_instance *i, struct har_exit *report)
{
	const struct har_callbacks *cb = &i->h->opts.cb;

	report->expected           = true;
	i->nvme_conf.is_second_try = true;
	check_storage(i);
	if (cb->on_exit != NULL)
		cb->on_exit(i, report, cb->arg);
}

static void
child_exited(struct loop_child *c, const struct loop_exit *e, void *arg)
{
	struct har_instance        *i      = arg;
	const struct har_callbacks *cb     = &i->h->opts.cb;
	enum har_state              was    = i->state;
	struct har_exit             report = {
			.pid         = e->pid,
			.rank        = har_instance_rank(i),
			.incarnation = i->notify.n.incarnation,
			.expected    = i->expected,
			.was_ready   = i->was_ready,
			.binary      = i->binary,
        };
	struct fault f = FAULT_INIT;
	char         status[128];
	bool         premature, has_given_up = was == HAR_STATE_STARTING && e->code > 0;

	report.status = loop_exit_format(e, status, sizeof(status));
	loop_timer_stop(i->limit);
	i->child  = loop_child_free(c); /* takes e with it */
	premature = !i->expected && was != HAR_STATE_READY && was != HAR_STATE_STOPPING;
	if (has_given_up && har_nvme_conf_try_other(i)) {
		start_once_more(i, &report);
		return;
	}
	if (premature) {
		_cleanup_(strbuf_fini) struct strbuf b = STRBUF_INIT;

		har_output_summary(&i->output, &b);
		if (!has_given_up || !har_nvme_conf_explain(i, &f))
			fault_plain(&f, -ECHILD,
				    "engine %u (%s, pid %d) ended before it was ready: %s%s", i->idx,
				    i->binary, (int)report.pid, report.status, strbuf_str(&b));
		fault_format(&f, i->last_error, sizeof(i->last_error));
		i->start_failed = true;
	} else if (i->last_error[0] == '\0') {
		(void)snprintf(i->last_error, sizeof(i->last_error), "%s exited: %s", i->binary,
			       report.status);
	}
	remove_socket(i);
	har_notify_clear(&i->notify);
	har_set_up_forget(i);
	if (was != HAR_STATE_STOPPING)
		set_state(i, HAR_STATE_STOPPING); /* watchers find the reason in last_error */
	if (premature && cb->on_start_failed != NULL && !i->h->stopping)
		cb->on_start_failed(i, &f, cb->arg);
	if (cb->on_exit != NULL)
		cb->on_exit(i, &report, cb->arg);
	end_stopping(i);
}

/* ---- start: check, format, prepare ---- */

static void
check_storage(struct har_instance *i)
{
	int r = har_work_start(i, WORK_CHECK, check_done);

	har_output_clear(&i->output);
	set_state(i, HAR_STATE_CHECKING);
	if (r < 0)
		start_failed_errno(i, r, "storage check");
}

static void
begin_start(struct har_instance *i)
{
	assert(i->state == HAR_STATE_STOPPED && i->work == NULL);
	i->want_start    = false;
	i->check_mode    = i->want_check_mode;
	i->expected      = false;
	i->give_up       = false;
	i->was_ready     = false;
	i->given_up      = false;
	i->start_failed  = false;
	i->last_error[0] = '\0';
	i->nvme_conf.is_second_try = false;
	check_storage(i);
}

/* Whether a worker's result is still wanted; if not the instance becomes stopped. */
static bool
still_starting(struct har_instance *i, struct har_work *w)
{
	if (i->h->stopping || i->give_up) {
		set_state(i, HAR_STATE_STOPPED);
		start_if_wanted(i);
		return false;
	}
	if (w->err < 0) {
		fault_wrap(&w->f, "engine %u", i->idx);
		start_failed(i, &w->f);
		start_if_wanted(i);
		return false;
	}
	return true;
}

static void
check_done(struct har_instance *i, struct har_work *w)
{
	const struct har_callbacks *cb = &i->h->opts.cb;

	if (w->has_superblock) {
		i->sb             = w->sb;
		i->has_superblock = true;
	}
	if (!still_starting(i, w))
		return;
	if (!w->need_format) {
		i->format_done = false;
		prepare(i);
		return;
	}
	i->has_superblock = false;
	i->sb             = (struct har_superblock){.rank = DAOS_RANK_NIL};
	set_state(i, HAR_STATE_AWAIT_FORMAT);
	if (cb->on_await_format != NULL)
		cb->on_await_format(i, w->need_scm ? "SCM" : "Metadata", cb->arg);
	if (i->format_done && i->state == HAR_STATE_AWAIT_FORMAT)
		prepare(i);
}

static void
on_line(struct loop_child *c, bool is_stderr, const char *line, void *arg)
{
	struct har_instance        *i  = arg;
	const struct har_callbacks *cb = &i->h->opts.cb;

	har_output_add(&i->output, line);
	if (i->state == HAR_STATE_STARTING)
		har_nvme_conf_note_line(&i->nvme_conf.report, line);
	if (strstr(line, CORRECTIONS_CHANGED) != NULL)
		(void)har_instance_faults(i); /* logs the change at once */
	if (cb->on_output != NULL)
		cb->on_output(i, is_stderr, line, cb->arg);
}

static void
limit_passed(struct loop_timer *t, void *arg)
{
	struct har_instance                 *i = arg;
	_cleanup_(strbuf_fini) struct strbuf b = STRBUF_INIT;
	struct fault                         f = FAULT_INIT;

	har_output_summary(&i->output, &b);
	fault_plain(&f, -ETIMEDOUT, "engine %u (%s, pid %d) did not report ready within %llu s%s",
		    i->idx, i->binary, (int)har_instance_pid(i),
		    (unsigned long long)(i->h->opts.ready_limit_ms + 999) / 1000, strbuf_str(&b));
	start_failed(i, &f);
}

static int
launch(struct har_instance *i, struct fault *f)
{
	const struct cfg_server *cfg  = i->h->opts.cfg;
	const struct cfg_engine *e    = &cfg->engines[i->idx];
	struct har_list          args = {0};
	struct har_list          env  = {0};
	struct har_launch        l    = {
		      .server       = cfg,
		      .engine       = e,
		      .idx          = i->idx,
		      .nvme_conf    = stor_nvme_conf_path(i->h->opts.storage, i->idx),
		      .mem_size_mib = e->mem_size_mib,
		      .hugepage_mib = e->hugepage_size_mib,
		      .check_mode   = i->check_mode,
        };
	_cleanup_(freep) char *library = NULL;
	_cleanup_(freep) char *report  = NULL;
	int                    r;

	har_settings_forget(i);
	free(i->binary);
	i->binary = NULL;
	r = har_launch_find_binary(cfg, e, i->h->server_path, getenv("PATH"), &i->binary, f);
	if (r == 0)
		r = har_launch_check_program(i->idx, i->binary, har_embedded_owns_storage(i), f);
	if (r < 0)
		return r;
	har_corrections_prepare(i, &library, &report);
	l.binary             = i->binary;
	l.corrections        = library;
	l.corrections_report = report;
	l.needs_sync_commits = har_commits_are_needed(cfg, i->idx, i->binary);
	i->was_given_commits = l.needs_sync_commits;
	r                    = har_launch_args(&l, &args);
	if (r == 0)
		r = har_launch_env(&l, (const char *const *)environ, &env, f);
	if (r == 0) {
		struct loop_child_opts opts = {
		    .path            = i->binary,
		    .argv            = args.items.v,
		    .envp            = env.items.v,
		    .die_with_parent = true,
		    .real_ids        = true,
		    .on_line         = on_line,
		    .on_exit         = child_exited,
		    .arg             = i,
		};

		r = loop_child_start_in(i->h->loop, &opts, &i->h->memory[i->idx], &i->child);
		if (r < 0)
			fault_plain(f, r, "engine program %s cannot be started: %s", i->binary,
				    strerror(-r));
	}
	har_list_fini(&args);
	har_list_fini(&env);
	return r;
}

int
har_instance_adopt_take(struct har_instance *i, const struct loop_child_state *child,
			const struct har_notify *n)
{
	struct loop_child_opts opts = {.on_line = on_line, .on_exit = child_exited, .arg = i};
	int                    r    = loop_child_adopt_take(i->h->loop, &opts, child, &i->child);

	return r < 0 || n == NULL ? r : har_notify_copy(n, &i->notify);
}

static void
launch_unless(struct har_instance *i, int r, struct fault f)
{
	if (r == 0 && i->h->opts.cb.on_launch != NULL)
		r = i->h->opts.cb.on_launch(i, &f, i->h->opts.cb.arg);
	if (r == 0)
		r = launch(i, &f);
	if (r < 0) {
		if (!f.set)
			fault_plain(&f, r, "%s", strerror(-r));
		fault_wrap(&f, "engine %u", i->idx);
		start_failed(i, &f);
		start_if_wanted(i);
		return;
	}
	set_state(i, HAR_STATE_STARTING);
	loop_timer_start(i->limit, i->h->opts.ready_limit_ms, 0);
}

static void
prepare_done(struct har_instance *i, struct har_work *w)
{
	const struct har_callbacks *cb = &i->h->opts.cb;
	struct fault                f  = FAULT_INIT;
	int                         r  = 0;

	if (w->has_superblock) { /* else what is known stays: a rank is started by its number */
		i->sb             = w->sb;
		i->has_superblock = true;
	}
	if (!still_starting(i, w))
		return;
	har_nvme_conf_prepared(i, w);
	i->replace = i->replace || w->replace;
	i->was_replaced |= i->replace;
	har_embedded_make_room(i);
	if (cb->on_storage_ready != NULL)
		r = cb->on_storage_ready(i, &f, cb->arg);
	if (r != -EINPROGRESS)
		launch_unless(i, r, f);
}

void
har_instance_storage_checked(struct har_instance *i, int err, const struct fault *f)
{
	struct har_work nothing = {0};

	assert(i->state == HAR_STATE_PREPARING && i->work == NULL);
	if (still_starting(i, &nothing))
		launch_unless(i, err, *f);
}

static void
prepare(struct har_instance *i)
{
	int r = i->h->holds_starts ? 0 : har_work_start(i, WORK_PREPARE, prepare_done);

	i->is_held     = i->h->holds_starts;
	i->format_done = false;
	set_state(i, HAR_STATE_PREPARING);
	if (r < 0)
		start_failed_errno(i, r, "storage");
}

void
har_instance_release_start(struct har_instance *i)
{
	struct har_work nothing = {0};
	int             r;

	if (!i->is_held)
		return;
	i->is_held = false;
	if (!still_starting(i, &nothing))
		return;
	r = har_work_start(i, WORK_PREPARE, prepare_done);
	if (r < 0)
		start_failed_errno(i, r, "storage");
}

/* ---- start: ready, join, set-up ---- */

static void
notified_done(struct har_instance *i, struct har_work *w)
{
	const struct har_callbacks *cb = &i->h->opts.cb;

	if (i->state != HAR_STATE_JOINING) { /* ended meanwhile */
		end_stopping(i);
		return;
	}
	if (w->err < 0) {
		fault_wrap(&w->f, "engine %u", i->idx);
		start_failed(i, &w->f);
		return;
	}
	if (cb->on_join != NULL)
		cb->on_join(i, &i->notify.n, cb->arg);
}

void
har_instance_fail_start(struct har_instance *i, const struct fault *f)
{
	start_failed(i, f);
}

int
har_instance_notify_ready(struct har_instance *i, const struct har_notify *n, struct fault *f)
{
	struct stat st;
	int         r;

	if (i->state != HAR_STATE_STARTING)
		return fault_plain(f, -EINVAL, "engine %u is %s and expects no ready message",
				   i->idx, har_state_name(i->state));
	if (str_empty(n->drpc_path) || stat(n->drpc_path, &st) < 0 || !S_ISSOCK(st.st_mode))
		return fault_plain(f, -EINVAL,
				   "engine %u named a dRPC listener that is no socket: %s", i->idx,
				   str_empty(n->drpc_path) ? "(none)" : n->drpc_path);
	if (str_empty(n->uri) || strlen(n->uri) >= sizeof(i->sb.uri))
		return fault_plain(f, -EINVAL, "engine %u named no usable fabric URI", i->idx);
	r = har_notify_copy(n, &i->notify);
	if (r < 0)
		return r;
	har_faults_examine(i);
	r = har_write_times_admit(i, f);
	if (r < 0) {
		start_failed(i, f);
		return r;
	}
	i->sb.incarnation = n->incarnation;
	(void)snprintf(i->sb.fault_domain, sizeof(i->sb.fault_domain), "%s", i->h->fault_domain);
	r = har_work_start(i, har_embedded_owns_storage(i) ? WORK_SUPERBLOCK : WORK_START, notified_done);
	if (r < 0)
		return r; /* the limit goes on: the engine cannot become ready any more */
	loop_timer_stop(i->limit);
	set_state(i, HAR_STATE_JOINING);
	return 0;
}

static void
become_ready(struct har_instance *i)
{
	const struct har_callbacks *cb = &i->h->opts.cb;

	i->replace     = false;
	i->was_ready   = true;
	i->is_embedded = har_embedded_owns_storage(i);
	set_state(i, HAR_STATE_READY);
	if (cb->on_ready != NULL)
		cb->on_ready(i, cb->arg);
}

static void
set_up_done(const struct fault *f, void *arg)
{
	struct har_instance *i = arg;

	if (i->state != HAR_STATE_SETTING_UP)
		return; /* ended meanwhile */
	if (f != NULL) {
		start_failed(i, f);
		return;
	}
	become_ready(i);
}

/* The rank is on disk: tell the engine, unless the leader has done so. */
static void
go_on_joined(struct har_instance *i)
{
	int r;

	if (i->joined.local_join) {
		become_ready(i);
		return;
	}
	set_state(i, HAR_STATE_SETTING_UP);
	r = har_instance_set_up(i, i->joined.rank, i->joined.map_version, set_up_done, i);
	if (r < 0)
		start_failed_errno(i, r, "set-up");
}

static void
joined_done(struct har_instance *i, struct har_work *w)
{
	if (i->state != HAR_STATE_JOINING) {
		end_stopping(i);
		return;
	}
	if (w->err < 0) {
		fault_wrap(&w->f, "engine %u", i->idx);
		start_failed(i, &w->f);
		return;
	}
	go_on_joined(i);
}

void
har_instance_joined(struct har_instance *i, const struct har_join_result *res)
{
	struct fault f = FAULT_INIT;
	int          r;

	if (i->state != HAR_STATE_JOINING)
		return; /* the engine ended while the join was under way */
	if (res->state == HAR_JOIN_OUT) {
		fault_plain(&f, -EPERM, "engine %u: rank %u is excluded from the system", i->idx,
			    res->rank);
		fault_resolve(&f,
			      "clear the exclusion: " CMD(
				  "dmg system clear-exclude --ranks %u") "; then start the rank",
			      res->rank);
		start_failed(i, &f);
		return;
	}
	if (res->state == HAR_JOIN_CHECK && !i->check_mode) {
		i->want_start = i->want_check_mode = true;
		fault_plain(&f, -EAGAIN,
			    "engine %u: the system is in checker mode; starting again in that mode",
			    i->idx);
		start_failed(i, &f);
		return;
	}
	i->joined = *res;
	har_harness_follow(i->h, res->system_id, res->database);
	if (i->sb.valid_rank && i->sb.rank == res->rank && str_eq(i->sb.uri, i->notify.uri) &&
	    (res->system_id == 0 || res->system_id == i->sb.system_id) &&
	    (res->database.id == 0 || har_instance_records_followed(i))) {
		go_on_joined(i);
		return;
	}
	if (res->system_id != 0)
		i->sb.system_id = res->system_id;
	if (res->database.id != 0)
		i->sb.database = i->h->followed;
	i->sb.has_rank = i->sb.valid_rank = true;
	i->sb.rank                        = res->rank;
	(void)snprintf(i->sb.uri, sizeof(i->sb.uri), "%s", i->notify.uri);
	r = har_work_start(i, WORK_SUPERBLOCK, joined_done);
	if (r < 0)
		start_failed_errno(i, r, "superblock");
}

void
har_instance_join_retried(struct har_instance *i)
{
	i->join_retried = i->state == HAR_STATE_JOINING;
}

void
har_instance_join_failed(struct har_instance *i, const struct fault *f)
{
	struct fault copy = *f;

	if (i->state != HAR_STATE_JOINING)
		return;
	fault_wrap(&copy, "engine %u: join failed", i->idx);
	start_failed(i, &copy);
}

void
har_instance_join_deferred(struct har_instance *i, const struct fault *f)
{
	if (i->state != HAR_STATE_JOINING)
		return;
	log_notice("engine %u stays stopped: %s", i->idx,
		   fault_format(f, i->last_error, sizeof(i->last_error)));
	(void)har_instance_stop(i, SIGKILL); /* only fails when the process is gone already */
}

/* ---- requests ---- */

void
har_instance_request_start(struct har_instance *i, bool check_mode)
{
	if (i->h->stopping || i->state == HAR_STATE_READY)
		return;
	i->give_up = false;
	if (i->state != HAR_STATE_STOPPED && i->state != HAR_STATE_STOPPING)
		return; /* on its way */
	i->want_start      = true;
	i->want_check_mode = check_mode;
	if (i->state == HAR_STATE_STOPPED && i->work == NULL)
		begin_start(i);
}

void
har_instance_request_restart(struct har_instance *i)
{
	if (i->h->stopping)
		return;
	i->want_start      = true;
	i->want_check_mode = i->check_mode;
	if (i->state == HAR_STATE_STOPPED && i->work == NULL)
		begin_start(i);
}

int
har_instance_stop(struct har_instance *i, int signum)
{
	i->want_start   = false;
	i->start_failed = false;
	if (i->state == HAR_STATE_CHECKING || i->state == HAR_STATE_PREPARING)
		i->give_up = true;
	if (i->child == NULL)
		return 0;
	i->expected = true;
	loop_timer_stop(i->limit);
	if (i->state != HAR_STATE_STOPPING)
		set_state(i, HAR_STATE_STOPPING);
	return har_process_signal(i, signum);
}

void
har_instance_storage_ready(struct har_instance *i, bool replace)
{
	if (har_state_has_process(i->state) || i->state == HAR_STATE_PREPARING || i->h->stopping)
		return;
	i->replace = i->was_replaced = replace;
	i->format_done = true;
	if (i->state == HAR_STATE_AWAIT_FORMAT)
		prepare(i);
}

static void
reset_done(struct har_instance *i, struct har_work *w)
{
	har_done_cb cb  = i->reset_cb;
	void       *arg = i->reset_arg;

	i->reset_cb = NULL;
	if (w->err == 0) {
		i->has_superblock = false;
		i->sb             = (struct har_superblock){.rank = DAOS_RANK_NIL};
	}
	cb(w->err, arg);
	start_if_wanted(i);
}

int
har_instance_reset(struct har_instance *i, har_done_cb cb, void *arg)
{
	int r;

	if (i->state != HAR_STATE_STOPPED || i->work != NULL)
		return -EBUSY;
	r = har_work_start(i, WORK_RESET, reset_done);
	if (r < 0)
		return r;
	i->format_done = false;
	i->reset_cb    = cb;
	i->reset_arg   = arg;
	return 0;
}

void
har_instance_work_ended(struct har_instance *i)
{
	end_stopping(i);
}

/* ---- life of the object ---- */

int
har_instance_init(struct har_harness *h, unsigned idx, struct har_instance *i)
{
	i->h               = h;
	i->idx             = idx;
	i->state           = HAR_STATE_STOPPED;
	i->sb.rank         = DAOS_RANK_NIL;
	i->sources.report  = -EBADF;
	i->superblock_path = strdup(stor_superblock_path(h->opts.storage, idx));
	if (i->superblock_path == NULL)
		return -ENOMEM;
	har_faults_init(i);
	return loop_timer_new(h->loop, limit_passed, i, &i->limit);
}

void
har_instance_fini(struct har_instance *i)
{
	if (i->work != NULL)
		i->work->i = NULL;
	i->work  = NULL;
	i->child = loop_child_free(i->child);
	har_calls_drop(i);
	har_set_up_forget(i);
	i->limit = loop_timer_free(i->limit);
	har_notify_clear(&i->notify);
	har_output_clear(&i->output);
	har_faults_fini(i);
	har_settings_fini(i);
	free(i->superblock_path);
	free(i->binary);
	i->superblock_path = i->binary = NULL;
}

void
har_instance_shut(struct har_instance *i)
{
	i->want_start = false;
	if (i->state == HAR_STATE_AWAIT_FORMAT)
		set_state(i, HAR_STATE_STOPPED);
	(void)har_instance_stop(i, SIGKILL); /* only fails when the process is gone already */
}
