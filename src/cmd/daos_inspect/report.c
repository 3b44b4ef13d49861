/* Counts the states of a survey, and prints them with advice. The text lists only the problems. */
#include "report.h"

#include <assert.h>

#include "cli/json.h"
#include "cli/progress.h"
#include "cli/table.h"

#define PROBLEMS_MAX 6

static const char *const state_names[_INSP_STATE_MAX] = {
    [INSP_UNCHECKED] = "unchecked",           [INSP_OK] = "ok",         [INSP_OPEN] = "open",
    [INSP_LESS_REDUNDANT] = "less-redundant", [INSP_CLOSED] = "closed", [INSP_GONE] = "gone",
};

static const char *const verdict_names[_INSP_VERDICT_MAX] = {
    [INSP_VERDICT_OK]             = "ok",
    [INSP_VERDICT_INCOMPLETE]     = "incomplete",
    [INSP_VERDICT_CLOSED]         = "closed",
    [INSP_VERDICT_LESS_REDUNDANT] = "less-redundant",
};

struct counts {
	size_t in_state[_INSP_STATE_MAX];
	size_t present; /* all but those that are gone */
	size_t denied;
	size_t unread_pools;
};

struct report {
	const struct insp_survey *survey;
	struct counts             all;
	enum insp_verdict         verdict;                /* that of the first problem */
	struct strbuf             problems[PROBLEMS_MAX]; /* the worst first */
	size_t                    n_problems;
};

static const char *
plural(size_t n)
{
	return n == 1 ? "" : "s";
}

static const char *
yardstick(const struct report *r)
{
	return r->survey->has_given_rd_fac ? "--rd-fac asks" : "the pool";
}

static void
count(const struct insp_pool *pool, struct counts *counts)
{
	counts->unread_pools += !pool->is_listed;
	vec_foreach (&pool->containers, c) {
		counts->in_state[c->state]++;
		counts->present += c->state != INSP_GONE;
		counts->denied += c->is_denied;
	}
}

/* ---- the verdict ---- */

static struct strbuf *
add_problem(struct report *r, enum insp_verdict verdict)
{
	assert(r->n_problems < PROBLEMS_MAX);
	if (r->n_problems == 0)
		r->verdict = verdict;
	return &r->problems[r->n_problems++];
}

static void
find_gaps(struct report *r)
{
	const struct insp_survey *s      = r->survey;
	size_t                    failed = r->all.in_state[INSP_UNCHECKED] - r->all.denied;
	size_t                    open   = r->all.in_state[INSP_OPEN];

	if (s->signum != 0) {
		strbuf_add(add_problem(r, INSP_VERDICT_INCOMPLETE),
			   "the check was interrupted, so containers may be closed unnoticed");
		return;
	}
	if (failed > 0 || r->all.unread_pools > 0)
		strbuf_addf(add_problem(r, INSP_VERDICT_INCOMPLETE),
			    "%zu pool%s and %zu container%s could not be read, so containers may "
			    "be closed unnoticed; " MARK_FIX
			    "remove the cause, and repeat the check. If a pool does not answer, an "
			    "administrator finds the reason with: " CMD("dmg system health"),
			    r->all.unread_pools, plural(r->all.unread_pools), failed,
			    plural(failed));
	if (r->all.denied > 0)
		strbuf_addf(add_problem(r, INSP_VERDICT_INCOMPLETE),
			    "this user may not open %zu container%s, which may be closed; " MARK_FIX
			    "have each owner run the check, because root has no special rights",
			    r->all.denied, plural(r->all.denied));
	if (s->unlisted_pools == INSP_UNKNOWN)
		strbuf_addf(add_problem(r, INSP_VERDICT_INCOMPLETE),
			    "the system may have further pools, because they cannot be counted: "
			    "%s; " MARK_FIX "name the pools: " CMD("daos_inspect containers POOL"),
			    s->error ?: "");
	else if (s->unlisted_pools > 0)
		strbuf_addf(
		    add_problem(r, INSP_VERDICT_INCOMPLETE),
		    "the system has %zu further pool%s, which this user may not open or "
		    "which gave no answer; " MARK_FIX
		    "name each pool that concerns you: " CMD("daos_inspect containers POOL"),
		    (size_t)s->unlisted_pools, plural((size_t)s->unlisted_pools));
	if (open > 0)
		strbuf_addf(add_problem(r, INSP_VERDICT_INCOMPLETE),
			    "the redundancy of %zu open container%s was not compared; " MARK_FIX
			    "ask an administrator for the pool's rd_fac, and give it with --rd-fac",
			    open, plural(open));
}

static void
judge(struct report *r)
{
	size_t closed = r->all.in_state[INSP_CLOSED], weak = r->all.in_state[INSP_LESS_REDUNDANT];

	if (closed > 0)
		strbuf_addf(add_problem(r, INSP_VERDICT_CLOSED),
			    "%zu container%s closed; " MARK_FIX
			    "have an administrator follow \"Reopen closed containers\" in "
			    "docs/repair.md. An ordinary reintegration erases the data, and "
			    "setting status:healthy alone returns wrong bytes",
			    closed, closed == 1 ? " is" : "s are");
	find_gaps(r);
	if (weak > 0)
		strbuf_addf(
		    add_problem(r, INSP_VERDICT_LESS_REDUNDANT),
		    "%zu container%s less redundancy than %s; " MARK_FIX
		    "drain ranks instead of excluding them, because even an exclusion that "
		    "the pool tolerates can close such a container. Its redundancy cannot be "
		    "changed, but its owner can copy the data to a new container",
		    weak, weak == 1 ? " has" : "s have", yardstick(r));
}

/* ---- text ---- */

static const char *
pool_name(const struct insp_pool *pool)
{
	return pool->label ?: pool->uuid.s;
}

static void
add_pool_row(struct cli_table *t, const struct insp_pool *pool)
{
	struct counts n = {0};

	count(pool, &n);
	const size_t numbers[] = {n.present, n.in_state[INSP_CLOSED],
				  n.in_state[INSP_LESS_REDUNDANT],
				  n.in_state[INSP_UNCHECKED] + n.in_state[INSP_OPEN]};

	cli_table_row(t);
	cli_table_cell(t, 0, "%s", pool_name(pool));
	cli_table_cell(t, 1, "%c", pool->rd_fac == INSP_UNKNOWN ? '-' : '0' + pool->rd_fac);
	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		if (pool->is_listed)
			cli_table_cell(t, 2 + i, "%zu", numbers[i]);
		else
			cli_table_cell(t, 2 + i, "-");
}

static void
add_row(struct cli_table *t, const struct insp_pool *pool, const char *container,
	enum insp_state state, const char *details)
{
	cli_table_row(t);
	cli_table_cell(t, 0, "%s", pool_name(pool));
	cli_table_cell(t, 1, "%s", container);
	cli_table_cell(t, 2, "%s", state_names[state]);
	cli_table_cell(t, 3, "%s", details);
}

static void
add_problem_rows(struct cli_table *t, const struct insp_pool *pool)
{
	if (pool->error != NULL)
		add_row(t, pool, "*", INSP_UNCHECKED, pool->error);
	vec_foreach (&pool->containers, c) {
		char details[64] = "-";

		if (c->rd_fac != INSP_UNKNOWN && c->rd_lvl != NULL)
			(void)marks_snprintf(details, sizeof(details), "rd_fac %d, rd_lvl %s",
					     c->rd_fac, c->rd_lvl);
		if (c->error != NULL || c->state == INSP_CLOSED || c->state == INSP_LESS_REDUNDANT)
			add_row(t, pool, c->label ?: c->uuid.s, c->state,
				c->is_denied ? "permission denied" : c->error ?: details);
	}
}

static int
add_table(const struct report *r, const char *const *titles, size_t n_titles,
	  void (*add_rows)(struct cli_table *, const struct insp_pool *), struct strbuf *out)
{
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, n_titles);

	if (t == NULL)
		return -ENOMEM;
	vec_foreach (&r->survey->pools, pool)
		add_rows(t, pool);
	if (cli_table_rows(t) == 0)
		return 0;
	if (out->len > 0)
		strbuf_add_char(out, '\n');
	return cli_table_print(t, 0, out);
}

static void
print_text(const struct cli_call *call, const struct report *r)
{
	static const char *const             pools[]    = {"Pool",   "rd_fac",         "Containers",
							   "Closed", "Less redundant", "Unchecked"};
	static const char *const             problems[] = {"Pool", "Container", "State", "Details"};
	_cleanup_(strbuf_fini) struct strbuf out        = STRBUF_INIT;
	size_t                               n          = r->survey->pools.n;
	int err = add_table(r, pools, ARRAY_SIZE(pools), add_pool_row, &out)
		      ?: add_table(r, problems, ARRAY_SIZE(problems), add_problem_rows, &out);

	if (r->verdict == INSP_VERDICT_OK)
		strbuf_addf(&out,
			    "%sOK: %zu container%s in %zu pool%s; none is closed or less redundant "
			    "than %s\n",
			    n > 0 ? "\n" : "", r->all.present, plural(r->all.present), n, plural(n),
			    yardstick(r));
	if (err < 0 || strbuf_error(&out) != 0)
		cli_print_error("out of memory: the output is incomplete");
	if (out.len > 0)
		cli_print(call, strbuf_str(&out));
}

/* ---- JSON ---- */

static void
set_number(struct cli_json *j, const char *key, int64_t value)
{
	if (value == INSP_UNKNOWN)
		cli_json_set_null(j, key);
	else
		cli_json_set_i64(j, key, value);
}

static void
write_container(struct cli_json *j, const struct insp_container *c)
{
	cli_json_object(j);
	cli_json_set_string(j, "uuid", c->uuid.s);
	cli_json_set_string(j, "label", c->label);
	cli_json_set_string(j, "state", state_names[c->state]);
	set_number(j, "rd_fac", c->rd_fac);
	cli_json_set_string(j, "rd_lvl", c->rd_lvl);
	cli_json_set_string(j, "error", c->error);
	cli_json_object_end(j);
}

static void
write_pool(struct cli_json *j, const struct insp_pool *pool)
{
	cli_json_object(j);
	cli_json_set_string(j, "uuid", str_empty(pool->uuid.s) ? NULL : pool->uuid.s);
	cli_json_set_string(j, "label", pool->label);
	set_number(j, "rd_fac", pool->rd_fac);
	cli_json_set_string(j, "error", pool->error);
	cli_json_key(j, "containers");
	if (pool->is_listed) {
		cli_json_array(j);
		vec_foreach (&pool->containers, c)
			write_container(j, c);
		cli_json_array_end(j);
	} else {
		cli_json_null(j);
	}
	cli_json_object_end(j);
}

static void
write_report(struct cli_json *j, const void *data)
{
	const struct report *r = data;

	cli_json_object(j);
	cli_json_set_string(j, "status", verdict_names[r->verdict]);
	set_number(j, "unlisted_pools", r->survey->unlisted_pools);
	cli_json_key(j, "pools");
	cli_json_array(j);
	vec_foreach (&r->survey->pools, pool)
		write_pool(j, pool);
	cli_json_array_end(j);
	cli_json_object_end(j);
}

enum insp_verdict
insp_report(struct cli_call *call, const struct insp_survey *survey, struct cli_error *e)
{
	struct report r = {.survey = survey};

	vec_foreach (&survey->pools, pool)
		count(pool, &r.all);
	judge(&r);
	cli_progress_erase();
	if (!call->json)
		print_text(call, &r);
	for (size_t i = r.n_problems; i-- > 0;) {
		if (i > 0)
			cli_print_problem(strbuf_str(&r.problems[i]));
		else
			(void)cli_error_set(e, -EIO, "%s", strbuf_str(&r.problems[i]));
		strbuf_fini(&r.problems[i]);
	}
	cli_print_envelope(call, write_report, &r, e);
	return r.verdict;
}
