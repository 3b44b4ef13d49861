/* Gives each step of a report's fixes once. The steps of a fix are its marked alternatives. */
#include "health_fixes.h"

#include <string.h>

#include "health.h"

#define SHORT_STEP 40
#define AS_ABOVE   " (as above)"

struct fix_writer {
	struct dmg_fixes                    *fixes;
	const struct daosctl_health_problem *problem;
	struct strbuf                       *out;
	bool hides_harmless; /* a harmless command of this fix has its line further up */
};

/* Without the punctuation that leads to the next step. */
static size_t
step_length(const char *step, const char *end)
{
	while (end > step && strchr(" .;", end[-1]) != NULL)
		end--;
	return (size_t)(end - step);
}

static bool
has_mark(const char *text, const char *end, const char *mark)
{
	return memmem(text, (size_t)(end - text), mark, MARK_LEN) != NULL;
}

/* Returns the earlier problem that has this text, or NULL if this is the first. */
static const struct daosctl_health_problem *
note_given(struct fix_writer *w, struct dmg_given *texts, const char *text, size_t len)
{
	vec_foreach (&texts->list, given)
		if (given->len == len && memcmp(given->text, text, len) == 0)
			return given->problem != w->problem ? given->problem : NULL;
	if (vec_push(&texts->list, ((struct dmg_given_text){text, len, w->problem})) < 0)
		w->out->error = -ENOMEM;
	return NULL;
}

/* The id alone would not do if several problems have it, each with its own fix. */
static void
add_reference(struct fix_writer *w, const struct daosctl_health_problem *p)
{
	const struct daosctl_health_report *report = w->fixes->report;
	size_t                              n      = 0;

	for (size_t i = 0; i < report->n_problems; i++)
		n += str_eq(report->problems[i].id, p->id);
	strbuf_add(w->out, "as above for ");
	if (n > 1)
		dmg_add_subject(w->out, p->id, p->pool, p->ranks, p->hosts);
	else
		strbuf_add(w->out, p->id);
}

static void
add_mention(struct fix_writer *w, const char *command, const char *end)
{
	strbuf_addf(w->out, MARK_MENTION "%.*s", (int)(end - command) - MARK_LEN,
		    command + MARK_LEN);
}

/* Names a step that was given by its first clause, because its problem can have other steps too. */
static void
add_opening(struct fix_writer *w, const char *step, const char *end,
	    const struct daosctl_health_problem *given)
{
	const char *s = step;

	while (s < end && !str_starts(s, "; ") && !str_starts(s, ". ") &&
	       !str_starts(s, " " MARK_HARMFUL)) {
		const char *next = marks_skip(s);

		if (marks_at_command(s))
			add_mention(w, s, next);
		else
			strbuf_add_len(w->out, s, (size_t)(next - s));
		s = next;
	}
	strbuf_add(w->out, s >= end ? " (" : *s == ' ' ? " " : "; continue ");
	add_reference(w, given);
	strbuf_add(w->out, s >= end ? ")" : "");
	w->hides_harmless |=
	    has_mark(step, end, MARK_COMMAND) && !has_mark(step, end, MARK_HARMFUL);
}

/*
 * A step in other words can have other conditions, so its words stay. Commands that were given lose
 * their lines, but only until the first new one: what follows that must be run after it.
 */
static void
add_step(struct fix_writer *w, const char *s, const char *end)
{
	bool has_new = false;

	for (const char *next; s < end && !str_starts(s, MARK_HARMFUL); s = next) {
		bool is_command = str_starts(s, MARK_COMMAND);

		next = marks_skip(s);
		has_new |=
		    is_command && note_given(w, &w->fixes->commands, s, (size_t)(next - s)) == NULL;
		if (is_command && !has_new) {
			add_mention(w, s, next);
			strbuf_add(w->out, AS_ABOVE);
			w->hides_harmless = true;
		} else {
			strbuf_add_len(w->out, s, (size_t)(next - s));
		}
	}
	strbuf_add_len(w->out, s, (size_t)(end - s));
}

/* A short text without a command is no longer than a reference to it. */
static bool
is_worth_folding(const char *text, size_t len)
{
	return len > SHORT_STEP || has_mark(text, text + len, MARK_END);
}

static void
add_new_steps(struct fix_writer *w)
{
	const char                          *fix = w->problem->fix ?: "";
	const struct daosctl_health_problem *same =
	    note_given(w, &w->fixes->whole, fix, strlen(fix));

	if (same != NULL && is_worth_folding(fix, strlen(fix))) {
		strbuf_add(w->out, "the same ");
		add_reference(w, same);
		return;
	}
	for (const char *step = fix, *next; step != NULL; step = next) {
		const char *mark = strstr(step, MARK_OR), *end = mark ?: strchr(step, '\0');
		size_t      len = step_length(step, end);

		next = mark != NULL ? mark + MARK_LEN : NULL;
		if (step != fix)
			strbuf_add(w->out, MARK_OR);
		same =
		    is_worth_folding(step, len) ? note_given(w, &w->fixes->steps, step, len) : NULL;
		if (same != NULL)
			add_opening(w, step, step + len, same);
		else
			add_step(w, step, end);
	}
}

void
dmg_fixes_add(struct dmg_fixes *fixes, const struct diag_layout *layout, size_t index)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	struct diag_layout                   own  = *layout;
	struct fix_writer                    w    = {
				  .fixes = fixes, .problem = &fixes->report->problems[index], .out = &text};

	if (!fixes->in_full)
		add_new_steps(&w);
	if (w.hides_harmless || daosctl_health_cause(fixes->report, index) != DAOSCTL_HEALTH_NONE)
		own.harm = DIAG_HARM_NEVER;
	diag_fix(&own, fixes->in_full ? w.problem->fix : strbuf_str(&text));
	layout->out->error = layout->out->error ?: text.error;
}

void
dmg_fixes_fini(struct dmg_fixes *fixes)
{
	vec_fini(&fixes->whole.list);
	vec_fini(&fixes->steps.list);
	vec_fini(&fixes->commands.list);
}
