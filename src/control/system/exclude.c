/*
 * Exclusion of ranks by the administrator, and the check before it.
 */
#include "control/system/exclude.h"

#include <daos_control/system.h>

#include "control/control_private.h"
#include "control/dry_run.h"
#include "control/health/health_collect.h"
#include "control/server_version.h"
#include "control/system/named_hosts.h"
#include "maintenance/exclusion.h"
#include "mgmt/system.pb-c.h"

static int
take_exclude(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__SystemExcludeResp *m = (const Mgmt__SystemExcludeResp *)message;

	return ctl_take_rank_results(m->results, m->n_results, "", "", arg);
}

int
daosctl_system_exclude(struct daosctl *c, const struct daosctl_system_exclude_req *req,
		       struct daosctl_rank_results *ret, struct daosctl_error *e)
{
	_cleanup_(ctl_wire_filter_fini) struct ctl_wire_filter filter = {0};
	Mgmt__SystemExcludeReq                                 m = MGMT__SYSTEM_EXCLUDE_REQ__INIT;
	struct daosctl_rank_results                            resp;
	int                                                    r;

	r = ctl_wire_filter_make(&req->filter, &filter, e);
	if (r != 0)
		return r;
	if (str_empty(filter.ranks) && str_empty(filter.hosts))
		return ctl_error_set(e, -EINVAL, "no ranks or hosts specified");
	m.ranks = filter.ranks;
	m.hosts = filter.hosts;
	m.clear = req->clear;
	r       = ctl_ms_sync_named(
		  c,
		  &(struct ctl_sync_opts){
		      .method = "SystemExclude", .req = &m.base, .take = take_exclude, .arg = &resp},
		  &m.hosts, e);
	if (r == 0)
		*ret = resp;
	return r;
}

#define SELECT_MS 2000
#define UNCHECKED "it could not be checked whether the exclusion harms pools\n"

int
ctl_select_ranks(struct daosctl *c, struct daosctl_rank_filter filter, struct rank_set *ranks,
		 struct daosctl_error *e)
{
	const struct daosctl_system_query_req req = {.filter = filter};
	struct daosctl_system_query_resp      resp;
	int                                   r = daosctl_system_query_states(c, &req, &resp, e);

	if (r != 0)
		return r;
	if (!str_empty(resp.absent_hosts))
		r = ctl_error_set(e, -ENOENT, "invalid host(s): %s", resp.absent_hosts);
	else if (!str_empty(resp.absent_ranks))
		r = ctl_error_set(e, -ENOENT, "invalid rank(s): %s", resp.absent_ranks);
	for (size_t i = 0; r == 0 && i < resp.n_members; i++)
		if (rank_set_add(ranks, resp.members[i].rank) != 0)
			r = ctl_error_set(e, -ENOMEM, "out of memory");
	daosctl_system_query_resp_fini(&resp);
	return r;
}

static int
judge_pools(struct daosctl *c, const struct rank_set *ranks, struct strbuf *out)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	struct ctl_collection x     = {.context = c, .refresh = true, .ranks = ranks};
	Health__SystemFacts  *facts = NULL;
	int                   r     = ctl_arena_new(&memory);

	x.memory = memory;
	r        = r ?: ctl_collect_facts(&x, &facts);
	if (r != 0)
		return r;
	return facts->has_database ? health_exclusion_harms(facts, ranks, out) : -ENODATA;
}

static void
add_harms(struct daosctl *c, const struct rank_set *ranks, uint64_t limit_ms, struct strbuf *out)
{
	uint64_t timeout_ms = c->timeout_ms;

	daosctl_set_timeout(c, limit_ms);
	if (!rank_set_empty(ranks) && judge_pools(c, ranks, out) != 0)
		strbuf_add(out, UNCHECKED);
	daosctl_set_timeout(c, timeout_ms);
}

/* The exclusion itself reports a filter that the server refuses. */
void
ctl_exclusion_warning(struct daosctl *c, struct daosctl_rank_filter filter, uint64_t limit_ms,
		      struct strbuf *out)
{
	_cleanup_(rank_set_fini) struct rank_set ranks      = RANK_SET_INIT;
	uint64_t                                 timeout_ms = c->timeout_ms;
	struct daosctl_error                     e          = {0};
	int                                      r;

	daosctl_set_timeout(c, SELECT_MS);
	r = ctl_select_ranks(c, filter, &ranks, &e);
	daosctl_set_timeout(c, timeout_ms);
	if (r == 0)
		add_harms(c, &ranks, limit_ms, out);
	else if (r == -ENOMEM || e.fault_code == FAULT_CLIENT_RPC_TIMEOUT ||
		 e.fault_code == FAULT_CLIENT_CONNECTION_CLOSED)
		strbuf_add(out, UNCHECKED);
}

int
ctl_exclusion_preview(struct daosctl *c, struct daosctl_rank_filter filter, uint64_t limit_ms,
		      struct rank_set *ranks, struct strbuf *out, struct daosctl_error *e)
{
	const struct daosctl_system_exclude_req req     = {.filter = filter};
	struct daosctl_rank_results             results = {0};
	int                                     r;

	ctl_dry_run_begin(c);
	r = ctl_dry_run_end(c, daosctl_system_exclude(c, &req, &results, e));
	daosctl_rank_results_fini(&results);
	r = r ?: ctl_select_ranks(c, filter, ranks, e);
	if (r == 0 && ctl_daos26_refuse_change(c, e) < 0)
		return -EREMOTEIO;
	if (r == 0)
		add_harms(c, ranks, limit_ms, out);
	return r;
}
