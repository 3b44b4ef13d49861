/* The steps of a change of address or UUID: the members, the replica set, the start of the ranks. */
#include <daos_control/address.h>
#include <daos_control/health.h>
#include <daos_control/replicas.h>
#include <stdio.h>

#include "admin/address.pb-c.h"
#include "control/control_private.h"
#include "transport/unsupported.h"

struct steps {
	struct daosctl_set_address_resp resp;
	char                            old_address[64];
	char                            ranks_to_start[128];
	bool                            remove_replica;
	bool                            add_replica;
};

static int
take_steps(const ProtobufCMessage *message, void *arg)
{
	const Admin__SetAddressResp *m = (const Admin__SetAddressResp *)message;
	struct steps                *s = arg;

	(void)snprintf(s->resp.address, sizeof(s->resp.address), "%s", m->new_address);
	(void)snprintf(s->resp.ranks, sizeof(s->resp.ranks), "%s", m->ranks);
	(void)snprintf(s->old_address, sizeof(s->old_address), "%s", m->old_address);
	(void)snprintf(s->ranks_to_start, sizeof(s->ranks_to_start), "%s", m->ranks_to_start);
	s->remove_replica       = m->remove_replica;
	s->add_replica          = m->add_replica;
	s->resp.replica_changed = m->remove_replica || m->add_replica;
	return 0;
}

static int
move_members(struct daosctl *c, const struct daosctl_set_address_req *req, struct steps *s,
	     struct daosctl_error *e)
{
	Admin__SetAddressReq m    = ADMIN__SET_ADDRESS_REQ__INIT;
	struct ctl_sync_opts opts = {.service = &admin__address_svc__descriptor,
				     .method  = "SetAddress",
				     .req     = &m.base,
				     .take    = take_steps,
				     .arg     = s};

	m.old_address = (char *)(uintptr_t)req->old_address; /* only packed */
	m.new_address = (char *)(uintptr_t)req->new_address;
	m.force       = req->force;

	return ctl_ms_sync_added(
	    c, opts, "the server does not support address changes: " CTL_FIX_UNSUPPORTED, e);
}

/* The dead voter goes first, so the quorum never grows beyond the replicas that run. */
static int
move_replica(struct daosctl *c, const struct steps *s, struct daosctl_error *e)
{
	struct daosctl_replica_change_resp voters = {0};
	int                                r      = 0;

	if (s->remove_replica)
		r = daosctl_replica_remove(c, s->old_address, &voters, e);
	daosctl_replica_change_resp_fini(&voters);
	if (r == 0 && s->add_replica)
		r = daosctl_replica_add(c, s->resp.address, &voters, e);
	daosctl_replica_change_resp_fini(&voters);
	return r;
}

static int
start_ranks(struct daosctl *c, const char *ranks, struct daosctl_error *e)
{
	struct daosctl_system_start_req req = {.filter.ranks = ranks};
	struct daosctl_rank_results     results;
	int                             r = daosctl_system_start(c, &req, &results, e);

	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < results.n; i++)
		if (results.v[i].errored)
			r = ctl_error_set(e, -EREMOTEIO, "rank %u did not start: %s",
					  results.v[i].rank, results.v[i].msg);
	if (r == 0)
		r = daosctl_system_start_wait(c, &req, &results, e);
	daosctl_rank_results_fini(&results);
	return r;
}

int
daosctl_system_set_address(struct daosctl *c, const struct daosctl_set_address_req *req,
			   struct daosctl_set_address_resp *ret, struct daosctl_error *e)
{
	struct steps s = {0};
	int          r = move_members(c, req, &s, e);

	if (r != 0)
		return r;
	r = move_replica(c, &s, e);
	if (r == 0 && !str_empty(s.ranks_to_start))
		r = start_ranks(c, s.ranks_to_start, e);
	if (r == 0)
		*ret = s.resp;
	else if (e != NULL)
		ctl_error_append(e, "the new address is recorded; " MARK_FIX
				    "repeat the command to finish");
	return r;
}

static int
take_start(const ProtobufCMessage *message, void *arg)
{
	*(bool *)arg = ((const Admin__SetUuidResp *)message)->start;
	return 0;
}

int
daosctl_system_set_uuid(struct daosctl *c, uint32_t rank, const char *uuid, struct daosctl_error *e)
{
	Admin__SetUuidReq    m     = ADMIN__SET_UUID_REQ__INIT;
	bool                 start = false;
	struct ctl_sync_opts opts  = {.service = &admin__address_svc__descriptor,
				      .method  = "SetUuid",
				      .req     = &m.base,
				      .take    = take_start,
				      .arg     = &start};
	char                 ranks[16];
	int                  r;

	m.rank = rank;
	m.uuid = (char *)(uintptr_t)uuid; /* only packed */

	r = ctl_ms_sync_added(c, opts,
			      "the server does not support UUID changes: " CTL_FIX_UNSUPPORTED, e);
	if (r != 0 || !start)
		return r;
	(void)snprintf(ranks, sizeof(ranks), "%u", rank);
	r = start_ranks(c, ranks, e);
	if (r != 0 && e != NULL)
		ctl_error_append(e, "the UUID is recorded");
	return r;
}
