/*
 * The status on one screen. Each section has a limit of lines, and long lines are cut. Only the
 * gravest problem is always shown in full.
 */
#include <inttypes.h>
#include <string.h>

#include "common/escape.h"
#include "common/host_names.h"
#include "common/vec.h"
#include "health.h"
#include "maintenance.h"
#include "status.h"

#define LABEL_WIDTH       13
#define SCREEN_LINES      24
#define FINDINGS          3
#define FINDING_LINES     2 /* of each but the gravest */
#define STATES_PER_LINE   4
#define STATE_LINES       3
#define REBUILD_LINES     2
#define MAINTENANCE_LINES 3
#define CUT               "..."

struct screen {
	struct strbuf *out;
	size_t         width; /* beside the labels */
	const char    *label; /* until it is printed */
	struct strbuf  line;

	const struct daosctl_health_report *health;
};

/* A part of a command could be pasted and do something else, so a line ends before any. */
static void
end_line(struct screen *s)
{
	_cleanup_(strbuf_fini) struct strbuf named = STRBUF_INIT, shown = STRBUF_INIT;
	const char                          *end;
	size_t                               len;
	bool                                 is_cut;

	host_names_add_text(&named, strbuf_str(&s->line));
	for (end = strbuf_str(&named); *end != '\0' && !marks_at_command(end);)
		end = marks_skip(end);
	escape_add_part(&shown, strbuf_str(&named), (size_t)(end - strbuf_str(&named)));
	is_cut = *end != '\0' || shown.len > s->width;
	len    = is_cut ? MIN(shown.len, s->width - strlen(CUT)) : shown.len;
	while (len > 0 && !escape_is_safe(shown.s, len)) /* within a character */
		len--;
	strbuf_addf(s->out, "%-*s%.*s%s\n", LABEL_WIDTH, s->label, (int)len, strbuf_str(&shown),
		    is_cut ? CUT : "");
	s->out->error = s->out->error ?: s->line.error ?: named.error ?: shown.error;
	s->label      = "";
	strbuf_reset(&s->line);
}

static void
end_line_of_states(struct screen *s)
{
	size_t from = s->out->len + LABEL_WIDTH;

	end_line(s);
	terminal_paint_states(s->out, from);
}

/* Before entry i of n: whether it gets a line. If not, the section's last line counts the rest. */
static bool
has_room(struct screen *s, size_t i, size_t n, size_t lines)
{
	if (n <= lines || i + 1 < lines)
		return i < n;
	strbuf_addf(&s->line, "and %zu more", n - i);
	end_line(s);
	return false;
}

static void
add_count(struct screen *s, const struct ctl_versions *versions, const struct ctl_version_count *v,
	  const char *unit)
{
	if (versions->list.n > 1)
		strbuf_addf(&s->line, " (%zu %s%s)", v->count, unit, v->count == 1 ? "" : "s");
}

/* Beside the release of upstream's engines, the version of the servers' protocols would mislead. */
static void
add_server_versions(struct screen *s, const struct ctl_overview *o)
{
	vec_foreach (&o->servers.list, v) {
		strbuf_addf(&s->line, "%s%s", v == o->servers.list.v ? "" : ", ", v->release);
		if (str_empty(v->release) || o->engines.list.n == 0)
			strbuf_addf(&s->line, "%sDAOS %s", str_empty(v->release) ? "" : " for ",
				    v->daos);
		add_count(s, &o->servers, v, "host");
	}
	strbuf_add(&s->line, o->servers.list.n == 0 ? "unknown" : "");
}

static void
add_engine_versions(struct screen *s, const struct ctl_overview *o)
{
	vec_foreach (&o->engines.list, v) {
		strbuf_addf(&s->line, "%s%s%s", v == o->engines.list.v ? "; engine " : ", ",
			    str_empty(v->daos) ? "unknown" : v->daos,
			    v->is_unqualified ? " uncorrected" : "");
		add_count(s, &o->engines, v, "rank");
	}
}

static void
add_system(struct screen *s, const struct ctl_overview *o)
{
	s->label = "System:";
	strbuf_add(&s->line, o->name);
	end_line(s);
	s->label = "Version:";
	add_server_versions(s, o);
	add_engine_versions(s, o);
	end_line(s);
}

static size_t
count_lines(const struct strbuf *text)
{
	size_t n = 0;

	for (const char *at = strbuf_str(text); *at != '\0'; at++)
		n += *at == '\n';
	return n;
}

/* The problem below which health prints this one, or itself. */
static size_t
root_of(const struct daosctl_health_report *report, size_t i)
{
	size_t cause = daosctl_health_cause(report, i);

	return cause != DAOSCTL_HEALTH_NONE && daosctl_health_muted_until(report, cause) == 0
		   ? cause
		   : i;
}

/* The problem stands for all of its check. */
static void
add_heading(struct screen *s, const struct daosctl_health_problem *p)
{
	size_t n = 0, index = (size_t)(p - s->health->problems);

	if (root_of(s->health, index) != index)
		strbuf_add(&s->line, "As a result: ");
	for (size_t i = 0; i < s->health->n_problems; i++)
		n += str_eq(s->health->problems[i].id, p->id) &&
		     daosctl_health_muted_until(s->health, i) == 0;
	strbuf_addf(&s->line, "[%s] ", daosctl_health_status_name(p->severity));
	dmg_add_subject(&s->line, p->id, p->pool, p->ranks, p->hosts);
	if (n > 1)
		strbuf_addf(&s->line, " and %zu more", n - 1);
}

static void
add_finding(struct screen *s, const struct daosctl_health_problem *p)
{
	size_t from = s->out->len;

	add_heading(s, p);
	end_line(s);
	dmg_paint_problem(s->out, from, p);
	strbuf_add(&s->line, "  ");
	diag_add_plain(&s->line, p->summary);
	end_line(s);
}

/* Wrapped between words, with any command in one piece. */
static void
add_whole_finding(struct screen *s, const struct daosctl_health_problem *p)
{
	_cleanup_(strbuf_fini) struct strbuf named  = STRBUF_INIT;
	struct diag_layout                   layout = {
			      .out = s->out, .width = LABEL_WIDTH + (unsigned)s->width, .indent = LABEL_WIDTH};
	size_t from = s->out->len;

	add_heading(s, p);
	host_names_add_text(&named, strbuf_str(&s->line));
	diag_paragraph(&layout, strbuf_str(&named));
	dmg_paint_problem(s->out, from, p);
	diag_reason(&layout, p->summary);
	s->out->error = s->out->error ?: s->line.error ?: named.error;
	strbuf_reset(&s->line);
}

struct findings {
	VEC(const char *) ids; /* of the checks that are shown or counted */
	size_t max_lines, n_hidden;
	size_t gravest; /* SIZE_MAX until it is known */
};

static bool
is_listed(const struct daosctl_health_report *report, size_t i)
{
	return daosctl_health_muted_until(report, i) == 0 &&
	       (report->problems[i].severity != DAOSCTL_HEALTH_WARN ||
		daosctl_health_cause(report, i) == DAOSCTL_HEALTH_NONE);
}

/* Returns whether the problem got lines. The gravest problem and its cause always do. */
static bool
offer_finding(struct screen *s, struct findings *f, size_t i, bool may_show)
{
	const struct daosctl_health_problem *p = &s->health->problems[i];

	vec_foreach (&f->ids, id)
		if (str_eq(*id, p->id))
			return false;
	s->out->error = s->out->error ?: vec_push(&f->ids, p->id);
	if (i == f->gravest) {
		add_whole_finding(s, p);
	} else if (f->ids.n == 1 || (may_show && f->ids.n <= FINDINGS &&
				     count_lines(s->out) + FINDING_LINES <= f->max_lines)) {
		add_finding(s, p);
	} else {
		f->n_hidden++;
		return false;
	}
	return true;
}

/*
 * In the order of health: by severity, and each cause before its errors. Each check is shown once,
 * and no warning that has a cause. The text has at most `max_lines`, unless the gravest problem needs
 * more. Returns the number of checks that had no room.
 */
static size_t
add_health(struct screen *s, const struct daosctl_health_report *report, size_t max_lines)
{
	struct findings f = {.max_lines = max_lines, .gravest = SIZE_MAX};

	s->label = "Health:";
	strbuf_add(&s->line, daosctl_health_status_name(report->status));
	strbuf_add(&s->line, report->n_problems > 0 ? ", " : "");
	dmg_add_problem_count(&s->line, report);
	end_line_of_states(s);
	for (size_t i = 0; i < report->n_problems; i++) {
		size_t root = root_of(report, i);
		bool   is_shown;

		if (!is_listed(report, i))
			continue;
		f.gravest = MIN(f.gravest, i);
		is_shown  = offer_finding(s, &f, root, true);
		for (size_t k = i; k < report->n_problems && (is_shown || k == i); k++)
			if (k != root && root_of(report, k) == root && is_listed(report, k))
				(void)offer_finding(s, &f, k, is_shown);
	}
	vec_fini(&f.ids);
	return f.n_hidden;
}

static void
add_replicas(struct screen *s, const struct ctl_overview *o)
{
	size_t up = 0;

	vec_foreach (&o->replicas, replica)
		up += replica->is_up;
	s->label = "Replicas:";
	if (o->replicas.n == 0)
		strbuf_add(&s->line, "unknown");
	else
		strbuf_addf(&s->line, "%zu of %zu up, %s%s", up, o->replicas.n,
			    o->leader != NULL ? "leader " : "no leader", o->leader ?: "");
	if (o->leader == NULL && o->has_database)
		strbuf_add(&s->line, "; what follows may be outdated");
	end_line(s);
}

static void
add_ranks(struct screen *s, const struct ctl_overview *o)
{
	size_t n = MIN(o->rank_conditions.list.n, (size_t)STATES_PER_LINE * STATE_LINES);

	s->label = "Ranks:";
	for (size_t i = 0; i < n; i++) {
		if (i > 0 && i % STATES_PER_LINE == 0)
			end_line_of_states(s);
		strbuf_addf(&s->line, "%s%zu %s", s->line.len > 0 ? ", " : "",
			    o->rank_conditions.list.v[i].count, o->rank_conditions.list.v[i].word);
	}
	if (n < o->rank_conditions.list.n)
		strbuf_add(&s->line, ", and others");
	if (n == 0)
		strbuf_add(&s->line, o->has_database ? "none" : "unknown");
	end_line_of_states(s);
}

static void
add_pools(struct screen *s, const struct ctl_overview *o)
{
	s->label = "Pools:";
	if (o->n_pools == 0)
		strbuf_add(&s->line, o->has_database ? "none" : "unknown");
	vec_foreach (&o->pool_conditions.list, group)
		strbuf_addf(&s->line, "%s%zu %s", group == o->pool_conditions.list.v ? "" : ", ",
			    group->count, group->word);
	end_line_of_states(s);
}

static void
add_tier(struct strbuf *out, const struct ctl_overview *o, size_t tier)
{
	const struct ctl_tier_space *t = &o->tiers[tier];

	strbuf_addf(out, "%s %s of %s used (%u%%); fullest target %u%% (%s)",
		    ctl_overview_tier_name(o, tier), dmg_size(t->total_bytes - t->free_bytes),
		    dmg_size(t->total_bytes), ctl_used_percent(t->total_bytes, t->free_bytes),
		    t->fullest_percent, t->fullest_pool);
}

bool
dmg_add_capacity(struct strbuf *out, const struct ctl_overview *o, size_t line)
{
	if (line > 0 && o->tiers[line - 1].fullest_pool != NULL)
		add_tier(out, o, line - 1);
	else if (line == 0 && o->n_without_space > 0)
		strbuf_addf(out, "unknown for %zu of %zu pool%s%s", o->n_without_space, o->n_pools,
			    o->n_pools == 1 ? "" : "s",
			    o->n_with_space > 0 ? "; for the rest:" : "");
	else
		return false;
	return true;
}

static void
add_capacity(struct screen *s, const struct ctl_overview *o)
{
	s->label = "Capacity:";
	for (size_t i = 0; i < DMG_CAPACITY_LINES; i++)
		if (dmg_add_capacity(&s->line, o, i))
			end_line(s);
}

static void
add_reservation(struct strbuf *line, const struct ctl_maintenance *m)
{
	if (m->outage == NULL)
		strbuf_addf(line, "%s %s", str_empty(m->host) ? m->kind : m->host,
			    dmg_maintenance_state(m->state, !str_empty(m->host)));
	else if (str_eq(m->state, "reserved"))
		strbuf_add(line, m->outage);
	else
		strbuf_addf(line, "%s, %s", m->outage, m->state);
	if (!str_empty(m->progress))
		strbuf_addf(line, ", %s", m->progress);
	if (!str_empty(m->ranks))
		strbuf_addf(line, "; %sranks %s", m->outage != NULL ? "waiting for " : "",
			    m->ranks);
}

static void
add_work(struct screen *s, const struct ctl_overview *o)
{
	s->label = "Rebuild:";
	for (size_t i = 0; has_room(s, i, o->rebuilds.n, REBUILD_LINES); i++) {
		const struct ctl_rebuild *r = &o->rebuilds.v[i];

		strbuf_addf(&s->line, "%s, %" PRIu64 " objects so far (%s)", r->state, r->objects,
			    r->pool);
		end_line(s);
	}
	s->label = "Maintenance:";
	for (size_t i = 0; has_room(s, i, o->maintenance.n, MAINTENANCE_LINES); i++) {
		add_reservation(&s->line, &o->maintenance.v[i]);
		end_line(s);
	}
}

static void
add_last_line(struct strbuf *out, size_t n_hidden)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	strbuf_add(&text, "For the fixes");
	if (n_hidden > 0)
		strbuf_addf(&text, " and %zu more failed check%s", n_hidden,
			    n_hidden == 1 ? "" : "s");
	strbuf_add(&text, ", run " CMD("dmg system health"));
	diag_verdict(&(struct diag_layout){.out = out}, strbuf_str(&text));
	out->error = out->error ?: text.error;
}

void
dmg_add_status(struct strbuf *out, const struct ctl_overview *o, unsigned width)
{
	_cleanup_(strbuf_fini) struct strbuf rest = STRBUF_INIT;
	struct screen s = {.out = &rest, .width = width - LABEL_WIDTH, .health = &o->health};
	bool          has_last_line = o->health.status != DAOSCTL_HEALTH_OK;
	size_t        n_hidden;

	add_replicas(&s, o);
	add_ranks(&s, o);
	add_pools(&s, o);
	add_capacity(&s, o);
	add_work(&s, o);
	s.out = out;
	add_system(&s, o);
	n_hidden = add_health(&s, &o->health, SCREEN_LINES - count_lines(&rest) - has_last_line);
	strbuf_add(out, strbuf_str(&rest));
	if (has_last_line)
		add_last_line(out, n_hidden);
	out->error = out->error ?: rest.error;
	strbuf_fini(&s.line);
}
