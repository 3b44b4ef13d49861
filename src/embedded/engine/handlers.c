/*
 * The management module as far as this engine has it (wire-drpc.md §5). A method that is not in the
 * table answers UNKNOWN_METHOD. Each handler unpacks, acts on the engine's own structures, and
 * answers.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/der.h"
#include "common/escape.h"
#include "common/str.h"
#include "common/version.h"
#include "ctl/server.pb-c.h"
#include "drpc/last_start.h"
#include "engine/elog.h"
#include "engine/engine_private.h"
#include "engine/pools.h"
#include "engine/rank_auth.h"
#include "engine/rollback.h"
#include "mgmt/svc.pb-c.h"

#define STORAGE_DIR_MODE 0770

static void
reply_status(struct drpc_call *call, int32_t status)
{
	Mgmt__DaosResp resp = MGMT__DAOS_RESP__INIT;

	resp.status = status;
	drpc_call_reply(call, &resp.base);
}

/* ---- rank and set-up ---- */

static int
check_rollback(struct engine *e, const Mgmt__SetRankReq *req)
{
	struct fault f = FAULT_INIT;
	int          r = eng_rollback_check(e, last_start_extract(&req->base), &f);

	if (r < 0) {
		eng_log(server, CRIT, "%s", f.description);
		eng_stop(e, EXIT_FAILURE);
	}
	return r;
}

static void
handle_set_rank(struct drpc_call *call, void *arg)
{
	struct engine    *e = arg;
	Mgmt__SetRankReq *req;
	struct rank_key   key   = {0};
	bool              first = e->group.rank == DAOS_RANK_NIL;
	int               r;

	req = (Mgmt__SetRankReq *)drpc_call_unpack(call, &mgmt__set_rank_req__descriptor);
	if (req == NULL)
		return;
	r = rank_key_extract(&req->base, &key);
	if (r == 0 || r == -ENOENT)
		r = eng_group_set_rank(&e->group, req->rank, req->map_version);
	if (r == 0)
		eng_health_group_changed(e);
	if (r < 0)
		eng_log(mgmt, ERROR, "SetRank %u with map version %u refused: own rank is %d",
			req->rank, req->map_version, (int32_t)e->group.rank);
	else
		eng_log(mgmt, INFO, "own rank is %u, group version at least %u", req->rank,
			req->map_version);
	if (r == 0 && first)
		r = check_rollback(e, req);
	if (r == 0 && first)
		eng_auth_set_key(e, &key);
	mgmt__set_rank_req__free_unpacked(req, NULL);
	reply_status(call, der_from_errno(r));
}

static int
make_directory(const char *storage, const char *name)
{
	_cleanup_(freep) char *path = str_format("%s/%s", storage, name);
	int                    r;

	if (path == NULL)
		return -ENOMEM;
	if (mkdir(path, STORAGE_DIR_MODE) == 0 || errno == EEXIST)
		return 0;
	r = -errno;
	eng_log(mgmt, ERROR, "%s: %s", path, strerror(errno));
	return r;
}

/* Announces on standard output, in the words that operators and tools look for. */
static void
print_started(const struct engine *e)
{
	_cleanup_(strbuf_fini) struct strbuf host = STRBUF_INIT;

	escape_add(&host, e->hostname);
	printf("DAOS I/O Engine (v%s) process %d started on rank %u with %u target, %u helper XS, "
	       "firstcore %u, "
	       "host %s.\n",
	       DAOS_VERSION, getpid(), e->group.rank, e->opts.targets, e->opts.helpers,
	       e->opts.first_core, strbuf_str(&host));
	(void)fflush(stdout); /* nobody reading it is no reason to fail */
}

static int
set_up(struct engine *e)
{
	int r;

	if (e->group.rank == DAOS_RANK_NIL) {
		eng_log(mgmt, ERROR, "SetUp refused: no rank has been set");
		return -DER_UNINIT;
	}
	if (e->state != ENG_STATE_ANNOUNCED) {
		eng_log(mgmt, ERROR, "SetUp refused in state %s", eng_state_name(e->state));
		return -DER_ALREADY;
	}
	r = make_directory(e->opts.storage, "NEWBORNS");
	if (r == 0)
		r = make_directory(e->opts.storage, "ZOMBIES");
	return der_from_errno(r);
}

static void
handle_set_up(struct drpc_call *call, void *arg)
{
	struct engine *e      = arg;
	int32_t        status = set_up(e);

	if (status == 0) {
		eng_set_state(e, ENG_STATE_SERVING);
		eng_metrics_serving(e);
		eng_pools_start(e);
	}
	reply_status(call, status);
	if (status == 0)
		print_started(e);
}

static void
handle_prep_shutdown(struct drpc_call *call, void *arg)
{
	struct engine         *e = arg;
	Mgmt__PrepShutdownReq *req =
	    (Mgmt__PrepShutdownReq *)drpc_call_unpack(call, &mgmt__prep_shutdown_req__descriptor);

	if (req == NULL)
		return;
	mgmt__prep_shutdown_req__free_unpacked(req, NULL); /* its rank is not used */
	if (e->state == ENG_STATE_SERVING)
		eng_set_state(e, ENG_STATE_PREPARED);
	reply_status(call, 0);
}

static void
handle_ping(struct drpc_call *call, void *arg)
{
	struct engine     *e = arg;
	Mgmt__PingRankReq *req =
	    (Mgmt__PingRankReq *)drpc_call_unpack(call, &mgmt__ping_rank_req__descriptor);

	if (req == NULL)
		return;
	eng_debug(mgmt, MGMT, "ping of rank %u in state %s", req->rank, eng_state_name(e->state));
	mgmt__ping_rank_req__free_unpacked(req, NULL);
	reply_status(call, 0);
}

/* ---- group ---- */

static void
handle_group_update(struct drpc_call *call, void *arg)
{
	Mgmt__GroupUpdateResp resp = MGMT__GROUP_UPDATE_RESP__INIT;
	Mgmt__GroupUpdateReq *req;

	req = (Mgmt__GroupUpdateReq *)drpc_call_unpack(call, &mgmt__group_update_req__descriptor);
	if (req == NULL)
		return;
	resp.status = eng_group_publish(arg, req);
	mgmt__group_update_req__free_unpacked(req, NULL);
	drpc_call_reply(call, &resp.base);
}

static void
handle_group_status(struct drpc_call *call, void *arg)
{
	struct engine           *e    = arg;
	Mgmt__GetGroupStatusResp resp = MGMT__GET_GROUP_STATUS_RESP__INIT;
	Mgmt__GetGroupStatusReq *req;
	size_t                   n = e->group.members.n;

	req = (Mgmt__GetGroupStatusReq *)drpc_call_unpack(call,
							  &mgmt__get_group_status_req__descriptor);
	if (req == NULL)
		return;
	if (req->map_version != 0 && req->map_version != e->group.version) {
		resp.status = -DER_GRPVER;
	} else {
		resp.dead_ranks = calloc(MAX(n, 1UL), sizeof(*resp.dead_ranks));
		if (resp.dead_ranks != NULL)
			resp.n_dead_ranks = swim_dead(e->swim, resp.dead_ranks, n);
		else
			resp.status = -DER_NOMEM;
	}
	mgmt__get_group_status_req__free_unpacked(req, NULL);
	drpc_call_reply(call, &resp.base);
	free(resp.dead_ranks);
}

/* ---- log ---- */

static void
handle_set_log_masks(struct drpc_call *call, void *arg)
{
	_cleanup_(strbuf_fini) struct strbuf masks = STRBUF_INIT;
	Ctl__SetLogMasksResp                 resp  = CTL__SET_LOG_MASKS_RESP__INIT;
	struct fault                         f     = FAULT_INIT;
	char                                *error = f.description;
	Ctl__SetLogMasksReq                 *req;
	int                                  r;

	req = (Ctl__SetLogMasksReq *)drpc_call_unpack(call, &ctl__set_log_masks_req__descriptor);
	if (req == NULL)
		return;
	r = eng_log_set_masks(req->masks, req->streams, &f);
	ctl__set_log_masks_req__free_unpacked(req, NULL);
	if (r < 0) {
		eng_log(mgmt, ERROR, "SetLogMasks refused: %s", f.description);
		resp.status   = der_from_errno(r);
		resp.n_errors = 1;
		resp.errors   = &error;
	} else {
		eng_log_get_masks(&masks);
		eng_log(mgmt, INFO, "log masks are %s", strbuf_str(&masks));
	}
	drpc_call_reply(call, &resp.base);
}

/* ---- the table ---- */

/* Methods of the checker belong to a module that exists in check mode only. */
static void
handle_checker(struct drpc_call *call, void *arg)
{
	struct engine *e = arg;

	drpc_call_fail(call, e->opts.check_mode ? DRPC__STATUS__UNKNOWN_METHOD
						: DRPC__STATUS__UNKNOWN_MODULE);
}

static const struct drpc_method methods[] = {
    {DRPC_MGMT_SET_RANK, handle_set_rank},
    {DRPC_MGMT_SET_UP, handle_set_up},
    {DRPC_MGMT_PREP_SHUTDOWN, handle_prep_shutdown},
    {DRPC_MGMT_PING_RANK, handle_ping},
    {DRPC_MGMT_GROUP_UPDATE, handle_group_update},
    {DRPC_MGMT_GROUP_STATUS_GET, handle_group_status},
    {DRPC_MGMT_SET_LOG_MASKS, handle_set_log_masks},
    {DRPC_MGMT_SMD_DEVS, eng_handle_smd_devs},
    {DRPC_MGMT_SMD_POOLS, eng_handle_smd_pools},
    {DRPC_MGMT_BIO_HEALTH, eng_handle_bio_health},
    {DRPC_MGMT_SET_FAULTY, eng_handle_set_faulty},
    {DRPC_MGMT_POOL_CREATE, eng_handle_pool_create},
    {DRPC_MGMT_POOL_DESTROY, eng_handle_pool_destroy},
    {DRPC_MGMT_POOL_EXTEND, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_REINTEGRATE, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_QUERY, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_QUERY_TARGET, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_EVICT, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_EXCLUDE, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_DRAIN, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_SET_PROP, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_GET_PROP, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_GET_ACL, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_OVERWRITE_ACL, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_UPDATE_ACL, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_DELETE_ACL, eng_handle_pool_forwarded},
    {DRPC_MGMT_LIST_CONTAINERS, eng_handle_pool_forwarded},
    {DRPC_MGMT_CONT_SET_OWNER, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_UPGRADE, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_REBUILD_START, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_REBUILD_STOP, eng_handle_pool_forwarded},
    {DRPC_MGMT_POOL_SELF_HEAL_EVAL, eng_handle_pool_forwarded},
    {DRPC_MGMT_CHECKER_START, handle_checker},
    {DRPC_MGMT_CHECKER_STOP, handle_checker},
    {DRPC_MGMT_CHECKER_QUERY, handle_checker},
    {DRPC_MGMT_CHECKER_PROP, handle_checker},
    {DRPC_MGMT_CHECKER_ACTION, handle_checker},
    {DRPC_MGMT_CHECKER_SET_POLICY, handle_checker},
};

int
eng_handlers_register(struct engine *e)
{
	return drpc_server_add_module(e->listener, DRPC_MODULE_MGMT, methods, ARRAY_SIZE(methods),
				      e);
}
