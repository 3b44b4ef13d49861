/*
 * The problems of a health report as text: a heading, the summary and the fix of each. Unless it is
 * verbose, warnings are named under their cause, and the same problem of many pools is printed once.
 */
#include <daos_control/advice.h>
#include <string.h>

#include "common/diagnostic.h"
#include "control/health/health_notes.h"
#include "health.h"
#include "health_fixes.h"

#define SIMILAR_IN_FULL 2 /* so many further pools of a health report may be printed in full */
#define POOLS_NAMED     5

struct printer {
	const struct daosctl_health_report *report;
	const struct diag_layout           *layout;
	bool                                is_verdict; /* reasons have no severity */
	bool                                verbose;
	bool                               *printed; /* indexed like the problems */
	struct dmg_fixes                   *fixes;
};

const char *
dmg_mute_end(uint64_t ms, char buf[TIMESTAMP_SIZE])
{
	buf[0] = '\0';
	if (ms != 0)
		timestamp_utc(ms / 1000 * 1000000000, buf);
	return buf;
}

void
dmg_add_subject(struct strbuf *out, const char *id, const char *pool, const char *ranks,
		const char *hosts)
{
	const char *const subjects[][2] = {{"pool", pool}, {"ranks", ranks}, {"hosts", hosts}};
	bool              any           = false;

	strbuf_add(out, id);
	for (size_t i = 0; i < ARRAY_SIZE(subjects); i++) {
		if (str_empty(subjects[i][1]))
			continue;
		strbuf_addf(out, "%s%s %s", any ? ", " : " (", subjects[i][0], subjects[i][1]);
		any = true;
	}
	strbuf_add(out, any ? ")" : "");
}

void
dmg_add_problem_count(struct strbuf *out, const struct daosctl_health_report *report)
{
	size_t n = 0, n_muted = 0;
	bool   has_effects = false; /* that are listed beside their causes */

	for (size_t i = 0; i < report->n_problems; i++) {
		has_effects |= daosctl_health_cause(report, i) != DAOSCTL_HEALTH_NONE &&
			       report->problems[i].severity == DAOSCTL_HEALTH_ERROR &&
			       daosctl_health_muted_until(report, i) == 0;
		if (daosctl_health_cause(report, i) != DAOSCTL_HEALTH_NONE ||
		    daosctl_health_similar_to(report, i) != DAOSCTL_HEALTH_NONE)
			continue;
		if (daosctl_health_muted_until(report, i) != 0)
			n_muted++;
		else
			n++;
	}
	if (n > 0)
		strbuf_addf(out, "%zu %s%s", n, has_effects ? "cause" : "problem",
			    n == 1 ? "" : "s");
	if (n_muted > 0)
		strbuf_addf(out, "%s%zu muted", n > 0 ? ", " : "", n_muted);
}

bool
dmg_is_ramdisk_warning(const struct daosctl_health_problem *p)
{
	return str_eq(p->id, "STOP_CONTAINER_REDUNDANCY") && str_empty(p->pool);
}

void
dmg_paint_problem(struct strbuf *out, size_t from, const struct daosctl_health_problem *p)
{
	const char            *severity = daosctl_health_status_name(p->severity);
	_cleanup_(freep) char *heading  = str_format("[%s] %s", severity, p->id);
	size_t                 len      = out->len;

	terminal_paint_phrase(out, from, heading ?: p->id, terminal_tone(severity));
	if (out->len == len) /* a reason has no severity before it */
		terminal_paint_phrase(out, from, p->id, terminal_tone(severity));
}

/* Frees the text. */
static void
add_line(const struct printer *x, void (*add)(const struct diag_layout *, const char *),
	 struct strbuf        *text)
{
	add(x->layout, strbuf_str(text));
	if (strbuf_error(text) != 0)
		x->layout->out->error = -ENOMEM;
	strbuf_fini(text);
}

/* `[WARN] ID (pool tank, ranks 1-2)` */
static void
add_heading(const struct printer *x, size_t i)
{
	const struct daosctl_health_problem *p     = &x->report->problems[i];
	uint64_t                             muted = daosctl_health_muted_until(x->report, i);
	struct strbuf                        text  = STRBUF_INIT;
	size_t                               from  = x->layout->out->len;
	char                                 until[TIMESTAMP_SIZE];

	if (muted != 0)
		strbuf_addf(&text, "[MUTED until %s] ", dmg_mute_end(muted, until));
	else if (!x->is_verdict)
		strbuf_addf(&text, "[%s] ", daosctl_health_status_name(p->severity));
	dmg_add_subject(&text, dmg_is_ramdisk_warning(p) ? "Ramdisk warning" : p->id, p->pool,
			p->ranks, p->hosts);
	add_line(x, diag_verdict, &text);
	if (muted == 0)
		dmg_paint_problem(x->layout->out, from, p);
}

/* ---- the same problem of several pools ---- */

static bool
is_alike(const struct printer *x, size_t i, size_t first)
{
	size_t group = daosctl_health_similar_to(x->report, first);

	return !x->printed[i] && daosctl_health_similar_to(x->report, i) ==
				     (group != DAOSCTL_HEALTH_NONE ? group : first);
}

static bool
has_same_texts(const struct daosctl_health_problem *a, const struct daosctl_health_problem *b)
{
	return str_eq(a->ranks, b->ranks) && str_eq(a->summary, b->summary) &&
	       str_eq(a->fix, b->fix);
}

/* Names the pools that have the problem of `first` too, and marks them as printed. Returns how many of them have another fix. */
static size_t
add_likewise(const struct printer *x, size_t first)
{
	const struct daosctl_health_problem *problems = x->report->problems;
	struct strbuf                        text     = STRBUF_INIT;
	size_t                               n = 0, named = 0, n_other_fixes = 0;
	bool                                 equal = true;

	for (size_t i = first + 1; i < x->report->n_problems; i++) {
		if (!is_alike(x, i, first))
			continue;
		n++;
		equal = equal && has_same_texts(&problems[first], &problems[i]);
	}
	if (n == 0 || (!x->is_verdict && !equal && n <= SIMILAR_IN_FULL))
		return 0;
	strbuf_addf(&text, "Likewise %zu more pool%s: ", n, n == 1 ? "" : "s");
	for (size_t i = first + 1; i < x->report->n_problems; i++) {
		if (!is_alike(x, i, first))
			continue;
		x->printed[i] = true;
		n_other_fixes += !str_eq(problems[i].fix ?: "", problems[first].fix ?: "");
		if (named++ < POOLS_NAMED)
			strbuf_addf(&text, "%s%s", named > 1 ? ", " : "", problems[i].pool);
	}
	if (n > POOLS_NAMED)
		strbuf_add(&text, x->is_verdict ? ", ... (--json lists all)"
						: ", ... (--verbose lists all)");
	add_line(x, diag_reason, &text);
	return n_other_fixes;
}

/* Keeps the fix of the first pool from passing for that of all. */
static void
add_other_fixes(const struct printer *x, size_t first, size_t n)
{
	struct strbuf text = STRBUF_INIT;

	if (n == 0)
		return;
	strbuf_addf(&text, "This fix is for pool %s; %zu more pool%s own (%s lists all)",
		    x->report->problems[first].pool, n, n == 1 ? " needs its" : "s need their",
		    x->is_verdict ? "--json" : "--verbose");
	add_line(x, diag_reason, &text);
}

/* ---- causes and effects ---- */

static bool
is_effect(const struct printer *x, size_t i, size_t cause, enum daosctl_health_status severity)
{
	return daosctl_health_cause(x->report, i) == cause &&
	       x->report->problems[i].severity == severity;
}

/* Names the effects with the id of the first, which stand together. Returns the index after them. */
static size_t
add_effect_id(const struct printer *x, size_t cause, size_t first, struct strbuf *text)
{
	const struct daosctl_health_problem *problems = x->report->problems, *p = &problems[first];
	const char                          *pool = "";
	size_t                               i, n = 0, n_pools = 0;

	for (i = first; i < x->report->n_problems && str_eq(problems[i].id, p->id); i++) {
		if (!is_effect(x, i, cause, DAOSCTL_HEALTH_WARN))
			continue;
		n++;
		n_pools += !str_eq(problems[i].pool, pool);
		pool = problems[i].pool;
	}
	if (n_pools > 1)
		strbuf_addf(text, "%s (%zu pools)", p->id, n_pools);
	else
		dmg_add_subject(text, p->id, p->pool, n == 1 && n_pools == 0 ? p->ranks : "", "");
	return i;
}

static void
add_caused_warnings(const struct printer *x, size_t cause)
{
	struct strbuf text = STRBUF_INIT;

	for (size_t i = 0; i < x->report->n_problems;) {
		if (!is_effect(x, i, cause, DAOSCTL_HEALTH_WARN)) {
			i++;
			continue;
		}
		strbuf_add(&text, text.len > 0 ? ", " : "As a result: ");
		i = add_effect_id(x, cause, i, &text);
	}
	add_line(x, diag_reason, &text);
}

/* ---- the order ---- */

static void
add_problem(const struct printer *x, size_t i)
{
	size_t n_other_fixes = 0;

	if (x->printed[i])
		return;
	x->printed[i] = true;
	add_heading(x, i);
	diag_reason(x->layout, x->report->problems[i].summary);
	if (!x->verbose) {
		n_other_fixes = add_likewise(x, i);
		add_caused_warnings(x, i);
	}
	dmg_fixes_add(x->fixes, x->layout, i);
	add_other_fixes(x, i, n_other_fixes);
}

/* Problems are sorted by severity, so a cause takes the place of its worst effect. */
static void
add_folded(const struct printer *x, bool muted)
{
	for (size_t i = 0; i < x->report->n_problems; i++) {
		size_t cause = daosctl_health_cause(x->report, i);

		if (cause == DAOSCTL_HEALTH_NONE)
			cause = i;
		if (x->printed[cause] ||
		    (daosctl_health_muted_until(x->report, cause) != 0) != muted)
			continue;
		add_problem(x, cause);
		for (size_t k = 0; k < x->report->n_problems; k++)
			if (is_effect(x, k, cause, DAOSCTL_HEALTH_ERROR))
				add_problem(x, k);
	}
}

/* An administrator can accept that a pool is unavailable, so any other reason decides. */
static void
add_deciding_reasons(const struct printer *x)
{
	for (size_t i = 0; i < x->report->n_problems; i++) {
		const char *id = x->report->problems[i].id;

		if (!str_eq(id, "STOP_POOL_SERVICE") && !str_eq(id, "STOP_POOL_REDUNDANCY"))
			add_problem(x, i);
	}
}

void
dmg_add_problems(const struct diag_layout *layout, const struct daosctl_health_report *report,
		 bool is_verdict, bool verbose)
{
	_cleanup_(freep) bool *printed = calloc(report->n_problems + 1, sizeof(*printed));
	_cleanup_(dmg_fixes_fini) struct dmg_fixes fixes = {report, verbose};
	const struct printer x = {report, layout, is_verdict, verbose, printed, &fixes};

	if (printed == NULL) {
		layout->out->error = -ENOMEM;
		return;
	}
	if (is_verdict)
		add_deciding_reasons(&x);
	if (verbose) {
		for (size_t i = 0; i < report->n_problems; i++)
			add_problem(&x, i);
	} else {
		add_folded(&x, false);
		add_folded(&x, true);
	}
}

void
dmg_add_notes(const struct diag_layout *layout, const struct daosctl_health_report *report,
	      bool verbose)
{
	const struct printer     x = {.layout = layout};
	const Admin__HealthNote *note;

	for (size_t i = 0; (note = ctl_health_note_at(report, i)) != NULL; i++) {
		size_t named = verbose ? note->n_pools : MIN(note->n_pools, (size_t)POOLS_NAMED);
		struct strbuf text = STRBUF_INIT;

		strbuf_addf(&text, "[NOTE] %s (pool%s", note->id, note->n_pools > 1 ? "s" : "");
		for (size_t k = 0; k < named; k++)
			strbuf_addf(&text, "%s %s", k > 0 ? "," : "", note->pools[k]);
		if (named < note->n_pools)
			strbuf_addf(&text, " and %zu more", note->n_pools - named);
		strbuf_add_char(&text, ')');
		add_line(&x, diag_verdict, &text);
		diag_reason(layout, note->summary);
		diag_advice(layout, note->advice);
	}
}
