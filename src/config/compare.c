/* Walks the field table. Two values are equal if they print the same. */
#include "config/compare.h"

#include <stdio.h>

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
    "disable_ms_backup",
    "engine_auto_restart_min_delay",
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
compare_field(const struct cfg_field *f, const void *a, const void *b, const char *prefix,
	      struct strbuf *out)
{
	_cleanup_(strbuf_fini) struct strbuf text_a = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf text_b = STRBUF_INIT;

	cfg_field_print(f, a, &text_a);
	cfg_field_print(f, b, &text_b);
	if (strbuf_error(&text_a) < 0 || strbuf_error(&text_b) < 0)
		return -ENOMEM;
	if (!str_eq(strbuf_str(&text_a), strbuf_str(&text_b)))
		add_key(out, prefix, f->name);
	return 0;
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
