/* Chooses the treatment of the hosts, judges it with health_may_stop(), and builds the decision. */
#include "health/engine_notes.h"
#include "maintenance/admission.h"

#include <assert.h>
#include <inttypes.h>

#include "common/hostlist.h"
#include "common/name_list.h"
#include "health/fix_commands.h"
#include "health/overlaps.h"
#include "health/pool_usage.h"
#include "maintenance/removal_steps.h"
#include "maintenance/stop_private.h"

struct request {
	const Health__SystemFacts *facts;
	const Admin__ReserveReq   *asked;
	bool                      *chosen; /* these two by index in facts->hosts */
	const Admin__Reservation **reserved;
	size_t                     n_chosen;
	struct rank_set            ranks;
	Admin__Reservation         like; /* the treatment and the options */
	struct health_admission   *out;
	int                        error; /* the first failure; the steps do not test for it */
};

static void
check(struct request *x, int r)
{
	if (r < 0 && x->error == 0)
		x->error = r;
}

/* The admission frees it. */
static void *
own_take(struct request *x, void *p)
{
	if (vec_push_take(&x->out->memory, p) == 0)
		return p;
	check(x, -ENOMEM);
	return NULL;
}

static const char *
ranks_text(struct request *x, const struct rank_set *ranks)
{
	return own_take(x, rank_set_wire_text(ranks)) ?: "";
}

static void
add_note_take(struct request *x, char *text)
{
	if (own_take(x, text) != NULL)
		check(x, vec_push(&x->out->notes, text));
}

bool
health_note_is_warning(const char *note)
{
	static const char *const progress[] = {"Drain: ",
					       "Hold: ",
					       "During the maintenance, ",
					       "Moving the leadership ",
					       "Stopping ranks ",
					       HEALTH_STEP_NOTE};

	for (size_t i = 0; i < ARRAY_SIZE(progress); i++)
		if (str_starts(note, progress[i]))
			return false;
	return true;
}

/* Returns false, as do the steps that refuse. */
static bool
refuse_take(struct request *x, int error_number, char *text)
{
	if (own_take(x, text) != NULL)
		x->out->decision.error = text;
	x->out->decision.error_number = (uint32_t)error_number;
	return false;
}

/* ---- the hosts ---- */

/* A host gets a reservation if it has a rank. For maintenance, a voter without ranks gets one too. */
static bool
choose_hosts(struct request *x)
{
	const Health__SystemFacts *facts     = x->facts;
	size_t                     n         = x->asked->n_addresses;
	_cleanup_(freep) char    **addresses = calloc(n + 1, sizeof(*addresses));
	_cleanup_(freep) bool     *has_rank  = calloc(facts->n_hosts + 1, sizeof(*has_rank));
	bool                       removal   = reservation_is_removal(&x->like);

	if (addresses == NULL || has_rank == NULL) {
		check(x, -ENOMEM);
		return false;
	}
	for (size_t i = 0; i < n; i++)
		addresses[i] = x->asked->addresses[i];
	qsort(addresses, n, sizeof(*addresses), str_order);
	for (size_t i = 0; i < facts->n_hosts; i++) {
		x->chosen[i] = bsearch(&facts->hosts[i]->address, addresses, n, sizeof(*addresses),
				       str_order) != NULL;
		x->n_chosen += x->chosen[i];
	}
	for (size_t i = 0; i < facts->n_ranks; i++) {
		has_rank[facts->ranks[i]->host] = true;
		if (x->chosen[facts->ranks[i]->host])
			check(x, rank_set_add(&x->ranks, facts->ranks[i]->rank));
	}
	for (size_t i = 0; i < facts->n_hosts; i++) {
		bool votes = facts->hosts[i]->role == HEALTH__HOST__ROLE__VOTER;

		if (!x->chosen[i])
			continue;
		if (has_rank[i] || (votes && !removal))
			check(x, vec_push(&x->out->names, facts->hosts[i]->address));
	}
	if (x->out->names.n > 0)
		return true;
	if (removal && x->n_chosen > 0)
		return true; /* the client removes replicas without ranks */
	return refuse_take(x, ENOENT,
			   str_format("%s has neither a rank nor a vote", x->asked->hosts));
}

static bool
can_lead(const struct request *x, size_t index)
{
	const Health__Host *host = x->facts->hosts[index];

	if (x->chosen[index] || x->reserved[index] != NULL)
		return false;
	if (host->role != HEALTH__HOST__ROLE__VOTER)
		return false;
	if (host->facts == NULL || host->facts->database == NULL)
		return false;
	return host->facts->database->state == HEALTH__DATABASE__STATE__RUNNING;
}

/* Prefers a voter with a running engine, which a leader needs. NULL: the leader stays. */
static const char *
choose_leader(const struct request *x)
{
	const Health__Host *best       = NULL;
	bool                must_leave = false;

	for (size_t i = 0; i < x->facts->n_hosts; i++) {
		const Health__Host     *host = x->facts->hosts[i];
		const Health__Database *db   = host->facts != NULL ? host->facts->database : NULL;

		must_leave |= x->chosen[i] && db != NULL && db->is_leader;
		if (!can_lead(x, i))
			continue;
		for (size_t k = 0; k < host->facts->n_engines; k++)
			if (host->facts->engines[k]->state == HEALTH__ENGINE__STATE__READY)
				best = host;
		best = best != NULL ? best : host;
	}
	return must_leave && best != NULL ? best->address : NULL;
}

/* ---- the treatment ---- */

/* A host stays drained, or degraded, until it leaves maintenance. */
static bool
choose_treatment(struct request *x)
{
	size_t n_drained = 0, n_degraded = 0;
	bool   drains = reservation_is_drain(&x->like) || reservation_is_removal(&x->like);

	assert(x->n_chosen > 0);
	for (size_t i = 0; i < x->facts->n_hosts; i++) {
		const Admin__Reservation *r = x->reserved[i];

		if (!x->chosen[i] || r == NULL)
			continue;
		if (reservation_is_reintegrating(r))
			return refuse_take(x, EBUSY,
					   str_format("%s is being reintegrated; " MARK_FIX
						      "wait for that: " CMD(
							  "dmg system maintenance exit " HOST_ARG),
						      r->name, r->name));
		n_drained += reservation_is_drain(r);
		n_degraded += reservation_is_degraded(r);
	}
	if (!drains && n_drained > 0 && n_drained < x->n_chosen)
		return refuse_take(
		    x, EINVAL,
		    str_format("only some of %s are drained; " MARK_FIX
			       "name the others in a command of their own, or add --drain",
			       x->asked->hosts));
	drains |= n_drained > 0;
	if (drains && x->asked->degrade)
		return refuse_take(x, EINVAL, strdup("--degrade does not apply to a drain"));
	x->like.phase =
	    drains ? ADMIN__RESERVATION__PHASE__DRAINING : ADMIN__RESERVATION__PHASE__DOWN;
	x->like.degrade = !drains && (x->asked->degrade || n_degraded == x->n_chosen);
	x->like.drive   = true;
	return true;
}

static bool
may_use(const Health__Pool *pool, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT;

	if (str_eq(pool->state, "Destroying"))
		return false;
	if (pool->status != NULL)
		return health_used_among(pool->status, ranks, &used) < 0 || !rank_set_empty(&used);
	return str_empty(pool->possible_ranks) ||
	       health_ranks_among(pool->possible_ranks, ranks, &used) < 0 || !rank_set_empty(&used);
}

size_t
health_name_pools(const Health__SystemFacts *facts, const struct rank_set *ranks,
		  struct strbuf *out)
{
	_cleanup_(name_list_fini) struct name_list names = {0};

	for (size_t i = 0; i < facts->n_pools && !rank_set_empty(ranks); i++)
		if (may_use(facts->pools[i], ranks))
			name_list_add(&names, health_pool_name(facts->pools[i]));
	name_list_write(&names, NULL, out);
	return names.n;
}

#define UNTIL_EXIT " until " CMD_NAME("dmg system maintenance exit " HOST_ARG)

/* The effect depends on the engine. A system has one kind, so any pool that answers tells it. */
static char *
describe_hold(const struct request *x, const char *noun, const char *pools)
{
	const Health__PoolStatus *any = NULL;

	for (size_t i = 0; any == NULL && i < x->facts->n_pools; i++)
		any = x->facts->pools[i]->status;
	if (any == NULL)
		return str_format("Hold: %s %s will be unavailable" UNTIL_EXIT, noun, pools,
				  x->asked->hosts);
	if (any->single_copy)
		return str_format("Hold: in %s %s, I/O that needs the ranks fails" UNTIL_EXIT, noun,
				  pools, x->asked->hosts);
	return str_format("Hold: %s %s will take no new client" UNTIL_EXIT ", and I/O that needs "
			  "the ranks waits; --degrade or --drain keeps pools open",
			  noun, pools, x->asked->hosts);
}

static void
announce(struct request *x)
{
	_cleanup_(strbuf_fini) struct strbuf pools = STRBUF_INIT;
	size_t                               n     = health_name_pools(x->facts, &x->ranks, &pools);
	const char                          *noun  = n == 1 ? "pool" : "pools";

	if (n == 0)
		return;
	if (reservation_is_drain(&x->like))
		add_note_take(x, str_format("Drain: ranks %s leave %s %s", ranks_text(x, &x->ranks),
					    noun, strbuf_str(&pools)));
	else if (x->like.degrade)
		add_note_take(
		    x, str_format("Degrade: %s %s will exclude the ranks. A container there "
				  "that has less redundancy than its pool loses its data; on a "
				  "client, " CMD_NAME("daos_inspect containers") " finds those",
				  noun, strbuf_str(&pools)));
	else
		add_note_take(x, describe_hold(x, noun, strbuf_str(&pools)));
	if (n > NAME_LIST_SHOWN)
		add_note_take(x, str_format("During the maintenance, " CMD_NAME(
				     "dmg pool list") " shows the state of each pool"));
}

/* It lasts as long as the admission. */
static const char *
hosts_text(struct request *x, const struct rank_set *ranks)
{
	struct hostset *set  = NULL;
	const char     *text = NULL;
	int             r    = hostset_new(&set);

	for (size_t i = 0; r == 0 && i < x->facts->n_ranks; i++)
		if (rank_set_has(ranks, x->facts->ranks[i]->rank))
			r = hostset_insert(set, x->facts->hosts[x->facts->ranks[i]->host]->address,
					   NULL);
	if (r == 0)
		text = own_take(x, hostset_text(set));
	hostset_free(set);
	return text ?: "?";
}

static void
announce_steps(struct request *x, const struct health_removal *removal)
{
	size_t n = removal->steps.n;

	for (size_t i = 0; n > 1 && i < n; i++)
		add_note_take(x, str_format(HEALTH_STEP_NOTE "%zu of %zu: remove %s (ranks %s)",
					    i + 1, n, hosts_text(x, &removal->steps.v[i]),
					    ranks_text(x, &removal->steps.v[i])));
}

static void
warn_of_engines(struct request *x)
{
	_cleanup_(strbuf_fini) struct strbuf note = STRBUF_INIT, overlaps = STRBUF_INIT;

	health_note_unseen_faults(x->facts, &x->like, &x->ranks, &note);
	if (note.len > 0)
		add_note_take(x, strbuf_take(&note));
	check(x, health_note_overlaps(x->facts, &x->ranks, &overlaps));
	if (overlaps.len > 0)
		add_note_take(x, strbuf_take(&overlaps));
}

static void
warn_of_classes(struct request *x)
{
	_cleanup_(strbuf_fini) struct strbuf note = STRBUF_INIT;

	if (reservation_is_drain(&x->like))
		check(x, health_note_drained_classes(x->facts, NULL, &x->ranks, 1, &note));
	else if (x->like.degrade)
		check(x, health_note_degraded_classes(x->facts, &x->ranks, &note));
	if (note.len > 0)
		add_note_take(x, str_format("Warning: %s", strbuf_str(&note)));
}

/* ---- the verdict ---- */

/* Leaves out the reasons that the options of the request override. */
static void
attach_report(struct request *x)
{
	Admin__Decision    *d      = &x->out->decision;
	size_t              n      = x->out->report.problems.n;
	Admin__StopReason  *rows   = own_take(x, calloc(n + 1, sizeof(*rows)));
	Admin__StopReason **list   = own_take(x, calloc(n + 1, sizeof(Admin__StopReason *)));
	size_t             *places = own_take(x, calloc(n + 1, sizeof(*places)));

	d->reasons = list;
	for (size_t i = 0; rows != NULL && list != NULL && places != NULL && i < n; i++) {
		const struct health_problem *p   = &x->out->report.problems.v[i];
		Admin__StopReason           *row = &rows[i];

		places[i] = HEALTH_NO_PROBLEM;
		if (p->severity == HEALTH_ERROR && health_reason_passes(&x->like, p))
			continue;
		admin__stop_reason__init(row);
		row->id         = TEXT(p->id);
		row->severity   = p->severity;
		row->summary    = p->summary;
		row->hosts      = p->hosts;
		row->ranks      = p->ranks;
		row->pool       = p->pool;
		row->fix        = p->fix;
		row->advice     = p->advice;
		row->cause      = HEALTH_NO_PROBLEM; /* only health checks have causes */
		row->similar_to = p->similar_to < i ? places[p->similar_to] : HEALTH_NO_PROBLEM;
		places[i]       = d->n_reasons;
		list[d->n_reasons++] = row;
	}
}

/* For reasons that --allow-unavailable overrides. A default duration could end too early. */
static void
advise_allow_unavailable(const struct request *x, struct strbuf *text)
{
	char duration[48] = "";

	if (x->asked->duration_s != 0)
		(void)snprintf(duration, sizeof(duration), " --duration %" PRIu64 "s",
			       x->asked->duration_s);
	strbuf_addf(
	    text,
	    "; " MARK_FIX
	    "to accept that these pools are unavailable until the hosts are back: " CMD_HARM(
		ENTER_MAINTENANCE,
		"dmg system maintenance enter " HOST_ARG " --allow-unavailable%s"),
	    x->asked->hosts, duration);
}

static bool
refuse_with_reasons(struct request *x, enum health_purpose purpose)
{
	_cleanup_(strbuf_fini) struct strbuf text             = STRBUF_INIT;
	bool                                 only_unavailable = true;

	vec_foreach (&x->out->report.problems, p)
		only_unavailable &=
		    health_reason_override(purpose, p) == HEALTH_OVERRIDE_UNAVAILABLE;
	attach_report(x);
	strbuf_addf(&text, "%s cannot %s", x->asked->hosts,
		    purpose == HEALTH_FOR_REMOVAL ? "be removed" : "enter maintenance");
	if (only_unavailable)
		advise_allow_unavailable(x, &text);
	return refuse_take(x, EBUSY, strbuf_take(&text));
}

/* One note serves all pools that have the same reason. */
static void
note_overridden(struct request *x, size_t first)
{
	_cleanup_(strbuf_fini) struct strbuf       text    = STRBUF_INIT;
	_cleanup_(name_list_fini) struct name_list similar = {0};
	const struct health_report                *report  = &x->out->report;

	strbuf_addf(&text, "Overridden by %s: ", x->like.force ? "--force" : "--allow-unavailable");
	health_describe_reason(&text, &report->problems.v[first]);
	vec_foreach (&report->problems, p)
		if (p->similar_to == first)
			name_list_add(&similar, p->pool);
	if (similar.n > 0)
		strbuf_add(&text, "; likewise ");
	name_list_write(&similar, NULL, &text);
	add_note_take(x, strbuf_take(&text));
}

/* For a drain, a renewal or a forced stop: maintenance is the way to repair such storage. */
static void
note_failed_storage(struct request *x)
{
	for (size_t i = 0; i < x->facts->n_hosts; i++) {
		const Health__HostFacts *host = health_host_facts(x->facts->hosts[i]);

		for (size_t k = 0; x->chosen[i] && host != NULL && k < host->n_storage_errors;
		     k++) {
			const Health__EngineError *e = host->storage_errors[k];

			add_note_take(
			    x, str_format("Rank %u cannot start again until %s is repaired: %s",
					  e->rank, str_empty(e->path) ? "scm_mount" : e->path,
					  e->cause));
		}
	}
}

/* The leader judges each step of such a removal. Between two steps, a pool may seem to forbid it. */
static bool
is_removal_under_way(const struct request *x)
{
	for (size_t i = 0; i < x->facts->n_hosts; i++) {
		const Admin__Reservation *r = x->reserved[i];

		if (x->chosen[i] &&
		    (r == NULL || !reservation_removes_in_steps(r) || !reservation_is_drained(r)))
			return false;
	}
	return reservation_is_removal(&x->like);
}

/* A refusal has no notes, since they read like progress. */
static bool
judge(struct request *x)
{
	struct health_report *report  = &x->out->report;
	enum health_purpose   purpose = health_purpose_of(&x->like);

	_cleanup_(health_removal_fini) struct health_removal removal = {0};

	if (purpose == HEALTH_FOR_REMOVAL)
		check(x, health_may_remove(x->facts, x->chosen, &removal, report));
	else
		check(x, health_may_stop(x->facts, x->chosen, purpose, report));
	vec_foreach (&report->problems, p)
		if (!health_reason_passes(&x->like, p))
			return refuse_with_reasons(x, purpose);
	announce(x);
	announce_steps(x, &removal);
	warn_of_classes(x);
	warn_of_engines(x);
	for (size_t i = 0; i < report->problems.n; i++)
		if (report->problems.v[i].similar_to == HEALTH_NO_PROBLEM)
			note_overridden(x, i);
	health_report_fini(report);
	if (purpose != HEALTH_FOR_REMOVAL)
		note_failed_storage(x);
	if (purpose == HEALTH_FOR_HOLD)
		check(x, health_may_reboot(x->facts, x->chosen, report));
	attach_report(x);
	return true;
}

/* The targets that the maintenance takes out of ranks that are partly out already. */
static void
list_in_use(struct request *x, const Health__PoolStatus *status, const struct rank_set *disabled,
	    Admin__PoolRanks *row)
{
	_cleanup_(rank_set_fini) struct rank_set partial = RANK_SET_INIT;
	Admin__RankTargets                      *rows;

	check(x, health_used_among(status, disabled, &partial));
	rows = own_take(x, calloc(rank_set_count(&partial) + 1, sizeof(*rows)));
	row->in_use =
	    own_take(x, calloc(rank_set_count(&partial) + 1, sizeof(Admin__RankTargets *)));
	for (uint64_t rank = 0; x->error == 0 && rank_set_next(&partial, &rank); rank++) {
		Admin__RankTargets *in_use = &rows[row->n_in_use];

		admin__rank_targets__init(in_use);
		in_use->rank    = (uint32_t)rank;
		in_use->targets = TEXT(health_partial_targets(status, in_use->rank) ?: "");
		row->in_use[row->n_in_use++] = in_use;
	}
}

static void
list_disabled(struct request *x)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	for (size_t i = 0; i < x->facts->n_pools; i++) {
		const Health__Pool *pool = x->facts->pools[i];
		Admin__PoolRanks   *row;

		check(x,
		      health_ranks_among(pool->status != NULL ? pool->status->disabled_ranks : "",
					 &x->ranks, &ranks));
		row = rank_set_empty(&ranks) ? NULL : own_take(x, malloc(sizeof(*row)));
		if (row == NULL)
			continue;
		admin__pool_ranks__init(row);
		row->uuid  = pool->uuid;
		row->ranks = TEXT(ranks_text(x, &ranks));
		list_in_use(x, pool->status, &ranks, row);
		check(x, vec_push(&x->out->disabled, row));
	}
}

/* Whether an earlier request has stopped the ranks, and none has joined since. */
static bool
are_stopped_already(const struct request *x)
{
	for (size_t i = 0; i < x->facts->n_ranks; i++) {
		const Health__Rank       *rank = x->facts->ranks[i];
		const Admin__Reservation *r    = x->reserved[rank->host];

		if (x->chosen[rank->host] &&
		    (r == NULL || !r->stopped || str_eq(rank->state, "joined")))
			return false;
	}
	return true;
}

static void
grant(struct request *x)
{
	struct health_admission *a   = x->out;
	Admin__ReserveReq       *req = a->decision.granted = &a->granted;

	assert(a->decision.error_number == 0);
	assert(!x->like.degrade || reservation_keeps_data(&x->like));
	list_disabled(x);
	*req         = *x->asked;
	req->phase   = x->like.phase;
	req->degrade = x->like.degrade;
	req->drive   = x->like.drive;
	/* For a removal it accepts only the default class, and no damage to recent writes. */
	req->force &= !reservation_is_removal(&x->like);
	req->addresses   = a->names.v;
	req->n_addresses = a->names.n;
	req->disabled    = a->disabled.v;
	req->n_disabled  = a->disabled.n;
	req->seen        = (ProtobufCBinaryData){strlen(x->facts->reservations_digest),
						 (uint8_t *)x->facts->reservations_digest};
	a->next_leader   = choose_leader(x);
	if (a->next_leader != NULL)
		add_note_take(x, str_format("Moving the leadership to %s", a->next_leader));
	if (!reservation_is_drain(&x->like) && !are_stopped_already(x))
		add_note_take(x, str_format("Stopping ranks %s", ranks_text(x, &x->ranks)));
}

int
health_admit(const Health__SystemFacts *facts, const Admin__ReserveReq *req,
	     struct health_admission *ret)
{
	_cleanup_(freep) bool *chosen = calloc(facts->n_hosts + 1, sizeof(*chosen));
	_cleanup_(freep) const Admin__Reservation **reserved = health_reservations_by_host(facts);
	struct request x = {facts,     req, chosen, reserved, .like = ADMIN__RESERVATION__INIT,
			    .out = ret};

	*ret = (struct health_admission){.decision = ADMIN__DECISION__INIT};
	if (chosen == NULL || reserved == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < facts->n_ranks; i++)
		if (facts->ranks[i]->host >= facts->n_hosts)
			return -EBADMSG;
	x.like.kind              = req->kind;
	x.like.phase             = req->phase;
	x.like.force             = req->force;
	x.like.allow_unavailable = req->allow_unavailable;
	if (!reservation_takes_host(&x.like)) {
		(void)refuse_take(
		    &x, EINVAL, strdup("the request is neither for maintenance nor for a removal"));
	} else if (choose_hosts(&x) && choose_treatment(&x)) {
		if (is_removal_under_way(&x) || judge(&x))
			grant(&x);
	}
	ret->decision.notes   = ret->notes.v;
	ret->decision.n_notes = ret->notes.n;
	rank_set_fini(&x.ranks);
	return x.error;
}

void
health_admission_fini(struct health_admission *a)
{
	vec_free_all(&a->memory);
	vec_fini(&a->notes);
	vec_fini(&a->names);
	vec_fini(&a->disabled);
	health_report_fini(&a->report);
}
