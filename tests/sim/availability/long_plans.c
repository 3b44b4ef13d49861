/*
 * One rolling restart whose drains take minutes to days. Without a fault it must finish by itself. After
 * a fault it must finish once an administrator has continued it, perhaps days later.
 */
#include "common/str.h"
#include "sim.h"

#define MINUTES(n) SECONDS(60 * (uint64_t)(n))
#define HOURS(n)   MINUTES(60 * (uint64_t)(n))

#define QUIET_MS       SECONDS(150) /* without a change, after which time passes in strides */
#define STRIDE_MS      SECONDS(40)
#define IDLE_STRIDE_MS SECONDS(5) /* the leader does not count longer gaps as time */
#define STANDSTILL_MS  MINUTES(30)
#define CONTINUES_MAX  6

enum fault_kind { NO_FAULT, HOST_DIES, HOST_REBOOTS, ENGINE_CRASHES, LEADER_CHANGES, FAULT_KINDS };

struct run {
	Admin__ReserveReq req;
	enum fault_kind   fault;
	unsigned fault_state, chances; /* it comes when a step enters the state that often */
	unsigned victim, hit;          /* masks of the host and of the state, once it has come */

	unsigned in_state, in_step, finished; /* masks of hosts, at the latest tick */
	unsigned moving[POOLS];               /* ranks whose drain or return has got its length */
	uint64_t incarnations[HOSTS];         /* before the restart */
	uint64_t version, changed_ms;         /* of the reservations and maps */
};

/* Each pool can spare one host for good, and drain another. */
static void
make_pools_wide(struct world *w)
{
	for (EACH_POOL(p)) {
		while (COUNT(p->ranks) < 4)
			p->ranks |= pick(w, ALL & ~p->ranks);
		p->enabled = p->group = p->ranks;
		p->rd_fac             = 1;
		p->self_heal = p->own_self_heal = AVAIL_HEAL_EXCLUDE | AVAIL_HEAL_REBUILD;
	}
}

static uint64_t
movement_ms(struct world *w)
{
	unsigned choice = draw(w, 100);

	if (choice == 0)
		return HOURS(24 + draw(w, 48));
	return choice < 10 ? HOURS(1 + draw(w, 3)) : MINUTES(1 + draw(w, 10));
}

static void
lengthen_movements(struct world *w, struct run *r)
{
	for (EACH_POOL(p)) {
		unsigned moving = p->draining | p->returning;

		if (r->req.drain && p->work_ms > 0 && (moving & ~r->moving[p - w->pools]) != 0)
			p->work_ms = movement_ms(w);
		r->moving[p - w->pools] = moving;
	}
}

static void
strike(struct world *w, struct run *r, unsigned host)
{
	r->hit    = BIT(r->fault_state);
	r->victim = draw(w, 3) != 0 ? BIT(host) : pick(w, ALL);
	/* A degraded pool cannot lose a second host, so it rightly waits until that is back. */
	if (r->fault == HOST_DIES && r->req.degrade && r->victim != BIT(host))
		r->fault = HOST_REBOOTS;
	note(w, "fault %d hits %#x while h%u is in state %u", r->fault, r->victim, host,
	     r->fault_state);
	if (r->fault == HOST_DIES) {
		hosts_power_off(w, r->victim, NEVER);
	} else if (r->fault == HOST_REBOOTS) {
		hosts_power_off(w, r->victim, w->now_ms + SECONDS(10 + draw(w, 600)));
	} else if (r->fault == ENGINE_CRASHES) {
		engines_kill(w, r->victim);
		db_set_state(w, r->victim, SYS_MEMBER_ERRORED);
	} else if (w->leader.host != 0) {
		leader_step_down(w);
	}
}

static void
follow_steps(struct world *w, struct run *r)
{
	unsigned in_state = 0, in_step = 0;

	for (EACH(host, ALL)) {
		const Admin__Reservation *msg = w->db.reservations[host];

		if (msg != NULL && reservation_is_step(msg)) {
			in_step |= BIT(host);
			in_state |= msg->state == r->fault_state ? BIT(host) : 0;
		}
	}
	if ((in_step & r->finished & ~r->victim) != 0)
		violate(w, RANK_RESTARTED_TWICE);
	for (EACH(host, r->in_step & ~in_step))
		r->finished |=
		    w->db.members[host].incarnation > r->incarnations[host] ? BIT(host) : 0;
	for (EACH(host, in_state & ~r->in_state))
		if (r->fault != NO_FAULT && r->hit == 0 && r->chances-- == 0)
			strike(w, r, host);
	r->in_state = in_state;
	r->in_step  = in_step;
}

/* Whether a pool moves data now. */
static bool
is_working(const struct world *w, const struct pool *p)
{
	return p->work_ms > 0 && p->leader != 0 && (p->enabled & ~w->up) == 0;
}

/* One tick, after a stride if nothing but a long movement of data or a pause is under way. */
static void
advance(struct world *w, struct run *r)
{
	const Admin__Reservation *plan    = w->db.reservations[SLOT_PLAN];
	uint64_t                  version = w->db.version, stride_ms = 0;
	bool                      ends_soon = false;

	for (EACH_POOL(p)) {
		version += p->version;
		stride_ms = is_working(w, p) ? STRIDE_MS : stride_ms;
		ends_soon |= is_working(w, p) && p->work_ms <= 2 * STRIDE_MS;
	}
	if (plan != NULL && !plan->drive && r->in_step == 0) {
		stride_ms = IDLE_STRIDE_MS;
		version -= w->db.version;
	}
	if (version != r->version)
		r->changed_ms = w->now_ms;
	r->version = version;
	if (!ends_soon && w->now_ms - r->changed_ms >= QUIET_MS && w->requests.n == 0) {
		for (EACH_POOL(p))
			p->work_ms -= is_working(w, p) ? stride_ms : 0;
		w->now_ms += stride_ms;
	}
	run_for(w, TICK_MS);
	lengthen_movements(w, r);
	follow_steps(w, r);
}

static void
wait_for(struct world *w, struct run *r, uint64_t ms)
{
	for (uint64_t end = w->now_ms + ms; w->now_ms < end && w->violation == NO_VIOLATION;)
		advance(w, r);
}

/* Until the plan has ended or stopped, or nothing has happened for long. */
static void
follow_plan(struct world *w, struct run *r)
{
	uint64_t active_ms = w->now_ms;

	while (w->violation == NO_VIOLATION && w->db.reservations[SLOT_PLAN] != NULL &&
	       w->db.reservations[SLOT_PLAN]->drive &&
	       w->now_ms - MAX(active_ms, r->changed_ms) < STANDSTILL_MS) {
		advance(w, r);
		for (EACH_POOL(p))
			active_ms = is_working(w, p) ? w->now_ms : active_ms;
	}
}

/*
 * What health advises. A drained step of a dead host needs nothing. After a failure, a pool can have most
 * of its service on the hosts of a step, which must then return so that the leader chooses again.
 */
static void
repair(struct world *w, struct run *r, bool ends_step)
{
	unsigned dead = ALL & ~w->powered;

	engines_start(w, leader_command(w, AVAIL_CMD_START_SYSTEM, ALL, true));
	for (EACH(host, dead)) {
		const Admin__Reservation *msg = w->db.reservations[host];

		if (r->fault == HOST_DIES && msg != NULL && !reservation_is_drain(msg))
			(void)leader_release(w, host, true);
	}
	for (EACH(host, ends_step && COUNT(r->in_step & w->up) > 1 ? r->in_step & w->up : 0))
		(void)leader_release(w, host, false);
	wait_for(w, r, MINUTES(12));
	for (EACH_POOL(p))
		if (p->leader != 0 && (p->unrebuilt & ~p->enabled & w->up & ~db_reserved(w)) != 0)
			(void)pool_reintegrate(w, p, p->unrebuilt & w->up & ~db_reserved(w), false);
}

static void
submit(struct world *w, struct run *r)
{
	while (w->leader.host == 0 && w->violation == NO_VIOLATION)
		advance(w, r);
	note(w, "dmg: rolling restart, drain=%d degrade=%d max_hosts=%u", r->req.drain,
	     r->req.degrade, r->req.max_hosts);
	if (w->violation == NO_VIOLATION)
		(void)leader_reserve(w, r->req);
}

static void
check_end(struct world *w, const struct run *r)
{
	if (w->db.reservations[SLOT_PLAN] != NULL)
		violate(w, PLAN_CANNOT_FINISH);
	for (EACH(host, w->up))
		if (w->db.members[host].incarnation <= r->incarnations[host])
			violate(w, PLAN_FORGOTTEN);
}

static struct run
choose_run(struct world *w)
{
	const unsigned of_hold = STEP_STATE(FLUSHING) | STEP_STATE(CONVERGING);
	struct run     r       = {.req = ADMIN__RESERVE_REQ__INIT};
	unsigned       state;

	do
		r.fault_state = draw(w, STATES);
	while ((BIT(r.fault_state) & STEP_STATES) == 0);
	state         = BIT(r.fault_state);
	r.fault       = draw(w, FAULT_KINDS);
	r.chances     = draw(w, 4);
	r.req.kind    = KIND(ROLLING_RESTART);
	r.req.drive   = true;
	r.req.degrade = state == STEP_STATE(EXCLUDING);
	r.req.drain   = state == STEP_STATE(DRAINING_POOLS) || state == STEP_STATE(REINTEGRATING) ||
		      (!r.req.degrade && (state & of_hold) == 0 && draw(w, 4) != 0);
	r.req.max_hosts = draw(w, 4);
	return r;
}

unsigned
long_plan_run(struct world *w)
{
	struct run r = choose_run(w);

	make_pools_wide(w);
	run_for(w, SECONDS(30));
	for (EACH(host, ALL))
		r.incarnations[host] = w->db.members[host].incarnation;
	submit(w, &r);
	follow_plan(w, &r);
	if (w->db.reservations[SLOT_PLAN] != NULL && (r.hit == 0 || r.fault == LEADER_CHANGES))
		violate(w, PLAN_STOPPED_WITHOUT_FAULT);
	for (unsigned i = 0; i < CONTINUES_MAX && w->db.reservations[SLOT_PLAN] != NULL; i++) {
		repair(w, &r, i > 0);
		wait_for(w, &r, i == 0 && draw(w, 8) == 0 ? HOURS(30) : 0);
		if (w->db.reservations[SLOT_PLAN] != NULL)
			submit(w, &r);
		follow_plan(w, &r);
	}
	check_end(w, &r);
	return r.hit;
}
