#include "control/wipe_check.h"

#include <stdio.h>

#include "common/vec.h"
#include "control/control_private.h"
#include "control/one_system.h"

#define FIELD_NUMBER 1040
/* A server cannot know that silent hosts are gone for good. */
#define UNLESS_UNNEEDED                                                                            \
	". Only if that system is given up with all its pools (see dmg system health): add "       \
	"--discard-database"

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
	*w           = (struct ctl_wipe){.generation = generation_of(own)};
	w->is_closed = own->has_closed_copy;
	w->is_old    = !w->is_closed && str_empty(own->address);
	w->is_fenced = own->fenced;
	w->system_id = own->host_system;
	for (size_t i = 0; w->is_closed && own->n_group == 0 && i < own->n_replicas; i++)
		add_voter(w, own, own->replicas[i], false);
	for (size_t i = 0; i < own->n_group; i++)
		if (own->group[i]->voter)
			add_voter(w, own, own->group[i]->address, own->group[i]->reserved);
	/* A copy is needed until the other hosts are known to have left it. */
	w->is_needed =
	    w->is_closed || (own->state == REPLICAS__STATE__RUNNING && !own->has_no_followers);
	if (!w->is_needed || w->is_old)
		w->n_others = 0;
}

/* Of a closed copy only the system is known, and not even that without a superblock. */
static bool
has_same_database(const struct ctl_wipe *w, const Replicas__ReplicaStatusResp *m)
{
	if (!w->is_closed)
		return generation_of(m) == w->generation;
	return w->system_id == 0 || m->history == NULL || m->history->lineage == w->system_id;
}

void
ctl_wipe_count(struct ctl_wipe *w, size_t index, const Replicas__ReplicaStatusResp *m)
{
	if (m->state != REPLICAS__STATE__RUNNING || m->is_being_wiped || !has_same_database(w, m))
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
	else if (w->is_fenced)
		fault_resolve(f,
			      "%s holds one side of a conflict between databases; settle that "
			      "first, as dmg system health says" UNLESS_UNNEEDED,
			      host);
	else if (w->n_voters == 1)
		fault_resolve(
		    f,
		    "%s holds the only copy of the database of other hosts; first give it to "
		    "one of them with dmg system replica add" UNLESS_UNNEEDED,
		    host);
	else if (w->n_holders + 1 == w->n_voters)
		fault_resolve(f,
			      "the other replica has no majority without %s; first add a third, or "
			      "take this one out with dmg system replica remove %s" UNLESS_UNNEEDED,
			      host, host);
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

struct needed_host {
	char            name[CTL_CENSUS_HOST_SIZE];
	struct ctl_wipe wipe;
	size_t          n_answers;
};

struct check {
	VEC(struct needed_host) hosts;
	bool tells, may_check;
	int  r;
};

static void
take_host(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	  void *arg)
{
	struct check      *x = arg;
	struct needed_host h = {0};

	x->may_check = x->may_check || status->code != RPC_UNIMPLEMENTED;
	if (status->code != RPC_OK)
		return;
	x->tells = true;
	ctl_wipe_init(&h.wipe, (const Replicas__ReplicaStatusResp *)resp);
	(void)snprintf(h.name, sizeof(h.name), "%s", host);
	if (h.wipe.is_needed && vec_push(&x->hosts, h) < 0)
		x->r = -ENOMEM;
}

static void
take_voter(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	   void *arg)
{
	struct needed_host *h     = arg;
	size_t              index = h->n_answers++;

	if (status->code == RPC_OK)
		ctl_wipe_count(&h->wipe, index, (const Replicas__ReplicaStatusResp *)resp);
}

static int
ask(struct daosctl *c, const char *const *hosts, size_t n, ctl_take_host_fn take, void *arg,
    struct daosctl_error *e)
{
	Replicas__ReplicaStatusReq req = REPLICAS__REPLICA_STATUS_REQ__INIT;

	req.sys              = ctl_readonly(ctl_client_sys(c->client));
	req.routine          = true;
	req.with_closed_copy = true;
	return ctl_hosts_sync_within(c, CTL_WIPE_LIMIT_MS, "ReplicaStatus",
				     &replicas__replica_svc__descriptor, &req.base, hosts, n, take,
				     arg, e);
}

static int
check_host(struct daosctl *c, struct needed_host *h, struct daosctl_error *e)
{
	struct fault f = FAULT_INIT;
	const char  *others[CTL_WIPE_VOTERS_MAX];
	int          r;

	for (size_t i = 0; i < h->wipe.n_others; i++)
		others[i] = h->wipe.others[i];
	r = h->wipe.n_others > 0 ? ask(c, others, h->wipe.n_others, take_voter, h, e) : 0;
	if (r != 0)
		return r;
	r = ctl_wipe_decide(&h->wipe, h->name, &f);
	if (r != 0)
		ctl_error_from_fault(e, &f);
	return r;
}

int
ctl_check_wipe(struct daosctl *c, bool *ret_may_check, struct daosctl_error *e)
{
	struct check x = {0};
	int          r = ask(c, NULL, 0, take_host, &x, e);

	if (r == 0 && x.r != 0)
		r = ctl_error_set(e, x.r, "out of memory");
	for (size_t i = 0; r == 0 && i < x.hosts.n; i++)
		r = check_host(c, &x.hosts.v[i], e);
	vec_fini(&x.hosts);
	*ret_may_check = x.may_check;
	return r == 0 && !x.tells ? -ENOTSUP : r;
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
