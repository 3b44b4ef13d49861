/* MaintenanceSvc: ListReservations, Reserve and Release. */
#include <stdio.h>

#include "common/str.h"
#include "rpc/caller.h"
#include "server/maintenance/maintenance_private.h"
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
	struct srv_maintenance *s;
	struct rpc_call        *call;
	struct sys_reservations table;
	VEC(Admin__Reservation *) put;
	VEC(const char *) drop;
	size_t       put_bytes, table_bytes; /* of Reserve: the request, and the table after it */
	size_t       n_added;
	uint64_t     last_incarnation;
	struct fault fault;
};

void
srv_maintenance_finish(struct srv_maintenance *s, struct rpc_call *call, int err,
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
		srv_call_fail_db(s->deps.database, call, err == -ESTALE ? -EBUSY : err, f);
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
	srv_maintenance_finish(arg, call, 0, NULL);
}

/* ---- changes ---- */

static void
change_free(struct change *c)
{
	vec_foreach (&c->put, msg)
		admin__reservation__free_unpacked(*msg, NULL);
	vec_fini(&c->put);
	vec_fini(&c->drop);
	sys_reservations_fini(&c->table);
	free(c);
}

/* Ends the call if it fails. */
static struct change *
change_new(struct srv_maintenance *s, struct rpc_call *call)
{
	struct change *c = calloc(1, sizeof(*c));

	if (c == NULL || sys_reservations_read(srv_db_get(s->deps.database), &c->table) < 0) {
		free(c);
		srv_maintenance_finish(s, call, -ENOMEM, NULL);
		return NULL;
	}
	c->s    = s;
	c->call = call;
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

/* r is the outcome so far. cb runs in any case. */
static void
change_submit(struct change *c, int r, sys_done_cb cb)
{
	struct sys_reservation_change change = {.seen = c->table.digest,
						.put  = (const Admin__Reservation *const *)c->put.v,
						.n_put  = c->put.n,
						.drop   = c->drop.v,
						.n_drop = c->drop.n};

	if (r == 0)
		r = sys_db_change_reservations(srv_db_get(c->s->deps.database), &change, cb, c);
	if (r < 0)
		cb(r, &c->fault, c);
}

/* ---- Reserve ---- */

static int
check_request(const Admin__ReserveReq *req, struct fault *f)
{
	bool is_plan = req->kind == ADMIN__RESERVATION__KIND__ROLLING_RESTART;

	if ((size_t)req->kind >= ARRAY_SIZE(default_duration_s) ||
	    default_duration_s[req->kind] == 0 ||
	    (unsigned)req->phase >= ADMIN__RESERVATION__PHASE__ENDING ||
	    is_plan != (req->n_addresses == 0))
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
		return fault_plain(&c->fault, -E2BIG,
				   "the reservations of this request take more than %llu KiB; name "
				   "fewer hosts",
				   REQUEST_MAX_BYTES / KIB);
	/* A renewal may change the phase and the texts of a full table. */
	if ((old == NULL && c->table.list.n + ++c->n_added > TABLE_MAX_HOSTS) ||
	    ((old == NULL || bytes > before + 2 * (size_t)TEXT_MAX) &&
	     c->table_bytes > TABLE_MAX_BYTES))
		return fault_plain(
		    &c->fault, -E2BIG,
		    "all reservations would exceed %d hosts or %llu KiB; end some with "
		    "dmg system maintenance exit",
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
			   "%s is already reserved by %s (%s); see dmg system maintenance list",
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

static int
reserve_one(struct change *c, const Admin__ReserveReq *req, const char *address, char *ranks,
	    char *owner)
{
	const char *name = address != NULL ? address : SYS_RESERVATION_ROLLING_RESTART;
	const struct sys_reservation *old    = sys_reservations_find(&c->table, name);
	Admin__Reservation            msg    = ADMIN__RESERVATION__INIT;
	uint64_t                      now    = loop_wall_ms(c->s->loop);
	bool                          renews = old != NULL && old->msg->kind == req->kind &&
		      old->msg->phase != ADMIN__RESERVATION__PHASE__ENDING;
	bool restarts = req->kind == ADMIN__RESERVATION__KIND__RESTART || address == NULL;

	if (old != NULL && old->msg->phase != ADMIN__RESERVATION__PHASE__ENDING &&
	    check_renewal(c, req, old->msg, owner) < 0)
		return -EEXIST;
	if (renews) {
		msg = *old->msg;
	} else {
		msg.name        = TEXT(name);
		msg.kind        = req->kind;
		msg.begin_ms    = now;
		msg.incarnation = restarts ? c->last_incarnation : UINT64_MAX;
	}
	if (old != NULL && !sys_reservation_suspends_healing(old->msg)) {
		msg.disabled_before   = old->msg->disabled_before;
		msg.n_disabled_before = old->msg->n_disabled_before;
	} else {
		msg.disabled_before   = req->disabled;
		msg.n_disabled_before = req->n_disabled;
	}
	if (!renews || req->duration_s != 0 || restarts)
		msg.end_ms = now + duration_ms(req);
	if (!str_empty(req->reason))
		msg.reason = req->reason;
	if (!renews || address != NULL)
		msg.ranks = ranks;
	msg.phase = req->phase;
	msg.owner = owner;
	return check_size(c, &msg, old) ?: change_put(c, &msg);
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
					   "%.64s has no such rank; see dmg system query -v",
					   address != NULL ? address : "the system");
		r = reserve_one(c, req, address, ranks, owner);
	}
	return r;
}

static void
on_reserved(int err, const struct fault *f, void *arg)
{
	struct change     *c    = arg;
	Admin__ReserveResp resp = ADMIN__RESERVE_RESP__INIT;

	resp.outdated = err == -ESTALE;
	if (err == 0 || resp.outdated)
		rpc_call_reply(c->call, &resp.base);
	else
		srv_maintenance_finish(c->s, c->call, err, f);
	change_free(c);
}

void
srv_reserve(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__ReserveReq *req = (const Admin__ReserveReq *)msg;
	struct change           *c   = change_new(arg, call);
	char                     digest[SYS_DIGEST_SIZE];
	int                      r;

	if (c == NULL)
		return;
	(void)sys_reservations_digest_text(&c->table, digest);
	r = check_request(req, &c->fault);
	if (r == 0 &&
	    (req->seen.len != strlen(digest) || memcmp(req->seen.data, digest, req->seen.len) != 0))
		r = -ESTALE;
	if (r == 0)
		r = reserve_all(c, req);
	change_submit(c, r, on_reserved);
}

/* ---- Release ---- */

static void
on_released(int err, const struct fault *f, void *arg)
{
	struct change *c = arg;

	srv_maintenance_finish(c->s, c->call, err, f);
	change_free(c);
}

static int
release_one(struct change *c, const Admin__Reservation *old)
{
	Admin__Reservation ending = *old;

	ending.phase = ADMIN__RESERVATION__PHASE__ENDING;
	if (sys_reservation_suspends_healing(old))
		return change_put(c, &ending);
	return vec_push(&c->drop, old->name);
}

void
srv_release(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__ReleaseReq *req  = (const Admin__ReleaseReq *)msg;
	struct change           *c    = change_new(arg, call);
	_cleanup_(freep) bool   *seen = NULL;
	int                      r    = 0;

	if (c == NULL)
		return;
	seen = calloc(c->table.list.n + 1, sizeof(*seen));
	if (seen == NULL)
		r = -ENOMEM;
	else if (req->n_names > NAMES_MAX)
		r = fault_plain(&c->fault, -E2BIG, "at most %d hosts can be released at once",
				NAMES_MAX);
	for (size_t i = 0; r == 0 && i < req->n_names; i++) {
		const struct sys_reservation *old = sys_reservations_find(&c->table, req->names[i]);

		if (old == NULL || seen[old - c->table.list.v])
			continue;
		seen[old - c->table.list.v] = true;
		r                           = release_one(c, old->msg);
	}
	change_submit(c, r, on_released);
}
