/* Follows the column `applies` of the field table. An engine's variables are judged one by one. */
#include "config/changed_keys.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "config/config_private.h"

#define NAMES_SHOWN 8

/* Variables that do the work of a key that needs a restart. A final * stands for any text. */
static const char *const restart_variables[] = {
    /* The engine's address, and what its peers and clients must have in common with it */
    "CRT_CTX_NUM", "CRT_L_GRP_CFG", "CRT_L_RANK", "CRT_PHY_ADDR_STR", "CRT_SECONDARY_PROVIDER",
    "D_DOMAIN", "D_INTERFACE", "D_PORT", "D_PORT_AUTO_ADJUST", "D_PROVIDER", "D_PROVIDER_AUTH_KEY",
    "FI_OFI_RXM_USE_SRX", "FI_PROVIDER", "FI_TCP_IFACE", "FI_TCP_PORT_*", "FI_VERBS_IFACE",
    "OFI_DOMAIN", "OFI_INTERFACE", "OFI_PORT", "SLINGSHOT_VNIS", "UCX_NET_DEVICES",
    /* The layout of its storage, and what reaches it */
    "DAOS_BS_CLUSTER_MB", "DAOS_IO_BYPASS", "DAOS_MD_CAP", "DAOS_MD_ON_SSD_*", "PMEMOBJ_CONF*",
    "PMEM_IS_PMEM_FORCE", "PMEM_NO_FLUSH", "VOS_BDEV_CLASS"};

struct walk {
	bool           for_restart; /* it lists those keys, or else the others */
	struct strbuf *out;
	unsigned       stopped;    /* a bit for each such engine */
	bool           is_stopped; /* the one that is being compared */
};

static bool
needs_restart(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(restart_variables); i++) {
		const char *pattern = restart_variables[i];

		if (str_ends(pattern, "*") ? strncmp(name, pattern, strlen(pattern) - 1) == 0
					   : str_eq(name, pattern))
			return true;
	}
	return false;
}

static bool
variable_differs(const struct cfg_list *a, const struct cfg_list *b, const char *name,
		 bool has_values)
{
	if (has_values)
		return !str_eq(cfg_env_get(a, name) ?: "", cfg_env_get(b, name) ?: "");
	return cfg_list_has(a, name) != cfg_list_has(b, name);
}

/* Appends "env_vars (A, B)". The order of the entries does not count. */
static int
compare_variables(const struct walk *w, const struct cfg_field *f, const struct cfg_engine *x,
		  const struct cfg_engine *y, const char *prefix)
{
	bool                   has_values = f->offset == offsetof(struct cfg_engine, env_vars);
	const struct cfg_list *a          = has_values ? &x->env_vars : &x->env_pass_through;
	const struct cfg_list *b          = has_values ? &y->env_vars : &y->env_pass_through;
	_cleanup_(cfg_list_fini) struct cfg_list names = {0};

	for (size_t i = 0; i < a->n + b->n && names.n <= NAMES_SHOWN; i++) {
		const char            *entry = i < a->n ? a->v[i] : b->v[i - a->n];
		_cleanup_(freep) char *name  = strndup(entry, strcspn(entry, "="));

		if (name == NULL)
			return -ENOMEM;
		if (needs_restart(name) == w->for_restart && !cfg_list_has(&names, name) &&
		    variable_differs(a, b, name, has_values) && cfg_list_add(&names, name) < 0)
			return -ENOMEM;
	}
	if (names.n == 0)
		return 0;
	cfg_add_key(w->out, prefix, f->name);
	for (size_t i = 0; i < names.n; i++)
		strbuf_addf(w->out, "%s%.64s", i == 0 ? " (" : ", ",
			    i < NAMES_SHOWN ? names.v[i] : "and more");
	strbuf_add(w->out, ")");
	return 0;
}

bool
cfg_field_has_variables(const struct cfg_field *f)
{
	return str_eq(f->name, "env_vars") || str_eq(f->name, "env_pass_through");
}

int
cfg_variables_apply(const struct cfg_field *f, const struct cfg_engine *a,
		    const struct cfg_engine *b, enum cfg_applies *ret)
{
	_cleanup_(strbuf_fini) struct strbuf restart = STRBUF_INIT, launch = STRBUF_INIT;
	int r = compare_variables(&(struct walk){true, &restart}, f, a, b, "");

	r = r ?: compare_variables(&(struct walk){false, &launch}, f, a, b, "");
	r = r ?: strbuf_error(&restart) ?: strbuf_error(&launch);
	if (r == 0)
		*ret = restart.len > 0 ? CFG_AT_RESTART : launch.len > 0 ? CFG_AT_LAUNCH : CFG_LIVE;
	return r;
}

/* A tier's first drive, and its last one, decide about hugepages, which only a start allocates. */
int
cfg_engine_has_other_drives(const struct cfg_engine *a, const struct cfg_engine *b)
{
	bool differs = false;

	if (a->n_storage != b->n_storage)
		return 0;
	for (size_t t = 0; t < a->n_storage; t++) {
		const struct cfg_tier *x = &a->storage[t], *y = &b->storage[t];

		for (size_t i = 0; i < cfg_tier_schema.n; i++) {
			const struct cfg_field *f = &cfg_tier_schema.fields[i];
			int                     r = cfg_field_differs(f, x, y);

			if (r < 0)
				return r;
			if (r > 0 && (f->type != CFG_TYPE_BDEV_LIST || x->bdev_list.n == 0 ||
				      y->bdev_list.n == 0))
				return 0;
			differs = differs || r > 0;
		}
	}
	return differs;
}

static int compare_map(const struct walk *w, const struct cfg_schema *schema, const void *a,
		       const void *b, const char *prefix);

static int
compare_engines(const struct walk *w, const struct cfg_server *a, const struct cfg_server *b)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < a->n_engines; i++) {
		struct walk engine = *w;
		char        prefix[32];

		engine.is_stopped =
		    i < CHAR_BIT * sizeof(w->stopped) && (w->stopped >> i & 1U) != 0;
		(void)snprintf(prefix, sizeof(prefix), "engines[%zu].", i);
		r = compare_map(&engine, &cfg_engine_schema, &a->engines[i], &b->engines[i],
				prefix);
	}
	return r;
}

static int
compare_field(const struct walk *w, const struct cfg_field *f, const void *a, const void *b,
	      const char *prefix)
{
	char inner[96];
	int  r;

	if (f->type == CFG_TYPE_ENGINES &&
	    ((const struct cfg_server *)a)->n_engines == ((const struct cfg_server *)b)->n_engines)
		return compare_engines(w, a, b);
	if (cfg_field_has_variables(f))
		return compare_variables(w, f, a, b, prefix);
	if (f->type == CFG_TYPE_MAP && f->applies != CFG_AT_RESTART) {
		(void)snprintf(inner, sizeof(inner), "%s%s.", prefix, f->name);
		return compare_map(w, f->schema, (const char *)a + f->offset,
				   (const char *)b + f->offset, inner);
	}
	r = f->type == CFG_TYPE_TIERS && w->is_stopped ? cfg_engine_has_other_drives(a, b) : 0;
	if (r > 0 && !w->for_restart)
		cfg_add_key(w->out, prefix, "storage (bdev_list)");
	if (r != 0)
		return MIN(r, 0);
	if ((f->applies == CFG_AT_RESTART) != w->for_restart)
		return 0;
	r = cfg_field_differs(f, a, b);
	if (r > 0)
		cfg_add_key(w->out, prefix, f->name);
	return MIN(r, 0);
}

static int
compare_map(const struct walk *w, const struct cfg_schema *schema, const void *a, const void *b,
	    const char *prefix)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < schema->n; i++)
		r = compare_field(w, &schema->fields[i], a, b, prefix);
	return r ?: strbuf_error(w->out);
}

int
cfg_server_restart_keys(const struct cfg_server *a, const struct cfg_server *b, unsigned stopped,
			struct strbuf *out)
{
	return compare_map(&(struct walk){true, out, stopped}, &cfg_server_schema, a, b, "");
}

int
cfg_server_reexec_keys(const struct cfg_server *a, const struct cfg_server *b, unsigned stopped,
		       struct strbuf *out)
{
	return compare_map(&(struct walk){false, out, stopped}, &cfg_server_schema, a, b, "");
}

/* Loading hands the other keys that both levels have down to the engines. */
static struct cfg_engine
with_program(const struct cfg_server *cfg, size_t index)
{
	struct cfg_engine engine = cfg->engines[index];

	if (str_empty(engine.engine_path))
		engine.engine_path = cfg->engine_path;
	return engine;
}

int
cfg_engine_launch_keys(const struct cfg_server *a, const struct cfg_server *b, size_t index,
		       struct strbuf *out)
{
	const struct walk       w = {false, out};
	const struct cfg_engine x = with_program(a, index), y = with_program(b, index);
	int                     r = 0;

	for (size_t i = 0; r == 0 && i < cfg_engine_schema.n; i++)
		if (cfg_engine_schema.fields[i].applies == CFG_AT_LAUNCH)
			r = compare_field(&w, &cfg_engine_schema.fields[i], &x, &y, "");
	for (size_t i = 0; r == 0 && i < cfg_server_schema.n; i++) {
		const struct cfg_field *f = &cfg_server_schema.fields[i];

		if (f->applies == CFG_AT_LAUNCH && (f->flags & CFG_FIELD_CORRECTIONS) == 0 &&
		    cfg_field_find(&cfg_engine_schema, f->name) == NULL)
			r = compare_field(&w, f, a, b, "");
	}
	return r ?: strbuf_error(out);
}

char *
cfg_launched_path(const struct cfg_server *cfg, size_t index)
{
	return str_format("%s/.daos_engine%zu.launched.yml", cfg->socket_dir, index);
}
