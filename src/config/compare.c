/* Walks the field table. Two values are equal if they print the same. */
#include "config/compare.h"

#include <stdio.h>

#include "config/agent.h"
#include "config/config_private.h"

/* Keys that a server can change while its engines run. Any other key needs a restart. */
static const char *const live_keys[] = {
    "access_points",
    "client_env_vars",
    "control_log_file",
    "control_log_json",
    "control_log_mask",
    "core_dump_filter",
    "disable_engine_auto_restart",
    "disable_engine_corrections",
    "disable_ms_backup",
    "engine_auto_restart_min_delay",
    "engine_qualification",
    "engine_ready_timeout",
    "firmware_helper_log_file",
    "helper_log_file",
    "kernel_config_path",
    "mgmt_svc_replicas",
    "ms_backup_dir",
    "ms_backup_interval",
    "ms_backup_keep",
    "power_on_wait",
    "support_config",
    "telemetry_port",
    "telemetry_upstream_only",
    "transport_config",
};

static bool
is_live(const char *key)
{
	for (size_t i = 0; i < ARRAY_SIZE(live_keys); i++)
		if (str_eq(live_keys[i], key))
			return true;
	return false;
}

static void
add_key(struct strbuf *out, const char *prefix, const char *key)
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

static int
compare_field(const struct cfg_field *f, const void *a, const void *b, const char *prefix,
	      struct strbuf *out)
{
	int r = cfg_field_differs(f, a, b);

	if (r > 0)
		add_key(out, prefix, f->name);
	return MIN(r, 0);
}

static int
compare_engines(const struct cfg_server *a, const struct cfg_server *b, struct strbuf *out)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < a->n_engines; i++) {
		char prefix[32];

		(void)snprintf(prefix, sizeof(prefix), "engines[%zu].", i);
		for (size_t k = 0; r == 0 && k < cfg_engine_schema.n; k++)
			r = compare_field(&cfg_engine_schema.fields[k], &a->engines[i],
					  &b->engines[i], prefix, out);
	}
	return r;
}

int
cfg_server_restart_keys(const struct cfg_server *a, const struct cfg_server *b, struct strbuf *out)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < cfg_server_schema.n; i++) {
		const struct cfg_field *f = &cfg_server_schema.fields[i];

		if (f->type == CFG_TYPE_ENGINES && a->n_engines == b->n_engines)
			r = compare_engines(a, b, out);
		else if (!is_live(f->name))
			r = compare_field(f, a, b, "", out);
	}
	/* The other servers could no longer reach this one. */
	if (a->transport_config.allow_insecure != b->transport_config.allow_insecure)
		add_key(out, "transport_config.", "allow_insecure");
	return r < 0 ? r : strbuf_error(out);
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
			add_key(&x->changes->dropped, "", key);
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
			add_key(&x->changes->changed, "", key);
		else if (cfg_source_has(x->before, key))
			add_key(&x->changes->dropped, "", key);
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
