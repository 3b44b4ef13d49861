/* MaintenanceSvc: reads the reservations, and stores the edits of absence/reservations.h. */
#include <stdio.h>

#include "common/str.h"
#include "rpc/caller.h"
#include "server/availability/availability_private.h"

struct change {
	struct srv_availability *s;
	struct rpc_call         *call;
	struct sys_reservations  table;
	struct avail_edit_input  in;
	struct avail_edits       edits;
	struct fault             fault;

	sys_done_cb cb; /* NULL: the call gets the outcome */
	void       *arg;
};

void
srv_availability_finish(struct srv_availability *s, struct rpc_call *call, int err,
			const struct fault *f)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	_cleanup_(freep) Admin__Reservation                    **rows  = NULL;
	Admin__ReservationsResp resp = ADMIN__RESERVATIONS_RESP__INIT;
	struct sys_db          *db   = srv_db_get(s->deps.database);

	if (err == 0)
		err = db != NULL ? sys_reservations_read(db, &table) : -ECANCELED;
	if (err == 0) {
		rows = calloc(table.list.n + 1, sizeof(Admin__Reservation *));
		err  = rows != NULL ? 0 : -ENOMEM;
	}
	if (err != 0) {
		/* The client repeats a request that is answered as busy. */
		srv_call_fail_db(s->deps.database, call, err == -ESTALE ? -EBUSY : err,
				 err == -ESTALE ? NULL : f);
		return;
	}
	vec_foreach (&table.list, r)
		rows[resp.n_reservations++] = r->msg;
	resp.reservations = rows;
	rpc_call_reply(call, &resp.base);
}

void
srv_list_reservations(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	srv_availability_finish(arg, call, 0, NULL);
}

/* ---- changes ---- */

static void
change_free(struct change *c)
{
	avail_edits_fini(&c->edits);
	sys_reservations_fini(&c->table);
	free(c);
}

/* If it fails, cb has run, or else the call has ended. */
static struct change *
change_new(struct srv_availability *s, struct rpc_call *call, sys_done_cb cb, void *arg)
{
	const struct sys_db *db = srv_db_get(s->deps.database);
	struct change       *c  = calloc(1, sizeof(*c));

	if (c == NULL || sys_reservations_read(db, &c->table) < 0) {
		free(c);
		if (cb != NULL)
			cb(-ENOMEM, NULL, arg);
		else
			srv_availability_finish(s, call, -ENOMEM, NULL);
		return NULL;
	}
	c->s    = s;
	c->call = call;
	c->cb   = cb;
	c->arg  = arg;
	c->in   = (struct avail_edit_input){sys_db_members(db), &c->table};
	return c;
}

/* r is the outcome so far. cb runs in any case. */
static void
change_submit(struct change *c, int r, sys_done_cb cb)
{
	const struct sys_attr         pause  = {SYS_ATTR_POOL_EXCLUSION,
						sys_pool_exclusion_text(SYS_POOL_EXCLUSION_PAUSED)};
	struct sys_reservation_change change = {
	    .seen    = c->table.digest,
	    .put     = (const Admin__Reservation *const *)c->edits.put.v,
	    .n_put   = c->edits.put.n,
	    .drop    = c->edits.drop.v,
	    .n_drop  = c->edits.drop.n,
	    .attrs   = &pause,
	    .n_attrs = c->edits.pause};

	if (r == 0)
		r = sys_db_change_reservations(srv_db_get(c->s->deps.database), &change, cb, c);
	if (r < 0)
		cb(r, &c->fault, c);
}

/* ---- Reserve ---- */

static int
decide_reserve(struct change *c, const Admin__ReserveReq *req)
{
	const char             *person = rpc_call_identity(c->call)->name;
	struct avail_edit_input in     = c->in;
	struct rep_info         group;
	const char             *voters[ARRAY_SIZE(group.servers)];
	char                    owner[AVAIL_REQUEST_TEXT_MAX + SEC_NAME_SIZE + 8];

	if (str_empty(person) || str_eq(person, sec_component_name(SEC_COMPONENT_ADMIN)))
		(void)snprintf(owner, sizeof(owner), "%s", req->login);
	else
		(void)snprintf(owner, sizeof(owner), "%s (%s)", person, req->login);
	sys_db_info(srv_db_get(c->s->deps.database), &group);
	for (size_t i = 0; i < group.n_servers; i++)
		if (group.servers[i].voter)
			voters[in.n_voters++] = group.servers[i].address;
	in.voters  = voters;
	in.owner   = owner;
	in.wall_ms = loop_wall_ms(c->s->loop);
	return avail_reserve(&in, req, &c->edits, &c->fault);
}

static void
on_reserved(int err, const struct fault *f, void *arg)
{
	struct change     *c    = arg;
	Admin__ReserveResp resp = ADMIN__RESERVE_RESP__INIT;

	resp.outdated = err == -ESTALE;
	if (c->cb != NULL)
		c->cb(err, f, c->arg);
	else if (err == 0 || resp.outdated)
		rpc_call_reply(c->call, &resp.base);
	else
		srv_availability_finish(c->s, c->call, err, f);
	change_free(c);
}

void
srv_store_reservation(struct srv_availability *s, struct rpc_call *call,
		      const Admin__ReserveReq *req, sys_done_cb cb, void *arg)
{
	struct change *c = change_new(s, call, cb, arg);

	if (c == NULL)
		return;
	if (srv_call_is_dry_run(call))
		on_reserved(decide_reserve(c, req), &c->fault, c);
	else
		change_submit(c, decide_reserve(c, req), on_reserved);
}

void
srv_reserve(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	srv_store_reservation(arg, call, (const Admin__ReserveReq *)msg, NULL, NULL);
}

/* ---- Release ---- */

static void
on_released(int err, const struct fault *f, void *arg)
{
	struct change *c = arg;

	if (c->cb != NULL)
		c->cb(err, f, c->arg);
	else
		srv_availability_finish(c->s, c->call, err, f);
	change_free(c);
}

static void
release(struct change *c, const Admin__ReleaseReq *req)
{
	if (c != NULL)
		change_submit(c, avail_release(&c->in, req, &c->edits, &c->fault), on_released);
}

void
srv_store_release(struct srv_availability *s, const Admin__ReleaseReq *req, sys_done_cb cb,
		  void *arg)
{
	release(change_new(s, NULL, cb, arg), req);
}

static void
on_cancelled(int err, const struct fault *f, void *arg)
{
	const struct change *c = arg;

	on_released(err == 0 && c->edits.has_requests ? -ESTALE : err, f, arg);
}

void
srv_store_cancellation(struct srv_availability *s, const Admin__ReleaseReq *req, sys_done_cb cb,
		       void *arg)
{
	struct change *c = change_new(s, NULL, cb, arg);
	int            r;

	if (c == NULL)
		return;
	r = avail_cancel(&c->in, req, &c->edits, &c->fault);
	c->edits.has_requests &= !req->force;
	if (r == 0 && c->edits.put.n == 0)
		on_cancelled(0, NULL, c);
	else
		change_submit(c, r, on_cancelled);
}

void
srv_release(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	release(change_new(arg, call, NULL, NULL), (const Admin__ReleaseReq *)msg);
}
