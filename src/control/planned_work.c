/* Views of the system, requests to MaintenanceSvc, and waiting for pools. */
#include "control/planned_work.h"

#include <daos_control/health.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#define POLL_MIN_MS 200
#define POLL_MAX_MS 5000
#define STALLED_MS  120000 /* longer than an engine's RPC timeout and an election after it */
#define RELEASE_MS  150000

int
ctl_work_errno(struct ctl_work *w, int r)
{
	return r < 0 ? ctl_error_set(w->e, r, "%s", strerror(-r)) : r;
}

void
ctl_work_say(struct ctl_work *w, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	va_list                              ap;

	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	if (w->on_step != NULL)
		w->on_step(strbuf_str(&text), w->arg);
}

void
ctl_work_warn_of_stale_reads(struct ctl_work *w)
{
	_cleanup_(rank_set_fini) struct rank_set holders = RANK_SET_INIT;

	for (size_t i = 0; i < w->facts->n_pools && rank_set_empty(&holders); i++) {
		const Health__PoolStatus *status = w->facts->pools[i]->status;

		if (status != NULL && !status->single_copy)
			(void)health_ranks_among(status->enabled_ranks, &w->ranks, &holders);
	}
	if (!rank_set_empty(&holders))
		ctl_work_say(w, "Note: for a moment after a rank is back, reads can miss its last "
				"writes, unless its engine ran with DAOS_DTX_BATCHED_ULT_MAX=0");
}

const char *
ctl_work_ranks_text(struct ctl_work *w, const struct rank_set *ranks)
{
	return ctl_arena_take(w->memory, rank_set_wire_text(ranks));
}

static uint64_t
pause_for(struct ctl_work *w, uint64_t ms)
{
	(void)ctl_run_for(w->c, ms, &(bool){false});
	return MIN(ms * 3 / 2, (uint64_t)POLL_MAX_MS);
}

/* ---- views ---- */

int
ctl_work_look(struct ctl_work *w, bool refresh)
{
	struct ctl_collection x = {.context = w->c, .refresh = refresh};
	int                   r;

	w->facts_memory = ctl_arena_free(w->facts_memory);
	r               = ctl_arena_new(&w->facts_memory);
	x.memory        = w->facts_memory;
	if (r == 0)
		r = ctl_collect_facts(&x, &w->facts);
	if (r != 0)
		return ctl_work_errno(w, r);
	w->chosen = ctl_arena_alloc(x.memory, w->facts->n_hosts + 1, sizeof(*w->chosen));
	if (w->chosen == NULL)
		return ctl_work_errno(w, -ENOMEM);
	for (size_t i = 0; i < w->facts->n_hosts; i++)
		vec_foreach (&w->addresses, address)
			w->chosen[i] |= str_eq(*address, w->facts->hosts[i]->address);
	for (size_t i = 0; i < w->facts->n_ranks; i++)
		if (w->facts->ranks[i]->host >= w->facts->n_hosts)
			return ctl_work_errno(w, -EBADMSG);
	return 0;
}

/* A replica that does not know reservations would let the pools exclude ranks. */
static int
check_service(struct ctl_work *w)
{
	const Health__SystemFacts *facts = w->facts;

	if (facts->no_answer || !facts->has_database)
		return ctl_error_set(w->e, -EHOSTUNREACH,
				     "the system database cannot be read; see dmg system health");
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__Host *host = facts->hosts[i];

		if (host->role != HEALTH__HOST__ROLE__MEMBER &&
		    (host->contact == HEALTH__HOST__CONTACT__UNSUPPORTED ||
		     (host->contact == HEALTH__HOST__CONTACT__ANSWERED && host->facts != NULL &&
		      !host->facts->knows_reservations)))
			return ctl_error_set(
			    w->e, -EOPNOTSUPP,
			    "replica %s does not support this command: upgrade all "
			    "replicas",
			    host->address);
	}
	return 0;
}

static int
choose_hosts(struct ctl_work *w, const char *hosts)
{
	const Health__SystemFacts *facts = w->facts;
	int r = ctl_select_hosts(w->c, w->facts_memory, hosts, facts, &w->chosen, w->e);

	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++)
		if (w->chosen[facts->ranks[i]->host])
			r = rank_set_add(&w->ranks, facts->ranks[i]->rank);
	for (size_t i = 0; r == 0 && i < facts->n_hosts; i++)
		if (w->chosen[i])
			r = vec_push(&w->addresses, ctl_readonly(ctl_arena_text(
							w->memory, facts->hosts[i]->address)));
	if (r == 0 && w->addresses.n == 0)
		return ctl_error_set(w->e, -ENOENT, "%s is not part of this system", hosts);
	return ctl_work_errno(w, r ?: ctl_arena_error(w->memory));
}

int
ctl_work_begin(struct ctl_work *w, const char *hosts, bool refresh)
{
	int r = ctl_work_errno(w, ctl_arena_new(&w->memory));

	if (r == 0)
		r = daosctl_load_hosts(w->c, w->e);
	if (r == 0)
		r = ctl_work_look(w, refresh);
	if (r == 0)
		r = check_service(w);
	return r == 0 && hosts != NULL ? choose_hosts(w, hosts) : r;
}

void
ctl_work_fini(struct ctl_work *w)
{
	vec_fini(&w->addresses);
	rank_set_fini(&w->ranks);
	ctl_arena_free(w->facts_memory);
	ctl_arena_free(w->memory);
}

/* ---- requests ---- */

int
ctl_maintenance_call(struct daosctl *c, const char *method, const ProtobufCMessage *req,
		     ctl_take_fn take, void *arg, struct daosctl_error *e)
{
	struct rpc_status    status = RPC_STATUS_INIT;
	struct ctl_sync_opts opts   = {.service    = &admin__maintenance_svc__descriptor,
				       .method     = method,
				       .req        = req,
				       .take       = take,
				       .arg        = arg,
				       .ret_status = &status};
	int                  r      = ctl_ms_sync(c, &opts, e);

	if (status.code == RPC_UNIMPLEMENTED)
		r = ctl_error_set(e, -EOPNOTSUPP,
				  "the server does not support this command: upgrade all replicas");
	rpc_status_fini(&status);
	return r;
}

static void
describe_login(char *buf, size_t size)
{
	char          host[HOST_NAME_MAX + 1] = "", space[4096];
	struct passwd entry, *found = NULL;
	const char   *user = secure_getenv("SUDO_USER");

	(void)gethostname(host, sizeof(host) - 1);
	if (str_empty(user) && getpwuid_r(geteuid(), &entry, space, sizeof(space), &found) == 0 &&
	    found != NULL)
		user = found->pw_name;
	if (str_empty(user))
		(void)snprintf(buf, size, "%u@%s", (unsigned)geteuid(), host);
	else
		(void)snprintf(buf, size, "%.32s@%s", user, host);
}

static int
take_outdated(const ProtobufCMessage *resp, void *arg)
{
	*(bool *)arg = ((const Admin__ReserveResp *)resp)->outdated;
	return 0;
}

int
ctl_work_reserve(struct ctl_work *w, Admin__ReserveReq req)
{
	char login[128];
	bool outdated = false;
	int  r;

	describe_login(login, sizeof(login));
	req.login     = login;
	req.seen.data = (uint8_t *)w->facts->reservations_digest;
	req.seen.len  = strlen(w->facts->reservations_digest);
	r = ctl_maintenance_call(w->c, "Reserve", &req.base, take_outdated, &outdated, w->e);
	if (r == 0 && outdated)
		return ctl_error_set(w->e, -ESTALE, "other reservations keep changing; try again");
	return r;
}

int
ctl_work_stop(struct ctl_work *w, char **names, size_t n, bool restart)
{
	Admin__StopReservedReq req = ADMIN__STOP_RESERVED_REQ__INIT;

	req.names   = names;
	req.n_names = n;
	req.restart = restart;
	return ctl_maintenance_call(w->c, "StopReserved", &req.base, NULL, NULL, w->e);
}

int
ctl_work_release(struct ctl_work *w, char **names, size_t n)
{
	Admin__ReleaseReq req = ADMIN__RELEASE_REQ__INIT;

	req.names   = names;
	req.n_names = n;
	return ctl_maintenance_call(w->c, "Release", &req.base, NULL, NULL, w->e);
}

struct name_search {
	char **names;
	size_t n;
	bool   found;
};

/* A reservation in another state is a new one. */
static int
take_presence(const ProtobufCMessage *msg, void *arg)
{
	const Admin__ReservationsResp *resp = (const Admin__ReservationsResp *)msg;
	struct name_search            *x    = arg;

	x->found = false;
	for (size_t i = 0; i < resp->n_reservations; i++)
		for (size_t k = 0; k < x->n; k++)
			x->found |=
			    str_eq(resp->reservations[i]->name, x->names[k]) &&
			    (resp->reservations[i]->phase == ADMIN__RESERVATION__PHASE__ENDING ||
			     resp->reservations[i]->kind == ADMIN__RESERVATION__KIND__RESTART);
	return 0;
}

int
ctl_work_await_release(struct ctl_work *w, char **names, size_t n)
{
	Admin__ListReservationsReq req    = ADMIN__LIST_RESERVATIONS_REQ__INIT;
	struct name_search         search = {.names = names, .n = n};
	uint64_t                   end_ms = loop_now_ms(w->c->loop) + RELEASE_MS;

	for (;;) {
		int r = ctl_maintenance_call(w->c, "ListReservations", &req.base, take_presence,
					     &search, w->e);

		if (r != 0 || !search.found)
			return r;
		if (loop_now_ms(w->c->loop) >= end_ms)
			return ctl_error_set(
			    w->e, -ETIMEDOUT,
			    "the reservation has not ended yet; see dmg system health");
		(void)pause_for(w, POLL_MIN_MS);
	}
}

int
ctl_work_start(struct ctl_work *w, const struct rank_set *ranks)
{
	struct daosctl_system_start_req req = {.filter.ranks = ctl_work_ranks_text(w, ranks),
					       .ignore_admin_excluded = true};
	struct daosctl_rank_results     results;
	int                             r;

	if (str_empty(req.filter.ranks))
		return ctl_work_errno(w, ctl_arena_error(w->memory));
	r = daosctl_system_start(w->c, &req, &results, w->e);
	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < results.n; i++)
		if (results.v[i].errored)
			r = ctl_error_set(w->e, -EREMOTEIO, "rank %u did not start: %s",
					  results.v[i].rank, results.v[i].msg);
	if (r == 0)
		r = daosctl_system_start_wait(w->c, &req, &results, w->e);
	daosctl_rank_results_fini(&results);
	return r;
}

/* ---- pools ---- */

int
ctl_work_change_pool(struct ctl_work *w, enum daosctl_pool_ranks_op op, const Health__Pool *pool,
		     const struct daosctl_pool_ranks_req *req)
{
	const char                 *name = str_empty(pool->label) ? pool->uuid : pool->label;
	struct daosctl_pool_results results;
	int                         r;

	ctl_work_say(w,
		     op == DAOSCTL_POOL_DRAIN ? "Draining ranks %s of pool %s"
					      : "Reintegrating ranks %s into pool %s",
		     req->ranks, name);
	r = daosctl_pool_ranks(w->c, op, req, &results, w->e);
	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < results.n; i++)
		if (results.v[i].errored)
			r = ctl_error_set(w->e, -EREMOTEIO, "pool %s, rank %u: %s", name,
					  results.v[i].rank, results.v[i].msg);
	daosctl_pool_results_fini(&results);
	return r;
}

int
ctl_work_await(struct ctl_work *w, const struct rank_set *ranks, enum health_goal goal)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	uint64_t limit_ms = w->c->timeout_ms != 0 ? w->c->timeout_ms : STALLED_MS;
	uint64_t moved_ms = loop_now_ms(w->c->loop);
	int      r;

	ctl_progress_begin(w->c);
	for (uint64_t pause_ms = POLL_MIN_MS;; pause_ms = pause_for(w, pause_ms)) {
		strbuf_reset(&why);
		r = ctl_work_look(w, true);
		if (r == 0)
			r = ctl_work_errno(w, health_progress(w->facts, ranks, goal, &why));
		if (r <= HEALTH_REACHED)
			break;
		if (r == HEALTH_UNDER_WAY)
			moved_ms = loop_now_ms(w->c->loop);
		if (r == HEALTH_BLOCKED || loop_now_ms(w->c->loop) - moved_ms >= limit_ms) {
			r = ctl_error_set(w->e, -ETIMEDOUT, "%s; see dmg system health",
					  strbuf_str(&why));
			break;
		}
		ctl_progress_set(w->c, strbuf_str(&why));
	}
	ctl_progress_end(w->c);
	return r;
}
