/* MaintenanceSvc: the requests that read or change reservations. */
#include <stdio.h>

#include "common/str.h"
#include "rpc/caller.h"
#include "server/availability/availability_private.h"
#include "server/request/message.h"

#define TEXT_MAX       200
#define DURATION_MAX_S (366 * 86400ULL)
#define NAMES_MAX      1024
/* Packed. The leader decodes all reservations every second; a request must fit in one log entry. */
#define TABLE_MAX_HOSTS   2048
#define TABLE_MAX_BYTES   (512 * KIB)
#define REQUEST_MAX_BYTES (192 * KIB)

static const uint64_t default_duration_s[] = {
    [ADMIN__RESERVATION__KIND__MAINTENANCE]     = 4 * 3600ULL,
    [ADMIN__RESERVATION__KIND__REMOVAL]         = 7 * 86400ULL,
    [ADMIN__RESERVATION__KIND__RESTART]         = 4 * 3600ULL,
    [ADMIN__RESERVATION__KIND__ROLLING_RESTART] = 86400,
};
#define DRAIN_DURATION_S (7 * 86400ULL)

struct change {
	struct srv_availability *s;
	struct rpc_call         *call;
	struct sys_reservations  table;
	VEC(Admin__Reservation *) put;
	VEC(const char *) drop;
	size_t       put_bytes, table_bytes; /* of Reserve: the request, and the table after it */
	size_t       n_added;
	uint64_t     last_incarnation;
	struct fault fault;

	Admin__StopReservedReq *stop; /* a copy */
	sys_done_cb             cb;   /* NULL: the call gets the outcome */
	void                   *arg;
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
	vec_foreach (&c->put, msg)
		admin__reservation__free_unpacked(*msg, NULL);
	if (c->stop != NULL)
		admin__stop_reserved_req__free_unpacked(c->stop, NULL);
	vec_fini(&c->put);
	vec_fini(&c->drop);
	sys_reservations_fini(&c->table);
	free(c);
}

/* If it fails, cb has run, or else the call has ended. */
static struct change *
change_new(struct srv_availability *s, struct rpc_call *call, sys_done_cb cb, void *arg)
{
	struct change *c = calloc(1, sizeof(*c));

	if (c == NULL || sys_reservations_read(srv_db_get(s->deps.database), &c->table) < 0) {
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
	return c;
}

static int
change_put(struct change *c, const Admin__Reservation *msg)
{
	Admin__Reservation *copy = (Admin__Reservation *)srv_dup_message(&msg->base);

	if (copy != NULL && vec_push(&c->put, copy) == 0)
		return 0;
	if (copy != NULL)
		admin__reservation__free_unpacked(copy, NULL);
	return -ENOMEM;
}

/*
 * A new reservation pauses the pools by itself, but only until its state changes. A command may
 * change that state, so it stores the pause.
 */
static bool
must_pause(const struct change *c)
{
	vec_foreach (&c->table.list, r)
		if (sys_reservation_suspends_healing(r->msg))
			return true;
	return false;
}

/* r is the outcome so far. cb runs in any case. */
static void
change_submit(struct change *c, int r, sys_done_cb cb)
{
	const struct sys_attr         pause  = {SYS_ATTR_POOL_EXCLUSION,
						sys_pool_exclusion_text(SYS_POOL_EXCLUSION_PAUSED)};
	struct sys_reservation_change change = {.seen = c->table.digest,
						.put  = (const Admin__Reservation *const *)c->put.v,
						.n_put   = c->put.n,
						.drop    = c->drop.v,
						.n_drop  = c->drop.n,
						.attrs   = &pause,
						.n_attrs = must_pause(c)};

	if (r == 0)
		r = sys_db_change_reservations(srv_db_get(c->s->deps.database), &change, cb, c);
	if (r < 0)
		cb(r, &c->fault, c);
}

/* ---- Reserve ---- */

int
srv_check_reservation(const Admin__ReserveReq *req, struct fault *f)
{
	bool is_plan = req->kind == ADMIN__RESERVATION__KIND__ROLLING_RESTART;

	if ((size_t)req->kind >= ARRAY_SIZE(default_duration_s) ||
	    default_duration_s[req->kind] == 0 ||
	    (unsigned)req->phase >= ADMIN__RESERVATION__PHASE__ENDING ||
	    is_plan != (req->n_addresses == 0) ||
	    (req->degrade && req->phase != ADMIN__RESERVATION__PHASE__DOWN))
		return fault_plain(f, -EINVAL, "the request describes no valid reservation");
	if (req->n_addresses > NAMES_MAX)
		return fault_plain(f, -E2BIG, "at most %d hosts can be reserved at once",
				   NAMES_MAX);
	if (strlen(req->reason) > TEXT_MAX || strlen(req->login) > TEXT_MAX)
		return fault_plain(f, -EINVAL, "the reason may have at most %d bytes", TEXT_MAX);
	if (req->duration_s > DURATION_MAX_S)
		return fault_plain(f, -EINVAL, "a reservation may last at most 366 days");
	return 0;
}

/* A host of the request. */
struct named_host {
	const char     *address; /* NULL: the whole system */
	struct rank_set ranks;
};

struct named_hosts {
	struct named_host *v; /* by address, each once */
	size_t             n;
};

static void
named_hosts_fini(struct named_hosts *hosts)
{
	for (size_t i = 0; i < hosts->n; i++)
		rank_set_fini(&hosts->v[i].ranks);
	free(hosts->v);
}

static int
compare_hosts(const void *a, const void *b)
{
	return strcmp(((const struct named_host *)a)->address,
		      ((const struct named_host *)b)->address);
}

/* Gives each host its members, or those of them that the request names. */
static int
select_ranks(const struct sys_members *ms, const Admin__ReserveReq *req, struct named_hosts *hosts,
	     struct fault *f)
{
	_cleanup_(rank_set_fini) struct rank_set named = RANK_SET_INIT;
	int                                      r     = rank_set_parse(&named, req->ranks, f);

	hosts->v = calloc(req->n_addresses + 1, sizeof(*hosts->v));
	if (r < 0 || hosts->v == NULL)
		return r ?: -ENOMEM;
	for (size_t i = 0; i < req->n_addresses; i++)
		hosts->v[i].address = req->addresses[i];
	qsort(hosts->v, req->n_addresses, sizeof(*hosts->v), compare_hosts);
	hosts->n = 1;
	for (size_t i = 1; i < req->n_addresses; i++)
		if (compare_hosts(&hosts->v[hosts->n - 1], &hosts->v[i]) != 0)
			hosts->v[hosts->n++] = hosts->v[i];
	for (size_t i = 0; r == 0 && i < ms->n; i++) {
		struct named_host *host = hosts->v;

		if (req->n_addresses > 0)
			host = bsearch(&(struct named_host){.address = ms->v[i]->addr}, hosts->v,
				       hosts->n, sizeof(*hosts->v), compare_hosts);
		if (host != NULL &&
		    (rank_set_empty(&named) || rank_set_has(&named, ms->v[i]->rank)))
			r = rank_set_add(&host->ranks, ms->v[i]->rank);
	}
	return r;
}

/* Each host gets a copy of the request's lists, so the sizes are checked before it is made. */
static int
check_size(struct change *c, const Admin__Reservation *msg, const struct sys_reservation *old)
{
	size_t bytes  = admin__reservation__get_packed_size(msg);
	size_t before = old != NULL ? admin__reservation__get_packed_size(old->msg) : 0;

	c->put_bytes += bytes;
	c->table_bytes += bytes - before;
	if (c->put_bytes > REQUEST_MAX_BYTES)
		return fault_plain(
		    &c->fault, -E2BIG,
		    "the reservations of this request take more than %llu KiB; " MARK_FIX
		    "name fewer hosts",
		    REQUEST_MAX_BYTES / KIB);
	/* A renewal may change the phase and the texts of a full table. */
	if ((old == NULL && c->table.list.n + ++c->n_added > TABLE_MAX_HOSTS) ||
	    ((old == NULL || bytes > before + 2 * (size_t)TEXT_MAX) &&
	     c->table_bytes > TABLE_MAX_BYTES))
		return fault_plain(&c->fault, -E2BIG,
				   "all reservations would exceed %d hosts or %llu KiB; " MARK_FIX
				   "end some with " CMD_NAME("dmg system maintenance exit"),
				   TABLE_MAX_HOSTS, TABLE_MAX_BYTES / KIB);
	return 0;
}

/* Whoever continues a rolling restart takes over its reservations. */
static int
check_renewal(struct change *c, const Admin__ReserveReq *req, const Admin__Reservation *old,
	      const char *owner)
{
	bool restarts = req->kind == ADMIN__RESERVATION__KIND__RESTART ||
			req->kind == ADMIN__RESERVATION__KIND__ROLLING_RESTART;

	if (restarts ? old->kind == req->kind : req->force || strcmp(old->owner, owner) == 0)
		return 0;
	return fault_plain(&c->fault, -EEXIST,
			   "%s is already reserved by %s (%s); " MARK_FIX
			   "see " CMD_NAME("dmg system maintenance list"),
			   old->name, old->owner,
			   str_empty(old->reason) ? "no reason" : old->reason);
}

static uint64_t
duration_ms(const Admin__ReserveReq *req)
{
	if (req->duration_s != 0)
		return req->duration_s * 1000;
	return 1000 * (req->phase == ADMIN__RESERVATION__PHASE__DOWN ? default_duration_s[req->kind]
								     : DRAIN_DURATION_S);
}

/* A host keeps its reservation when its address changes. */
static const struct sys_reservation *
find_reservation(const struct change *c, const char *name, const struct rank_set *ranks)
{
	const struct sys_reservation *found = sys_reservations_find(&c->table, name);

	if (found != NULL || str_eq(name, SYS_RESERVATION_ROLLING_RESTART) || rank_set_empty(ranks))
		return found;
	vec_foreach (&c->table.list, r)
		if (reservation_is_for_host(r->msg) && rank_set_has(&r->ranks, ranks->v[0].lo))
			return r;
	return NULL;
}

static void
set_treatment(Admin__Reservation *msg, const Admin__ReserveReq *req, const Admin__Reservation *old)
{
	/* The pools' present exclusions include those that the old reservation made. */
	if (old != NULL && (old->degrade || reservation_is_drain(old))) {
		msg->disabled_before   = old->disabled_before;
		msg->n_disabled_before = old->n_disabled_before;
	} else {
		msg->disabled_before   = req->disabled;
		msg->n_disabled_before = req->n_disabled;
	}
	/*
	 * A host stays degraded until it returns. A plan takes the treatment of the latest request.
	 */
	if (req->degrade)
		avail_command_degrade(msg);
	else if (req->phase != ADMIN__RESERVATION__PHASE__DOWN ||
		 req->kind == ADMIN__RESERVATION__KIND__ROLLING_RESTART)
		msg->degrade = false;
	msg->force             = req->force;
	msg->allow_unavailable = req->allow_unavailable;
	msg->known_errors      = req->known_errors;
	msg->n_known_errors    = MIN(req->n_known_errors, (size_t)NAMES_MAX);
	/* The leader finishes a stop that it has begun by itself, whatever this request asks. */
	msg->drive = req->drive || (msg->drive && avail_is_stopping(msg));
	if (req->drive && !avail_is_stopping(msg))
		msg->error = msg->note = TEXT("");
	if (!avail_is_stopping(msg))
		msg->phase = req->phase;
}

static int
reserve_one(struct change *c, const Admin__ReserveReq *req, const struct named_host *host,
	    char *ranks, char *owner)
{
	const char *name = host->address != NULL ? host->address : SYS_RESERVATION_ROLLING_RESTART;
	const struct sys_reservation *old = find_reservation(c, name, &host->ranks);
	Admin__Reservation            msg = ADMIN__RESERVATION__INIT;
	uint64_t                      now = loop_wall_ms(c->s->loop);
	bool lasts    = old != NULL && old->msg->phase != ADMIN__RESERVATION__PHASE__ENDING;
	bool renews   = lasts && old->msg->kind == req->kind;
	bool restarts = req->kind == ADMIN__RESERVATION__KIND__RESTART || host->address == NULL;

	if (lasts && check_renewal(c, req, old->msg, owner) < 0)
		return -EEXIST;
	/* Upstream's engine does not finish a reintegration whose rank was restarted. */
	if (old != NULL && old->msg->state == ADMIN__RESERVATION__STATE__REINTEGRATING)
		return fault_plain(&c->fault, -EEXIST,
				   "%s cannot be reserved: it is being reintegrated; " MARK_FIX
				   "wait for that: " CMD("dmg system maintenance exit " HOST_ARG),
				   name, name);
	if (lasts && avail_is_stopping(old->msg) &&
	    (!renews ||
	     reservation_is_drain(old->msg) != (req->phase != ADMIN__RESERVATION__PHASE__DOWN) ||
	     (req->degrade && !old->msg->degrade)))
		return fault_plain(&c->fault, -EEXIST,
				   "%s cannot be reserved: it is being taken out of service in "
				   "another way; " MARK_FIX "repeat the command afterwards",
				   name);
	if (old != NULL && !str_eq(old->msg->name, name) && vec_push(&c->drop, old->msg->name) < 0)
		return -ENOMEM;
	if (renews) {
		msg = *old->msg;
		avail_command_renew(&msg);
	} else {
		msg.kind        = req->kind;
		msg.begin_ms    = now;
		msg.incarnation = restarts ? c->last_incarnation : UINT64_MAX;
	}
	if (!renews || req->duration_s != 0 || restarts || msg.state != old->msg->state ||
	    reservation_is_drain(&msg) != (req->phase != ADMIN__RESERVATION__PHASE__DOWN)) {
		msg.left_ms = duration_ms(req);
		msg.end_ms  = now + msg.left_ms;
	}
	if (!str_empty(req->reason))
		msg.reason = req->reason;
	if (!renews || host->address != NULL)
		msg.ranks = ranks;
	msg.name  = TEXT(name);
	msg.owner = owner;
	set_treatment(&msg, req, old != NULL ? old->msg : NULL);
	return check_size(c, &msg, old) ?: change_put(c, &msg);
}

/* A plan that is continued repeats the step at which it had stopped. */
static int
repeat_step(struct change *c, const Admin__ReserveReq *req)
{
	int r = 0;

	vec_foreach (&c->table.list, step) {
		Admin__Reservation msg = *step->msg;

		if (r != 0 || msg.kind != ADMIN__RESERVATION__KIND__RESTART ||
		    avail_is_stopping(&msg))
			continue;
		avail_command_renew(&msg);
		msg.error   = TEXT("");
		msg.force   = req->force;
		msg.drive   = msg.phase != ADMIN__RESERVATION__PHASE__ENDING;
		msg.left_ms = default_duration_s[msg.kind] * 1000;
		msg.end_ms  = loop_wall_ms(c->s->loop) + msg.left_ms;
		r           = change_put(c, &msg);
	}
	return r;
}

static int
reserve_all(struct change *c, const Admin__ReserveReq *req)
{
	_cleanup_(named_hosts_fini) struct named_hosts hosts  = {0};
	struct sys_db                                 *db     = srv_db_get(c->s->deps.database);
	struct sys_members                             ms     = sys_db_members(db);
	const char                                    *person = rpc_call_identity(c->call)->name;
	struct rep_info                                group;
	char                                           owner[TEXT_MAX + SEC_NAME_SIZE + 8];
	int r = select_ranks(&ms, req, &hosts, &c->fault);

	if (str_empty(person) || str_eq(person, sec_component_name(SEC_COMPONENT_ADMIN)))
		(void)snprintf(owner, sizeof(owner), "%s", req->login);
	else
		(void)snprintf(owner, sizeof(owner), "%s (%s)", person, req->login);
	sys_db_info(db, &group);
	c->last_incarnation = sys_members_last_incarnation(&ms);
	vec_foreach (&c->table.list, stored)
		c->table_bytes += admin__reservation__get_packed_size(stored->msg);
	for (size_t i = 0; r == 0 && i < hosts.n; i++) {
		const char            *address = hosts.v[i].address;
		_cleanup_(freep) char *ranks   = rank_set_wire_text(&hosts.v[i].ranks);

		if (ranks == NULL)
			return -ENOMEM;
		if (str_empty(ranks) && (address == NULL || !srv_is_voter(&group, address)))
			return fault_plain(&c->fault, -ENOENT,
					   "%.64s has no such rank; " MARK_FIX
					   "see " CMD_NAME("dmg system query -v"),
					   address != NULL ? address : "the system");
		r = reserve_one(c, req, &hosts.v[i], ranks, owner);
	}
	return r == 0 && req->drive && req->n_addresses == 0 ? repeat_step(c, req) : r;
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
	char           digest[SYS_DIGEST_SIZE];
	int            r;

	if (c == NULL)
		return;
	(void)sys_reservations_digest_text(&c->table, digest);
	r = srv_check_reservation(req, &c->fault);
	if (r == 0 &&
	    (req->seen.len != strlen(digest) || memcmp(req->seen.data, digest, req->seen.len) != 0))
		r = -ESTALE;
	if (r == 0)
		r = reserve_all(c, req);
	change_submit(c, r, on_reserved);
}

void
srv_reserve(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	srv_store_reservation(arg, call, (const Admin__ReserveReq *)msg, NULL, NULL);
}

/* ---- Release and StopReserved ---- */

typedef int (*command_fn)(struct change *c, const struct sys_reservation *old, const void *req);

/* Applies a command once to each of the named reservations that exist. */
static int
apply_command(struct change *c, char *const *names, size_t n, command_fn fn, const void *req)
{
	_cleanup_(freep) bool *seen = calloc(c->table.list.n + 1, sizeof(*seen));
	int                    r    = seen != NULL ? 0 : -ENOMEM;

	if (n > NAMES_MAX)
		return fault_plain(&c->fault, -E2BIG, "at most %d hosts can be named at once",
				   NAMES_MAX);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct sys_reservation *old = sys_reservations_find(&c->table, names[i]);

		if (old == NULL || seen[old - c->table.list.v])
			continue;
		seen[old - c->table.list.v] = true;
		r                           = fn(c, old, req);
	}
	return r;
}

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

bool
srv_ranks_run(const struct sys_db *db, const struct rank_set *ranks)
{
	for (uint64_t rank = 0; rank_set_next(ranks, &rank); rank++) {
		const struct sys_member *m = sys_db_member(db, (uint32_t)rank);

		if (m != NULL &&
		    (m->state & (SYS_MEMBERS_AVAILABLE | SYS_MEMBER_ADMIN_EXCLUDED)) == 0)
			return false;
	}
	return true;
}

static int
release_one(struct change *c, const struct sys_reservation *old, const void *req)
{
	Admin__Reservation msg     = *old->msg;
	bool               running = srv_ranks_run(srv_db_get(c->s->deps.database), &old->ranks);
	bool               force   = ((const Admin__ReleaseReq *)req)->force;

	/* The stop may still be on its way to the host, and would then hit unprotected ranks. */
	if (msg.state == AVAIL_STATE(STOPPING) && !force)
		return -ESTALE;
	if (avail_command_release(&msg, running, force))
		return change_put(c, &msg);
	return vec_push(&c->drop, old->msg->name);
}

static void
release(struct change *c, const Admin__ReleaseReq *req)
{
	if (c != NULL)
		change_submit(c, apply_command(c, req->names, req->n_names, release_one, req),
			      on_released);
}

void
srv_store_release(struct srv_availability *s, const Admin__ReleaseReq *req, sys_done_cb cb,
		  void *arg)
{
	release(change_new(s, NULL, cb, arg), req);
}

void
srv_release(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	release(change_new(arg, call, NULL, NULL), (const Admin__ReleaseReq *)msg);
}

static void
on_stop_stored(int err, const struct fault *f, void *arg)
{
	struct change *c = arg;

	if (err == 0)
		err = srv_stop_watch(c->s, c->call, TAKE_PTR(c->stop));
	if (err < 0)
		srv_availability_finish(c->s, c->call, err, f);
	change_free(c);
}

/* A repeated restart leaves out the steps that have finished. */
static int
stop_one(struct change *c, const struct sys_reservation *old, const void *arg)
{
	const Admin__StopReservedReq *req = arg;
	Admin__Reservation            msg = *old->msg;
	int                           r   = avail_command_stop(&msg);

	if (r >= 0 || req->restart)
		return r > 0 ? change_put(c, &msg) : 0;
	return fault_plain(&c->fault, r, SRV_NOT_RESERVED, msg.name);
}

void
srv_stop_reserved(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__StopReservedReq *req = (const Admin__StopReservedReq *)msg;
	struct change                *c   = change_new(arg, call, NULL, NULL);
	int                           r;

	if (c == NULL)
		return;
	c->stop = (Admin__StopReservedReq *)srv_dup_message(msg);
	r       = c->stop != NULL ? 0 : -ENOMEM;
	for (size_t i = 0; r == 0 && !req->restart && i < req->n_names; i++)
		if (sys_reservations_find(&c->table, req->names[i]) == NULL)
			r = fault_plain(&c->fault, -ENOENT, SRV_NOT_RESERVED, req->names[i]);
	change_submit(c, r ?: apply_command(c, req->names, req->n_names, stop_one, req),
		      on_stop_stored);
}
