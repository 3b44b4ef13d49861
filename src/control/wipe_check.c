#include "control/wipe_check.h"

#include <stdio.h>

#include "control/control_private.h"

#define FIELD_NUMBER 1040
/* A server cannot know that silent hosts are gone for good. */
#define UNLESS_UNNEEDED                                                                            \
	". Only if no host needs this copy: stop that server, move its directory control_raft "    \
	"away, "                                                                                   \
	"and start it"

/* ---- the rule ---- */

static uint64_t
generation_of(const Replicas__ReplicaStatusResp *m)
{
	return m->history != NULL ? m->history->id : 0;
}

static void
add_voter(struct ctl_wipe *w, const Replicas__ReplicaStatusResp *own, const char *address,
	  bool is_reserved)
{
	if (w->n_voters == CTL_WIPE_VOTERS_MAX)
		return;
	w->n_voters++;
	if (str_eq(address, own->address))
		return;
	if (is_reserved)
		w->n_reserved++;
	else
		(void)snprintf(w->others[w->n_others++], sizeof(*w->others), "%s", address);
}

void
ctl_wipe_init(struct ctl_wipe *w, const Replicas__ReplicaStatusResp *own)
{
	*w = (struct ctl_wipe){.generation = generation_of(own), .is_old = str_empty(own->address)};
	w->is_closed = own->is_followed && own->history == NULL;
	for (size_t i = 0; w->is_closed && i < own->n_replicas; i++)
		add_voter(w, own, own->replicas[i], false);
	for (size_t i = 0; i < own->n_group; i++)
		if (own->group[i]->voter)
			add_voter(w, own, own->group[i]->address, own->group[i]->reserved);
	/* Silence does not release a copy: only hosts that follow another database do. */
	w->is_needed =
	    w->is_closed || (own->state == REPLICAS__STATE__RUNNING && !own->has_no_followers &&
			     (own->is_followed || !own->fenced));
	if (!w->is_needed || w->is_old)
		w->n_others = 0;
}

void
ctl_wipe_count(struct ctl_wipe *w, size_t index, const Replicas__ReplicaStatusResp *m)
{
	if (m->state != REPLICAS__STATE__RUNNING || m->is_being_wiped ||
	    (!w->is_closed && generation_of(m) != w->generation))
		return;
	/* One that was wiped before votes again only when it has caught up. */
	for (size_t i = 0; i < m->n_group; i++)
		if (m->group[i]->voter && str_eq(m->group[i]->address, w->others[index])) {
			w->n_holders++;
			return;
		}
}

int
ctl_wipe_decide(const struct ctl_wipe *w, const char *host, struct fault *f)
{
	int r;

	if (!w->is_needed || w->n_holders > w->n_voters / 2)
		return 0;
	r = fault_set(f, FAULT_CLIENT_FORMAT_RUNNING_SYSTEM,
		      "storage format invoked on a running system");
	if (w->is_old)
		fault_resolve(f,
			      "%s runs an earlier release, which cannot check whether other hosts "
			      "need its database; upgrade it first (docs/upgrade.md)",
			      host);
	else if (w->is_closed)
		fault_resolve(
		    f,
		    "%s has not opened its copy of the system database, which other hosts "
		    "may need; see dmg system health" UNLESS_UNNEEDED,
		    host);
	else if (w->n_voters == 1)
		fault_resolve(
		    f,
		    "%s holds the only copy of the database of other hosts; first give it to "
		    "one of them with dmg system replica add" UNLESS_UNNEEDED,
		    host);
	else
		fault_resolve(
		    f,
		    "without %s, %zu of %zu replicas would run, which is no majority; first "
		    "bring the others back%s, and wipe one at a time; see dmg system replica "
		    "list" UNLESS_UNNEEDED,
		    host, w->n_holders, w->n_voters, w->n_reserved > 0 ? " from maintenance" : "");
	return r;
}

/* ---- dmg ---- */

struct check {
	struct ctl_wipe wipe;
	bool            tells;
	size_t          n_answers;
};

static void
take_host(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	  void *arg)
{
	struct check *x = arg;

	x->tells = status->code == RPC_OK;
	if (x->tells)
		ctl_wipe_init(&x->wipe, (const Replicas__ReplicaStatusResp *)resp);
}

static void
take_voter(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	   void *arg)
{
	struct check *x     = arg;
	size_t        index = x->n_answers++;

	if (status->code == RPC_OK)
		ctl_wipe_count(&x->wipe, index, (const Replicas__ReplicaStatusResp *)resp);
}

int
ctl_check_wipe(struct daosctl *c, struct daosctl_error *e)
{
	Replicas__ReplicaStatusReq req = REPLICAS__REPLICA_STATUS_REQ__INIT;
	struct check               x   = {0};
	struct fault               f   = FAULT_INIT;
	const char                *others[CTL_WIPE_VOTERS_MAX];
	int                        r;

	req.sys     = ctl_readonly(ctl_client_sys(c->client));
	req.routine = true;
	r           = ctl_hosts_sync_within(c, CTL_WIPE_LIMIT_MS, "ReplicaStatus",
					    &replicas__replica_svc__descriptor, &req.base, NULL, 0, take_host,
					    &x, e);
	if (r != 0 || !x.tells)
		return r != 0 ? r : -ENOTSUP;
	for (size_t i = 0; i < x.wipe.n_others; i++)
		others[i] = x.wipe.others[i];
	if (x.wipe.n_others > 0)
		r = ctl_hosts_sync_within(c, CTL_WIPE_LIMIT_MS, "ReplicaStatus",
					  &replicas__replica_svc__descriptor, &req.base, others,
					  x.wipe.n_others, take_voter, &x, e);
	if (r != 0)
		return r;
	r = ctl_wipe_decide(&x.wipe, daosctl_host(c, 0), &f);
	if (r != 0)
		ctl_error_from_fault(e, &f);
	return r;
}

/* ---- the request ---- */

void
ctl_wipe_mark_request(ProtobufCMessage *req)
{
	static uint8_t                      yes   = 1;
	static ProtobufCMessageUnknownField field = {
	    .tag = FIELD_NUMBER, .wire_type = PROTOBUF_C_WIRE_TYPE_VARINT, .len = 1, .data = &yes};

	req->unknown_fields   = &field;
	req->n_unknown_fields = 1;
}

bool
ctl_wipe_is_marked(const ProtobufCMessage *req)
{
	for (unsigned i = 0; i < req->n_unknown_fields; i++)
		if (req->unknown_fields[i].tag == FIELD_NUMBER)
			return true;
	return false;
}
