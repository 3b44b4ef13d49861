/*
 * Walks the field table down to the single keys. The column `applies` and the flags say
 * what applies a change. changed_keys.c reads the same column for a reexec, and judges variables.
 */
#include "config/differences.h"

#include <stdio.h>
#include <string.h>

#include "config/agent.h"
#include "config/changed_keys.h"
#include "config/config_private.h"

#define KEY_MAX 128

struct walk {
	const enum cfg_apply   *by_column; /* indexed by enum cfg_applies */
	struct cfg_differences *out;
	bool                    is_server;
	bool                    needs_restart; /* the map around this one does */
	bool has_md_on_ssd;  /* so this engine's ramdisk holds nothing that lasts */
	bool launch_differs; /* for any engine */
};

/* The entries of a list of maps. */
struct entries {
	const char *v;
	size_t      n;
};

const char *
cfg_apply_name(enum cfg_apply apply)
{
	static const char *const names[_CFG_APPLY_MAX] = {
	    "none", "reload", "reexec", "restart_engines", "restart", "restart_system", "format"};

	return names[apply];
}

static const void *
member(const struct cfg_field *f, const void *obj)
{
	return (const char *)obj + f->offset;
}

static struct entries
entries_of(const struct cfg_field *f, const void *obj)
{
	const struct cfg_server  *server  = obj;
	const struct cfg_engine  *engine  = obj;
	const struct cfg_records *records = member(f, obj);

	if (f->type == CFG_TYPE_ENGINES)
		return (struct entries){(const char *)server->engines, server->n_engines};
	if (f->type == CFG_TYPE_TIERS)
		return (struct entries){(const char *)engine->storage, engine->n_storage};
	return (struct entries){records->v, records->n};
}

/* ---- values ---- */

static bool
is_set(const struct cfg_field *f, const void *obj)
{
	bool zero_is_value = f->type == CFG_TYPE_BOOL || f->type == CFG_TYPE_INT ||
			     f->type == CFG_TYPE_U64 || f->type == CFG_TYPE_U32 ||
			     f->type == CFG_TYPE_U8;

	return zero_is_value || !cfg_field_is_zero(f, obj);
}

/* `text` is a scalar, or an entry of a list, up to the end of its line. */
static void
add_scalar(struct strbuf *out, const struct cfg_field *f, const char *text)
{
	size_t      len    = strcspn(text, "\n");
	const char *secret = memmem(text, len, "AUTH_KEY=", strlen("AUTH_KEY="));

	if (str_eq(f->name, "fabric_auth_key"))
		strbuf_add(out, "(hidden)");
	else if (secret != NULL)
		strbuf_addf(out, "%.*sAUTH_KEY=(hidden)", (int)(secret - text), text);
	else
		strbuf_add_len(out, text, len);
}

/* The printer writes "KEY: VALUE", or "KEY:" and a line "- VALUE" for each entry. */
static int
add_printed(struct strbuf *out, const struct cfg_field *f, const void *obj)
{
	_cleanup_(strbuf_fini) struct strbuf yaml = STRBUF_INIT;
	const char                          *text, *separator = "[";

	cfg_field_print(f, obj, &yaml);
	if (strbuf_error(&yaml) < 0)
		return -ENOMEM;
	text = strbuf_str(&yaml) + strlen(f->name) + strlen(":");
	if (*text == ' ') {
		add_scalar(out, f, text + 1);
		return 0;
	}
	for (; (text = strstr(text, "\n- ")) != NULL; separator = ", ") {
		text += strlen("\n- ");
		strbuf_add(out, separator);
		add_scalar(out, f, text);
	}
	strbuf_add(out, "]");
	return 0;
}

static int add_value(struct strbuf *out, const struct cfg_field *f, const void *obj);

static int
add_map(struct strbuf *out, const struct cfg_schema *schema, const void *obj)
{
	const char *separator = "";
	int         r         = 0;

	strbuf_add(out, "{");
	for (size_t i = 0; r == 0 && i < schema->n; i++) {
		if (cfg_field_is_zero(&schema->fields[i], obj))
			continue;
		strbuf_addf(out, "%s%s: ", separator, schema->fields[i].name);
		separator = ", ";
		r         = add_value(out, &schema->fields[i], obj);
	}
	strbuf_add(out, "}");
	return r;
}

static int
add_entries(struct strbuf *out, const struct cfg_field *f, const void *obj)
{
	struct entries entries  = entries_of(f, obj);
	bool           is_keyed = f->type == CFG_TYPE_KEYED_RECORDS;
	int            r        = 0;

	strbuf_add(out, is_keyed ? "{" : "[");
	for (size_t i = 0; r == 0 && i < entries.n; i++) {
		const void *entry = entries.v + i * f->schema->size;

		strbuf_add(out, i > 0 ? ", " : "");
		if (is_keyed)
			strbuf_addf(out, "%s: ", *(char *const *)entry);
		r = add_map(out, f->schema, entry);
	}
	strbuf_add(out, is_keyed ? "}" : "]");
	return r;
}

static int
add_value(struct strbuf *out, const struct cfg_field *f, const void *obj)
{
	if (f->type == CFG_TYPE_MAP)
		return add_map(out, f->schema, member(f, obj));
	return f->schema != NULL ? add_entries(out, f, obj) : add_printed(out, f, obj);
}

static int
print_value(const struct cfg_field *f, const void *obj, char **ret)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	int                                  r;

	if (!is_set(f, obj))
		return 0;
	r    = add_value(&out, f, obj);
	*ret = r == 0 ? strbuf_take(&out) : NULL;
	return *ret != NULL ? 0 : -ENOMEM;
}

/* ---- the walk ---- */

static int
choose_apply(const struct walk *w, const struct cfg_field *f, const void *a, const void *b,
	     enum cfg_apply *ret)
{
	enum cfg_applies applies = w->needs_restart ? CFG_AT_RESTART : f->applies;
	int              r       = 0;

	if ((f->flags & CFG_FIELD_FORMATTED) != 0 &&
	    !(w->has_md_on_ssd && str_eq(f->name, "scm_mount"))) {
		*ret = CFG_APPLY_FORMAT;
		return 0;
	}
	if ((f->flags & CFG_FIELD_COMMON) != 0 && w->is_server) {
		*ret = CFG_APPLY_RESTART_SYSTEM;
		return 0;
	}
	if (cfg_field_has_variables(f))
		r = cfg_variables_apply(f, a, b, &applies);
	/* Every engine may override a key of the top level. */
	else if (applies == CFG_AT_LAUNCH && (f->flags & CFG_FIELD_CORRECTIONS) == 0 &&
		 !w->launch_differs)
		applies = CFG_LIVE;
	*ret = w->by_column[applies];
	return r;
}

static void
difference_fini(struct cfg_difference *d)
{
	free(d->key);
	free(d->before);
	free(d->after);
}

static int
add_difference(const struct walk *w, const struct cfg_field *f, const void *a, const void *b,
	       const char *key)
{
	struct cfg_difference d = {.key = strdup(key)};
	int                   r = d.key != NULL ? 0 : -ENOMEM;

	r = r ?: print_value(f, a, &d.before);
	r = r ?: print_value(f, b, &d.after);
	r = r ?: choose_apply(w, f, a, b, &d.apply);
	r = r ?: vec_push(&w->out->list, d);
	if (r != 0)
		difference_fini(&d);
	return r;
}

static int walk_map(const struct walk *w, const struct cfg_schema *schema, const void *a,
		    const void *b, const char *prefix);

static int
walk_entries(const struct walk *w, const struct cfg_field *f, const void *a, const void *b,
	     const char *prefix)
{
	struct entries x = entries_of(f, a), y = entries_of(f, b);
	struct walk    inner = *w;
	char           key[KEY_MAX];
	int            r = 0;

	inner.has_md_on_ssd =
	    f->type == CFG_TYPE_TIERS && cfg_engine_md_on_ssd(a) && cfg_engine_md_on_ssd(b);
	for (size_t i = 0; r == 0 && i < x.n; i++) {
		(void)snprintf(key, sizeof(key), "%s%s[%zu].", prefix, f->name, i);
		r = walk_map(&inner, f->schema, x.v + i * f->schema->size,
			     y.v + i * f->schema->size, key);
	}
	return r;
}

static int
walk_field(const struct walk *w, const struct cfg_field *f, const void *a, const void *b,
	   const char *prefix)
{
	struct walk inner = *w;
	char        key[KEY_MAX];
	int         r;

	(void)snprintf(key, sizeof(key), "%s%s%s", prefix, f->name,
		       f->type == CFG_TYPE_MAP ? "." : "");
	if (f->type == CFG_TYPE_MAP) {
		inner.needs_restart |= f->applies == CFG_AT_RESTART;
		return walk_map(&inner, f->schema, member(f, a), member(f, b), key);
	}
	if ((f->type == CFG_TYPE_ENGINES || f->type == CFG_TYPE_TIERS) &&
	    entries_of(f, a).n == entries_of(f, b).n)
		return walk_entries(w, f, a, b, prefix);
	/* An optional number prints as 0 if it is not set. */
	r = is_set(f, a) != is_set(f, b) ? 1 : cfg_field_differs(f, a, b);
	return r > 0 ? add_difference(w, f, a, b, key) : r;
}

static int
walk_map(const struct walk *w, const struct cfg_schema *schema, const void *a, const void *b,
	 const char *prefix)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < schema->n; i++)
		r = walk_field(w, &schema->fields[i], a, b, prefix);
	return r;
}

int
cfg_server_differences(const struct cfg_server *a, const struct cfg_server *b,
		       struct cfg_differences *d)
{
	static const enum cfg_apply          by_column[] = {[CFG_AT_RESTART] = CFG_APPLY_RESTART,
							    [CFG_AT_LAUNCH] = CFG_APPLY_RESTART_ENGINES,
							    [CFG_LIVE] = CFG_APPLY_REEXEC};
	_cleanup_(strbuf_fini) struct strbuf launch      = STRBUF_INIT;
	struct walk w = {.by_column = by_column, .out = d, .is_server = true};
	int         r = 0;

	for (size_t i = 0; r == 0 && i < MIN(a->n_engines, b->n_engines); i++)
		r = cfg_engine_launch_keys(a, b, i, &launch);
	w.launch_differs = launch.len > 0;
	return r ?: walk_map(&w, &cfg_server_schema, a, b, "");
}

int
cfg_control_differences(const struct cfg_control *a, const struct cfg_control *b,
			struct cfg_differences *d)
{
	static const enum cfg_apply by_column[CFG_LIVE + 1] = {CFG_APPLY_NONE};

	return walk_map(&(struct walk){.by_column = by_column, .out = d}, &cfg_control_schema, a, b,
			"");
}

int
cfg_agent_differences(const struct cfg_agent *a, const struct cfg_agent *b,
		      struct cfg_differences *d)
{
	static const enum cfg_apply by_column[] = {
	    [CFG_AT_RESTART] = CFG_APPLY_RESTART, [CFG_LIVE] = CFG_APPLY_RELOAD};

	return walk_map(&(struct walk){.by_column = by_column, .out = d}, &cfg_agent_schema, a, b,
			"");
}

void
cfg_differences_fini(struct cfg_differences *d)
{
	vec_foreach (&d->list, difference)
		difference_fini(difference);
	vec_fini(&d->list);
}
