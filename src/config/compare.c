/* Walks the field table. Two values are equal if they print the same. */
#include "config/compare.h"

#include <stdio.h>

#include "config/agent.h"
#include "config/config_private.h"

void
cfg_add_key(struct strbuf *out, const char *prefix, const char *key)
{
	strbuf_addf(out, "%s%s%s", out->len == 0 ? "" : ", ", prefix, key);
}

static int
maps_differ(const struct cfg_schema *schema, const void *a, const void *b)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < schema->n; i++)
		r = cfg_field_differs(&schema->fields[i], a, b);
	return r;
}

static const void *
member(const struct cfg_field *f, const void *obj)
{
	return (const char *)obj + f->offset;
}

static int
records_differ(const struct cfg_field *f, const struct cfg_records *a, const struct cfg_records *b)
{
	int r = a->n != b->n;

	for (size_t i = 0; r == 0 && i < a->n; i++) {
		const void *x = (const char *)a->v + i * f->schema->size;
		const void *y = (const char *)b->v + i * f->schema->size;

		r = f->type == CFG_TYPE_KEYED_RECORDS &&
		    !str_eq(*(char *const *)x, *(char *const *)y);
		r = r ?: maps_differ(f->schema, x, y);
	}
	return r;
}

int
cfg_field_differs(const struct cfg_field *f, const void *a, const void *b)
{
	_cleanup_(strbuf_fini) struct strbuf text_a = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf text_b = STRBUF_INIT;

	if (f->type == CFG_TYPE_MAP)
		return maps_differ(f->schema, member(f, a), member(f, b));
	if (f->type == CFG_TYPE_RECORDS || f->type == CFG_TYPE_KEYED_RECORDS)
		return records_differ(f, member(f, a), member(f, b));
	cfg_field_print(f, a, &text_a);
	cfg_field_print(f, b, &text_b);
	if (strbuf_error(&text_a) < 0 || strbuf_error(&text_b) < 0)
		return -ENOMEM;
	return !str_eq(strbuf_str(&text_a), strbuf_str(&text_b));
}

/* ---- what a replacement loses ---- */

struct replacement {
	const struct cfg_source *before, *after;
	struct cfg_changes      *changes;
};

static int list_changes(const struct replacement *x, const struct cfg_schema *schema, const void *a,
			const void *b, const char *prefix);

static int
list_engine_changes(const struct replacement *x, const struct cfg_server *a,
		    const struct cfg_server *b)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < a->n_engines; i++) {
		char key[32];

		(void)snprintf(key, sizeof(key), "engines[%zu]%s", i, i < b->n_engines ? "." : "");
		if (i < b->n_engines)
			r = list_changes(x, &cfg_engine_schema, &a->engines[i], &b->engines[i],
					 key);
		else
			cfg_add_key(&x->changes->dropped, "", key);
	}
	return r;
}

static int
list_changes(const struct replacement *x, const struct cfg_schema *schema, const void *a,
	     const void *b, const char *prefix)
{
	int r = 0;

	for (size_t i = 0; r >= 0 && i < schema->n; i++) {
		const struct cfg_field *f = &schema->fields[i];
		char                    key[128];

		r = cfg_field_differs(f, a, b);
		if (r <= 0)
			continue;
		x->changes->any = true;
		(void)snprintf(key, sizeof(key), "%s%s%s", prefix, f->name,
			       f->type == CFG_TYPE_MAP ? "." : "");
		if (f->type == CFG_TYPE_MAP)
			r = list_changes(x, f->schema, member(f, a), member(f, b), key);
		else if (f->type == CFG_TYPE_ENGINES)
			r = list_engine_changes(x, a, b);
		else if (cfg_source_has(x->after, key))
			cfg_add_key(&x->changes->changed, "", key);
		else if (cfg_source_has(x->before, key))
			cfg_add_key(&x->changes->dropped, "", key);
	}
	return r < 0 ? r : strbuf_error(&x->changes->dropped) ?: strbuf_error(&x->changes->changed);
}

int
cfg_server_changes(const struct cfg_server *a, const struct cfg_server *b, struct cfg_changes *c)
{
	return list_changes(&(struct replacement){a->source, b->source, c}, &cfg_server_schema, a,
			    b, "");
}

int
cfg_control_changes(const struct cfg_control *a, const struct cfg_control *b, struct cfg_changes *c)
{
	return list_changes(&(struct replacement){a->source, b->source, c}, &cfg_control_schema, a,
			    b, "");
}

int
cfg_agent_changes(const struct cfg_agent *a, const struct cfg_agent *b, struct cfg_changes *c)
{
	return list_changes(&(struct replacement){a->source, b->source, c}, &cfg_agent_schema, a, b,
			    "");
}

void
cfg_changes_fini(struct cfg_changes *c)
{
	strbuf_fini(&c->dropped);
	strbuf_fini(&c->changed);
}
