/* The status on one screen. Each section has a limit of lines, and long lines are cut. */
#include <inttypes.h>
#include <string.h>

#include "common/escape.h"
#include "common/host_names.h"
#include "health.h"
#include "status.h"

#define LABEL_WIDTH       13
#define FINDINGS          3 /* of two lines each */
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
add_engines(struct screen *s, const struct ctl_overview *o)
{
	vec_foreach (&o->engines, e) {
		strbuf_addf(&s->line, "%s%s%s", e == o->engines.v ? "; engine " : ", ",
			    str_empty(e->version) ? "unknown" : e->version,
			    e->is_unqualified ? " uncorrected" : "");
		if (o->engines.n > 1)
			strbuf_addf(&s->line, " (%zu)", e->ranks);
	}
}

static void
add_system(struct screen *s, const struct ctl_overview *o)
{
	s->label = "System:";
	strbuf_add(&s->line, o->name);
	end_line(s);
	s->label = "Version:";
	vec_foreach (&o->versions, v) {
		strbuf_addf(&s->line, "%s%s%sDAOS %s", s->line.len > 0 ? ", " : "", v->release,
			    str_empty(v->release) ? "" : " for ", v->daos);
		if (o->versions.n > 1)
			strbuf_addf(&s->line, " (%zu host%s)", v->hosts, v->hosts == 1 ? "" : "s");
	}
	strbuf_add(&s->line, o->versions.n == 0 ? "unknown" : "");
	add_engines(s, o);
	end_line(s);
}

static void
add_finding(struct screen *s, const struct daosctl_health_problem *p)
{
	strbuf_addf(&s->line, "[%s] ", daosctl_health_status_name(p->severity));
	dmg_add_subject(&s->line, p->id, p->pool, p->ranks, p->hosts);
	end_line(s);
	strbuf_add(&s->line, "  ");
	diag_add_plain(&s->line, p->summary);
	end_line(s);
}

/* Problems are sorted by severity. Each check is shown once, and no warning that has a cause. */
static void
add_health(struct screen *s, const struct daosctl_health_report *report)
{
	const struct daosctl_health_problem *worst[FINDINGS];
	size_t                               n = 0, n_muted = 0;

	for (size_t i = 0; i < report->n_problems; i++) {
		const struct daosctl_health_problem *p = &report->problems[i];
		bool is_result                         = p->severity == DAOSCTL_HEALTH_WARN &&
				 daosctl_health_cause(report, i) != DAOSCTL_HEALTH_NONE;

		if (daosctl_health_muted_until(report, i) != 0)
			n_muted++;
		else if (!is_result && n < FINDINGS && (n == 0 || !str_eq(worst[n - 1]->id, p->id)))
			worst[n++] = p;
	}
	s->label = "Health:";
	strbuf_add(&s->line, daosctl_health_status_name(report->status));
	if (report->n_problems - n_muted > n)
		strbuf_addf(&s->line, ", %zu problems", report->n_problems - n_muted);
	if (n_muted > 0)
		strbuf_addf(&s->line, ", %zu muted", n_muted);
	end_line(s);
	for (size_t i = 0; i < n; i++)
		add_finding(s, worst[i]);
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
	size_t n = MIN(o->rank_groups.n, (size_t)STATES_PER_LINE * STATE_LINES);

	s->label = "Ranks:";
	for (size_t i = 0; i < n; i++) {
		if (i > 0 && i % STATES_PER_LINE == 0)
			end_line(s);
		strbuf_addf(&s->line, "%s%zu %s", s->line.len > 0 ? ", " : "",
			    o->rank_groups.v[i].count, o->rank_groups.v[i].state);
	}
	if (n == 0)
		strbuf_add(&s->line, o->has_database ? "none" : "unknown");
	end_line(s);
	if (o->n_unreachable > 0) {
		strbuf_addf(&s->line, "%zu of the joined on hosts that do not answer",
			    o->n_unreachable);
		end_line(s);
	}
}

static void
add_pools(struct screen *s, const struct ctl_overview *o)
{
	s->label = "Pools:";
	if (o->n_pools == 0)
		strbuf_add(&s->line, o->has_database ? "none" : "unknown");
	else
		strbuf_addf(&s->line, "%zu", o->n_pools);
	if (o->n_degraded > 0)
		strbuf_addf(&s->line, ", %zu degraded", o->n_degraded);
	if (o->n_unanswered > 0)
		strbuf_addf(&s->line, ", %zu without an answer", o->n_unanswered);
	if (o->n_with_space < o->n_pools)
		strbuf_addf(&s->line, "; capacity unknown for %zu", o->n_pools - o->n_with_space);
	end_line(s);
}

static void
add_capacity(struct screen *s, const struct ctl_overview *o)
{
	s->label = "Capacity:";
	for (size_t i = 0; i < ARRAY_SIZE(o->tiers); i++) {
		const struct ctl_tier_space *t = &o->tiers[i];

		if (t->fullest_pool == NULL)
			continue;
		strbuf_addf(&s->line, "%s %s used of %s in pools; fullest %u%% (%s)",
			    i == 0 ? "SCM" : "NVMe", dmg_size(t->total_bytes - t->free_bytes),
			    dmg_size(t->total_bytes), t->fullest_percent, t->fullest_pool);
		end_line(s);
	}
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
		const struct ctl_maintenance *m = &o->maintenance.v[i];

		strbuf_addf(&s->line, "%s %s%s%s%s%s", str_empty(m->host) ? m->kind : m->host,
			    m->state, str_empty(m->progress) ? "" : ", ", m->progress,
			    str_empty(m->ranks) ? "" : "; ranks ", m->ranks);
		end_line(s);
	}
}

void
dmg_add_status(struct strbuf *out, const struct ctl_overview *o, unsigned width)
{
	struct screen s = {.out = out, .width = width - LABEL_WIDTH};

	add_system(&s, o);
	add_health(&s, &o->health);
	add_replicas(&s, o);
	add_ranks(&s, o);
	add_pools(&s, o);
	add_capacity(&s, o);
	add_work(&s, o);
	strbuf_fini(&s.line);
	if (o->health.status != DAOSCTL_HEALTH_OK)
		diag_verdict(&(struct diag_layout){.out = out},
			     "For the fixes, run " CMD("dmg system health"));
}
