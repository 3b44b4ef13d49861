/* Merges findings into lines, and folds their hosts and ranks. */
#include "common/hostlist.h"
#include "health/health_private.h"

void
health_note_error(struct health_run *run, int r)
{
	if (r < 0 && run->error == 0)
		run->error = r;
}

static void
line_fini(struct health_line *line)
{
	free(line->summary);
	free(line->pool);
	free(line->fix);
	strbuf_fini(&line->hosts);
	rank_set_fini(&line->ranks);
}

/* Returns the line for these texts, or NULL and the number of lines that the id has. */
static struct health_line *
find_line(struct health_run *run, const char *id, const struct health_finding *finding,
	  size_t *ret_count)
{
	const char *pool = finding->pool != NULL ? health_pool_name(finding->pool) : "";

	*ret_count = 0;
	vec_foreach (&run->lines, line) {
		if (!str_eq(line->id, id))
			continue;
		if (str_eq(line->summary, finding->summary) && str_eq(line->pool, pool) &&
		    str_eq(line->fix, finding->fix))
			return line;
		(*ret_count)++;
	}
	return NULL;
}

static struct health_line *
new_line(struct health_run *run, struct health_line line, const struct health_finding *finding)
{
	line.summary = strdup(finding->summary);
	line.pool    = strdup(finding->pool != NULL ? health_pool_name(finding->pool) : "");
	line.fix     = strdup(finding->fix);
	if (line.summary == NULL || line.pool == NULL || line.fix == NULL ||
	    vec_push(&run->lines, line) < 0) {
		line_fini(&line);
		health_note_error(run, -ENOMEM);
		return NULL;
	}
	return &run->lines.v[run->lines.n - 1];
}

static void
add(struct health_run *run, struct health_line kind, struct health_finding finding)
{
	size_t              count;
	struct health_line *line = find_line(run, kind.id, &finding, &count);

	/* Lines about pools are not limited: merging them would lose the pools' names. */
	if (line == NULL && count >= HEALTH_LINES_PER_CHECK && finding.pool == NULL) {
		finding.summary = "further problems of this kind";
		finding.fix     = "fix those above, then run dmg system health again";
		line            = find_line(run, kind.id, &finding, &count);
	}
	if (line == NULL)
		line = new_line(run, kind, &finding);
	if (line == NULL)
		return;
	if (finding.host != NULL)
		strbuf_addf(&line->hosts, "%s%s", line->hosts.len > 0 ? "," : "",
			    finding.host->address);
	if (finding.rank != NULL)
		health_note_error(run, rank_set_add(&line->ranks, *finding.rank));
	if (finding.ranks != NULL)
		health_note_error(run, rank_set_merge(&line->ranks, finding.ranks));
}

void
health_add(struct health_run *run, enum health_check check, struct health_finding finding)
{
	add(run,
	    (struct health_line){.id       = health_check_id(check),
				 .severity = health_check_severity(check),
				 .order    = check},
	    finding);
}

void
health_add_reason(struct health_run *run, const char *id, struct health_finding finding)
{
	add(run,
	    (struct health_line){.id = id, .severity = HEALTH_ERROR, .order = _HEALTH_CHECK_MAX},
	    finding);
}

void
health_add_condition(struct health_run *run, const char *id, struct health_finding finding)
{
	add(run,
	    (struct health_line){.id = id, .severity = HEALTH_WARN, .order = _HEALTH_CHECK_MAX},
	    finding);
}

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
}

/* A host list with ranges is quoted for the shell. NULL without memory. */
static char *
expand_fix(const char *fix, const struct health_problem *problem)
{
	struct strbuf out   = STRBUF_INIT;
	const char   *quote = strchr(problem->hosts, '[') != NULL ? "'" : "";

	while (*fix != '\0') {
		if (str_starts(fix, "{hosts}")) {
			strbuf_addf(&out, "%s%s%s", quote, problem->hosts, quote);
			fix += strlen("{hosts}");
		} else if (str_starts(fix, "{ranks}")) {
			strbuf_add(&out, problem->ranks);
			fix += strlen("{ranks}");
		} else {
			strbuf_add_char(&out, *fix++);
		}
	}
	return strbuf_take(&out);
}

static int
add_problem(struct health_report *report, struct health_line *line)
{
	struct health_problem problem = {.id       = line->id,
					 .severity = line->severity,
					 .summary  = TAKE_PTR(line->summary),
					 .hosts    = fold_hosts(&line->hosts),
					 .ranks    = rank_set_text(&line->ranks),
					 .pool     = TAKE_PTR(line->pool)};

	if (problem.hosts != NULL && problem.ranks != NULL)
		problem.fix = expand_fix(line->fix, &problem);
	if (problem.fix == NULL || vec_push(&report->problems, problem) < 0) {
		problem_fini(&problem);
		return -ENOMEM;
	}
	report->status = MAX(report->status, line->severity);
	if (line->order < _HEALTH_CHECK_MAX)
		report->counts[line->order]++;
	return 0;
}

int
health_run_finish(struct health_run *run, struct health_report *ret)
{
	struct health_report report = {0};

	for (unsigned order = 0; order <= _HEALTH_CHECK_MAX; order++)
		vec_foreach (&run->lines, line)
			if (line->order == order && run->error == 0)
				run->error = add_problem(&report, line);
	vec_foreach (&run->lines, line)
		line_fini(line);
	vec_fini(&run->lines);
	vec_fini(&run->replicas);
	if (run->error < 0) {
		health_report_fini(&report);
		return run->error;
	}
	*ret = report;
	return 0;
}

void
health_report_fini(struct health_report *report)
{
	vec_foreach (&report->problems, problem)
		problem_fini(problem);
	vec_fini(&report->problems);
	*report = (struct health_report){0};
}
