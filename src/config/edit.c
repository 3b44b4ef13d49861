/*
 * Rewrites one key at a time, and loads the text again after each. The result is used only if it
 * loads as the wanted configuration, so the edits need to understand no more than block style.
 */
#include "config/edit.h"

#include <stdio.h>

#include "common/encoding.h"
#include "config/agent.h"
#include "config/compare.h"
#include "config/config_private.h"

#define EDITS_MAX 256

struct editor {
	const struct cfg_schema *schema;
	char                    *text;
	/* From text. Only the one of the schema is set. */
	struct cfg_server  *loaded;
	struct cfg_control *control;
	struct cfg_agent   *agent;
};

static void
editor_fini(struct editor *e)
{
	free(TAKE_PTR(e->text));
	e->loaded  = cfg_server_free(e->loaded);
	e->control = cfg_control_free(e->control);
	e->agent   = cfg_agent_free(e->agent);
}

static const struct cfg_source *
source_of(const struct editor *e)
{
	return e->control != NULL ? e->control->source
	       : e->agent != NULL ? e->agent->source
				  : e->loaded->source;
}

/* -EINVAL: the text does not load. */
static int
set_text(struct editor *e, struct strbuf *text)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	int                 r;

	editor_fini(e);
	e->text = strbuf_take(text);
	if (e->text == NULL)
		return -ENOMEM;
	if (e->schema == &cfg_control_schema)
		r = cfg_control_load_text("", e->text, strlen(e->text), &e->control, &problems);
	else if (e->schema == &cfg_agent_schema)
		r = cfg_agent_load_text("", e->text, strlen(e->text), &e->agent, &problems);
	else
		r = cfg_server_load_text("", e->text, strlen(e->text), &e->loaded, &problems);
	cfg_problems_fini(&problems);
	return r;
}

/* Starts with plain line ends, and one at the end. */
static int
load_original(struct editor *e, const char *text, size_t len)
{
	struct strbuf out = STRBUF_INIT;

	if (len == 0 || strlen(text) != len)
		return -EINVAL;
	for (const char *c = text + encoding_mark_size(text, len); *c != '\0'; c++) {
		if (*c != '\r')
			strbuf_add_char(&out, *c);
		if (c[1] == '\0' ? *c != '\n' : *c == '\r' && c[1] != '\n')
			strbuf_add_char(&out, '\n');
	}
	return set_text(e, &out);
}

static const char *
next_line(const char *at)
{
	at += strcspn(at, "\n");
	return *at == '\n' ? at + 1 : at;
}

/* Where the key starts, and its indentation. NULL: the text does not have it. */
static const char *
find_key(const struct editor *e, const char *prefix, const char *name, size_t *ret_indent)
{
	const char *at = e->text;
	char        key[128];
	unsigned    line, column;

	(void)snprintf(key, sizeof(key), "%s%s", prefix, name);
	if (!cfg_source_has(source_of(e), key))
		return NULL;
	cfg_source_find(source_of(e), key, &line, &column);
	while (--line > 0)
		at = next_line(at);
	*ret_indent = MIN((size_t)column - 1, strcspn(at, "\n"));
	return at + *ret_indent;
}

/* The line after the last one of a key's value. Comments that follow belong to the next key. */
static const char *
skip_value(const char *key, size_t indent)
{
	const char *end = next_line(key);

	for (const char *line = end; *line != '\0'; line = next_line(line)) {
		size_t n = strspn(line, " ");

		if (line[n] == '#' || line[n] == '\n')
			continue;
		if (n < indent || (n == indent && !str_starts(line + n, "- ")))
			break;
		end = next_line(line);
	}
	return end;
}

/* A new key goes before an engine's storage, or to the end of the file. */
static int
write_key(struct editor *e, const char *prefix, const struct cfg_field *f, const void *obj)
{
	_cleanup_(strbuf_fini) struct strbuf value = STRBUF_INIT, out = STRBUF_INIT;
	size_t                               indent = 0;
	const char                          *start  = find_key(e, prefix, f->name, &indent);
	const char                          *end = start != NULL ? skip_value(start, indent) : NULL;

	if (start == NULL)
		start = prefix[0] != '\0' ? find_key(e, prefix, "storage", &indent)
					  : e->text + strlen(e->text);
	if (start == NULL)
		return -EINVAL;
	if (f->type == CFG_TYPE_RECORDS || (e->agent != NULL && f->type == CFG_TYPE_MAP))
		return -EINVAL; /* the printer knows no records; an earlier edit has lost these */
	if ((f->flags & CFG_FIELD_DEPRECATED) == 0)
		cfg_field_print(f, obj, &value);
	strbuf_add_len(&out, e->text, (size_t)(start - e->text));
	for (const char *line = strbuf_str(&value); *line != '\0'; line = next_line(line)) {
		strbuf_add_len(&out, line, (size_t)(next_line(line) - line));
		if (*next_line(line) != '\0' || end == NULL)
			strbuf_pad(&out, ' ', indent);
	}
	strbuf_add(&out, end != NULL ? end : start);
	return strbuf_error(&value) ?: set_text(e, &out);
}

/* 1: a key differed and was rewritten. 0: none differs. */
static int
edit_map(struct editor *e, const char *prefix, const struct cfg_schema *schema, const void *have,
	 const void *want)
{
	for (size_t i = 0; i < schema->n; i++) {
		const struct cfg_field *f = &schema->fields[i];
		int r = f->type != CFG_TYPE_ENGINES ? cfg_field_differs(f, have, want) : 0;

		if (r != 0)
			return r < 0 ? r : write_key(e, prefix, f, want) ?: 1;
	}
	return 0;
}

static int
edit_next(struct editor *e, const struct cfg_server *want)
{
	int r = edit_map(e, "", &cfg_server_schema, e->loaded, want);

	if (r == 0 && e->loaded->n_engines != want->n_engines)
		return write_key(e, "", cfg_field_find(&cfg_server_schema, "engines"), want) ?: 1;
	for (size_t i = 0; r == 0 && i < want->n_engines; i++) {
		char prefix[32];

		(void)snprintf(prefix, sizeof(prefix), "engines[%zu].", i);
		r = edit_map(e, prefix, &cfg_engine_schema, &e->loaded->engines[i],
			     &want->engines[i]);
	}
	return r;
}

static int
edit(struct editor *e, const struct cfg_server *want, const char *const *always)
{
	size_t      len  = 0;
	const char *text = cfg_server_text(want, &len);
	int         r    = load_original(e, text, len);

	/* It excludes the key that has replaced it. */
	r = r ?: write_key(e, "", cfg_field_find(&cfg_server_schema, "access_points"), want);
	for (const char *const *key = always; r == 0 && *key != NULL; key++) {
		r = write_key(e, "", cfg_field_find(&cfg_server_schema, *key), want);
		if (r == 0 && !cfg_source_has(e->loaded->source, *key))
			r = -EINVAL; /* the document has ended before */
	}
	for (unsigned i = 0; r >= 0 && i < EDITS_MAX; i++) {
		r = edit_next(e, want);
		if (r == 0)
			return 0;
	}
	return r < 0 ? r : -EINVAL;
}

int
cfg_server_edit(const struct cfg_server *cfg, const char *const *always, char **ret)
{
	_cleanup_(editor_fini) struct editor e = {.schema = &cfg_server_schema};
	int                                  r = edit(&e, cfg, always);

	if (r == 0)
		*ret = TAKE_PTR(e.text);
	return r == 0 || r == -ENOMEM ? r : cfg_server_print(cfg, ret);
}

static int
edit_client(const struct cfg_schema *schema, const char *text, const void *want, char **ret)
{
	_cleanup_(editor_fini) struct editor e = {.schema = schema};
	int                                  r = load_original(&e, text, strlen(text));

	for (unsigned i = 0; r >= 0 && i < EDITS_MAX; i++) {
		const void *have = e.control != NULL ? (const void *)e.control : e.agent;

		r = edit_map(&e, "", schema, have, want);
		if (r == 0) {
			*ret = i > 0 ? TAKE_PTR(e.text) : strdup(text);
			return *ret != NULL ? 0 : -ENOMEM;
		}
	}
	return r < 0 ? r : -EINVAL;
}

int
cfg_control_edit(const char *text, const struct cfg_control *want, char **ret)
{
	return edit_client(&cfg_control_schema, text, want, ret);
}

int
cfg_agent_edit(const char *text, const struct cfg_agent *want, char **ret)
{
	return edit_client(&cfg_agent_schema, text, want, ret);
}
