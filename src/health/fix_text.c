/* Makes the text of a fix from the texts of its steps, whose placeholders become operands. */
#include <stdio.h>

#include "health/health_private.h"

#define RANK_HOSTS "{rank_hosts}"

struct placeholder {
	const char *name, *value;
	const char *missing; /* shown in place of an empty value */
	const char *mark;    /* that begins it in a command */
};

void
health_format_fix(char *buf, size_t size, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(buf, size, fmt, ap);
	va_end(ap);
}

static void
add_raw(struct strbuf *out, const char *text)
{
	strbuf_add_len(out, text, strlen(text));
}

/* Returns the length of the placeholder at s, or 0 if there is none. */
static size_t
add_value(struct strbuf *out, const char *s, const struct health_fix_values *v, bool in_command)
{
	const struct placeholder all[] = {
	    {"{hosts}", v->hosts, "HOSTS", MARK_HOSTS MARK_VALUE},
	    {"{host}", v->host, "HOST", MARK_HOSTS MARK_VALUE},
	    {RANK_HOSTS, v->rank_hosts, "HOSTS", MARK_HOSTS MARK_VALUE},
	    {"{addresses}", v->hosts, "HOSTS", MARK_VALUE},
	    {"{ips}", v->ips, "HOSTS", MARK_VALUE},
	    {"{address}", v->host, "HOST", MARK_VALUE},
	    {"{ranks}", v->ranks, "RANKS", MARK_VALUE},
	    {"{pool}", v->pool, "POOL", MARK_OPERAND},
	    {"{pool_uuid}", v->pool_uuid, "UUID", MARK_OPERAND},
	};

	for (size_t i = 0; i < ARRAY_SIZE(all); i++) {
		if (!str_starts(s, all[i].name))
			continue;
		add_raw(out, in_command ? all[i].mark : "");
		add_raw(out, str_empty(all[i].value) ? all[i].missing : all[i].value);
		add_raw(out, in_command ? MARK_OPERAND_END : "");
		return strlen(all[i].name);
	}
	return 0;
}

/* An operand that is in the text already may be anything, also the name of a placeholder. */
static void
expand(struct strbuf *out, const char *text, const struct health_fix_values *values)
{
	bool in_command = false, in_operand = false;

	for (size_t len; *text != '\0'; text += len) {
		if (marks_at(text)) {
			in_operand = str_starts(text, MARK_OPERAND) || str_starts(text, MARK_VALUE);
			in_command =
			    marks_at_command(text) || (in_command && !str_starts(text, MARK_END));
		}
		len = *text == '{' && !in_operand ? add_value(out, text, values, in_command) : 0;
		if (len > 0)
			continue;
		len = 1 + strcspn(text + 1, (const char[]){'{', MARK_END[0], '\0'});
		strbuf_add_len(out, text, len);
	}
}

char *
health_fix_text(const struct health_item_step *steps, const struct health_fix_values *values)
{
	_cleanup_(strbuf_fini) struct strbuf fix = STRBUF_INIT, step = STRBUF_INIT;

	for (size_t i = 0; i < HEALTH_MAX_STEPS && steps[i].action != ADVICE_NONE; i++) {
		strbuf_reset(&step);
		expand(&step, steps[i].text, values);
		if (strbuf_error(&step) != 0)
			return NULL;
		advice_text_add(&fix, strbuf_str(&step));
	}
	return strbuf_take(&fix);
}

bool
health_steps_equal(const struct health_item_step *a, const struct health_item_step *b)
{
	for (size_t i = 0; i < HEALTH_MAX_STEPS; i++)
		if (a[i].action != b[i].action ||
		    (a[i].action != ADVICE_NONE && !str_eq(a[i].text, b[i].text)))
			return false;
	return true;
}

bool
health_steps_name_rank_hosts(const struct health_item_step *steps)
{
	for (size_t i = 0; i < HEALTH_MAX_STEPS && steps[i].action != ADVICE_NONE; i++)
		if (strstr(steps[i].text, RANK_HOSTS) != NULL)
			return true;
	return false;
}
