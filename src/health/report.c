/* Merges findings into lines, folds their hosts and ranks, and links related lines. */
#include <assert.h>

#include "common/hostlist.h"
#include "health/health_private.h"

#define DIGITS "0123456789"

/* Findings with equal texts. It becomes one problem. */
struct line {
	const struct health_item *first;
	const char               *summary, *fix;
	struct strbuf             hosts; /* separated by commas */
	struct rank_set           ranks;
	uint64_t                  muted_until_ms; /* the earliest */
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

bool
health_texts_similar(const char *a, const char *b)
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
	free(item->fix);
	rank_set_fini(&item->ranks);
}

/* NULL without memory. */
static char *
join_steps(const struct health_fix *fix, struct health_item_step *ret)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	assert(fix->steps[0].action != ADVICE_NONE);
	for (size_t i = 0; i < HEALTH_MAX_STEPS && fix->steps[i].action != ADVICE_NONE; i++) {
		ret[i] = (struct health_item_step){fix->steps[i].action, (uint16_t)text.len,
						   fix->steps[i].hosts};
		advice_text_add(&text, fix->steps[i].text);
	}
	return strbuf_take(&text);
}

static void
add(struct health_run *run, struct health_item item, const struct health_finding *finding)
{
	item.summary   = strdup(finding->summary);
	item.fix       = join_steps(&finding->fix, item.steps);
	item.host      = finding->host;
	item.pool      = finding->pool != NULL ? health_pool_name(finding->pool) : "";
	item.pool_uuid = finding->pool != NULL ? finding->pool->uuid : "";
	item.level     = finding->level;
	item.effect    = finding->effect;
	if (finding->rank != NULL)
		health_note_error(run, rank_set_add(&item.ranks, *finding->rank));
	if (finding->ranks != NULL)
		health_note_error(run, rank_set_merge(&item.ranks, finding->ranks));
	if (item.summary == NULL || item.fix == NULL || vec_push(&run->items, item) < 0) {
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
		    str_eq(line->fix, wanted->fix) &&
		    (line->muted_until_ms != 0) == (item->muted_until_ms != 0) &&
		    (root_cause(line->first) != NULL) == (root_cause(item) != NULL))
			return line;
		(*ret_count)++;
	}
	return NULL;
}

static int
merge(struct lines *lines, struct health_item *item)
{
	struct line  wanted = {.first          = item,
			       .summary        = item->summary,
			       .fix            = item->fix,
			       .muted_until_ms = item->muted_until_ms};
	size_t       count;
	struct line *line = find_line(lines, &wanted, &count);

	/* Lines about pools are not limited: merging them would lose the pools' names. */
	if (line == NULL && count >= HEALTH_LINES_PER_CHECK && item->pool[0] == '\0') {
		wanted.summary = "further problems of this kind";
		wanted.fix     = "fix those above, then run dmg system health again";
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

/* A host list with ranges is quoted for the shell. */
static void
add_hosts(struct strbuf *out, const char *hosts)
{
	const char *quote = strchr(hosts, '[') != NULL ? "'" : "";

	strbuf_addf(out, "%s%s%s", quote, hosts, quote);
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

static bool
skip(const char **text, const char *prefix)
{
	if (!str_starts(*text, prefix))
		return false;
	*text += strlen(prefix);
	return true;
}

/* NULL without memory. */
static char *
expand_fix(const struct health_run *run, const struct line *line,
	   const struct health_problem *problem)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	for (const char *fix = line->fix; *fix != '\0';) {
		if (skip(&fix, "{hosts}")) {
			add_hosts(&out, problem->hosts);
		} else if (line->first->host != NULL && skip(&fix, "{host}")) {
			add_hosts(&out, line->first->host->address);
		} else if (skip(&fix, "{pool}")) {
			strbuf_add(&out, problem->pool);
		} else if (skip(&fix, "{ranks}")) {
			strbuf_add(&out, problem->ranks);
		} else if (skip(&fix, "{rank_hosts}")) {
			_cleanup_(freep) char *hosts = hosts_of_ranks(run, &line->ranks);

			if (hosts == NULL)
				return NULL;
			add_hosts(&out, hosts);
		} else {
			size_t len = 1 + strcspn(fix + 1, "{");

			strbuf_add_len(&out, fix, len);
			fix += len;
		}
	}
	return strbuf_take(&out);
}

/* NULL without memory. */
static char *
list_actions(const struct health_run *run, const struct line *line,
	     const struct health_problem *problem)
{
	_cleanup_(strbuf_fini) struct strbuf list       = STRBUF_INIT;
	_cleanup_(freep) char               *rank_hosts = NULL;
	const struct health_item_step       *steps      = line->first->steps;

	if (line->fix != line->first->fix) { /* "further problems of this kind" */
		advice_list_add(&list, ADVICE(INSPECT));
		return strbuf_take(&list);
	}
	if (strstr(line->fix, "{rank_hosts}") != NULL) {
		rank_hosts = hosts_of_ranks(run, &line->ranks);
		if (rank_hosts == NULL)
			return NULL;
	}
	for (size_t i = 0; i < HEALTH_MAX_STEPS && steps[i].action != ADVICE_NONE; i++)
		advice_list_add(&list, (struct advice_step){steps[i].action, steps[i].hosts ?: rank_hosts ?: problem->hosts, problem->ranks, problem->pool});
	return strbuf_take(&list);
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
	    problem.pool != NULL) {
		problem.fix    = expand_fix(run, line, &problem);
		problem.advice = list_actions(run, line, &problem);
	}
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
	       str_eq(a->id, b->id) && health_texts_similar(a->summary, b->summary);
}

/* A problem that causes others stays a line of its own. */
static int
link_similar(struct health_report *report)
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
			if (is_similar(p, &problems[firsts.v[k]]))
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
	vec_fini(&lines.list);
	if (r == 0) {
		health_find_next_steps(run, known, &report);
		r = run->error;
	}
	vec_fini(&run->replicas);
	health_shared_loss_free(run->shared_loss);
	vec_fini(&run->reserved_hosts);
	rank_set_fini(&run->reserved_ranks);
	rank_set_fini(&run->maintained_ranks);
	rank_set_fini(&run->degraded_ranks);
	rank_set_fini(&run->held_ranks);
	if (r == 0)
		r = link_similar(&report);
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
	*report = (struct health_report){0};
}
