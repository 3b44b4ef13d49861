/*
 * dmg pool: properties.
 */
#include <string.h>

#include "cli/table.h"
#include "common/pool_prop.h"
#include "pool.h"

/* ---- words ---- */

int
dmg_parse_pool_settings(const char *value, void *target, struct strbuf *why)
{
	_cleanup_(pool_settings_fini) struct pool_settings s = {0};
	struct fault                                       f = FAULT_INIT;
	int                                                r = pool_settings_add(&s, value, &f);

	return dmg_keep_value(r, &f, value, target, why);
}

int
dmg_parse_pool_prop_names(const char *value, void *target, struct strbuf *why)
{
	_cleanup_(keyvals_fini) struct keyvals kv = {0};
	struct fault                           f  = FAULT_INIT;
	int                                    r  = pool_prop_names_parse(value, &kv, &f);

	return dmg_keep_value(r, &f, value, target, why);
}

/* ---- set ---- */

/* Properties that shape the layout are for a new pool alone. */
static int
check_settings(const char *list, struct cli_error *e)
{
	static const char *const fixed[][2] = {
	    {"ec_pda", "EC performance domain affinity"},
	    {"perf_domain", "perf_domain"},
	    {"rp_pda", "RP performance domain affinity"},
	};
	_cleanup_(pool_settings_fini) struct pool_settings s = {0};
	int                                                r = pool_settings_add(&s, list, NULL);

	if (r != 0) /* it was checked before */
		return cli_error_set(e, r, "%s", strerror(-r));
	for (size_t i = 0; i < ARRAY_SIZE(fixed); i++)
		if (pool_settings_find(&s, fixed[i][0]) != NULL)
			return cli_error_set(e, -EINVAL, "can't set %s on existing pool.",
					     fixed[i][1]);
	return 0;
}

#define REINTEGRATION_INCREMENTAL 2

/* No release has fixed DEFECT_INCREMENTAL_KEYS, so the engines are not asked. */
void
dmg_warn_of_settings(const char *list)
{
	_cleanup_(pool_settings_fini) struct pool_settings s = {0};
	const struct pool_setting                         *mode;

	(void)pool_settings_add(&s, list, NULL); /* only a warning depends on it */
	mode = pool_settings_find(&s, "reintegration");
	if (mode != NULL && mode->value.number == REINTEGRATION_INCREMENTAL)
		cli_notice("with reintegration:incremental and upstream's engine, keys that are "
			   "deleted while a rank is out return with it; see \"Reintegration "
			   "modes\" in docs/engine-faults.md");
}

int
dmg_pool_set_prop(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_prop_args *a = args;
	struct daosctl_error        error;
	int                         r = check_settings(a->list, e);

	if (r != 0)
		return r;
	r = daosctl_pool_set_props(dmg_control(call), a->pool.s, a->list, &error);
	if (r != 0) {
		(void)dmg_error(e, r, &error);
		if (!call->json) /* twice, like every program of DAOS 2.8 */
			cli_error_wrap(e, "pool set-prop failed");
		return r;
	}
	dmg_warn_of_settings(a->list);
	cli_print(call, "pool set-prop succeeded\n");
	return 0;
}

/* ---- get ---- */

static void
write_props(struct cli_json *j, const void *data)
{
	const struct daosctl_pool_props *p = data;

	cli_json_array(j);
	for (size_t i = 0; i < p->n; i++) {
		const struct daosctl_pool_prop *x = &p->v[i];

		cli_json_object(j);
		cli_json_set_string(j, "name", x->name);
		cli_json_set_string(j, "description", x->description);
		cli_json_key(j, "value");
		if (x->type == DAOSCTL_PROP_RANKS)
			dmg_json_rank_set(j, x->text);
		else if (x->type == DAOSCTL_PROP_NUMBER)
			cli_json_u64(j, x->number);
		else
			cli_json_string(j, x->text);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
}

static int
print_props(struct cli_call *call, const char *pool, const struct daosctl_pool_props *p,
	    struct cli_error *e)
{
	static const char *const                     titles[] = {"Name", "Value"};
	_cleanup_(strbuf_fini) struct strbuf         title    = STRBUF_INIT;
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	for (size_t i = 0; t != NULL && i < p->n; i++) {
		cli_table_row(t);
		cli_table_cell(t, 0, "%s (%s)", p->v[i].description, p->v[i].name);
		cli_table_cell(t, 1, "%s", p->v[i].text);
	}
	strbuf_addf(&title, "Pool %s properties:\n", pool);
	cli_print(call, strbuf_str(&title));
	return dmg_print_table(call, t, "", e);
}

int
dmg_pool_get_prop(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_prop_args *a = args;
	struct daosctl_pool_props   props;
	struct daosctl_error        error;
	int r = daosctl_pool_get_props(dmg_control(call), a->pool.s, a->list, &props, &error);

	if (r != 0) {
		(void)dmg_error(e, r, &error);
		if (!call->json)
			cli_error_wrap(e, "pool get-prop failed");
		return r;
	}
	r = call->json ? 0 : print_props(call, a->pool.s, &props, e);
	cli_print_envelope(call, write_props, &props, NULL);
	daosctl_pool_props_fini(&props);
	return r;
}
