/* The collection belongs to the process, like standard error, which it mirrors. */
#include "cli/warnings.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "common/marks.h"

struct warning {
	char *text;
	bool  is_error;
};

/* Any thread may log, so the lists need the lock. Only the main thread changes the flags. */
static struct {
	pthread_mutex_t lock;
	bool            is_active, is_holding;
	int             error;
	VEC(struct warning) list;
	struct strbuf held;
} warnings = {.lock = PTHREAD_MUTEX_INITIALIZER};

const char *
cli_without_label(const char *text)
{
	static const char *const labels[] = {"NOTICE: ", "Warning: ", "warning: ", "Note: "};

	for (size_t i = 0; i < ARRAY_SIZE(labels); i++)
		if (str_starts(text, labels[i]))
			text += strlen(labels[i]);
	return text;
}

/* A notice that repeats the last one is dropped. */
static void
add(const char *line, size_t len, bool is_error)
{
	const char            *text = cli_without_label(line);
	_cleanup_(freep) char *copy = NULL;
	size_t                 n;

	if (!warnings.is_active || len == 0 || str_starts(text, CLI_STILL_TRYING))
		return;
	copy = strndup(text, len - (size_t)(text - line));
	pthread_mutex_lock(&warnings.lock);
	n = warnings.list.n;
	if (copy == NULL || n == 0 || !str_eq(warnings.list.v[n - 1].text, copy)) {
		if (copy != NULL &&
		    vec_push(&warnings.list, ((struct warning){copy, is_error})) == 0)
			copy = NULL;
		else
			warnings.error = -ENOMEM;
	}
	pthread_mutex_unlock(&warnings.lock);
}

static size_t
length_without_newline(const char *text)
{
	return strlen(text) - (str_ends(text, "\n") ? 1 : 0);
}

void
cli_warnings_add(const char *text)
{
	add(text, length_without_newline(text), false);
}

void
cli_warnings_add_error(const char *text)
{
	add(text, length_without_newline(text), true);
}

void
cli_warnings_add_lines(const char *lines)
{
	while (*lines != '\0') {
		size_t len = strcspn(lines, "\n");

		while (str_starts(lines + len, "\n "))
			len += 1 + strcspn(lines + len + 1, "\n");
		add(lines, len, false);
		lines += len + (lines[len] == '\n');
	}
}

void
cli_warn_if_json(const struct cli_call *call, const char *text)
{
	if (call->json)
		cli_print_notice(text);
}

/* ---- standard error ---- */

bool
cli_holds_stderr(void)
{
	return warnings.is_holding;
}

static void
hold(const char *text)
{
	pthread_mutex_lock(&warnings.lock);
	strbuf_add(&warnings.held, text);
	pthread_mutex_unlock(&warnings.lock);
}

void
cli_put_stderr(const char *text)
{
	if (warnings.is_holding)
		hold(text);
	else
		(void)marks_fputs(text, stderr); /* nothing else could report a failure */
}

static _Thread_local bool is_added; /* the message that this thread logs */

void
cli_log_added_notice(const char *text)
{
	is_added = true;
	log_notice("%s", text);
	is_added = false;
}

static void
on_log_line(enum log_level level, const char *message, const char *line)
{
	if (message != NULL && !is_added)
		add(message, length_without_newline(message), level == LOG_LEVEL_ERROR);
	hold(line);
}

static void
end_holding(bool prints)
{
	log_divert(NULL);
	warnings.is_holding = false;
	if (prints && warnings.held.len > 0)
		cli_put_stderr(strbuf_str(&warnings.held));
	strbuf_fini(&warnings.held);
}

/* ---- the life of the collection ---- */

void
cli_warnings_start(const struct cli_call *call)
{
	warnings.is_active  = call->json;
	warnings.is_holding = call->json;
	log_divert(call->json ? on_log_line : NULL);
}

static void
clear(void)
{
	vec_foreach (&warnings.list, warning)
		free(warning->text);
	vec_fini(&warnings.list);
	warnings.error = 0;
}

void
cli_warnings_stop(void)
{
	end_holding(true);
	clear();
	warnings.is_active = false;
}

/* A command that goes on after its envelope runs until it is stopped, so it holds nothing back. */
void
cli_warnings_write(struct cli_json *j, bool has_failed, bool always)
{
	bool has_key = always;

	end_holding(has_failed);
	pthread_mutex_lock(&warnings.lock);
	vec_foreach (&warnings.list, warning)
		has_key |= !(has_failed && warning->is_error);
	if (has_key) {
		cli_json_key(j, "warnings");
		cli_json_array(j);
		vec_foreach (&warnings.list, warning)
			if (!(has_failed && warning->is_error))
				cli_json_string(j, warning->text);
		cli_json_array_end(j);
	}
	j->out->error = j->out->error ?: warnings.error;
	clear();
	pthread_mutex_unlock(&warnings.lock);
}
