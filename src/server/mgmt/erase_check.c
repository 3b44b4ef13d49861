/* One HostStatus call for each rank. It changes nothing on the host. */
#include "server/mgmt/erase_check.h"

#include <stdio.h>

#include "control/retry.h"
#include "health/health.pb-c.h"

struct target {
	uint32_t rank;
	char     addr[SYS_ADDR_SIZE];
};

struct check {
	Health__HostStatusReq    req;
	struct srv_rank_results *obstacles;
	srv_erase_check_cb       cb;
	void                    *arg;
	int                      err;
	struct target            targets[];
};

static bool
rank_runs(const Health__HostStatusResp *resp, uint32_t rank)
{
	for (size_t i = 0; i < resp->n_engines; i++) {
		Health__Engine__State state = resp->engines[i]->state;

		if (resp->engines[i]->rank == rank)
			return state == HEALTH__ENGINE__STATE__STARTING ||
			       state == HEALTH__ENGINE__STATE__JOINING ||
			       state == HEALTH__ENGINE__STATE__READY;
	}
	return false;
}

static void
answered(size_t index, const char *host, const struct rpc_status *status,
	 const ProtobufCMessage *resp, void *arg)
{
	struct check          *c = arg;
	char                   why[1200], msg[1300];
	struct ctl_rank_result row = {.rank    = c->targets[index].rank,
				      .addr    = c->targets[index].addr,
				      .action  = ctl_rank_op_action(CTL_RANKS_RESET_FORMAT),
				      .errored = true};

	if (status->code == RPC_OK) {
		if (!rank_runs((const Health__HostStatusResp *)resp, row.rank))
			return;
		row.state = "errored";
		row.msg   = "nothing was erased: the rank is running or starting; stop it first";
	} else {
		if (status->code == RPC_UNIMPLEMENTED || status->code == RPC_PERMISSION_DENIED)
			return;
		(void)snprintf(msg, sizeof(msg), "nothing was erased: %s",
			       rpc_status_format(status, why, sizeof(why)));
		row.state = "unresponsive";
		row.msg   = msg;
	}
	if (c->err == 0)
		c->err = srv_rank_results_add(c->obstacles, &row);
}

static void
all_answered(void *arg)
{
	struct check *c = arg;

	c->cb(c->err, c->arg);
	free(c);
}

int
srv_erase_check(struct srv_mgmt *s, uint64_t time_ms, struct srv_rank_results *obstacles,
		srv_erase_check_cb cb, void *arg)
{
	struct sys_members            ms    = sys_db_members(srv_db_get(s->database));
	_cleanup_(freep) const char **hosts = calloc(ms.n + 1, sizeof(*hosts));
	struct check                 *c     = calloc(1, sizeof(*c) + ms.n * sizeof(*c->targets));
	struct ctl_fanout_opts        opts  = {.service     = &health__health_svc__descriptor,
					       .method      = "HostStatus",
					       .hosts       = hosts,
					       .deadline_ms = time_ms,
					       .on_result   = answered,
					       .on_done     = all_answered,
					       .arg         = c};
	int                           r;

	if (hosts == NULL || c == NULL) {
		free(c);
		return -ENOMEM;
	}
	*c = (struct check){
	    .req = HEALTH__HOST_STATUS_REQ__INIT, .obstacles = obstacles, .cb = cb, .arg = arg};
	opts.req = &c->req.base;
	for (size_t i = 0; i < ms.n; i++) {
		struct target *t = &c->targets[opts.n_hosts];

		if (ms.v[i]->state == SYS_MEMBER_AWAIT_FORMAT)
			continue;
		t->rank = ms.v[i]->rank;
		(void)snprintf(t->addr, sizeof(t->addr), "%s", ms.v[i]->addr);
		hosts[opts.n_hosts++] = t->addr;
	}
	r = opts.n_hosts > 0 ? ctl_fanout_start(s->client, &opts, NULL, NULL) : -ENOENT;
	if (r < 0)
		free(c);
	return r;
}
