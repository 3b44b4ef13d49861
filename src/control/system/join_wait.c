/*
 * Waits for engines to join after a format or a start. The hosts themselves are polled: the
 * management service knows nothing of an engine that dies early or whose join it refuses.
 * Servers without HealthSvc are covered by the member list or by SmdQuery.
 */
#include <daos_control/advice.h>
#include <daos_control/health.h>
#include <daos_control/system_health.h>
#include <stdio.h>

#include "common/advice.h"
#include "common/ranks.h"
#include "common/vec.h"
#include "common/version.h"
#include "control/control_private.h"
#include "control/monitor.h"
#include "control/one_system.h"
#include "ctl/ctl.pb-c.h"

#define LIMIT_MS          (10ULL * 60 * 1000)
#define FIRST_PAUSE_MS    100
#define MAX_PAUSE_MS      500
#define ANSWER_MS         3000 /* grows during the wait, for hosts with a slow name lookup or link */
#define MAX_ANSWER_MS     20000
#define SURVEY_AFTER_MS   1000
#define CONFIRMATIONS     2  /* polls in a row; a restart passes through "stopped" */
#define SERVER_GONE_POLLS 12 /* refused connections in a row; a server may be restarting */

enum host_phase {
	HOST_PENDING,
	HOST_NO_HEALTH, /* has no HealthSvc, or cannot be reached from here */
	HOST_DONE,
};

struct host {
	const char     *address;
	size_t          n_engines; /* after a format */
	enum host_phase phase;
	bool            reachable; /* it has answered this client before */
	unsigned        failures, refusals;
};

/* Hosts with a common outcome in one poll, and the first cause among them. */
struct host_group {
	struct hostset *hosts;
	char            cause[1200];
	const char     *stopped_host; /* the cause is that its engine with this rank is stopped */
	uint32_t        stopped_rank;
};

struct join_wait {
	struct daosctl   *c;
	struct ctl_arena *memory;
	VEC(struct host) hosts;
	uint64_t                   start_ms;
	struct rank_set            ranks; /* that are waited for; empty: all */
	struct daosctl_rank_filter filter;
	size_t                     min_members;
	unsigned                   permanent_diagnoses;
	bool                       skips_stopped; /* ranks; the command has not started them */
	bool                       has_engine; /* only the one that the format has named counts */

	/* The current poll. */
	enum host_phase   phase;
	size_t            cursor;
	struct host_group waiting, failed;
	const char       *blocked; /* a host whose join is being retried */
	int               error;
	struct strbuf     progress;
};

/* Returns 0 when done, -EAGAIN with w->progress set, or an error. */
typedef int (*poll_fn)(struct join_wait *w, struct daosctl_error *e);

static uint64_t
elapsed_ms(const struct join_wait *w)
{
	return loop_now_ms(w->c->loop) - w->start_ms;
}

static void
group_add(struct join_wait *w, struct host_group *g, const struct host *h, const char *cause)
{
	if ((g->hosts == NULL && hostset_new(&g->hosts) != 0) ||
	    hostset_insert(g->hosts, h->address, NULL) != 0)
		w->error = -ENOMEM;
	if (str_empty(g->cause) && !str_empty(cause))
		(void)snprintf(g->cause, sizeof(g->cause), "%s: %s", h->address, cause);
}

static void
group_describe(const struct host_group *g, const char *title, struct strbuf *out)
{
	char *hosts = hostset_text(g->hosts);

	if (str_empty(g->cause))
		strbuf_addf(out, "%s on %s", title, hosts != NULL ? hosts : "?");
	else if (hostset_count(g->hosts) == 1)
		strbuf_addf(out, "%s on %s", title, g->cause);
	else
		strbuf_addf(out, "%s on %.300s; %s", title, hosts != NULL ? hosts : "?", g->cause);
	free(hosts);
}

static void
group_reset(struct host_group *g)
{
	g->hosts    = hostset_free(g->hosts);
	g->cause[0] = '\0';
}

/* Answers are delivered in the order of the hosts that were asked. */
static struct host *
next_host(struct join_wait *w)
{
	while (w->hosts.v[w->cursor].phase != w->phase)
		w->cursor++;
	return &w->hosts.v[w->cursor++];
}

static void
take_error(struct join_wait *w, struct host *h, const struct rpc_status *status)
{
	struct daosctl_error e;

	ctl_error_from_status(&e, status);
	h->refusals = e.fault_code == FAULT_CLIENT_CONNECTION_REFUSED ? h->refusals + 1 : 0;
	group_add(w, h->refusals >= SERVER_GONE_POLLS ? &w->failed : &w->waiting, h, e.brief);
}

static bool
is_awaited(const struct join_wait *w, uint32_t rank)
{
	return rank_set_empty(&w->ranks) || rank_set_has(&w->ranks, rank);
}

static void
take_engines(struct join_wait *w, struct host *h, const Health__HostStatusResp *m)
{
	const char           *down = NULL, *delay = NULL;
	const Health__Engine *first = NULL; /* that is down */

	for (size_t i = 0; i < m->n_engines; i++) {
		const Health__Engine *engine = m->engines[i];

		if (engine->state == HEALTH__ENGINE__STATE__READY || !is_awaited(w, engine->rank))
			continue;
		if (w->has_engine && engine->index != w->c->format_engine)
			continue;
		if (w->skips_stopped && engine->state == HEALTH__ENGINE__STATE__STOPPED &&
		    engine->rank != DAOSCTL_RANK_NIL)
			continue;
		if (down == NULL) {
			down  = ctl_engine_down_cause(engine);
			first = engine;
		}
		if (str_empty(delay))
			delay = engine->cause;
		if (engine->state == HEALTH__ENGINE__STATE__JOINING)
			w->blocked = h->address;
	}
	h->reachable = true;
	h->refusals  = 0;
	h->failures  = down != NULL ? h->failures + 1 : 0;
	if (down != NULL && h->failures >= CONFIRMATIONS && w->failed.hosts == NULL &&
	    first->state == HEALTH__ENGINE__STATE__STOPPED && first->rank != DAOSCTL_RANK_NIL) {
		w->failed.stopped_host = h->address;
		w->failed.stopped_rank = first->rank;
	}
	if (h->failures >= CONFIRMATIONS)
		group_add(w, &w->failed, h, down);
	else if (delay != NULL)
		group_add(w, &w->waiting, h, delay);
	else
		h->phase = HOST_DONE;
}

static void
on_host_status(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	       void *arg)
{
	struct join_wait *w = arg;
	struct host      *h = next_host(w);

	if (resp != NULL)
		take_engines(w, h, (const Health__HostStatusResp *)resp);
	else if (status->code == RPC_UNIMPLEMENTED || status->code == RPC_PERMISSION_DENIED ||
		 !h->reachable)
		h->phase = HOST_NO_HEALTH;
	else
		take_error(w, h, status);
}

/* The response has one row for each engine that has joined and is ready. */
static void
on_smd_query(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	     void *arg)
{
	struct join_wait *w = arg;
	struct host      *h = next_host(w);

	if (resp == NULL)
		take_error(w, h, status);
	else if (((const Ctl__SmdQueryResp *)resp)->n_ranks < h->n_engines)
		group_add(w, &w->waiting, h, NULL);
	else
		h->phase = HOST_DONE;
}

static int
ask_hosts(struct join_wait *w, struct daosctl_error *e)
{
	Health__HostStatusReq status_req = HEALTH__HOST_STATUS_REQ__INIT;
	Ctl__SmdQueryReq      smd_req    = CTL__SMD_QUERY_REQ__INIT;
	const char          **hosts      = calloc(w->hosts.n + 1, sizeof(*hosts));
	size_t                n          = 0;
	int                   r          = 0;

	if (hosts == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	for (size_t i = 0; i < w->hosts.n; i++)
		if (w->hosts.v[i].phase == w->phase)
			hosts[n++] = w->hosts.v[i].address;
	smd_req.omit_devices = true;
	smd_req.rank         = DAOSCTL_RANK_NIL;
	if (n > 0 && w->phase == HOST_PENDING)
		r = ctl_hosts_sync_within(w->c, MIN(ANSWER_MS + elapsed_ms(w), MAX_ANSWER_MS),
					  "HostStatus", &health__health_svc__descriptor,
					  &status_req.base, hosts, n, on_host_status, w, e);
	else if (n > 0)
		r = ctl_hosts_sync(w->c, "SmdQuery", &ctl__ctl_svc__descriptor, &smd_req.base,
				   hosts, n, on_smd_query, w, e);
	free(hosts);
	return r == 0 && w->error != 0 ? ctl_error_set(e, w->error, "out of memory") : r;
}

/* A host retries its join without end, even if the management service can never answer. */
static void
diagnose_service(struct join_wait *w)
{
	struct ctl_diagnosis diagnosis = {0};

	if (w->blocked != NULL && elapsed_ms(w) >= SURVEY_AFTER_MS)
		ctl_diagnose_service(w->c, w->blocked, CTL_NEED_LEADER, &diagnosis);
	if (diagnosis.outlook != CTL_OUTLOOK_HEALTHY)
		(void)snprintf(w->waiting.cause, sizeof(w->waiting.cause), "%s: %s", w->blocked,
			       diagnosis.text);
	w->permanent_diagnoses =
	    diagnosis.outlook == CTL_OUTLOOK_PERMANENT ? w->permanent_diagnoses + 1 : 0;
}

static bool
is_stopped_and_unlisted(struct join_wait *w, const struct host_group *g)
{
	struct daosctl_system_query_req  req       = {0};
	bool                             is_listed = false;
	struct daosctl_system_query_resp resp;
	struct daosctl_error             ignored;

	if (g->stopped_host == NULL || daosctl_system_query(w->c, &req, &resp, &ignored) != 0)
		return false;
	for (size_t i = 0; i < resp.n_members; i++)
		is_listed |= resp.members[i].rank == g->stopped_rank;
	daosctl_system_query_resp_fini(&resp);
	return !is_listed;
}

static int
report_failure(struct join_wait *w, struct host_group *g, struct daosctl_error *e)
{
	bool is_unlisted = is_stopped_and_unlisted(w, g); /* no command starts such a rank */
	int  r;

	if (is_unlisted)
		(void)marks_snprintf(
		    g->cause, sizeof(g->cause),
		    "%s: the engine is stopped, and the system does not list its rank %u; " MARK_FIX
		    "if the host was removed, erase it and add it anew: " CMD_HARM(
			FORCE_FORMAT_HOSTS, "dmg storage format --force -l " HOST_ARG
					    " --wait") ". " MARK_OR "Otherwise restart its server",
		    g->stopped_host, g->stopped_rank, g->stopped_host);
	group_describe(g, "engines cannot join", &w->progress);
	r = ctl_error_set(e, -EREMOTEIO, "%s", strbuf_str(&w->progress));
	if (is_unlisted)
		ctl_error_advise(e, ADVICE(FORCE_FORMAT_HOSTS, .hosts = g->stopped_host));
	return r;
}

static int
poll_hosts(struct join_wait *w, struct daosctl_error *e)
{
	struct host_group *failed = &w->failed;
	int                r;

	group_reset(&w->waiting);
	w->cursor  = 0;
	w->blocked = NULL;
	r          = ask_hosts(w, e);
	if (r != 0)
		return r;
	if (failed->hosts == NULL)
		diagnose_service(w);
	if (w->permanent_diagnoses >= CONFIRMATIONS)
		failed = &w->waiting;
	if (failed->hosts != NULL)
		return report_failure(w, failed, e);
	if (w->waiting.hosts == NULL)
		return 0;
	group_describe(&w->waiting, "waiting for the engines", &w->progress);
	return -EAGAIN;
}

static int
poll_members(struct join_wait *w, struct daosctl_error *e)
{
	const uint32_t final_states =
	    DAOSCTL_STATE_JOINED | DAOSCTL_STATE_CHECKER_STARTED | DAOSCTL_STATE_ADMIN_EXCLUDED;
	struct daosctl_system_query_req  req = {.filter = w->filter, .await_format = true};
	struct daosctl_system_query_resp resp;
	struct rank_set                  missing = RANK_SET_INIT;
	int                              r       = daosctl_system_query(w->c, &req, &resp, e);

	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < resp.n_members; i++) {
		const struct daosctl_member *m = &resp.members[i];

		if ((m->state & final_states) != 0 || !is_awaited(w, m->rank))
			continue;
		if (m->state == DAOSCTL_STATE_ERRORED)
			r = ctl_error_set(e, -EREMOTEIO, "rank %u is Errored%s%s", m->rank,
					  str_empty(m->info) ? "" : ": ", m->info);
		else if (rank_set_add(&missing, m->rank) != 0)
			r = ctl_error_set(e, -ENOMEM, "out of memory");
	}
	if (r == 0 && !rank_set_empty(&missing)) {
		char *text = rank_set_ranged(&missing);

		strbuf_addf(&w->progress, "waiting for ranks %s", text != NULL ? text : "?");
		free(text);
		r = -EAGAIN;
	} else if (r == 0 && resp.n_members < w->min_members) {
		strbuf_addf(&w->progress, "%zu of %zu engines have joined", resp.n_members,
			    w->min_members);
		r = -EAGAIN;
	}
	rank_set_fini(&missing);
	daosctl_system_query_resp_fini(&resp);
	return r;
}

static int
poll_until_done(struct join_wait *w, poll_fn poll, struct daosctl_error *e)
{
	uint64_t limit_ms = w->c->timeout_ms > 0 ? w->c->timeout_ms : LIMIT_MS;
	char     limit[32];

	for (uint64_t pause_ms = FIRST_PAUSE_MS;; pause_ms = MIN(pause_ms * 3 / 2, MAX_PAUSE_MS)) {
		int r;

		strbuf_reset(&w->progress);
		r = poll(w, e);
		if (r != -EAGAIN)
			return r;
		if (elapsed_ms(w) >= limit_ms)
			return ctl_error_set(e, -ETIMEDOUT, "gave up after %s: %s",
					     ctl_duration(limit_ms, limit, sizeof(limit)),
					     strbuf_str(&w->progress));
		if (str_empty(w->waiting.cause) && elapsed_ms(w) < CTL_NORMAL_WAIT_MS)
			ctl_progress_step(w->c, strbuf_str(&w->progress));
		else
			ctl_progress_set(w->c, strbuf_str(&w->progress));
		(void)ctl_run_for(w->c, pause_ms, &(bool){false});
	}
}

static int
wait_init(struct join_wait *w, struct daosctl *c)
{
	(void)loop_run_once(c->loop, false); /* updates the clock */
	*w = (struct join_wait){.c = c, .start_ms = loop_now_ms(c->loop)};
	ctl_progress_begin(c);
	return ctl_arena_new(&w->memory);
}

static void
wait_fini(struct join_wait *w)
{
	ctl_progress_end(w->c);
	group_reset(&w->waiting);
	group_reset(&w->failed);
	strbuf_fini(&w->progress);
	rank_set_fini(&w->ranks);
	vec_fini(&w->hosts);
	ctl_arena_free(w->memory);
}

static int
add_formatted_hosts(struct join_wait *w, const struct daosctl_host_storage *group)
{
	struct host h     = {.n_engines = group->storage.n_scm_mounts, .reachable = true};
	char      **hosts = NULL;
	size_t      n     = 0;
	int         r = hostlist_with_port(&group->hosts, 1, DAOS_DEFAULT_PORT, &hosts, &n, NULL);

	for (size_t i = 0; r == 0 && i < n; i++) {
		h.address = ctl_arena_text(w->memory, hosts[i]);
		w->min_members += h.n_engines;
		r = vec_push(&w->hosts, h);
	}
	hostlist_free_hosts(hosts, n);
	return r != 0 ? r : ctl_arena_error(w->memory);
}

static bool
needs_fallback(const struct join_wait *w)
{
	for (size_t i = 0; i < w->hosts.n; i++)
		if (w->hosts.v[i].phase == HOST_NO_HEALTH)
			return true;
	return false;
}

/* Engines that have outlived their replicas' storage are ready, but have not joined the new system. */
static int
check_former_system(struct daosctl *c, struct daosctl_error *e)
{
	struct daosctl_health_report report;
	struct daosctl_error         ignored;
	struct rpc_system_id         id;
	int                          r;

	if (ctl_check_one_system(c, &id, &ignored) != -EXDEV)
		return 0;
	r = daosctl_system_health(c, NULL, &report, e);
	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < report.n_problems; i++) {
		const struct daosctl_health_problem *p = &report.problems[i];

		if (strstr(daosctl_health_advice(&report, i), advice_name(ADVICE_RESTORE)) != NULL)
			r = ctl_error_set(
			    e, -EREMOTEIO,
			    "engines cannot join on %.300s: %s; " MARK_FIX
			    "create no pool, and follow the advice of: " CMD("dmg system health"),
			    p->hosts, p->summary);
	}
	daosctl_health_report_fini(&report);
	return r;
}

int
daosctl_storage_format_wait(struct daosctl *c, const struct daosctl_storage_format_req *req,
			    const struct daosctl_storage_resp *resp, struct daosctl_error *e)
{
	struct join_wait w;
	int              r = wait_init(&w, c);

	w.has_engine    = c->format_has_engine;
	w.skips_stopped = req->replace && !req->reformat && !w.has_engine;
	for (size_t i = 0; r == 0 && i < resp->n_hosts; i++)
		r = add_formatted_hosts(&w, &resp->hosts[i]);
	r = r != 0 ? ctl_error_set(e, r, "unable to wait: %s", strerror(-r))
		   : poll_until_done(&w, poll_hosts, e);
	if (r == 0 && needs_fallback(&w)) {
		/* Counting members is right only for a new system, not for hosts added to one. */
		bool adds = req->check_hosts || c->format_adds_hosts;

		w.phase = HOST_NO_HEALTH;
		r       = poll_until_done(&w, adds ? poll_hosts : poll_members, e);
	}
	wait_fini(&w);
	return r == 0 && !req->reformat ? check_former_system(c, e) : r;
}

static int
add_started_rank(struct join_wait *w, const struct daosctl_rank_result *result)
{
	int r = rank_set_add(&w->ranks, result->rank);

	if (r != 0 || str_empty(result->addr))
		return r;
	for (size_t i = 0; i < w->hosts.n; i++)
		if (str_eq(w->hosts.v[i].address, result->addr))
			return 0;
	return vec_push(&w->hosts, (struct host){.address = result->addr});
}

int
daosctl_system_start_wait(struct daosctl *c, const struct daosctl_system_start_req *req,
			  const struct daosctl_rank_results *resp, struct daosctl_error *e)
{
	struct join_wait w;
	int              r = wait_init(&w, c);

	w.filter = req->filter;
	for (size_t i = 0; r == 0 && i < resp->n; i++)
		r = add_started_rank(&w, &resp->v[i]);
	r = r != 0 ? ctl_error_set(e, r, "unable to wait: %s", strerror(-r))
		   : poll_until_done(&w, poll_hosts, e);
	if (r == 0)
		r = poll_until_done(&w, poll_members, e);
	wait_fini(&w);
	return r;
}
