/* The collection belongs to the process, like standard error, which it mirrors. */
#include "cli/warnings.h"

#include <string.h>

#include "cli/cli_private.h"

static struct {
	bool is_active;
	int  error;
	VEC(char *) texts;
} warnings;

void
cli_warnings_start(const struct cli_call *call)
{
	warnings.is_active =
	    call->json && (call->command->has_warnings || cli_command_is_addition(call->app, call->command));
}

static void
clear(void)
{
	vec_foreach (&warnings.texts, text)
		free(*text);
	vec_fini(&warnings.texts);
	warnings.error = 0;
}

void
cli_warnings_stop(void)
{
	clear();
	warnings.is_active = false;
}

const char *
cli_without_label(const char *text)
{
	static const char *const labels[] = {"NOTICE: ", "Warning: ", "warning: ", "Note: "};

	for (size_t i = 0; i < ARRAY_SIZE(labels); i++)
		if (str_starts(text, labels[i]))
			text += strlen(labels[i]);
	return text;
}

static void
add(const char *line, size_t len)
{
	const char *text = cli_without_label(line);
	char       *copy;

	if (!warnings.is_active || len == 0 || str_starts(text, CLI_STILL_TRYING))
		return;
	copy = strndup(text, len - (size_t)(text - line));
	if (copy == NULL || vec_push(&warnings.texts, copy) < 0) {
		free(copy);
		warnings.error = -ENOMEM;
	}
}

void
cli_warnings_add(const char *text)
{
	size_t len = strlen(text);

	add(text, len - (str_ends(text, "\n") ? 1 : 0));
}

void
cli_warnings_add_lines(const char *lines)
{
	while (*lines != '\0') {
		size_t len = strcspn(lines, "\n");

		while (str_starts(lines + len, "\n "))
			len += 1 + strcspn(lines + len + 1, "\n");
		add(lines, len);
		lines += len + (lines[len] == '\n');
	}
}

void
cli_warn_if_json(const struct cli_call *call, const char *text)
{
	if (call->json)
		cli_print_notice(text);
}

bool
cli_has_warnings(void)
{
	return warnings.texts.n > 0 || warnings.error != 0;
}

void
cli_json_set_warnings(struct cli_json *j)
{
	cli_json_key(j, "warnings");
	cli_json_array(j);
	vec_foreach (&warnings.texts, text)
		cli_json_string(j, *text);
	cli_json_array_end(j);
	j->out->error = j->out->error ?: warnings.error;
	clear();
}
