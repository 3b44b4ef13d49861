/* Turns the answers and failures of the hosts into the witnesses of system/evidence.h. */
#include "server/mgmt/witness_poll.h"

#include <stdio.h>

#include "admin/liveness.pb-c.h"
#include "control/fanout.h"
#include "system/membership.h"

#define DEADLINE_MS          (SRV_POLL_ENGINE_MS + 300)
#define DEADLINE_PER_HOST_MS 2 /* for its TLS handshake */
#define KEEP_MS              5000

struct srv_witnesses {
	struct ctl_fanout     *fanout; /* NULL: complete */
	Admin__GetDeadRanksReq req;
	srv_witnesses_cb       cb;
	void                  *arg;
	size_t                 n;
	struct sys_witness     hosts[];
};

static int
take_writes(struct sys_testimony *t, const Admin__RecentWrites *writes)
{
	int r = 0;

	t->has_writes  = true;
	t->uncommitted = writes->uncommitted;
	for (size_t i = 0; r == 0 && i < writes->n_partial_updates; i++) {
		struct sys_partial_updates updates = {.count = writes->partial_updates[i]->count};

		r = uuid_from_text(writes->partial_updates[i]->pool, &updates.pool);
		if (r == 0)
			r = vec_push(&t->partial_updates, updates);
	}
	return r;
}

static int
take_answer(struct sys_witness *w, const Admin__GetDeadRanksResp *resp)
{
	int r = vec_reserve(&w->engines, resp->n_engines);

	for (size_t i = 0; r == 0 && i < resp->n_engines; i++) {
		const Admin__EngineView *view = resp->engines[i];
		struct sys_testimony    *t    = &w->engines.v[w->engines.n++];

		*t = (struct sys_testimony){.rank = view->rank, .answered = view->answered};
		for (size_t k = 0; r == 0 && k < view->n_dead_ranks; k++)
			r = rank_set_add(&t->dead, view->dead_ranks[k]);
		if (r == 0 && view->writes != NULL)
			r = take_writes(t, view->writes);
	}
	if (r < 0)
		sys_witness_fini(w);
	return r;
}

static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct srv_witnesses *p = arg;
	struct sys_witness   *w = &p->hosts[index];

	if (status->code == RPC_OK && take_answer(w, (const Admin__GetDeadRanksResp *)resp) == 0)
		w->state = SYS_WITNESS_ANSWERED;
	else if (status->code == RPC_UNIMPLEMENTED)
		w->state = SYS_WITNESS_LEGACY;
	else if (status->detail == RPC_DETAIL_FAULT &&
		 status->fault.code == FAULT_CLIENT_CONNECTION_REFUSED)
		w->state = SYS_WITNESS_NO_SERVER;
	else
		w->state = SYS_WITNESS_SILENT;
	p->cb(p->arg);
}

static void
on_done(void *arg)
{
	struct srv_witnesses *p = arg;

	p->fanout = NULL;
	p->cb(p->arg);
}

/* The sorted addresses of the members that are not excluded. -ENOMEM. */
static int
list_hosts(const struct sys_members *ms, const char **ret, size_t *ret_n)
{
	_cleanup_(freep) const struct sys_member **v     = calloc(ms->n + 1, sizeof(*v));
	struct sys_members                         group = {.v = v};

	if (v == NULL)
		return -ENOMEM;
	group.n =
	    sys_members_filter(ms, SYS_MEMBERS_ALL & ~SYS_MEMBERS_EXCLUDED, NULL, 0, NULL, 0, v);
	*ret_n = sys_members_addrs(&group, ret);
	return *ret_n > 0 ? 0 : -EDESTADDRREQ;
}

static int
poll_start(struct ctl_client *client, const struct sys_members *ms, uint32_t map_version,
	   bool writes, srv_witnesses_cb cb, void *arg, struct srv_witnesses **ret)
{
	_cleanup_(freep) const char **addrs = calloc(ms->n + 1, sizeof(*addrs));
	struct ctl_fanout_opts        opts  = {.service   = &admin__liveness_svc__descriptor,
					       .method    = "GetDeadRanks",
					       .hosts     = addrs,
					       .keep_ms   = KEEP_MS,
					       .on_result = on_result,
					       .on_done   = on_done};
	int                   r = addrs != NULL ? list_hosts(ms, addrs, &opts.n_hosts) : -ENOMEM;
	struct srv_witnesses *p;

	if (r < 0)
		return r;
	p = calloc(1, sizeof(*p) + opts.n_hosts * sizeof(*p->hosts));
	if (p == NULL)
		return -ENOMEM;
	*p = (struct srv_witnesses){
	    .req = ADMIN__GET_DEAD_RANKS_REQ__INIT, .cb = cb, .arg = arg, .n = opts.n_hosts};
	p->req.sys         = (char *)ctl_client_sys(client);
	p->req.map_version = map_version;
	p->req.writes      = writes;
	for (size_t i = 0; i < p->n; i++)
		(void)snprintf(p->hosts[i].addr, sizeof(p->hosts[i].addr), "%s", addrs[i]);
	opts.req         = &p->req.base;
	opts.deadline_ms = DEADLINE_MS + DEADLINE_PER_HOST_MS * p->n;
	opts.arg         = p;
	r                = ctl_fanout_start(client, &opts, &p->fanout, NULL);
	if (r < 0) {
		free(p);
		return r;
	}
	*ret = p;
	return 0;
}

int
srv_witnesses_poll(struct ctl_client *client, const struct sys_members *ms, srv_witnesses_cb cb,
		   void *arg, struct srv_witnesses **ret)
{
	return poll_start(client, ms, 0, false, cb, arg, ret);
}

int
srv_witnesses_poll_version(struct ctl_client *client, const struct sys_members *ms,
			   uint32_t map_version, srv_witnesses_cb cb, void *arg,
			   struct srv_witnesses **ret)
{
	return poll_start(client, ms, map_version, false, cb, arg, ret);
}

int
srv_witnesses_poll_writes(struct ctl_client *client, const struct sys_members *ms,
			  srv_witnesses_cb cb, void *arg, struct srv_witnesses **ret)
{
	return poll_start(client, ms, 0, true, cb, arg, ret);
}

bool
srv_witnesses_complete(const struct srv_witnesses *p)
{
	return p->fanout == NULL;
}

const struct sys_witness *
srv_witnesses_get(const struct srv_witnesses *p, size_t *ret_n)
{
	*ret_n = p->n;
	return p->hosts;
}

struct srv_witnesses *
srv_witnesses_free(struct srv_witnesses *p)
{
	if (p == NULL)
		return NULL;
	ctl_fanout_cancel(p->fanout);
	for (size_t i = 0; i < p->n; i++)
		sys_witness_fini(&p->hosts[i]);
	free(p);
	return NULL;
}
