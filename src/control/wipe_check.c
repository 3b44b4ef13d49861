#include "control/wipe_check.h"

#include "control/control_private.h"
#include "replicas/replicas.pb-c.h"

#define LIMIT_MS  5000
#define LEADER_MS 5000 /* a replica that has heard of no leader for so long has none */
#define GROUP_MAX 16

struct wipe {
	struct ctl_arena *memory;
	bool              tells;
	bool              is_needed; /* other hosts depend on its database */
	uint64_t          generation;
	const char       *voters[GROUP_MAX];
	size_t            n_voters;
	size_t            n_holders; /* voters that run with this database, the host among them */
};

static uint64_t
generation_of(const Replicas__ReplicaStatusResp *m)
{
	return m->history != NULL ? m->history->id : 0;
}

static void
take_host(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	  void *arg)
{
	const Replicas__ReplicaStatusResp *m = (const Replicas__ReplicaStatusResp *)resp;
	struct wipe                       *w = arg;

	if (status->code != RPC_OK)
		return;
	for (size_t i = 0; i < m->n_group && w->n_voters < GROUP_MAX; i++)
		if (m->group[i]->voter)
			w->voters[w->n_voters++] = ctl_arena_text(w->memory, m->group[i]->address);
	/* Without a leader, only a host that answers shows that the system still exists. */
	w->is_needed =
	    m->state == REPLICAS__STATE__RUNNING && !m->has_no_followers &&
	    (m->is_followed || (!m->fenced && (w->n_voters == 1 || m->age_ms < LEADER_MS)));
	w->generation = generation_of(m);
	w->tells      = true;
}

static void
take_voter(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	   void *arg)
{
	const Replicas__ReplicaStatusResp *m = (const Replicas__ReplicaStatusResp *)resp;
	struct wipe                       *w = arg;

	w->n_holders += status->code == RPC_OK && m->state == REPLICAS__STATE__RUNNING &&
			generation_of(m) == w->generation;
}

static int
refuse(const struct wipe *w, const char *host, struct daosctl_error *e)
{
	struct fault f = FAULT_INIT;
	int          r = fault_set(&f, FAULT_CLIENT_FORMAT_RUNNING_SYSTEM,
				   "storage format invoked on a running system");

	if (w->n_voters == 1)
		fault_resolve(
		    &f,
		    "%s holds the only copy of the database of other hosts; first give it to "
		    "one of them with dmg system replica add",
		    host);
	else
		fault_resolve(
		    &f,
		    "without %s, %zu of %zu replicas would run, which is no majority; first "
		    "bring the others back; see dmg system replica list",
		    host, MAX(w->n_holders, (size_t)1) - 1, w->n_voters);
	ctl_error_from_fault(e, &f);
	return r;
}

int
ctl_check_wipe(struct daosctl *c, struct daosctl_error *e)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	Replicas__ReplicaStatusReq                   req    = REPLICAS__REPLICA_STATUS_REQ__INIT;
	struct wipe                                  w      = {0};
	int                                          r      = ctl_arena_new(&memory);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	w.memory    = memory;
	req.sys     = ctl_readonly(ctl_client_sys(c->client));
	req.routine = true;
	r = ctl_hosts_sync_within(c, LIMIT_MS, "ReplicaStatus", &replicas__replica_svc__descriptor,
				  &req.base, NULL, 0, take_host, &w, e);
	if (r != 0 || !w.tells)
		return r != 0 ? r : -ENOTSUP;
	if (ctl_arena_error(memory) != 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	if (!w.is_needed)
		return 0;
	if (w.n_voters > 1)
		r = ctl_hosts_sync_within(c, LIMIT_MS, "ReplicaStatus",
					  &replicas__replica_svc__descriptor, &req.base, w.voters,
					  w.n_voters, take_voter, &w, e);
	if (r != 0)
		return r;
	return w.n_holders > (w.n_voters / 2) + 1 ? 0 : refuse(&w, daosctl_host(c, 0), e);
}
