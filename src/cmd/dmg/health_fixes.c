/* Gives each step of a report's fixes once. The steps of a fix are its marked alternatives. */
#include "health_fixes.h"

#include <string.h>

#define SHORT_STEP                                                                                 \
	40 /* up to this length, a step without a command is no longer than a reference */

/* Without the punctuation that leads to the next step. */
static size_t
step_length(const char *step, const char *end)
{
	while (end > step && strchr(" .;", end[-1]) != NULL)
		end--;
	return (size_t)(end - step);
}

/* Returns the id of the problem that has the step in full, or NULL if this is the first. */
static const char *
note_step(struct dmg_fixes *fixes, struct dmg_given_step step, struct strbuf *out)
{
	if (fixes->in_full)
		return NULL;
	if (step.len <= SHORT_STEP && memmem(step.text, step.len, MARK_END, MARK_LEN) == NULL)
		return NULL;
	vec_foreach (&fixes->given, given)
		if (given->len == step.len && memcmp(given->text, step.text, step.len) == 0)
			return given->id;
	if (vec_push(&fixes->given, step) < 0)
		out->error = -ENOMEM;
	return NULL;
}

static void
add_new_steps(struct dmg_fixes *fixes, const struct daosctl_health_problem *p, struct strbuf *out)
{
	const char *named = NULL; /* by the step before */

	for (const char *step = p->fix, *next; step != NULL; step = next) {
		const char *mark = strstr(step, MARK_OR), *end = mark ?: strchr(step, '\0');
		const char *id = note_step(
		    fixes, (struct dmg_given_step){step, step_length(step, end), p->id}, out);

		next = mark != NULL ? mark + MARK_LEN : NULL;
		if (step != p->fix)
			strbuf_add(out, MARK_OR);
		if (id == NULL)
			strbuf_add_len(out, step, (size_t)(end - step));
		else if (id != named)
			strbuf_addf(out, "%s as for %s",
				    step != p->fix ? "otherwise"
				    : next != NULL ? "first"
						   : "the same",
				    id);
		named = id;
	}
}

void
dmg_fixes_add(struct dmg_fixes *fixes, const struct diag_layout *layout, size_t index)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	struct diag_layout                   own  = *layout;

	if (daosctl_health_cause(fixes->report, index) != DAOSCTL_HEALTH_NONE)
		own.harm = DIAG_HARM_NEVER;
	add_new_steps(fixes, &fixes->report->problems[index], &text);
	diag_fix(&own, strbuf_str(&text));
	layout->out->error = layout->out->error ?: text.error;
}

void
dmg_fixes_fini(struct dmg_fixes *fixes)
{
	vec_fini(&fixes->given);
}
