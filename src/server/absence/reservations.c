/*
 * Each command edits shallow copies of the stored reservations, and puts deep copies into its
 * result. Whether the system can spare the hosts is not decided here: health_admit() judges that
 * before a request, and the machine asks again before it stops a rank.
 */
#include "server/absence/reservations.h"

#include <assert.h>

#include "common/advice.h"
#include "maintenance/steps.h"
#include "rpc/message.h"
#include "server/absence/machine_private.h"

#define DURATION_MAX_S (366 * 86400ULL)
#define NAMES_MAX      1024
/* Packed. The leader decodes all reservations every second; a request must fit in one log entry. */
#define TABLE_MAX_HOSTS   2048
#define TABLE_MAX_BYTES   (512 * KIB)
#define REQUEST_MAX_BYTES (192 * KIB)

static const uint64_t default_duration_s[] = {
    [AVAIL_KIND(MAINTENANCE)]     = 4 * 3600ULL,
    [AVAIL_KIND(REMOVAL)]         = 7 * 86400ULL,
    [AVAIL_KIND(RESTART)]         = 4 * 3600ULL,
    [AVAIL_KIND(ROLLING_RESTART)] = DURATION_MAX_S, /* leaders up to release 0.9.0 count it */
};
#define DRAIN_DURATION_S (7 * 86400ULL)

struct editor {
	const struct avail_edit_input *in;
	struct avail_edits            *out;
	struct fault                  *fault;

	/* Of avail_reserve(). */
	size_t   put_bytes, table_bytes; /* the request, and the table after it */
	size_t   n_added;
	uint64_t last_incarnation;
};

void
avail_edits_fini(struct avail_edits *edits)
{
	vec_foreach (&edits->put, msg)
		admin__reservation__free_unpacked(*msg, NULL);
	vec_fini(&edits->put);
	vec_fini(&edits->drop);
}

static int
put(struct editor *e, const Admin__Reservation *msg)
{
	Admin__Reservation *copy = rpc_message_copy(&msg->base);

	if (copy != NULL && vec_push(&e->out->put, copy) == 0)
		return 0;
	if (copy != NULL)
		admin__reservation__free_unpacked(copy, NULL);
	return -ENOMEM;
}

/* r is the outcome of the command. */
static int
finish(struct editor *e, int r)
{
	assert(r <= 0);
	if (r < 0) {
		avail_edits_fini(e->out);
		return r;
	}
	/*
	 * A new reservation pauses the pools by itself, but only until its state changes. A command
	 * may change that state, so it stores the pause.
	 */
	vec_foreach (&e->in->table->list, stored)
		e->out->pause |= sys_reservation_suspends_healing(stored->msg);
	return 0;
}

/* ---- Reserve: the request ---- */

int
avail_check_reserve(const Admin__ReserveReq *req, struct fault *f)
{
	bool is_plan = req->kind == AVAIL_KIND(ROLLING_RESTART);

	if ((size_t)req->kind >= ARRAY_SIZE(default_duration_s) ||
	    default_duration_s[req->kind] == 0 ||
	    (unsigned)req->phase >= ADMIN__RESERVATION__PHASE__ENDING ||
	    is_plan != (req->n_addresses == 0) ||
	    (req->degrade && (req->drain || req->phase != ADMIN__RESERVATION__PHASE__DOWN)) ||
	    (!is_plan && (req->drain || req->max_hosts != 0)))
		return fault_plain(f, -EINVAL, "the request describes no valid maintenance");
	if (req->max_hosts > HEALTH_STEP_HOSTS_MAX)
		return fault_plain(f, -EINVAL, "a step has 1 to %d hosts", HEALTH_STEP_HOSTS_MAX);
	if (req->n_addresses > NAMES_MAX)
		return fault_plain(f, -E2BIG, "at most %d hosts can enter maintenance at once",
				   NAMES_MAX);
	if (strlen(req->reason) > AVAIL_REQUEST_TEXT_MAX ||
	    strlen(req->login) > AVAIL_REQUEST_TEXT_MAX)
		return fault_plain(f, -EINVAL, "the reason may have at most %d bytes",
				   AVAIL_REQUEST_TEXT_MAX);
	if (req->duration_s > DURATION_MAX_S)
		return fault_plain(f, -EINVAL, "a maintenance may last at most 366 days");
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

static bool
asks_for_drain(const Admin__ReserveReq *req)
{
	return req->phase != ADMIN__RESERVATION__PHASE__DOWN;
}

static bool
asks_for_restart(const Admin__ReserveReq *req)
{
	return req->kind == AVAIL_KIND(RESTART) || req->kind == AVAIL_KIND(ROLLING_RESTART);
}

static uint64_t
duration_ms(const Admin__ReserveReq *req)
{
	if (req->duration_s != 0)
		return req->duration_s * 1000;
	return 1000 * (asks_for_drain(req) ? DRAIN_DURATION_S : default_duration_s[req->kind]);
}

uint64_t
avail_step_duration_ms(bool drains)
{
	return 1000 * (drains ? DRAIN_DURATION_S : default_duration_s[AVAIL_KIND(RESTART)]);
}

/* ---- Reserve: refusals ---- */

/* Each host gets a copy of the request's lists, so the sizes are checked before it is made. */
static int
check_size(struct editor *e, const Admin__Reservation *msg, const Admin__Reservation *old)
{
	size_t bytes  = admin__reservation__get_packed_size(msg);
	size_t before = old != NULL ? admin__reservation__get_packed_size(old) : 0;

	e->put_bytes += bytes;
	e->table_bytes += bytes - before;
	if (e->put_bytes > REQUEST_MAX_BYTES)
		return fault_plain(
		    e->fault, -E2BIG,
		    "the records of this maintenance take more than %llu KiB; " MARK_FIX
		    "name fewer hosts",
		    REQUEST_MAX_BYTES / KIB);
	/* A renewal may change the phase and the texts of a full table. */
	if ((old == NULL && e->in->table->list.n + ++e->n_added > TABLE_MAX_HOSTS) ||
	    ((old == NULL || bytes > before + 2 * (size_t)AVAIL_REQUEST_TEXT_MAX) &&
	     e->table_bytes > TABLE_MAX_BYTES))
		return fault_plain(e->fault, -E2BIG,
				   "all maintenance would exceed %d hosts or %llu KiB; " MARK_FIX
				   "end some with " CMD_NAME("dmg system maintenance exit"),
				   TABLE_MAX_HOSTS, TABLE_MAX_BYTES / KIB);
	return 0;
}

/* Whoever continues a rolling restart takes over its reservations. */
static bool
may_take_over(const Admin__ReserveReq *req, const Admin__Reservation *old, const char *owner)
{
	if (asks_for_restart(req))
		return old->kind == req->kind;
	return req->force || str_eq(old->owner, owner);
}

static bool
changes_treatment(const Admin__ReserveReq *req, const Admin__Reservation *old)
{
	return old->kind != req->kind || reservation_is_drain(old) != asks_for_drain(req) ||
	       (req->degrade && !old->degrade);
}

#define FIX_TAKE_OVER                                                                              \
	"only to take it over, run " CMD_NAME(                                                     \
	    "dmg system maintenance enter") " with --force, "                                      \
					    "which also skips the safety checks"

/* Whether the request may renew or replace `old`. `name` is the host's present address. */
static int
check_takeover(const struct editor *e, const Admin__ReserveReq *req, const Admin__Reservation *old,
	       const char *name)
{
	bool lasts = !reservation_is_ending(old);

	if (lasts && !may_take_over(req, old, e->in->owner))
		return fault_plain(
		    e->fault, -EEXIST,
		    "%s is already in maintenance by %s (%s); " MARK_FIX
		    "see " CMD_NAME("dmg system maintenance list") "; " FIX_TAKE_OVER,
		    old->name, old->owner, str_empty(old->reason) ? "no reason" : old->reason);
	/*
	 * Upstream's engine does not finish a reintegration whose rank was restarted
	 * (DEFECT_RESTARTED_ADDITION).
	 */
	if (reservation_is_reintegrating(old))
		return fault_plain(
		    e->fault, -EEXIST,
		    "%s cannot enter maintenance: it is being reintegrated; " MARK_FIX
		    "wait for that: " CMD("dmg system maintenance exit " HOST_ARG),
		    name, name);
	if (lasts && avail_is_stopping(old) && changes_treatment(req, old))
		return fault_plain(e->fault, -EEXIST,
				   "%s cannot enter maintenance: it is being taken out of service "
				   "in another way; " MARK_FIX "repeat the command afterwards",
				   name);
	return 0;
}

/* ---- Reserve: what is stored ---- */

/* A host keeps its reservation when its address changes. */
static const struct sys_reservation *
find_reservation(const struct editor *e, const char *name, const struct rank_set *ranks)
{
	const struct sys_reservation *found = sys_reservations_find(e->in->table, name);

	if (found != NULL || str_eq(name, SYS_RESERVATION_ROLLING_RESTART) || rank_set_empty(ranks))
		return found;
	vec_foreach (&e->in->table->list, r)
		if (reservation_is_for_host(r->msg) && rank_set_has(&r->ranks, ranks->v[0].lo))
			return r;
	return NULL;
}

/* Returns whether its time had been up. */
static bool
revive(Admin__Reservation *msg)
{
	if (msg->state != AVAIL_STATE(EXPIRED) && msg->state != AVAIL_STATE(OVERDUE))
		return false;
	avail_set_state(msg, AVAIL_STATE(NEW));
	return true;
}

static void
set_time_left(const struct editor *e, Admin__Reservation *msg, uint64_t ms)
{
	msg->left_ms = ms;
	msg->end_ms  = e->in->wall_ms + ms;
}

/* A renewal keeps the end, unless the request has a duration or begins other work. */
static Admin__Reservation
renewal_of(const struct editor *e, const Admin__ReserveReq *req, const Admin__Reservation *old)
{
	Admin__Reservation msg     = *old;
	bool               revived = revive(&msg);

	if (revived || req->duration_s != 0 || asks_for_restart(req) ||
	    reservation_is_drain(old) != asks_for_drain(req))
		set_time_left(e, &msg, duration_ms(req));
	return msg;
}

/* Only a restart ends by itself when its ranks are back. */
static Admin__Reservation
new_reservation(const struct editor *e, const Admin__ReserveReq *req)
{
	Admin__Reservation msg = ADMIN__RESERVATION__INIT;

	msg.kind        = req->kind;
	msg.begin_ms    = e->in->wall_ms;
	msg.incarnation = asks_for_restart(req) ? e->last_incarnation : RESERVATION_NO_INCARNATION;
	set_time_left(e, &msg, duration_ms(req));
	return msg;
}

static void
degrade(Admin__Reservation *msg)
{
	if (msg->degrade)
		return;
	msg->was_held =
	    msg->stopped && msg->kind == AVAIL_KIND(MAINTENANCE) && !reservation_is_drain(msg);
	msg->stopped = false;
	msg->degrade = true;
}

static void
set_treatment(Admin__Reservation *msg, const Admin__ReserveReq *req, const Admin__Reservation *old)
{
	msg->was_drained = old != NULL && !reservation_is_ending(old) &&
			   (old->was_drained || reservation_is_drain(old));
	/* The pools' present exclusions include those that the old reservation made. */
	if (old != NULL && (old->degrade || reservation_is_drain(old) || msg->was_drained)) {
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
		degrade(msg);
	else if (asks_for_drain(req) || req->kind == AVAIL_KIND(ROLLING_RESTART))
		msg->degrade = false;
	/* Advice continues a plan without options, which must not begin to block jobs. */
	msg->drain             = req->drain || (msg->drain && !req->degrade);
	msg->max_hosts         = req->max_hosts ?: msg->max_hosts;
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

/*
 * A rank also counts as restarted by its incarnation. So the plan begins anew from the present
 * incarnations, and lists the ranks that stay done.
 */
static int
reopen_outdated(const struct editor *e, const Admin__ReserveReq *req,
		const struct sys_reservation *plan, struct rank_set *restarted,
		uint64_t *incarnation)
{
	AVAIL_RANKS(outdated);
	int r = rank_set_parse(&outdated, req->outdated_ranks, e->fault);

	if (r < 0 || rank_set_empty(&outdated))
		return r;
	for (size_t i = 0; r == 0 && i < e->in->members.n; i++) {
		const struct sys_member *m = e->in->members.v[i];

		if (rank_set_has(&outdated, m->rank))
			r = rank_set_del(restarted, m->rank);
		else if (rank_set_has(&plan->ranks, m->rank) && m->incarnation > *incarnation)
			r = rank_set_add(restarted, m->rank);
	}
	*incarnation = MAX(*incarnation, e->last_incarnation);
	return r;
}

/*
 * Sets the restarted ranks of a plan that is continued, in fresh memory. The failure of such a rank
 * stops the plan once, and whoever continues it accepts the ranks that are excluded by then.
 */
static int
continue_plan(const struct editor *e, const Admin__ReserveReq *req,
	      const struct sys_reservation *plan, Admin__Reservation *msg)
{
	AVAIL_RANKS(ranks);
	int r = rank_set_parse(&ranks, plan->msg->restarted, NULL) == -ENOMEM ? -ENOMEM : 0;

	r = r ?: reopen_outdated(e, req, plan, &ranks, &msg->incarnation);
	for (size_t i = 0; r == 0 && i < e->in->members.n; i++)
		if (e->in->members.v[i]->state == SYS_MEMBER_EXCLUDED)
			r = rank_set_del(&ranks, e->in->members.v[i]->rank);
	if (r < 0)
		return r;
	msg->restarted = rank_set_wire_text(&ranks);
	return msg->restarted != NULL ? 0 : -ENOMEM;
}

static int
reserve_one(struct editor *e, const Admin__ReserveReq *req, const struct named_host *host,
	    char *ranks)
{
	const char *name = host->address != NULL ? host->address : SYS_RESERVATION_ROLLING_RESTART;
	const struct sys_reservation *stored = find_reservation(e, name, &host->ranks);
	const Admin__Reservation     *old    = stored != NULL ? stored->msg : NULL;
	bool renews = old != NULL && !reservation_is_ending(old) && old->kind == req->kind;
	int  r      = old != NULL ? check_takeover(e, req, old, name) : 0;
	_cleanup_(freep) char *restarted = NULL;
	Admin__Reservation     msg;

	if (r < 0)
		return r;
	if (old != NULL && !str_eq(old->name, name) && vec_push(&e->out->drop, old->name) < 0)
		return -ENOMEM;
	msg = renews ? renewal_of(e, req, old) : new_reservation(e, req);
	if (!str_empty(req->reason))
		msg.reason = req->reason;
	/* A plan that is continued keeps its ranks. */
	if (!renews || host->address != NULL) {
		msg.ranks = ranks;
	} else {
		r = continue_plan(e, req, stored, &msg);
		if (r < 0)
			return r;
		// NOLINTNEXTLINE(clang-analyzer-deadcode.DeadStores): _cleanup_ reads it
		restarted = msg.restarted;
	}
	msg.name  = TEXT(name);
	msg.owner = TEXT(e->in->owner);
	set_treatment(&msg, req, old);
	return check_size(e, &msg, old) ?: put(e, &msg);
}

/* A plan that is continued repeats the step at which it had stopped. */
static int
repeat_step(struct editor *e, const Admin__ReserveReq *req)
{
	int r = 0;

	vec_foreach (&e->in->table->list, step) {
		Admin__Reservation msg = *step->msg;

		if (r != 0 || !reservation_is_step(&msg) || avail_is_stopping(&msg))
			continue;
		(void)revive(&msg); /* it gets its full time in any case */
		set_time_left(e, &msg, avail_step_duration_ms(reservation_is_drain(&msg)));
		msg.error = TEXT("");
		msg.force = req->force;
		msg.drive = !reservation_is_ending(&msg);
		r         = put(e, &msg);
	}
	return r;
}

static int
reserve_all(struct editor *e, const Admin__ReserveReq *req)
{
	_cleanup_(named_hosts_fini) struct named_hosts hosts = {0};
	int r = select_ranks(&e->in->members, req, &hosts, e->fault);

	e->last_incarnation = sys_members_last_incarnation(&e->in->members);
	vec_foreach (&e->in->table->list, stored)
		e->table_bytes += admin__reservation__get_packed_size(stored->msg);
	for (size_t i = 0; r == 0 && i < hosts.n; i++) {
		const char            *address = hosts.v[i].address;
		_cleanup_(freep) char *ranks   = rank_set_wire_text(&hosts.v[i].ranks);

		if (ranks == NULL)
			return -ENOMEM;
		if (str_empty(ranks) && !str_is_among(address, e->in->voters, e->in->n_voters))
			return fault_plain(e->fault, -ENOENT,
					   "%.64s has no such rank; " MARK_FIX
					   "see " CMD_NAME("dmg system query -v"),
					   address != NULL ? address : "the system");
		r = reserve_one(e, req, &hosts.v[i], ranks);
	}
	return r == 0 && req->drive && req->n_addresses == 0 ? repeat_step(e, req) : r;
}

static bool
has_seen(const Admin__ReserveReq *req, const struct sys_reservations *table)
{
	char digest[SYS_DIGEST_SIZE];

	return req->seen.len == strlen(sys_reservations_digest_text(table, digest)) &&
	       memcmp(req->seen.data, digest, req->seen.len) == 0;
}

int
avail_reserve(const struct avail_edit_input *in, const Admin__ReserveReq *req,
	      struct avail_edits *ret, struct fault *f)
{
	struct editor e = {in, ret, f};
	int           r = avail_check_reserve(req, f);

	assert(in->owner != NULL);
	*ret = (struct avail_edits){0};
	if (r == 0)
		r = has_seen(req, in->table) ? reserve_all(&e, req) : -ESTALE;
	return finish(&e, r);
}

/* ---- Release ---- */

typedef int (*command_fn)(struct editor *e, const struct sys_reservation *old, const void *req);

/* Applies a command once to each of the named reservations that exist. */
static int
apply_command(struct editor *e, char *const *names, size_t n, command_fn fn, const void *req)
{
	_cleanup_(freep) bool *seen = calloc(e->in->table->list.n + 1, sizeof(*seen));
	int                    r    = seen != NULL ? 0 : -ENOMEM;

	if (n > NAMES_MAX)
		return fault_plain(e->fault, -E2BIG, "at most %d hosts can be named at once",
				   NAMES_MAX);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct sys_reservation *old = sys_reservations_find(e->in->table, names[i]);

		if (old == NULL || seen[old - e->in->table->list.v])
			continue;
		seen[old - e->in->table->list.v] = true;
		r                                = fn(e, old, req);
	}
	return r;
}

bool
avail_ranks_run(const struct sys_members *ms, const struct rank_set *ranks)
{
	for (uint64_t rank = 0; rank_set_next(ranks, &rank); rank++) {
		const struct sys_member *m = sys_members_by_rank(ms, (uint32_t)rank);

		if (m != NULL &&
		    (m->state & (SYS_MEMBERS_AVAILABLE | SYS_MEMBER_ADMIN_EXCLUDED)) == 0)
			return false;
	}
	return true;
}

static int
release_one(struct editor *e, const struct sys_reservation *old, const void *req)
{
	Admin__Reservation msg   = *old->msg;
	bool               force = ((const Admin__ReleaseReq *)req)->force;

	/* The stop may still be on its way to the host, and would then hit unprotected ranks. */
	if (msg.state == AVAIL_STATE(STOPPING) && !force)
		return -ESTALE;
	if (reservation_is_plan(&msg))
		return vec_push(&e->out->drop, old->msg->name);
	if (!reservation_is_reintegrating(&msg))
		msg.note = TEXT("");
	if (avail_is_ending(msg.state)) {
		if (force && reservation_is_reintegrating(&msg))
			avail_set_state(&msg, AVAIL_STATE(RESTORING));
	} else if (!msg.degrade && !reservation_is_drain(&msg)) {
		avail_set_state(&msg, AVAIL_STATE(CONVERGING));
	} else if (avail_ranks_run(&e->in->members, &old->ranks)) {
		avail_set_state(&msg, AVAIL_STATE(REINTEGRATING));
	} else {
		avail_set_state(&msg, AVAIL_STATE(RESTORING));
	}
	return put(e, &msg);
}

int
avail_release(const struct avail_edit_input *in, const Admin__ReleaseReq *req,
	      struct avail_edits *ret, struct fault *f)
{
	struct editor e = {in, ret, f};

	*ret = (struct avail_edits){0};
	return finish(&e, apply_command(&e, req->names, req->n_names, release_one, req));
}

/* A request that is on its way to a host cannot be called back. */
static bool
is_committed(const Admin__Reservation *msg)
{
	return msg->state == AVAIL_STATE(STOPPING) || msg->state == AVAIL_STATE(REMOVING);
}

/* The error tells the command that still watches the work. */
static int
cancel_one(struct editor *e, const struct sys_reservation *old, const void *req)
{
	Admin__Reservation msg = *old->msg;

	if (msg.kind != AVAIL_KIND(MAINTENANCE) && msg.kind != AVAIL_KIND(REMOVAL))
		return 0;
	e->out->has_requests |= is_committed(&msg);
	if (!msg.drive)
		return 0;
	if (avail_is_stopping(&msg) && !is_committed(&msg)) {
		msg.stopped |= msg.state == AVAIL_STATE(EVICTING);
		avail_set_state(&msg, AVAIL_STATE(RESERVED));
	}
	msg.drive = false;
	msg.error =
	    TEXT("the work for a host was cancelled by " CMD_NAME("dmg system maintenance exit"));
	return put(e, &msg);
}

int
avail_cancel(const struct avail_edit_input *in, const Admin__ReleaseReq *req,
	     struct avail_edits *ret, struct fault *f)
{
	struct editor e = {in, ret, f};

	*ret = (struct avail_edits){0};
	return finish(&e,
		      apply_command(&e, req->names, req->n_names, cancel_one, req)
			  ?: apply_command(&e, req->cancelled, req->n_cancelled, cancel_one, req));
}
