/*
 * Questions to the management service: LeaderQuery, SystemQuery, GetAttachInfo.
 */
#include <stdlib.h>
#include <string.h>

#include "admin/states_only.h"
#include "common/client_env.h"
#include "common/log.h"
#include "common/str.h"
#include "common/timestamp.h"
#include "mgmt/svc.pb-c.h"
#include "mgmt/system.pb-c.h"
#include "harness/embedded.h"
#include "server/mgmt/mgmt_private.h"
#include "server/mgmt/reply_cache.h"
#include "server/request/resolve.h"
#include "system/reservation.h"

/* ---- LeaderQuery ---- */

void
srv_leader_query(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_mgmt      *s    = arg;
	Mgmt__LeaderQueryResp resp = MGMT__LEADER_QUERY_RESP__INIT;
	struct rep_info       group;
	char                 *voters[ARRAY_SIZE(group.servers)];

	if (!srv_db_is_replica(s->database)) {
		struct rpc_status st = RPC_STATUS_INIT;

		rpc_status_not_replica(&st, (const char *const *)s->host->net.replicas.v,
				       s->host->net.replicas.n);
		rpc_call_fail(call, &st);
		rpc_status_fini(&st);
		return;
	}
	if (srv_db_describe(s->database).db_fenced)
		resp.current_leader = TEXT(srv_db_describe(s->database).leader_hint);
	else if (srv_db_get(s->database) != NULL && !srv_db_has_failed(s->database))
		resp.current_leader = TEXT(sys_db_leader(srv_db_get(s->database)));
	resp.n_replicas = s->host->net.replicas.n;
	resp.replicas   = s->host->net.replicas.v;
	if (srv_db_group_overrides_config(s->database, &group)) {
		resp.replicas   = voters;
		resp.n_replicas = 0;
		for (size_t i = 0; i < group.n_servers; i++)
			if (group.servers[i].voter)
				voters[resp.n_replicas++] = group.servers[i].address;
	}
	rpc_call_reply(call, &resp.base);
}

static struct srv_reply_version
reply_version(const struct srv_mgmt *s)
{
	return srv_reply_version(srv_db_get(s->database), s->host->net.replicas.v,
				 s->host->net.replicas.n);
}

/* ---- SystemQuery ---- */

struct query_row {
	Mgmt__SystemMember pb;
	char               last_update[TIMESTAMP_SIZE];
};

static void
fill_row(const struct sys_member *m, bool states_only, struct query_row *row)
{
	mgmt__system_member__init(&row->pb);
	row->pb.rank  = m->rank;
	row->pb.state = TEXT(sys_member_state_name(m->state));
	if (states_only)
		return;
	timestamp_utc(m->last_update_ns, row->last_update);
	row->pb.addr                    = TEXT(m->addr);
	row->pb.uuid                    = TEXT(m->uuid.s);
	row->pb.incarnation             = m->incarnation;
	row->pb.fabric_uri              = m->uri;
	row->pb.fabric_contexts         = m->nctxs;
	row->pb.info                    = m->info == NULL ? TEXT("") : m->info;
	row->pb.fault_domain            = m->fault_domain;
	row->pb.last_update             = row->last_update;
	row->pb.n_secondary_fabric_uris = m->n_secondary_uris;
	row->pb.secondary_fabric_uris   = m->secondary_uris;
}

/* With a version, the answer is cached. */
static int
reply_members(struct srv_mgmt *s, struct rpc_call *call, const struct srv_selection *sel,
	      uint32_t mask, enum srv_reply_kind kind, const struct srv_reply_version *version)
{
	Mgmt__SystemQueryResp                 resp     = MGMT__SYSTEM_QUERY_RESP__INIT;
	_cleanup_(freep) struct query_row    *rows     = calloc(sel->n + 1, sizeof(*rows));
	_cleanup_(freep) Mgmt__SystemMember **list     = calloc(sel->n + 1, sizeof(*list));
	char                                 *provider = s->cfg->fabric.provider;

	if (rows == NULL || list == NULL)
		return -ENOMEM;
	resp.absentranks          = sel->absent_ranks;
	resp.absenthosts          = sel->absent_hosts;
	resp.sys_self_heal_policy = TEXT(srv_self_heal_policy(s->database));
	if (sel->n > 0) {
		for (size_t i = 0; i < sel->n; i++) {
			if (mask != 0 && mask != SYS_MEMBERS_ALL && (sel->v[i]->state & mask) == 0)
				continue;
			fill_row(sel->v[i], kind == SRV_REPLY_STATES, &rows[i]);
			list[resp.n_members++] = &rows[i].pb;
		}
		resp.members      = list;
		resp.data_version = sys_db_data_version(srv_db_get(s->database));
		if (!str_empty(provider)) {
			resp.n_providers = 1;
			resp.providers   = &provider;
		}
	}
	if (version != NULL)
		return srv_reply_and_cache(s->replies, kind, version, call, &resp.base);
	rpc_call_reply(call, &resp.base);
	return 0;
}

void
srv_system_query(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemQueryReq *req = (const Mgmt__SystemQueryReq *)msg;
	struct srv_mgmt            *s   = arg;
	struct srv_selection        sel = {0};
	struct fault                f   = FAULT_INIT;
	struct srv_reply_version    version = reply_version(s);
	bool                        unfiltered = str_empty(req->ranks) && str_empty(req->hosts) &&
			  (req->state_mask == 0 || req->state_mask == SYS_MEMBERS_ALL);
	enum srv_reply_kind kind = states_only_is_set(req) ? SRV_REPLY_STATES : SRV_REPLY_MEMBERS;
	int                         r;

	if (unfiltered && srv_reply_from_cache(s->replies, kind, &version, call))
		return;
	r = srv_select(srv_db_get(s->database), s->names, req->ranks, req->hosts, &sel, &f);
	if (r == 0 && sel.n == 0 && str_empty(req->ranks) && str_empty(req->hosts))
		r = fault_plain(&f, -EAGAIN, "%s", SRV_TEXT_RAFT_UNAVAILABLE);
	if (r == 0)
		r = reply_members(s, call, &sel, req->state_mask, kind, unfiltered ? &version : NULL);
	if (r < 0)
		srv_call_fail(call, r, &f);
	srv_selection_fini(&sel);
}

/* ---- GetAttachInfo ---- */

#define DEFAULT_VARIABLES_MAX 3

/* hint->env_vars has room for the site's variables and for the defaults. */
static void
fill_variables(const struct cfg_server *cfg, Mgmt__ClientNetHint *hint)
{
	for (size_t i = 0; i < cfg->client_env_vars.n; i++)
		hint->env_vars[hint->n_env_vars++] = cfg->client_env_vars.v[i];
	if (!client_env_applies(cfg->fabric.provider))
		return;
	if (cfg_env_get(&cfg->client_env_vars, CLIENT_ENV_MAX_SAVED) == NULL)
		hint->env_vars[hint->n_env_vars++] = TEXT(CLIENT_ENV_MAX_SAVED_DEFAULT);
	if (cfg_env_get(&cfg->client_env_vars, CLIENT_ENV_GUARD) == NULL)
		hint->env_vars[hint->n_env_vars++] = TEXT(CLIENT_ENV_GUARD_DEFAULT);
	if (cfg_env_get(&cfg->client_env_vars, CLIENT_ENV_CONNECT) == NULL)
		hint->env_vars[hint->n_env_vars++] =
		    TEXT(client_env_connect_default(cfg->mgmt_svc_replicas.n));
}

/* What clients need to use the same network as the engines. */
static void
fill_hint(const struct srv_mgmt *s, Mgmt__ClientNetHint *hint)
{
	const struct cfg_server *cfg = s->cfg;
	const struct cfg_engine *e   = &cfg->engines[0];
	const struct hw_netif   *nif = NULL;
	const char              *srx = cfg_env_get(&e->env_vars, "FI_OFI_RXM_USE_SRX");

	if (!str_empty(e->fabric.fabric_iface))
		nif = hw_netifs_find(&s->host->ifs, e->fabric.fabric_iface);
	hint->provider      = cfg->fabric.provider;
	hint->crt_timeout   = cfg->fabric.crt_timeout; /* engines may have others */
	hint->net_dev_class = nif == NULL ? 0 : nif->type;
	if (srx != NULL)
		hint->srv_srx_set = str_eq(srx, "1") ? 1 : 0;
	else
		hint->srv_srx_set = e->fabric.disable_srx ? 0 : 1;
	fill_variables(cfg, hint);
}

static bool
at_replica(const struct srv_mgmt *s, const char *addr)
{
	return str_is_among(addr, s->host->net.replicas.v, s->host->net.replicas.n);
}

static bool
in_group(const struct sys_member *m)
{
	return (m->state & SYS_MEMBERS_EXCLUDED) == 0 && m->state != SYS_MEMBER_UNKNOWN &&
	       m->rank != DAOS_RANK_NIL && !str_empty(m->uri);
}

/*
 * libdaos begins with a request to a random rank, and waits 10 s or more for each stopped one. It asks
 * the engines for addresses that it lacks. Agents cache the list, so a rank leaves it before its stop.
 */
static bool
is_for_clients(const struct srv_mgmt *s, const struct sys_member *m)
{
	enum sys_rank_state        state  = sys_db_rank_state(srv_db_get(s->database), m->rank);
	const struct har_instance *engine = har_harness_get(s->harness, 0);

	if ((m->state & SYS_MEMBERS_AVAILABLE) == 0)
		return in_group(m) && state == SYS_RANK_DOWN;
	return in_group(m) &&
	       (state != SYS_RANK_RESERVED || (engine != NULL && har_embedded_owns_storage(engine)));
}

struct attach {
	Mgmt__GetAttachInfoResp__RankUri  *uris;
	Mgmt__GetAttachInfoResp__RankUri **list;
	uint32_t                          *ms_ranks;
	bool                               has_rank, has_ms_rank; /* that is for clients */
};

/* libdaos refuses an answer without a rank, or without one of a replica. */
static void
fill_ranks(const struct srv_mgmt *s, bool all, const struct sys_members *ms, struct attach *a,
	   Mgmt__GetAttachInfoResp *resp)
{
	for (size_t i = 0; i < ms->n; i++) {
		const struct sys_member *m         = ms->v[i];
		bool                     is_ms     = at_replica(s, m->addr);
		bool                     is_needed = is_ms ? !a->has_ms_rank : !a->has_rank;

		if (is_needed ? !in_group(m) : !is_for_clients(s, m))
			continue;
		if (is_ms)
			a->ms_ranks[resp->n_ms_ranks++] = m->rank;
		if (!is_ms && !all)
			continue;
		mgmt__get_attach_info_resp__rank_uri__init(&a->uris[i]);
		a->uris[i].rank              = m->rank;
		a->uris[i].uri               = m->uri;
		a->uris[i].num_ctxs          = m->nctxs;
		a->list[resp->n_rank_uris++] = &a->uris[i];
	}
	resp->rank_uris = a->list;
	resp->ms_ranks  = a->ms_ranks;
}

#define TAG_SIZE 48

/* An engine of another release joins anew, which also outdates the cached answer. */
static void
fill_build(const struct srv_mgmt *s, Mgmt__BuildInfo *build, char tag[TAG_SIZE])
{
	const char        *text    = srv_daos_version(s->database);
	struct sec_version version = {0};

	(void)sec_version_parse(text, &version); /* it is always valid */
	(void)snprintf(tag, TAG_SIZE, "v%s", text);
	build->major = version.major;
	build->minor = version.minor;
	build->patch = version.patch;
	build->tag   = tag;
}

static void
build_attach_info(struct srv_mgmt *s, struct rpc_call *call, enum srv_reply_kind kind,
		  const struct srv_reply_version *version)
{
	Mgmt__GetAttachInfoResp       resp  = MGMT__GET_ATTACH_INFO_RESP__INIT;
	Mgmt__ClientNetHint           hint  = MGMT__CLIENT_NET_HINT__INIT;
	Mgmt__BuildInfo               build = MGMT__BUILD_INFO__INIT;
	struct sys_members            ms    = sys_db_members(srv_db_get(s->database));
	struct attach                 a     = {
				.uris     = calloc(ms.n + 1, sizeof(*a.uris)),
				.list     = calloc(ms.n + 1, sizeof(*a.list)),
				.ms_ranks = calloc(ms.n + 1, sizeof(*a.ms_ranks)),
        };
	struct fault f       = FAULT_INIT;
	char         tag[TAG_SIZE];
	bool         members = false;
	int          r       = 0;

	for (size_t i = 0; i < ms.n; i++) {
		members    = members || in_group(ms.v[i]);
		a.has_rank = a.has_rank || is_for_clients(s, ms.v[i]);
		a.has_ms_rank =
		    a.has_ms_rank || (at_replica(s, ms.v[i]->addr) && is_for_clients(s, ms.v[i]));
	}
	hint.env_vars = calloc(s->cfg->client_env_vars.n + DEFAULT_VARIABLES_MAX, sizeof(char *));
	if (a.uris == NULL || a.list == NULL || a.ms_ranks == NULL || hint.env_vars == NULL)
		r = -ENOMEM;
	else if (s->cfg->n_engines == 0)
		r = fault_plain(
		    &f, -ENOENT,
		    "no engine is configured on this server, so it has no network hint");
	else if (!members)
		r = fault_plain(&f, -EAGAIN, "%s", SRV_TEXT_EMPTY_GROUP);
	if (r == 0) {
		fill_ranks(s, kind == SRV_REPLY_ATTACH_ALL, &ms, &a, &resp);
		fill_hint(s, &hint);
		fill_build(s, &build, tag);
		resp.client_net_hint = &hint;
		resp.build_info      = &build;
		resp.data_version    = sys_db_data_version(srv_db_get(s->database));
		resp.sys             = s->cfg->name;
		r = srv_reply_and_cache(s->replies, kind, version, call, &resp.base);
	}
	if (r < 0)
		srv_call_fail(call, r, &f);
	free(a.uris);
	free(a.list);
	free(a.ms_ranks);
	free(hint.env_vars);
}

void
srv_get_attach_info(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__GetAttachInfoReq *req     = (const Mgmt__GetAttachInfoReq *)msg;
	struct srv_mgmt              *s       = arg;
	struct srv_reply_version      version = reply_version(s);
	enum srv_reply_kind kind = req->all_ranks ? SRV_REPLY_ATTACH_ALL : SRV_REPLY_ATTACH_MS;

	if (!srv_reply_from_cache(s->replies, kind, &version, call))
		build_attach_info(s, call, kind, &version);
}
