/*
 * A drain leaves a pool's service replicas where they are. The service replaces one only after its
 * rank has stopped, and may choose a drained rank that still runs. This file plays that through for
 * each pool: a step takes as many hosts as all services can spare, and each service then fills its
 * seats again. The other reasons against a removal are in planned.c and ok_to_stop.c.
 */
#include "maintenance/removal_steps.h"

#include <assert.h>
#include <stdio.h>

#include "health/pool_usage.h"
#include "maintenance/stop_private.h"

#define SEATS_MAX 16 /* a service has at most 9, and more only while it replaces some */

enum fate { STAYS, PENDING, IN_STEP, GONE };

struct seat {
	const Health__Rank *rank; /* NULL: it is no member of the system */
	bool                is_up;
};

struct service {
	const Health__Pool *pool;
	struct seat         seats[SEATS_MAX];
	size_t              n, wanted;
	/* The ranks of the pool that can get a seat if they run: those that leave, and the others. */
	struct rank_set leaving, staying;
};

struct pending_host {
	size_t index; /* in the facts */
	bool   is_drained;
	size_t seats; /* in all services, at the beginning */
};

struct planner {
	struct health_run        *run;
	const struct health_stop *stop;
	enum fate                *fates; /* by index of the host */
	VEC(struct service) services;
	VEC(struct pending_host) pending;
};

static void
planner_fini(struct planner *p)
{
	vec_foreach (&p->services, service) {
		rank_set_fini(&service->leaving);
		rank_set_fini(&service->staying);
	}
	vec_fini(&p->services);
	vec_fini(&p->pending);
	free(p->fates);
}

static enum fate
fate_of(const struct planner *p, const struct seat *seat)
{
	return seat->rank != NULL ? p->fates[seat->rank->host] : STAYS;
}

/* ---- the present services ---- */

static void
find_candidates(struct planner *p, struct service *service)
{
	_cleanup_(rank_set_fini) struct rank_set all    = RANK_SET_INIT;
	const Health__PoolStatus                *status = service->pool->status;

	health_note_error(p->run, health_pool_ranks(status, &all)
				      ?: rank_set_intersect(&all, &p->stop->ranks, &service->leaving)
				      ?: health_used_ranks(status, &service->staying)
				      ?: health_ranks_remove(&service->staying, &p->stop->ranks));
}

static void
add_service(struct planner *p, const Health__Pool *pool)
{
	_cleanup_(health_pool_loss_fini) struct health_pool_loss loss = {0};
	struct service                                          *service;

	health_note_error(p->run, vec_push(&p->services, (struct service){.pool = pool}));
	if (p->run->error != 0)
		return;
	service         = &p->services.v[p->services.n - 1];
	service->wanted = service->n = MIN(pool->n_service_ranks, (size_t)SEATS_MAX);
	health_pool_loss_init(&loss, p->run, pool, NULL);
	for (size_t i = 0; i < service->n; i++)
		service->seats[i] =
		    (struct seat){health_find_rank(p->run, pool->service_ranks[i]),
				  !rank_set_has(&loss.service_down, pool->service_ranks[i])};
	if (pool->status == NULL)
		return;
	if (pool->status->wanted_service_replicas > 0)
		service->wanted = MIN(pool->status->wanted_service_replicas, (uint32_t)SEATS_MAX);
	find_candidates(p, service);
}

/* Drained hosts do not wait for a drain. Those with many seats are hardest to spare at the end. */
static int
compare_hosts(const void *x, const void *y)
{
	const struct pending_host *a = x, *b = y;

	return (int)b->is_drained - (int)a->is_drained
		   ?: (b->seats > a->seats) - (b->seats < a->seats)
		   ?: (a->index > b->index) - (a->index < b->index);
}

static void
list_hosts(struct planner *p)
{
	const Health__SystemFacts                  *facts    = p->run->facts;
	_cleanup_(freep) const Admin__Reservation **reserved = health_reservations_by_host(facts);
	_cleanup_(freep) size_t                    *seats = calloc(facts->n_hosts, sizeof(*seats));

	if (reserved == NULL || seats == NULL) {
		health_note_error(p->run, -ENOMEM);
		return;
	}
	vec_foreach (&p->services, service)
		for (size_t i = 0; i < service->n; i++)
			if (service->seats[i].rank != NULL)
				seats[service->seats[i].rank->host]++;
	for (size_t i = 0; i < facts->n_ranks; i++) {
		size_t              at   = facts->ranks[i]->host;
		struct pending_host host = {
		    at, reserved[at] != NULL && reservation_is_drained(reserved[at]), seats[at]};

		if (!p->stop->hosts[at] || p->fates[at] == PENDING)
			continue;
		p->fates[at] = PENDING;
		health_note_error(p->run, vec_push(&p->pending, host));
	}
	if (p->pending.n > 0)
		qsort(p->pending.v, p->pending.n, sizeof(*p->pending.v), compare_hosts);
}

/* ---- how a service fills its seats ---- */

static bool
can_get_seat(const struct planner *p, const struct service *service, const Health__Rank *rank)
{
	if (rank == NULL || p->fates[rank->host] == GONE || !health_rank_is_up(p->run, rank))
		return false;
	for (size_t i = 0; i < service->n; i++)
		if (service->seats[i].rank == rank)
			return false;
	return true;
}

static size_t
seats_in_domain(const struct service *service, const Health__Rank *rank)
{
	size_t n = 0;

	for (size_t i = 0; i < service->n; i++)
		n += service->seats[i].rank != NULL &&
		     str_eq(service->seats[i].rank->fault_domain, rank->fault_domain);
	return n;
}

/*
 * Both engines choose at random in the fault domains with the fewest seats. The forecast takes the
 * worst of these choices, which is a rank that leaves too.
 */
static const Health__Rank *
next_seat(const struct planner *p, const struct service *service)
{
	const struct rank_set *sets[] = {&service->leaving, &service->staying};
	const Health__Rank    *best   = NULL;
	size_t                 fewest = SIZE_MAX;

	for (size_t i = 0; i < ARRAY_SIZE(sets); i++)
		for (uint64_t number = 0; fewest > 0 && rank_set_next(sets[i], &number); number++) {
			const Health__Rank *rank = health_find_rank(p->run, (uint32_t)number);

			if (!can_get_seat(p, service, rank) ||
			    seats_in_domain(service, rank) >= fewest)
				continue;
			best   = rank;
			fewest = seats_in_domain(service, rank);
		}
	return best;
}

/* Returns whether the service has got a further seat. */
static bool
fill_seats(const struct planner *p, struct service *service)
{
	const Health__Rank *rank;
	size_t              kept = 0;

	for (size_t i = 0; i < service->n; i++)
		if (fate_of(p, &service->seats[i]) != GONE)
			service->seats[kept++] = service->seats[i];
	service->n = kept;
	while (service->n < service->wanted && (rank = next_seat(p, service)) != NULL)
		service->seats[service->n++] = (struct seat){rank, true};
	return service->n > kept;
}

static bool
fill_all_seats(struct planner *p)
{
	bool has_grown = false;

	vec_foreach (&p->services, service)
		has_grown |= fill_seats(p, service);
	return has_grown;
}

/* ---- a step ---- */

static size_t
count_votes(const struct planner *p, const struct service *service)
{
	size_t votes = 0;

	for (size_t i = 0; i < service->n; i++)
		votes += service->seats[i].is_up && fate_of(p, &service->seats[i]) != IN_STEP;
	return votes;
}

/* A joined rank that seems down may still serve, so its stop counts too. */
static bool
breaks_majority(const struct planner *p, const struct service *service)
{
	for (size_t i = 0; i < service->n; i++)
		if (fate_of(p, &service->seats[i]) == IN_STEP &&
		    str_eq(service->seats[i].rank->state, "joined"))
			return count_votes(p, service) <= service->n / 2;
	return false;
}

static bool
is_step_safe(const struct planner *p)
{
	vec_foreach (&p->services, service)
		if (breaks_majority(p, service))
			return false;
	return true;
}

/* Returns whether the step has a host. */
static bool
choose_step(struct planner *p)
{
	size_t kept = 0, before = p->pending.n;

	vec_foreach (&p->pending, host) {
		p->fates[host->index] = IN_STEP;
		if (is_step_safe(p))
			continue;
		p->fates[host->index] = PENDING;
		p->pending.v[kept++]  = *host;
	}
	p->pending.n = kept;
	return kept < before;
}

/* Whether the service would lose its majority if ranks of the step got its empty seats just now. */
static bool
may_grow_into_step(const struct planner *p, const struct service *service)
{
	size_t n = service->n;

	for (uint64_t at = 0; n < service->wanted && rank_set_next(&service->leaving, &at); at++) {
		const Health__Rank *rank = health_find_rank(p->run, (uint32_t)at);

		n += can_get_seat(p, service, rank) && p->fates[rank->host] == IN_STEP;
	}
	return n > service->n && count_votes(p, service) <= n / 2;
}

static void
end_step(struct planner *p, struct health_removal *out)
{
	const Health__SystemFacts *facts = p->run->facts;

	vec_foreach (&p->services, service)
		out->is_early |= out->steps.n == 0 && may_grow_into_step(p, service);
	health_note_error(p->run, vec_push(&out->steps, (struct rank_set)RANK_SET_INIT));
	for (size_t i = 0; p->run->error == 0 && i < facts->n_ranks; i++)
		if (p->fates[facts->ranks[i]->host] == IN_STEP)
			health_note_error(p->run, rank_set_add(&out->steps.v[out->steps.n - 1],
							       facts->ranks[i]->rank));
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (p->fates[i] == IN_STEP)
			p->fates[i] = GONE;
}

/* ---- refusals ---- */

static struct health_fix
fix_for(const struct planner *p, const struct service *service)
{
	const Health__PoolStatus *status = service->pool->status;

	for (size_t i = 0; i < service->n; i++)
		if (!service->seats[i].is_up)
			return FIX(INSPECT, "first bring back the pool's other service replicas; "
					    "see " NAME_HEALTH);
	if (service->n < service->wanted && next_seat(p, service) != NULL)
		return FIX(WAIT, "wait until the service has replaced its replicas; to list "
				 "them: " RUN_POOL_LIST);
	if (service->wanted > 1)
		return FIX(EXTEND_POOL,
			   "first give the pool ranks in a further fault domain: " RUN_POOL_EXTEND);
	if (status != NULL && status->single_copy)
		return FIX(INSPECT,
			   "first give the service more replicas: " RUN_POOL_SET_PROP_SVC_RF);
	return FIX(
	    INSPECT,
	    "a pool with svc_rf 0 cannot move its service. Create a pool on other hosts, copy "
	    "the containers as in \"Repair by copying\" in docs/engine-faults.md, and then "
	    "destroy this pool");
}

static void
refuse(struct planner *p, const struct service *service)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	char                                     summary[HEALTH_TEXT_SIZE];

	for (size_t i = 0; i < service->n; i++)
		if (fate_of(p, &service->seats[i]) == IN_STEP)
			health_note_error(p->run,
					  rank_set_add(&ranks, service->seats[i].rank->rank));
	(void)snprintf(summary, sizeof(summary),
		       "even if its host stopped alone, %zu of %zu pool service replicas would be "
		       "down, and it needs %zu",
		       service->n - count_votes(p, service), service->n, service->n / 2 + 1);
	health_add_reason(
	    p->run, "STOP_POOL_SERVICE",
	    (struct health_finding){.summary = service->n == 1
						   ? "this rank has the pool's only service replica"
						   : summary,
				    .fix     = fix_for(p, service),
				    .pool    = service->pool,
				    .ranks   = &ranks});
}

/* No pending host can stop. Each service that needs one of them is named once. */
static void
refuse_pending(struct planner *p)
{
	vec_foreach (&p->services, service) {
		bool is_needed = false;

		for (size_t i = 0; !is_needed && i < p->pending.n; i++) {
			p->fates[p->pending.v[i].index] = IN_STEP;
			is_needed                       = breaks_majority(p, service);
			if (is_needed)
				refuse(p, service);
			p->fates[p->pending.v[i].index] = PENDING;
		}
	}
}

/* ---- the plan ---- */

static void
plan(struct planner *p, struct health_removal *out)
{
	while (p->run->error == 0 && p->pending.n > 0) {
		if (choose_step(p)) {
			end_step(p, out);
			(void)fill_all_seats(p); /* the next step shows whether that suffices */
		} else if (p->stop->is_final || !fill_all_seats(p)) {
			/* Before the drain, a service that has only begun to grow gets that time. */
			refuse_pending(p);
			return;
		}
	}
}

void
health_plan_removal(struct health_run *run, const struct health_stop *stop)
{
	_cleanup_(planner_fini) struct planner p = {
	    .run = run, .stop = stop, .fates = calloc(run->facts->n_hosts, sizeof(*p.fates))};

	assert(stop->purpose == HEALTH_FOR_REMOVAL && stop->removal->steps.n == 0);
	if (p.fates == NULL) {
		health_note_error(run, -ENOMEM);
		return;
	}
	for (size_t i = 0; i < run->facts->n_pools; i++)
		if (health_stop_judges(stop, run->facts->pools[i]))
			add_service(&p, run->facts->pools[i]);
	list_hosts(&p);
	plan(&p, stop->removal);
}

void
health_removal_fini(struct health_removal *removal)
{
	vec_foreach (&removal->steps, ranks)
		rank_set_fini(ranks);
	vec_fini(&removal->steps);
}
