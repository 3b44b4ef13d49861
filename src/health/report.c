/* Merges findings into lines, folds their hosts and ranks, and links related lines. */
#include <assert.h>

#include "common/address.h"
#include "common/hostlist.h"
#include "health/health_private.h"
#include "health/overlaps.h"
#include "health/upstream.h"

#define DIGITS "0123456789"

/* Findings with equal texts. It becomes one problem. */
struct line {
	const struct health_item      *first;
	const char                    *summary;
	const struct health_item_step *steps;
	struct strbuf                  hosts; /* separated by commas */
	struct rank_set                ranks;
	uint64_t                       muted_until_ms; /* the earliest */
};

struct lines {
	VEC(struct line) list;
};

void
health_note_error(struct health_run *run, int r)
{
	if (r < 0 && run->error == 0)
		run->error = r;
}

static int
compare_range(const void *key, const void *element)
{
	const struct rank_range *range = element;
	uint64_t                 rank  = *(const uint64_t *)key;

	return (rank > range->hi) - (rank < range->lo);
}

bool
health_ranks_within(const struct rank_set *part, const struct rank_set *whole)
{
	vec_foreach (part, range) {
		for (uint64_t rank = range->lo; rank <= range->hi;) {
			const struct rank_range *found =
			    whole->n > 0 ? bsearch(&rank, whole->v, whole->n, sizeof(*whole->v),
						   compare_range)
					 : NULL;

			if (found == NULL)
				return false;
			rank = (uint64_t)found->hi + 1;
		}
	}
	return true;
}

/* Whether two texts differ only in their numbers. */
static bool
are_similar(const char *a, const char *b)
{
	if (str_eq(a, b))
		return true;
	for (;; a++, b++) {
		a += strspn(a, DIGITS);
		b += strspn(b, DIGITS);
		if (*a != *b || *a == '\0')
			return *a == *b;
	}
}

/* ---- findings ---- */

static void
item_fini(struct health_item *item)
{
	free(item->summary);
	free(item->object);
	for (size_t i = 0; i < HEALTH_MAX_STEPS; i++)
		free(item->steps[i].text);
	rank_set_fini(&item->ranks);
}

/* Returns false without memory. */
static bool
copy_texts(struct health_item *item, const struct health_finding *finding)
{
	const struct health_step *steps = finding->fix.steps;

	assert(steps[0].action != ADVICE_NONE);
	for (size_t i = 0; i < HEALTH_MAX_STEPS && steps[i].action != ADVICE_NONE; i++) {
		item->steps[i] = (struct health_item_step){steps[i].action, strdup(steps[i].text),
							   steps[i].hosts};
		if (item->steps[i].text == NULL)
			return false;
	}
	item->summary = strdup(finding->summary);
	item->object  = finding->object != NULL ? strdup(finding->object) : NULL;
	return item->summary != NULL && (item->object != NULL || finding->object == NULL);
}

static void
add(struct health_run *run, struct health_item item, const struct health_finding *finding)
{
	item.host      = finding->host;
	item.pool      = finding->pool != NULL ? health_pool_name(finding->pool) : "";
	item.pool_uuid = finding->pool != NULL ? finding->pool->uuid : "";
	item.level     = finding->level;
	item.kind      = finding->kind;
	item.variant   = health_variant(finding->kind, finding->object);
	item.effect    = finding->effect;

	item.causes_only_rebuilds = finding->causes_only_rebuilds;
	if (finding->rank != NULL)
		health_note_error(run, rank_set_add(&item.ranks, *finding->rank));
	if (finding->ranks != NULL)
		health_note_error(run, rank_set_merge(&item.ranks, finding->ranks));
	if (!copy_texts(&item, finding) || vec_push(&run->items, item) < 0) {
		item_fini(&item);
		health_note_error(run, -ENOMEM);
	}
}

void
health_add(struct health_run *run, enum health_check check, struct health_finding finding)
{
	add(run,
	    (struct health_item){.id       = health_check_id(check),
				 .severity = health_check_severity(check),
				 .check    = check},
	    &finding);
}

void
health_add_reason(struct health_run *run, const char *id, struct health_finding finding)
{
	add(run,
	    (struct health_item){.id = id, .severity = HEALTH_ERROR, .check = _HEALTH_CHECK_MAX},
	    &finding);
}

void
health_add_condition(struct health_run *run, const char *id, struct health_finding finding)
{
	add(run,
	    (struct health_item){.id = id, .severity = HEALTH_WARN, .check = _HEALTH_CHECK_MAX},
	    &finding);
}

/* ---- lines ---- */

/* The last finding in the chain of causes that is muted like this one. NULL: there is none. */
static const struct health_item *
root_cause(const struct health_item *item)
{
	const struct health_item *root = NULL;

	for (const struct health_item *at = item->cause;
	     at != NULL && (at->muted_until_ms != 0) == (item->muted_until_ms != 0); at = at->cause)
		root = at;
	return root;
}

/* Returns the line for these texts, or NULL and the number of lines that the id has. */
static struct line *
find_line(struct lines *lines, const struct line *wanted, size_t *ret_count)
{
	const struct health_item *item = wanted->first;

	*ret_count = 0;
	for (size_t i = lines->list.n; i-- > 0;) {
		struct line *line      = &lines->list.v[i];
		bool         same_pool = str_eq(line->first->pool, item->pool);

		/* The findings of a check, and among them those of a pool, arrive together. */
		if (line->first->check != item->check || (!same_pool && item->pool[0] != '\0'))
			break;
		if (!str_eq(line->first->id, item->id))
			continue;
		if (same_pool && str_eq(line->summary, wanted->summary) &&
		    health_steps_equal(line->steps, wanted->steps) &&
		    (line->muted_until_ms != 0) == (item->muted_until_ms != 0) &&
		    (root_cause(line->first) != NULL) == (root_cause(item) != NULL))
			return line;
		(*ret_count)++;
	}
	return NULL;
}

static const struct health_item_step fix_for_further[HEALTH_MAX_STEPS] = {
    {ADVICE_INSPECT, TEXT("fix those above, then run " NAME_HEALTH " again")}};

static int
merge(struct lines *lines, struct health_item *item)
{
	struct line  wanted = {.first          = item,
			       .summary        = item->summary,
			       .steps          = item->steps,
			       .muted_until_ms = item->muted_until_ms};
	size_t       count;
	struct line *line = find_line(lines, &wanted, &count);

	/* Lines about pools are not limited: merging them would lose the pools' names. */
	if (line == NULL && count >= HEALTH_LINES_PER_CHECK && item->pool[0] == '\0') {
		wanted.summary = "further problems of this kind";
		wanted.steps   = fix_for_further;
		line           = find_line(lines, &wanted, &count);
	}
	if (line == NULL) {
		if (vec_push(&lines->list, wanted) < 0)
			return -ENOMEM;
		line = &lines->list.v[lines->list.n - 1];
	}
	item->problem        = (size_t)(line - lines->list.v);
	line->muted_until_ms = MIN(line->muted_until_ms, item->muted_until_ms);
	if (item->host != NULL)
		strbuf_addf(&line->hosts, "%s%s", line->hosts.len > 0 ? "," : "",
			    item->host->address);
	return rank_set_merge(&line->ranks, &item->ranks);
}

/* ---- problems ---- */

/* Addresses that are not valid in a host list stay as they are. NULL without memory. */
static char *
fold_hosts(const struct strbuf *hosts)
{
	struct hostset *set = NULL;
	char           *text;
	int             r;

	if (strbuf_error(hosts) != 0)
		return NULL;
	r = hostset_parse(strbuf_str(hosts), &set, NULL);
	if (r < 0)
		return r == -ENOMEM ? NULL : strdup(strbuf_str(hosts));
	text = hostset_text(set);
	hostset_free(set);
	return text;
}

static void
problem_fini(struct health_problem *problem)
{
	free(problem->summary);
	free(problem->hosts);
	free(problem->ranks);
	free(problem->pool);
	free(problem->fix);
	free(problem->advice);
}

static char *
hosts_of_ranks(const struct health_run *run, const struct rank_set *ranks)
{
	_cleanup_(strbuf_fini) struct strbuf hosts = STRBUF_INIT;

	for (size_t i = 0; rank_set_empty(ranks) && i < run->facts->n_ranks; i++)
		strbuf_addf(&hosts, "%s%s", i > 0 ? "," : "",
			    health_rank_host(run, run->facts->ranks[i])->address);
	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		if (rank != NULL)
			strbuf_addf(&hosts, "%s%s", hosts.len > 0 ? "," : "",
				    health_rank_host(run, rank)->address);
	}
	return fold_hosts(&hosts);
}

/* Sets the fix and the actions. One of them stays NULL without memory. */
static void
describe_fix(const struct health_run *run, const struct line *line, struct health_problem *problem)
{
	_cleanup_(strbuf_fini) struct strbuf list       = STRBUF_INIT;
	_cleanup_(freep) char               *rank_hosts = NULL;
	_cleanup_(freep) char               *ips = address_list_without_ports(problem->hosts ?: "");
	const struct health_item_step       *steps = line->steps;
	const Health__Host                  *host  = line->first->host;

	if (health_steps_name_rank_hosts(steps)) {
		rank_hosts = hosts_of_ranks(run, &line->ranks);
		if (rank_hosts == NULL)
			return;
	}
	problem->fix = health_fix_text(
	    steps, &(struct health_fix_values){.hosts      = problem->hosts,
					       .host       = host != NULL ? host->address : "",
					       .ips        = ips,
					       .rank_hosts = rank_hosts ?: "",
					       .ranks      = problem->ranks,
					       .pool       = problem->pool,
					       .pool_uuid  = line->first->pool_uuid});
	for (size_t i = 0; i < HEALTH_MAX_STEPS && steps[i].action != ADVICE_NONE; i++) {
		struct advice_step step = {steps[i].action, steps[i].hosts ?: rank_hosts ?: problem->hosts, problem->ranks, problem->pool};

		advice_list_add(&list, steps == fix_for_further ? ADVICE(INSPECT) : step);
	}
	problem->advice = strbuf_take(&list);
}

static int
add_problem(const struct health_run *run, struct health_report *report, const struct line *line)
{
	const struct health_item *item    = line->first;
	const struct health_item *root    = root_cause(item);
	bool                      muted   = line->muted_until_ms != 0;
	struct health_problem     problem = {.id             = item->id,
					     .severity       = item->severity,
					     .summary        = strdup(line->summary),
					     .hosts          = fold_hosts(&line->hosts),
					     .ranks          = rank_set_text(&line->ranks),
					     .pool           = strdup(item->pool),
					     .muted_until_ms = line->muted_until_ms,
					     .cause = root != NULL ? root->problem : HEALTH_NO_PROBLEM,
					     .similar_to = HEALTH_NO_PROBLEM};

	if (problem.summary != NULL && problem.hosts != NULL && problem.ranks != NULL &&
	    problem.pool != NULL)
		describe_fix(run, line, &problem);
	if (problem.fix == NULL || problem.advice == NULL ||
	    vec_push(&report->problems, problem) < 0) {
		problem_fini(&problem);
		return -ENOMEM;
	}
	if (!muted)
		report->status = MAX(report->status, item->severity);
	if (item->check < _HEALTH_CHECK_MAX)
		(muted ? report->muted_counts : report->counts)[item->check]++;
	return 0;
}

static bool
is_similar(const struct health_problem *a, const struct health_problem *b)
{
	return a->cause == b->cause && (a->muted_until_ms != 0) == (b->muted_until_ms != 0) &&
	       str_eq(a->id, b->id) && are_similar(a->summary, b->summary);
}

/*
 * A problem that causes others stays a line of its own. Similar summaries can have different fixes,
 * such as "reintegrate" and "do not reintegrate".
 */
static int
link_similar(struct health_report *report, const struct line *lines)
{
	struct health_problem *problems = report->problems.v;
	_cleanup_(freep) bool *is_cause = calloc(report->problems.n + 1, sizeof(*is_cause));
	VEC(size_t) firsts              = {0};
	int r                           = is_cause != NULL ? 0 : -ENOMEM;

	vec_foreach (&report->problems, p)
		if (r == 0 && p->cause != HEALTH_NO_PROBLEM)
			is_cause[p->cause] = true;
	for (size_t i = 0; r == 0 && i < report->problems.n; i++) {
		struct health_problem *p = &problems[i];

		if (p->pool[0] == '\0' || is_cause[i])
			continue;
		for (size_t k = 0; k < firsts.n && p->similar_to == HEALTH_NO_PROBLEM; k++)
			if (is_similar(p, &problems[firsts.v[k]]) &&
			    health_steps_equal(lines[i].steps, lines[firsts.v[k]].steps))
				p->similar_to = firsts.v[k];
		if (p->similar_to == HEALTH_NO_PROBLEM)
			r = vec_push(&firsts, i);
	}
	vec_fini(&firsts);
	return r;
}

int
health_run_finish(struct health_run *run, struct health_report *ret)
{
	struct health_report report = {.items = {run->items.v, run->items.n, run->items.cap}};
	struct lines         lines  = {0};
	unsigned             known  = run->items.n > 0 ? health_known_facts(run) : 0;
	int                  r;

	health_withhold_unsafe_advice(run, known);
	health_postpone_drains(run);
	health_adapt_advice(run);
	r = run->error;
	for (unsigned check = 0; check <= _HEALTH_CHECK_MAX; check++)
		vec_foreach (&report.items, item)
			if (item->check == check && r == 0)
				r = merge(&lines, item);
	vec_foreach (&lines.list, line) {
		if (r == 0)
			r = add_problem(run, &report, line);
		strbuf_fini(&line->hosts);
		rank_set_fini(&line->ranks);
	}
	if (r == 0)
		r = link_similar(&report, lines.list.v);
	vec_fini(&lines.list);
	if (r == 0) {
		health_find_next_steps(run, known, &report);
		r = run->error;
	}
	vec_fini(&run->replicas);
	health_shared_loss_free(run->shared_loss);
	vec_fini(&run->reserved_hosts);
	vec_fini(&run->edited_ranks);
	rank_set_fini(&run->reserved_ranks);
	rank_set_fini(&run->maintained_ranks);
	rank_set_fini(&run->degraded_ranks);
	rank_set_fini(&run->held_ranks);
	rank_set_fini(&run->moving_ranks);
	rank_set_fini(&run->draining_ranks);
	if (r < 0)
		health_report_fini(&report);
	else
		*ret = report;
	return r;
}

void
health_report_fini(struct health_report *report)
{
	vec_foreach (&report->problems, problem)
		problem_fini(problem);
	vec_fini(&report->problems);
	vec_foreach (&report->items, item)
		item_fini(item);
	vec_fini(&report->items);
	for (size_t i = 0; i < _HEALTH_DESTINATION_MAX; i++) {
		free(report->next_steps[i].text);
		free(report->next_steps[i].advice);
	}
	for (size_t i = 0; i < _HEALTH_NOTE_MAX; i++)
		vec_fini(&report->notes[i].pools);
	*report = (struct health_report){0};
}
