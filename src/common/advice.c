/* The table of actions, lists of steps, and the steps of a fault. */
#include "common/advice.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* Enough for the longest name and three targets of one character. */
#define SHORT_STEP_SIZE 32

static const struct {
	const char *name;
	unsigned    needs;
	const char *destroys;
} actions[] = {
    {"", 0, ""},
#define ADVICE_ACTION(constant, name, needs, destroys) {name, needs, destroys},
#include "common/advice_actions.h"
#undef ADVICE_ACTION
};

const char *
advice_name(enum advice_action action)
{
	return actions[action].name;
}

const char *
advice_destroys(enum advice_action action)
{
	return actions[action].destroys;
}

const char *
advice_check_first(enum advice_action action, unsigned known)
{
	unsigned unknown = actions[action].needs & ~known;

	if ((unknown & (ADVICE_QUORUM | ADVICE_CURRENT_DATABASE)) != 0)
		return "further steps must wait until one leader serves the database that all "
		       "hosts follow: see " CMD_NAME(
			   "dmg system replica list") ", and the errors of " CMD_NAME("dmg system "
										      "health");
	if ((unknown & ADVICE_ALL_RANKS) != 0)
		return "bring back or retire the ranks that are down, then check again: " CMD(
		    "dmg system health");
	if ((unknown & ADVICE_NO_SYSTEM) != 0)
		return "start daos_server on all hosts of the host list, since one may belong to a "
		       "system; then check again: " CMD("dmg system health");
	if ((unknown & (ADVICE_NO_COPY | ADVICE_A_COPY)) != 0)
		return "any replica may still have the database, so all must answer first; see "
		       "which do: " CMD("dmg system replica list");
	return NULL;
}

/* ---- lists ---- */

void
advice_list_add(struct strbuf *list, struct advice_step step)
{
	strbuf_addf(list, "%s\t%s\t%s\t%s\n", advice_name(step.action), step.hosts ?: "",
		    step.ranks ?: "", step.pool ?: "");
}

static size_t
count_steps(const char *list)
{
	size_t n = 0;

	for (; *list != '\0'; list++)
		n += *list == '\n';
	return n;
}

static const char *
placeholder(const char *target)
{
	return str_empty(target) ? "" : "?";
}

bool
advice_list_add_bounded(char list[FAULT_ADVICE_SIZE], struct advice_step step)
{
	const char *name = advice_name(step.action);
	size_t      n = count_steps(list), used = strlen(list), size;

	if (n >= FAULT_MAX_STEPS ||
	    used + (FAULT_MAX_STEPS - n) * SHORT_STEP_SIZE > FAULT_ADVICE_SIZE)
		return false;
	size = FAULT_ADVICE_SIZE - used - (FAULT_MAX_STEPS - n - 1) * SHORT_STEP_SIZE;
	/* Part of a target would be another target. */
	if ((size_t)snprintf(list + used, size, "%s\t%s\t%s\t%s\n", name, step.hosts ?: "",
			     step.ranks ?: "", step.pool ?: "") >= size)
		(void)snprintf(list + used, size, "%s\t%s\t%s\t%s\n", name, placeholder(step.hosts),
			       placeholder(step.ranks), placeholder(step.pool));
	return true;
}

bool
advice_list_next(char **cursor, struct advice_step *ret)
{
	for (char *line; (line = strsep(cursor, "\n")) != NULL && *cursor != NULL;) {
		const char        *name = strsep(&line, "\t");
		struct advice_step step = {.action = ADVICE_NONE + 1};

		while (step.action < _ADVICE_ACTION_MAX && !str_eq(advice_name(step.action), name))
			step.action++;
		step.hosts = strsep(&line, "\t");
		step.ranks = strsep(&line, "\t");
		step.pool  = strsep(&line, "\t");
		if (step.action < _ADVICE_ACTION_MAX && step.pool != NULL) {
			*ret = step;
			return true;
		}
	}
	return false;
}

/* ---- texts ---- */

static const char *
separator(size_t len_before, const char *step)
{
	return len_before == 0 ? "" : isupper((unsigned char)step[0]) ? ". " MARK_OR : "; " MARK_OR;
}

void
advice_text_add(struct strbuf *text, const char *step)
{
	strbuf_addf(text, "%s%s", separator(text->len, step), step);
}

static void
resolve_at(struct fault *f, size_t at, const char *text)
{
	(void)marks_snprintf(f->resolution + at, sizeof(f->resolution) - at, "%s%s",
			     separator(at, text), text);
}

void
fault_advise(struct fault *f, struct advice_step step, const char *fmt, ...)
{
	char    text[sizeof(f->resolution)];
	size_t  n, at;
	va_list ap;

	if (f == NULL)
		return;
	n  = count_steps(f->advice);
	at = n > 0 ? strlen(f->resolution) : 0;
	if (!advice_list_add_bounded(f->advice, step))
		return;
	va_start(ap, fmt);
	(void)marks_vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	f->advice_at[n] = (uint16_t)at;
	resolve_at(f, at, text);
}

bool
fault_withhold_advice(struct fault *f, unsigned known)
{
	char               list[FAULT_ADVICE_SIZE], *cursor = list;
	struct advice_step step;

	memcpy(list, f->advice, sizeof(list));
	for (size_t i = 0, kept = 0; i < FAULT_MAX_STEPS && advice_list_next(&cursor, &step); i++) {
		const char *check = advice_check_first(step.action, known);

		if (check != NULL) {
			f->advice[kept] = '\0';
			(void)advice_list_add_bounded(f->advice, ADVICE(INSPECT));
			resolve_at(f, f->advice_at[i], check);
			return true;
		}
		kept = (size_t)(cursor - list);
	}
	return false;
}
