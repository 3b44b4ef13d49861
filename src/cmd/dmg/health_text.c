/*
 * The problems of a health report as text. Unless it is verbose, a cause is followed by what it has
 * caused, and the same problem of many pools takes two lines.
 */
#include "common/escape.h"
#include "health.h"

#define SIMILAR_IN_FULL 2 /* so many further pools get lines of their own */
#define POOLS_NAMED     5

struct printer {
	const struct daosctl_health_report *report;
	struct strbuf                      *out;
	bool                                is_verdict; /* reasons have no severity */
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

	escape_addf(out, "%s", id);
	for (size_t i = 0; i < ARRAY_SIZE(subjects); i++) {
		if (str_empty(subjects[i][1]))
			continue;
		escape_addf(out, "%s%s %s", any ? ", " : " (", subjects[i][0], subjects[i][1]);
		any = true;
	}
	strbuf_add(out, any ? ")" : "");
}

/* `[WARN] ID (pool tank, ranks 1-2): summary. Fix: command` */
static void
add_problem(const struct printer *x, size_t i)
{
	const struct daosctl_health_problem *p     = &x->report->problems[i];
	uint64_t                             muted = daosctl_health_muted_until(x->report, i);
	char                                 until[TIMESTAMP_SIZE];

	if (muted != 0)
		strbuf_addf(x->out, "[MUTED until %s] ", dmg_mute_end(muted, until));
	else if (!x->is_verdict)
		strbuf_addf(x->out, "[%s] ", daosctl_health_status_name(p->severity));
	dmg_add_subject(x->out, p->id, p->pool, p->ranks, p->hosts);
	escape_addf(x->out, ": %s. Fix: %s\n", p->summary, p->fix);
}

static bool
is_similar(const struct printer *x, size_t i, size_t first)
{
	return daosctl_health_similar_to(x->report, i) == first;
}

static void
add_with_similar(const struct printer *x, size_t first)
{
	size_t n = 0, named = 0;

	add_problem(x, first);
	for (size_t i = first + 1; i < x->report->n_problems; i++)
		n += is_similar(x, i, first);
	if (n > SIMILAR_IN_FULL)
		strbuf_addf(x->out, "  Likewise %zu more pools: ", n);
	for (size_t i = first + 1; i < x->report->n_problems && named < POOLS_NAMED; i++) {
		if (!is_similar(x, i, first))
			continue;
		if (n <= SIMILAR_IN_FULL)
			add_problem(x, i);
		else
			escape_addf(x->out, "%s%s", named++ > 0 ? ", " : "",
				    x->report->problems[i].pool);
	}
	if (n > SIMILAR_IN_FULL)
		strbuf_add(x->out, n > named ? ", ... (--verbose lists all)\n" : "\n");
}

static bool
is_effect(const struct printer *x, size_t i, size_t cause, enum daosctl_health_status severity)
{
	return daosctl_health_cause(x->report, i) == cause &&
	       x->report->problems[i].severity == severity;
}

/* Names the effects with the id of the first, which stand together. Returns the index after them. */
static size_t
add_effect_id(const struct printer *x, size_t cause, size_t first)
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
		strbuf_addf(x->out, "%s (%zu pools)", p->id, n_pools);
	else
		dmg_add_subject(x->out, p->id, p->pool, n == 1 && n_pools == 0 ? p->ranks : "", "");
	return i;
}

/* Errors keep their own lines. */
static void
add_with_effects(const struct printer *x, size_t cause)
{
	bool any = false;

	add_with_similar(x, cause);
	for (size_t i = 0; i < x->report->n_problems;) {
		if (!is_effect(x, i, cause, DAOSCTL_HEALTH_WARN)) {
			i++;
			continue;
		}
		strbuf_add(x->out, any ? ", " : "  As a result: ");
		i   = add_effect_id(x, cause, i);
		any = true;
	}
	strbuf_add(x->out, any ? "\n" : "");
	for (size_t i = 0; i < x->report->n_problems; i++)
		if (is_effect(x, i, cause, DAOSCTL_HEALTH_ERROR) &&
		    is_similar(x, i, DAOSCTL_HEALTH_NONE))
			add_with_similar(x, i);
}

/* Problems are sorted by severity, so a cause takes the place of its worst effect. */
static void
add_folded(const struct printer *x, bool muted, bool *printed)
{
	for (size_t i = 0; i < x->report->n_problems; i++) {
		size_t cause = daosctl_health_cause(x->report, i);

		if (cause == DAOSCTL_HEALTH_NONE)
			cause = i;
		if (printed[cause] || !is_similar(x, cause, DAOSCTL_HEALTH_NONE) ||
		    (daosctl_health_muted_until(x->report, cause) != 0) != muted)
			continue;
		printed[cause] = true;
		add_with_effects(x, cause);
	}
}

void
dmg_add_problems(struct strbuf *out, const struct daosctl_health_report *report, bool is_verdict,
		 bool verbose)
{
	const struct printer   x       = {report, out, is_verdict};
	_cleanup_(freep) bool *printed = calloc(report->n_problems + 1, sizeof(*printed));

	if (printed == NULL) {
		out->error = -ENOMEM;
	} else if (verbose) {
		for (size_t i = 0; i < report->n_problems; i++)
			add_problem(&x, i);
	} else {
		add_folded(&x, false, printed);
		add_folded(&x, true, printed);
	}
}
