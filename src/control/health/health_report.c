/* System health and ok-to-stop of the public API: collects the facts and evaluates them. */
#include <daos_control/system_health.h>

#include <daos_control/advice.h>

#include "config/config.h"
#include "control/health/health_collect.h"
#include "control/health/health_fitness.h"
#include "control/health/health_notes.h"
#include "health/conditions.h"
#include "health/health.h"
#include "health/upstream.h"
#include "maintenance/fitness.h"
#include "maintenance/planned.h"
#include "security/expiry.h"

#define CONDITIONS HEALTH_STOP_CONTAINERS "," HEALTH_STOP_UNCHECKED

const char *
daosctl_health_status_name(enum daosctl_health_status status)
{
	return (unsigned)status < _HEALTH_STATUS_MAX
		   ? health_status_name((enum health_status)status)
		   : "unknown";
}

void
daosctl_health_report_fini(struct daosctl_health_report *report)
{
	ctl_arena_free(report->memory);
	*report = (struct daosctl_health_report){0};
}

static int
evaluation_error(struct daosctl_error *e, int r)
{
	return ctl_error_set(
	    e, r, "%s", r == -EBADMSG ? "the server's health facts are malformed" : strerror(-r));
}

/* Whether a list with commas has the item. */
static bool
list_has(const char *list, const char *item)
{
	for (const char *at = list; at != NULL; at = strchr(at, ',')) {
		at += *at == ',';
		if (strcspn(at, ",") == strlen(item) && str_starts(at, item))
			return true;
	}
	return false;
}

/* What the public struct of a problem has no room for. */
struct relations {
	uint64_t    muted_until_ms;
	size_t      cause, similar_to;
	const char *advice;
};

struct rows {
	struct relations *relations;
	struct {
		const char *text, *advice;
	} next_steps[_HEALTH_DESTINATION_MAX];
	Admin__HealthNote             notes[_HEALTH_NOTE_MAX];
	size_t                        n_notes;
	struct daosctl_health_problem v[];
};

static struct relations
relations_of(const struct daosctl_health_report *report, size_t index)
{
	if (index >= report->n_problems)
		return (struct relations){0, DAOSCTL_HEALTH_NONE, DAOSCTL_HEALTH_NONE, ""};
	return container_of(report->problems, struct rows, v)->relations[index];
}

uint64_t
daosctl_health_muted_until(const struct daosctl_health_report *report, size_t index)
{
	return relations_of(report, index).muted_until_ms;
}

size_t
daosctl_health_cause(const struct daosctl_health_report *report, size_t index)
{
	return relations_of(report, index).cause;
}

size_t
daosctl_health_similar_to(const struct daosctl_health_report *report, size_t index)
{
	return relations_of(report, index).similar_to;
}

const char *
daosctl_health_advice(const struct daosctl_health_report *report, size_t index)
{
	return relations_of(report, index).advice;
}

const char *
daosctl_health_next_step(const struct daosctl_health_report *report, enum daosctl_goal goal,
			 const char **ret_advice)
{
	const struct rows *rows;

	if (report->status != DAOSCTL_HEALTH_ERROR || report->n_problems == 0 ||
	    (unsigned)goal >= _HEALTH_DESTINATION_MAX)
		return NULL;
	rows = container_of(report->problems, struct rows, v);
	if (rows->next_steps[goal].text != NULL)
		*ret_advice = rows->next_steps[goal].advice;
	return rows->next_steps[goal].text;
}

const Admin__HealthNote *
ctl_health_note_at(const struct daosctl_health_report *report, size_t index)
{
	const struct rows *rows;

	if (report->problems == NULL)
		return NULL;
	rows = container_of(report->problems, struct rows, v);
	return index < rows->n_notes ? &rows->notes[index] : NULL;
}

static void
export_notes(const struct health_report *report, struct ctl_arena *memory, struct rows *rows)
{
	for (size_t i = 0; i < _HEALTH_NOTE_MAX; i++) {
		const struct health_note *note = &report->notes[i];
		Admin__HealthNote        *row  = &rows->notes[rows->n_notes];

		if (note->pools.n == 0)
			continue;
		admin__health_note__init(row);
		row->id      = TEXT(note->id);
		row->summary = TEXT(note->summary);
		row->advice  = TEXT(note->advice);
		row->pools   = ctl_arena_alloc(memory, note->pools.n, sizeof(*row->pools));
		for (; row->pools != NULL && row->n_pools < note->pools.n; row->n_pools++)
			row->pools[row->n_pools] =
			    TEXT(ctl_arena_text(memory, note->pools.v[row->n_pools]));
		rows->n_notes++;
	}
}

static size_t
place_of(const size_t *places, size_t problem)
{
	return problem != HEALTH_NO_PROBLEM ? places[problem] : DAOSCTL_HEALTH_NONE;
}

/* What a report leaves out. */
struct filter {
	const char                *ignore;          /* may be NULL */
	const Health__SystemFacts *for_maintenance; /* NULL: for no purpose */
	const bool                *away;
};

static bool
is_filtered(const struct health_item *item, const struct filter *f)
{
	return list_has(f->ignore, item->id) ||
	       (f->for_maintenance != NULL &&
		health_permits_maintenance(item, f->for_maintenance, f->away));
}

/* As with a mute, a warning goes with its cause, and an error never does. */
static bool
is_ignored(const struct health_item *item, const struct filter *f)
{
	while (!is_filtered(item, f)) {
		if (item->cause == NULL || item->severity != HEALTH_WARN)
			return false;
		item = item->cause;
	}
	return true;
}

/* Numbers the problems that have a finding which is not ignored. Returns how many there are. */
static size_t
place_problems(const struct health_report *report, const struct filter *f, size_t *places)
{
	bool   filters = f->ignore != NULL || f->for_maintenance != NULL;
	size_t n       = 0;

	for (size_t i = 0; i < report->problems.n; i++)
		places[i] = filters ? DAOSCTL_HEALTH_NONE : 0;
	vec_foreach (&report->items, item)
		if (!is_ignored(item, f))
			places[item->problem] = 0;
	for (size_t i = 0; i < report->problems.n; i++)
		if (places[i] != DAOSCTL_HEALTH_NONE)
			places[i] = n++;
	return n;
}

static int
export_filtered(const struct health_report *report, const struct filter *filter,
		struct daosctl_health_report *ret)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	struct daosctl_health_report                 out    = {0};
	size_t                                       n      = report->problems.n;
	struct rows                                 *rows;
	size_t                                      *places;

	if (ctl_arena_new(&memory) < 0)
		return -ENOMEM;
	rows   = ctl_arena_alloc(memory, 1, sizeof(*rows) + (n + 1) * sizeof(rows->v[0]));
	places = ctl_arena_alloc(memory, n + 1, sizeof(*places));
	if (rows != NULL)
		rows->relations = ctl_arena_alloc(memory, n + 1, sizeof(*rows->relations));
	if (rows == NULL || places == NULL || rows->relations == NULL)
		return -ENOMEM;
	out.n_problems = place_problems(report, filter, places);
	for (size_t i = 0; i < n; i++) {
		const struct health_problem *p        = &report->problems.v[i];
		enum daosctl_health_status   severity = (enum daosctl_health_status)p->severity;

		if (places[i] == DAOSCTL_HEALTH_NONE)
			continue;
		if (p->muted_until_ms == 0)
			out.status = MAX(out.status, severity);
		rows->relations[places[i]] = (struct relations){
		    p->muted_until_ms, place_of(places, p->cause), place_of(places, p->similar_to),
		    ctl_arena_text(memory, p->advice)};
		rows->v[places[i]] =
		    (struct daosctl_health_problem){.id       = ctl_arena_text(memory, p->id),
						    .severity = severity,
						    .summary  = ctl_arena_text(memory, p->summary),
						    .hosts    = ctl_arena_text(memory, p->hosts),
						    .ranks    = ctl_arena_text(memory, p->ranks),
						    .pool     = ctl_arena_text(memory, p->pool),
						    .fix      = ctl_arena_text(memory, p->fix)};
	}
	for (size_t i = 0; i < _HEALTH_DESTINATION_MAX && report->next_steps[i].text != NULL; i++) {
		rows->next_steps[i].text   = ctl_arena_text(memory, report->next_steps[i].text);
		rows->next_steps[i].advice = ctl_arena_text(memory, report->next_steps[i].advice);
	}
	export_notes(report, memory, rows);
	if (ctl_arena_error(memory) != 0)
		return -ENOMEM;
	out.problems = rows->v;
	out.memory   = TAKE_PTR(memory);
	*ret         = out;
	return 0;
}

int
ctl_export_report(const struct health_report *report, const char *ignore,
		  struct daosctl_health_report *ret)
{
	return export_filtered(report, &(struct filter){.ignore = ignore}, ret);
}

/* ---- health ---- */

int
ctl_check_health_ids(const char *list, struct daosctl_error *e)
{
	_cleanup_(freep) char *copy = strdup(list);
	const char            *ids[_HEALTH_CHECK_MAX], *id, *nearest;

	if (copy == NULL)
		return evaluation_error(e, -ENOMEM);
	for (unsigned i = 0; i < _HEALTH_CHECK_MAX; i++)
		ids[i] = health_check_id(i);
	for (char *rest = copy; (id = strsep(&rest, ",")) != NULL;) {
		nearest = str_nearest(id, ids, ARRAY_SIZE(ids));
		if (nearest == NULL)
			return ctl_error_set(e, -EINVAL, "unknown health check \"%s\"", id);
		if (!str_eq(nearest, id))
			return ctl_error_set(e, -EINVAL,
					     "unknown health check \"%s\"; did you mean %s?", id,
					     nearest);
	}
	return 0;
}

static int
evaluate_with_own_certificates(struct daosctl *c, Health__SystemFacts facts,
			       struct health_report *ret)
{
	Health__Certificate  own = HEALTH__CERTIFICATE__INIT, ca = HEALTH__CERTIFICATE__INIT;
	Health__Certificate *list[] = {&own, &ca};
	struct sec_expiry    expiry;

	facts.client_certificates   = list;
	facts.n_client_certificates = 0;
	if (c->tls != NULL) {
		if (sec_tls_expiry(c->tls, &expiry) < 0)
			return -ENOMEM;
		own.kind                    = HEALTH__CERTIFICATE__KIND__ADMIN;
		own.path                    = c->cfg->transport_config.cert;
		own.not_after               = expiry.own;
		ca.kind                     = HEALTH__CERTIFICATE__KIND__CA;
		ca.path                     = c->cfg->transport_config.ca_cert;
		ca.not_after                = expiry.ca;
		facts.n_client_certificates = expiry.ca != 0 ? 2 : 1;
	}
	return health_evaluate(&facts, ret);
}

int
ctl_judge_facts(struct daosctl *c, const Health__SystemFacts *facts, const char *ignore,
		struct daosctl_health_report *ret, struct health_conditions *ret_conditions,
		struct daosctl_error *e)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	int r = evaluate_with_own_certificates(c, *facts, &report);

	if (r == 0 && ret_conditions != NULL)
		r = health_find_conditions(facts, &report, ret_conditions);
	if (r == 0)
		r = ctl_export_report(&report, ignore, ret);
	return r < 0 ? evaluation_error(e, r) : 0;
}

static int
judge_for_maintenance(struct ctl_collection *x, const Health__SystemFacts *facts,
		      const char *ignore, const char *without, struct daosctl_health_report *ret,
		      struct daosctl_error *e)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	bool                                              *away   = NULL;
	int                                                r      = 0;

	/* Without the database the hosts are not known, and the report has an error anyway. */
	if (without != NULL && facts->has_database)
		r = ctl_select_hosts(x->context, x->memory, without, facts, &away, e);
	if (r != 0)
		return r;
	r = evaluate_with_own_certificates(x->context, *facts, &report)
		?: export_filtered(&report, &(struct filter){ignore, facts, away}, ret);
	return r < 0 ? evaluation_error(e, r) : 0;
}

int
ctl_system_health(struct daosctl *c, const struct daosctl_health_req *req,
		  struct ctl_health_purpose purpose, struct daosctl_health_report *ret,
		  struct daosctl_error *e)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	const char           *ignore = req != NULL && !str_empty(req->ignore) ? req->ignore : NULL;
	struct ctl_collection x      = {.context = c, .refresh = req != NULL && req->refresh};
	Health__SystemFacts  *facts  = NULL;
	int                   r      = ignore != NULL ? ctl_check_health_ids(ignore, e) : 0;

	if (r == 0)
		r = daosctl_load_hosts(c, e);
	if (r < 0)
		return r;
	r        = ctl_arena_new(&memory);
	x.memory = memory;
	if (r == 0)
		r = ctl_collect_facts(&x, &facts);
	if (r != 0)
		return evaluation_error(e, r);
	return purpose.for_maintenance
		   ? judge_for_maintenance(&x, facts, ignore, purpose.without, ret, e)
		   : ctl_judge_facts(c, facts, ignore, ret, NULL, e);
}

int
daosctl_system_health(struct daosctl *c, const struct daosctl_health_req *req,
		      struct daosctl_health_report *ret, struct daosctl_error *e)
{
	return ctl_system_health(c, req, (struct ctl_health_purpose){0}, ret, e);
}

/* ---- ok-to-stop ---- */

/* Adds the ranks of the selected hosts. After any failure there are none, so all pools are asked. */
static void
find_selected_ranks(struct daosctl *c, struct ctl_arena *memory, struct ctl_host_list *list,
		    struct rank_set *out)
{
	struct ctl_collection x = {
	    .context = c, .memory = memory, .brief = true, .hosts_only = true};
	Health__SystemFacts *facts;
	struct daosctl_error ignored;
	bool                *stop;

	if (ctl_collect_facts(&x, &facts) != 0 ||
	    ctl_host_list_select(list, facts, false, &stop, &ignored) != 0)
		return;
	for (size_t i = 0; i < facts->n_ranks; i++)
		if (facts->ranks[i]->host < facts->n_hosts && stop[facts->ranks[i]->host] &&
		    rank_set_add(out, facts->ranks[i]->rank) < 0) {
			rank_set_fini(out);
			return;
		}
}

/* Without the database the members are not known, and a host may also be of another system. */
static bool
is_no_anyway(const Health__SystemFacts *facts)
{
	for (size_t i = 0; i < facts->n_unknown_hosts; i++) {
		uint64_t identity = facts->unknown_hosts[i]->facts->system_id;

		if (identity != 0 && identity != facts->system_id)
			return true;
	}
	return !facts->has_database;
}

int
daosctl_system_ok_to_stop(struct daosctl *c, const char *hosts, struct daosctl_health_report *ret,
			  struct daosctl_error *e)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena       *memory = NULL;
	_cleanup_(health_report_fini) struct health_report report = {0};
	_cleanup_(rank_set_fini) struct rank_set           ranks  = RANK_SET_INIT;
	struct ctl_collection x     = {.context = c, .refresh = true, .ranks = &ranks};
	struct ctl_host_list *list  = NULL;
	Health__SystemFacts  *facts = NULL;
	bool                 *stop;
	int                   r;

	if (ctl_arena_new(&memory) < 0)
		return evaluation_error(e, -ENOMEM);
	x.memory = memory;
	r        = ctl_host_list_new(c, memory, hosts, &list, e) ?: daosctl_load_hosts(c, e);
	if (r < 0)
		return r;
	find_selected_ranks(c, memory, list, &ranks);
	r = ctl_collect_facts(&x, &facts);
	if (r != 0)
		return evaluation_error(e, r);
	r = ctl_host_list_select(list, facts, is_no_anyway(facts), &stop, e);
	if (r < 0)
		return r;
	r = ctl_settle_creations(c, memory, facts, stop) ?: health_ok_to_stop(facts, stop, &report);
	if (r == 0)
		r = ctl_export_report(&report, report.status == HEALTH_ERROR ? CONDITIONS : NULL,
				      ret);
	if (r == 0 && ret->status == DAOSCTL_HEALTH_WARN)
		ret->status = DAOSCTL_HEALTH_OK; /* callers know only these two answers */
	return r < 0 ? evaluation_error(e, r) : 0;
}
