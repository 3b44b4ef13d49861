/* Views of the system, requests to MaintenanceSvc, and waiting for pools. */
#include "control/maintenance/planned_work.h"
#include "common/release.h"
#include "control/maintenance/work_warnings.h"
#include "health/upstream.h"
#include "transport/unsupported.h"

#include <daos_control/health.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#define POLL_MIN_MS 200
#define POLL_MAX_MS 5000
#define STALLED_MS  120000 /* longer than an engine's RPC timeout and an election after it */
#define RELEASE_MS  200000
#define WATCH_MS    200
#define ERRNO_MAX   4096

int
ctl_work_errno(struct ctl_work *w, int r)
{
	return r < 0 ? ctl_error_set(w->e, r, "%s", strerror(-r)) : r;
}

void
ctl_work_explain(struct ctl_work *w, const char *outcome, const char *advice)
{
	_cleanup_(freep) char *text = str_format("%s: %s%s%s", outcome, w->e->text,
						 advice != NULL ? "; " MARK_FIX : "", advice ?: "");

	if (text != NULL)
		(void)marks_snprintf(w->e->text, sizeof(w->e->text), "%s", text);
}

void
ctl_work_say(struct ctl_work *w, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	va_list                              ap;

	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	if (w->on_step != NULL)
		w->on_step(strbuf_str(&text), w->arg);
}

void
ctl_on_work_warning(struct daosctl *c, daosctl_step_fn fn, void *arg)
{
	c->work_warning     = fn;
	c->work_warning_arg = arg;
}

void
ctl_on_work_hosts(struct daosctl *c, ctl_work_hosts_fn fn, void *arg)
{
	c->work_hosts     = fn;
	c->work_hosts_arg = arg;
}

void
ctl_work_warn(struct ctl_work *w, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	va_list                              ap;

	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	if (w->c->work_warning != NULL)
		w->c->work_warning(strbuf_str(&text), w->c->work_warning_arg);
	else
		ctl_work_say(w, "%s", strbuf_str(&text));
}

void
ctl_work_report_notes(struct ctl_work *w, bool with_progress)
{
	for (size_t i = 0; i < w->decision->n_notes; i++) {
		const char *note = w->decision->notes[i];

		if (health_note_is_warning(note))
			ctl_work_warn(w, "%s", note);
		else if (with_progress)
			ctl_work_say(w, "%s", note);
	}
}

const char *
ctl_work_ranks_text(struct ctl_work *w, const struct rank_set *ranks)
{
	return ctl_arena_take(w->memory, rank_set_wire_text(ranks));
}

static uint64_t
pause_for(struct ctl_work *w, uint64_t ms)
{
	(void)ctl_run_for(w->c, ms, &(bool){false});
	return MIN(ms * 3 / 2, (uint64_t)POLL_MAX_MS);
}

/* ---- views ---- */

static int
poll_facts(struct ctl_work *w, struct ctl_collection x)
{
	int r;

	x.context       = w->c;
	x.patient       = true;
	w->facts_memory = ctl_arena_free(w->facts_memory);
	r               = ctl_arena_new(&w->facts_memory);
	x.memory        = w->facts_memory;
	if (r == 0)
		r = ctl_collect_facts(&x, &w->facts);
	if (r != 0)
		return ctl_work_errno(w, r);
	w->chosen = ctl_arena_alloc(x.memory, w->facts->n_hosts + 1, sizeof(*w->chosen));
	if (w->chosen == NULL)
		return ctl_work_errno(w, -ENOMEM);
	for (size_t i = 0; i < w->facts->n_hosts; i++)
		vec_foreach (&w->addresses, address)
			w->chosen[i] |= str_eq(*address, w->facts->hosts[i]->address);
	for (size_t i = 0; i < w->facts->n_ranks; i++)
		if (w->facts->ranks[i]->host >= w->facts->n_hosts)
			return ctl_work_errno(w, -EBADMSG);
	return 0;
}

int
ctl_work_poll(struct ctl_work *w, bool refresh)
{
	return poll_facts(w, (struct ctl_collection){.refresh = refresh, .ranks = &w->ranks});
}

/* Any replica can become the leader, and must then carry the work out. */
static int
check_service(struct ctl_work *w)
{
	const Health__SystemFacts *facts = w->facts;

	if (facts->no_answer)
		return ctl_error_set(w->e, -EHOSTUNREACH,
				     "no server answers; " MARK_FIX
				     "find the cause: " CMD("dmg system health"));
	if (!facts->has_database)
		return ctl_error_set(w->e, -EHOSTUNREACH,
				     "the system database cannot be read; " MARK_FIX
				     "find the cause: " CMD("dmg system health"));
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__Host *host     = facts->hosts[i];
		const char         *outdated = health_outdated_release(host);

		if (host->role == HEALTH__HOST__ROLE__MEMBER)
			continue;
		if (host->contact == HEALTH__HOST__CONTACT__UNSUPPORTED)
			return ctl_error_set(
			    w->e, -EOPNOTSUPP,
			    "replica %s does not support this command: " CTL_FIX_UNSUPPORTED,
			    host->address);
		if (outdated != NULL)
			return ctl_error_set(w->e, -EOPNOTSUPP,
					     "replica %s runs release %s, " RELEASE_TOO_OLD
					     "; " MARK_FIX RELEASE_UPGRADE_STOPPED,
					     host->address, outdated);
	}
	return 0;
}

static bool
are_being_removed(const Health__SystemFacts *facts, const bool *hosts)
{
	_cleanup_(freep) const Admin__Reservation **reserved = health_reservations_by_host(facts);
	bool                                        found    = false;

	for (size_t i = 0; reserved != NULL && i < facts->n_ranks; i++) {
		size_t host = facts->ranks[i]->host;

		if (!hosts[host])
			continue;
		if (reserved[host] == NULL || !reservation_is_removal(reserved[host]) ||
		    reservation_is_ending(reserved[host]))
			return false;
		found = true;
	}
	return found;
}

/* A mistyped name is still refused, unless the command begins nothing for the other hosts. */
static int
select_hosts(struct ctl_work *w, struct ctl_host_list *list)
{
	struct daosctl_error ignored;
	bool                *known;
	int                  r = ctl_host_list_select(list, w->facts, false, &w->chosen, w->e);

	w->joins_removal = r == 0 && w->follows_removal && are_being_removed(w->facts, w->chosen);
	if (r != -ENOENT || !w->follows_removal ||
	    ctl_host_list_select(list, w->facts, true, &known, &ignored) != 0 ||
	    !are_being_removed(w->facts, known))
		return r;
	w->chosen        = known;
	w->joins_removal = true;
	ctl_work_warn(w, "Some of %s are not in the system; the removal of the others has begun",
		      ctl_host_list_label(list));
	return 0;
}

static int
choose_hosts(struct ctl_work *w, const char *hosts)
{
	const Health__SystemFacts *facts = w->facts;
	struct ctl_host_list      *list  = NULL;
	int                        r = ctl_host_list_new(w->c, w->facts_memory, hosts, &list, w->e);

	r = r ?: select_hosts(w, list);
	if (r != 0)
		return r;
	if (w->c->work_hosts != NULL)
		w->c->work_hosts(ctl_host_list_label(list), ctl_host_list_addresses(list),
				 w->c->work_hosts_arg);
	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++)
		if (w->chosen[facts->ranks[i]->host])
			r = rank_set_add(&w->ranks, facts->ranks[i]->rank);
	for (size_t i = 0; r == 0 && i < facts->n_hosts; i++)
		if (w->chosen[i])
			r = vec_push(&w->addresses, ctl_readonly(ctl_arena_text(
							w->memory, facts->hosts[i]->address)));
	return ctl_work_errno(w, r ?: ctl_arena_error(w->memory));
}

int
ctl_work_begin(struct ctl_work *w, const char *hosts, bool refresh)
{
	int r = ctl_work_errno(w, ctl_arena_new(&w->memory));

	if (r == 0)
		r = daosctl_load_hosts(w->c, w->e);
	if (r == 0)
		r = poll_facts(w,
			       (struct ctl_collection){.refresh = refresh, .hosts_only = !refresh});
	if (r == 0)
		r = check_service(w);
	w->hosts = hosts;
	return r == 0 && hosts != NULL ? choose_hosts(w, hosts) : r;
}

void
ctl_work_fini(struct ctl_work *w)
{
	vec_fini(&w->addresses);
	rank_set_fini(&w->ranks);
	ctl_arena_free(w->facts_memory);
	ctl_arena_free(w->list_memory);
	ctl_arena_free(w->memory);
}

/* ---- requests ---- */

static int
call(struct daosctl *c, const char *method, const ProtobufCMessage *req, ctl_take_fn take,
     void *arg, bool *ret_was_repeated, struct daosctl_error *e)
{
	struct ctl_sync_opts opts = {.service          = &admin__maintenance_svc__descriptor,
				     .method           = method,
				     .req              = req,
				     .take             = take,
				     .arg              = arg,
				     .ret_was_repeated = ret_was_repeated};

	return ctl_ms_sync_added(
	    c, opts, "the server does not support this command: " CTL_FIX_UNSUPPORTED, e);
}

int
ctl_maintenance_call(struct daosctl *c, const char *method, const ProtobufCMessage *req,
		     ctl_take_fn take, void *arg, struct daosctl_error *e)
{
	return call(c, method, req, take, arg, NULL, e);
}

const char *
ctl_work_login(struct ctl_work *w)
{
	char          host[HOST_NAME_MAX + 1] = "", space[4096];
	struct passwd entry, *found = NULL;
	const char   *user = secure_getenv("SUDO_USER");

	(void)gethostname(host, sizeof(host) - 1);
	(void)marks_defuse(host);
	if (str_empty(user) && getpwuid_r(geteuid(), &entry, space, sizeof(space), &found) == 0 &&
	    found != NULL)
		user = marks_defuse(found->pw_name);
	return ctl_arena_take(w->memory, str_empty(user)
					     ? str_format("%u@%s", (unsigned)geteuid(), host)
					     : str_format("%.32s@%s", user, host));
}

static int
take_outdated(const ProtobufCMessage *resp, void *arg)
{
	*(bool *)arg = ((const Admin__ReserveResp *)resp)->outdated;
	return 0;
}

int
ctl_work_reserve(struct ctl_work *w, Admin__ReserveReq req)
{
	bool outdated = false;
	int  r;

	req.login     = ctl_readonly(ctl_work_login(w));
	req.seen.data = (uint8_t *)w->facts->reservations_digest;
	req.seen.len  = strlen(w->facts->reservations_digest);
	r = call(w->c, "Reserve", &req.base, take_outdated, &outdated, &w->was_repeated, w->e);
	if (r == 0 && outdated)
		return ctl_error_set(w->e, -ESTALE,
				     "other maintenance keeps changing; " MARK_FIX "try again");
	return r;
}

static int
copy_decision(const ProtobufCMessage *msg, void *arg)
{
	struct ctl_work      *w    = arg;
	struct ctl_collection into = {.memory = w->memory};

	w->decision = ctl_collection_copy(&into, msg);
	return w->decision != NULL ? 0 : -ENOMEM;
}

int
ctl_work_submit(struct ctl_work *w, const char *method, const ProtobufCMessage *req)
{
	return call(w->c, method, req, copy_decision, w, &w->was_repeated, w->e);
}

int
ctl_work_decide(struct ctl_work *w, const Admin__Decision *decision)
{
	return ctl_work_errno(w, copy_decision(&decision->base, w));
}

int
ctl_work_outcome(struct ctl_work *w)
{
	const Admin__Decision *d = w->decision;

	ctl_work_report_notes(w, true);
	if (str_empty(d->error))
		return 0;
	return ctl_error_set(
	    w->e,
	    d->error_number > 0 && d->error_number < ERRNO_MAX ? -(int)d->error_number : -EREMOTEIO,
	    "%s", d->error);
}

/* ---- watching ---- */

static int
compare_name(const void *name, const void *element)
{
	return strcmp(name, (*(Admin__Reservation *const *)element)->name);
}

const Admin__Reservation *
ctl_find_reservation(const Admin__ReservationsResp *list, const char *name)
{
	Admin__Reservation *const *found =
	    list->n_reservations == 0 ? NULL
				      : bsearch(name, list->reservations, list->n_reservations,
						sizeof(Admin__Reservation *), compare_name);

	return found != NULL ? *found : NULL;
}

const char *
ctl_reservation_activity(const Admin__Reservation *r)
{
	static const char *const texts[] = {
	    [ADMIN__RESERVATION__STATE__DRAINING_POOLS] = "the pools are being drained",
	    [ADMIN__RESERVATION__STATE__EXCLUDING]      = "the pools are excluding the ranks",
	    [ADMIN__RESERVATION__STATE__STOPPING]       = "waiting until the ranks are down",
	    [ADMIN__RESERVATION__STATE__EVICTING]       = "the pools are evicting the ranks",
	    [ADMIN__RESERVATION__STATE__RESTARTING]     = "the ranks are starting",
	    [ADMIN__RESERVATION__STATE__CONVERGING]     = "waiting until all engines see the ranks",
	    [ADMIN__RESERVATION__STATE__REINTEGRATING]  = "the pools are reintegrating the ranks"};

	if (reservation_awaits_writes(r))
		return "waiting until recent writes are safe";
	return health_reservation_stall(r)
		   ?: ((size_t)r->state < ARRAY_SIZE(texts) ? texts[r->state] : NULL)
		   ?: "the leader is checking the system";
}

void
ctl_show_reservation(struct daosctl *c, const Admin__Reservation *r)
{
	if (!reservation_awaits_writes(r) && health_reservation_stall(r) != NULL)
		ctl_progress_set(c, ctl_reservation_activity(r));
	else
		ctl_progress_step(c, ctl_reservation_activity(r));
}

static int
copy_list(const ProtobufCMessage *msg, void *arg)
{
	struct ctl_work      *w    = arg;
	struct ctl_collection into = {.memory = w->list_memory};

	w->list = ctl_collection_copy(&into, msg);
	return w->list != NULL ? 0 : -ENOMEM;
}

int
ctl_work_watch(struct ctl_work *w, ctl_watch_fn fn, void *arg)
{
	Admin__ListReservationsReq req = ADMIN__LIST_RESERVATIONS_REQ__INIT;
	int                        r;

	ctl_progress_begin(w->c);
	for (;;) {
		w->list_memory = ctl_arena_free(w->list_memory);
		r              = ctl_work_errno(w, ctl_arena_new(&w->list_memory))
			?: ctl_maintenance_call(w->c, "ListReservations", &req.base, copy_list, w, w->e)
			?: fn(w->list, arg);
		if (r <= 0)
			break;
		(void)pause_for(w, WATCH_MS);
	}
	ctl_progress_end(w->c);
	return r;
}

struct release {
	struct ctl_work *w;
	char           **names;
	size_t           n;
	uint64_t         moved_ms, looked_ms;
	struct strbuf    why; /* the reintegration does not finish */
};

/* A reservation in another phase is a new one, or overdue. A reintegration has no time limit. */
static int
watch_release(const Admin__ReservationsResp *list, void *arg)
{
	struct release           *x      = arg;
	struct ctl_work          *w      = x->w;
	const Admin__Reservation *ending = NULL;
	uint64_t                  now    = loop_now_ms(w->c->loop);

	for (size_t i = 0; i < x->n; i++) {
		const Admin__Reservation *r = ctl_find_reservation(list, x->names[i]);

		if (r != NULL && reservation_is_ending(r) &&
		    (ending == NULL || reservation_is_reintegrating(r)))
			ending = r;
	}
	if (ending == NULL)
		return 0;
	ctl_show_reservation(w->c, ending);
	if (reservation_is_reintegrating(ending) && now - x->looked_ms >= POLL_MAX_MS) {
		_cleanup_(freep) char *before = strbuf_take(&x->why);
		int                    progress;

		progress     = ctl_work_poll(w, false)
				   ?: health_progress(w->facts, &w->ranks, HEALTH_GOAL_WHOLE, &x->why);
		x->looked_ms = loop_now_ms(w->c->loop);
		/* The text names the first pool that is not whole yet. */
		if (progress == HEALTH_IN_PROGRESS ||
		    (progress == HEALTH_STALLED && !str_eq(before ?: "", strbuf_str(&x->why))))
			x->moved_ms = now;
		else if (progress == HEALTH_BLOCKED)
			x->moved_ms = now - RELEASE_MS;
	}
	/* The leader ends this state itself, unless the pools keep getting their self_heal back. */
	if (ending->state == ADMIN__RESERVATION__STATE__RESTORING || now - x->moved_ms < RELEASE_MS)
		return 1;
	return ctl_error_set(w->e, -ETIMEDOUT,
			     "the maintenance has not ended yet: %s; " MARK_FIX
			     "find the cause: " CMD("dmg system health"),
			     x->why.len > 0 ? strbuf_str(&x->why)
					    : ctl_reservation_activity(ending));
}

int
ctl_work_await_release(struct ctl_work *w, char **names, size_t n)
{
	uint64_t       now = loop_now_ms(w->c->loop);
	struct release x   = {w, names, n, now, now, STRBUF_INIT};
	int            r   = ctl_work_watch(w, watch_release, &x);

	strbuf_fini(&x.why);
	return r;
}

/* ---- pools ---- */

int
ctl_work_await(struct ctl_work *w, const struct rank_set *ranks, enum health_goal goal)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	uint64_t limit_ms = w->c->timeout_ms != 0 ? w->c->timeout_ms : STALLED_MS;
	uint64_t moved_ms = loop_now_ms(w->c->loop);
	int      r;

	ctl_progress_begin(w->c);
	for (uint64_t pause_ms = POLL_MIN_MS;; pause_ms = pause_for(w, pause_ms)) {
		strbuf_reset(&why);
		r = poll_facts(w, (struct ctl_collection){.refresh = true, .ranks = ranks});
		if (r == 0)
			r = ctl_work_errno(w, health_progress(w->facts, ranks, goal, &why));
		if (r <= HEALTH_REACHED)
			break;
		if (r == HEALTH_IN_PROGRESS)
			moved_ms = loop_now_ms(w->c->loop);
		if (r == HEALTH_BLOCKED || loop_now_ms(w->c->loop) - moved_ms >= limit_ms) {
			r = ctl_error_set(w->e, -ETIMEDOUT,
					  "%s; " MARK_FIX
					  "find the cause: " CMD("dmg system health"),
					  strbuf_str(&why));
			break;
		}
		if (loop_now_ms(w->c->loop) - moved_ms < CTL_NORMAL_WAIT_MS)
			ctl_progress_step(w->c, strbuf_str(&why));
		else
			ctl_progress_set(w->c, strbuf_str(&why));
	}
	ctl_progress_end(w->c);
	return r;
}
