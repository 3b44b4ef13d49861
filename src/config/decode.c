/*
 * A YAML document into a struct, driven by the field table. Everything wrong is collected with its
 * place; what is right is decoded all the same, so that one pass shows all problems.
 */
#include <inttypes.h>
#include <string.h>
#include <yaml.h>

#include "common/pci.h"
#include "config/bdev_list.h"
#include "config/config_private.h"
#include "config/scalar.h"

struct decoder {
	yaml_document_t     *doc;
	struct cfg_source   *source;
	struct cfg_problems *problems;
	struct strbuf        path;  /* key being decoded */
	int                  error; /* -ENOMEM once memory ran out */

	const struct cfg_schema *file;
};

static void decode_map(struct decoder *d, const yaml_node_t *node, const struct cfg_schema *schema,
		       void *obj);
static bool is_list_type(enum cfg_type type);

/* ---- problems ---- */

static void
add_problem(struct decoder *d, const yaml_node_t *at, const struct fault *f, bool hard,
	    char *suggestion)
{
	struct cfg_problem q = {.severity   = CFG_ERROR,
				.stage      = CFG_STAGE_PARSE,
				.line       = (unsigned)at->start_mark.line + 1,
				.column     = (unsigned)at->start_mark.column + 1,
				.key        = strdup(strbuf_str(&d->path)),
				.suggestion = suggestion,
				.fault      = *f};
	int                r;

	r = hard ? cfg_problems_add_hard(d->problems, &q) : cfg_problems_add(d->problems, &q);
	if (r < 0)
		d->error = r;
}

static const char *
scalar_text(const yaml_node_t *node)
{
	return (const char *)node->data.scalar.value;
}

static void
resolve(const yaml_node_t *node, struct scalar *ret)
{
	scalar_resolve(scalar_text(node), node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE, ret);
}

static bool
is_null(const yaml_node_t *node)
{
	struct scalar s;

	if (node->type != YAML_SCALAR_NODE)
		return false;
	resolve(node, &s);
	return s.kind == SCALAR_NULL;
}

/* How to correct a scalar of the wrong type; fresh memory, or NULL. */
static char *
type_hint(const yaml_node_t *node, enum cfg_type wanted)
{
	struct scalar bare;

	if (wanted == CFG_TYPE_MAP || wanted == CFG_TYPE_ENGINES || wanted == CFG_TYPE_TIERS ||
	    wanted == CFG_TYPE_RECORDS || wanted == CFG_TYPE_KEYED_RECORDS)
		return strdup("write its keys on indented lines, as key: value");
	if (is_list_type(wanted))
		return strdup("write it in brackets, as in ['a', 'b'], with no quotes around them");
	scalar_resolve(scalar_text(node), true, &bare);
	if (node->data.scalar.style != YAML_PLAIN_SCALAR_STYLE && bare.kind != SCALAR_STRING &&
	    (bare.kind == SCALAR_BOOL) == (wanted == CFG_TYPE_BOOL || wanted == CFG_TYPE_OPT_BOOL))
		return strdup("remove the quotes");
	return NULL;
}

/* "targets: "many" is text, a number is wanted". */
static void
wrong_type(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field)
{
	struct fault  f = FAULT_INIT;
	struct scalar s;

	if (node->type == YAML_SCALAR_NODE) {
		resolve(node, &s);
		(void)fault_plain(&f, -EINVAL, "%s: \"%.100s\" is %s, %s is wanted", field->name,
				  scalar_text(node), scalar_kind_name(s.kind),
				  cfg_type_name(field->type));
	} else {
		(void)fault_plain(&f, -EINVAL, "%s: %s where %s is wanted", field->name,
				  node->type == YAML_MAPPING_NODE ? "a map" : "a list",
				  cfg_type_name(field->type));
	}
	add_problem(d, node, &f, false,
		    node->type == YAML_SCALAR_NODE ? type_hint(node, field->type) : NULL);
}

static void
out_of_range(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field)
{
	struct fault f = FAULT_INIT;

	(void)fault_plain(&f, -ERANGE, "%s: %.60s is out of range, %s is wanted", field->name,
			  scalar_text(node), cfg_type_name(field->type));
	add_problem(d, node, &f, false, NULL);
}

/* ---- paths ---- */

static size_t
push_key(struct decoder *d, const char *name)
{
	size_t before = d->path.len;

	if (before > 0)
		strbuf_add_char(&d->path, '.');
	strbuf_add(&d->path, name);
	return before;
}

static size_t
push_index(struct decoder *d, size_t i)
{
	size_t before = d->path.len;

	strbuf_addf(&d->path, "[%zu]", i);
	return before;
}

static void
pop(struct decoder *d, size_t before)
{
	if (d->path.s != NULL) {
		d->path.len       = before;
		d->path.s[before] = '\0';
	}
}

static void
remember_place(struct decoder *d, const yaml_node_t *node)
{
	if (strbuf_error(&d->path) < 0 ||
	    cfg_source_add(d->source, strbuf_str(&d->path), (unsigned)node->start_mark.line + 1,
			   (unsigned)node->start_mark.column + 1) < 0)
		d->error = -ENOMEM;
}

/* ---- scalars ---- */

static void
check_number(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, int r)
{
	if (r == -ERANGE)
		out_of_range(d, node, field);
	else if (r < 0)
		wrong_type(d, node, field);
}

static void
decode_number(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *p)
{
	uint64_t max = field->type == CFG_TYPE_U8    ? UINT8_MAX
		       : field->type == CFG_TYPE_U32 ? UINT32_MAX
						     : UINT64_MAX;
	uint64_t u   = 0;
	int64_t  i   = 0;
	int      r;
	struct scalar s;

	resolve(node, &s);
	if (field->type == CFG_TYPE_INT || field->type == CFG_TYPE_OPT_INT) {
		r = scalar_to_i64(&s, &i);
		if (r == 0 && field->type == CFG_TYPE_OPT_INT && i < field->min)
			r = -ERANGE;
	} else {
		r = scalar_to_u64(&s, max, &u);
	}
	check_number(d, node, field, r);
	if (r < 0)
		return;
	switch (field->type) {
	case CFG_TYPE_INT:
		*(int64_t *)p = i;
		break;
	case CFG_TYPE_OPT_INT:
		*(struct cfg_opt_int *)p = (struct cfg_opt_int){.set = !is_null(node), .value = i};
		break;
	case CFG_TYPE_U64:
		*(uint64_t *)p = u;
		break;
	case CFG_TYPE_U32:
		*(uint32_t *)p = (uint32_t)u;
		break;
	default:
		*(uint8_t *)p = (uint8_t)u;
		break;
	}
}

static void
decode_bool(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *p)
{
	struct scalar s;

	resolve(node, &s);
	if (s.kind != SCALAR_NULL && s.kind != SCALAR_BOOL)
		wrong_type(d, node, field);
	else if (field->type == CFG_TYPE_BOOL)
		*(bool *)p = s.kind == SCALAR_BOOL && s.boolean;
	else
		*(enum cfg_opt_bool *)p = s.kind == SCALAR_NULL ? CFG_UNSET
					  : s.boolean           ? CFG_TRUE
								: CFG_FALSE;
}

/* Text of any scalar; false (and a problem) when it holds a NUL. */
static bool
clean_text(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field)
{
	struct fault f = FAULT_INIT;

	if (strlen(scalar_text(node)) == node->data.scalar.length)
		return true;
	(void)fault_plain(&f, -EINVAL, "%s: the text contains a NUL byte", field->name);
	add_problem(d, node, &f, true, NULL);
	return false;
}

static void
decode_string(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *p)
{
	const char *text = scalar_text(node);

	if (!clean_text(d, node, field))
		return;
	if (is_null(node)) /* as upstream, null takes even the default away */
		text = field->def != NULL ? "" : NULL;
	if (cfg_set_string(p, text) < 0)
		d->error = -ENOMEM;
}

static void
decode_class(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *p)
{
	static const char *const names[] = {"dcpm", "ram", "dir", "nvme", "file", "kdev"};
	enum cfg_class class             = cfg_class_parse(scalar_text(node));
	struct fault f                   = FAULT_INIT;
	const char  *near;

	if (class == CFG_CLASS_NONE && !is_null(node)) {
		near = str_nearest(scalar_text(node), names, ARRAY_SIZE(names));
		(void)fault_plain(&f, -EINVAL,
				  "%s: unsupported storage class \"%.60s\"; %s is wanted",
				  field->name, scalar_text(node), field->range);
		add_problem(d, node, &f, true, near ? str_format("did you mean %s?", near) : NULL);
		return;
	}
	*(enum cfg_class *)p = class;
}

static void
decode_log_level(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *p)
{
	enum log_level level = LOG_LEVEL_DISABLED;
	struct fault   f     = FAULT_INIT;

	if (!is_null(node) && log_level_parse(scalar_text(node), &level) < 0) {
		(void)fault_plain(&f, -EINVAL, "%s: \"%.60s\" is not a log level; %s is wanted",
				  field->name, scalar_text(node), field->range);
		add_problem(d, node, &f, true, NULL);
		return;
	}
	*(enum log_level *)p = level;
}

static void
decode_bus_range(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *p)
{
	struct cfg_bus_range range = {0};
	struct fault         f     = FAULT_INIT;

	if (!is_null(node) &&
	    pci_bus_range_parse(scalar_text(node), &range.low, &range.high, &f) < 0) {
		fault_wrap(&f, "%s", field->name);
		add_problem(d, node, &f, true, NULL);
		return;
	}
	range.set                  = !is_null(node) && *scalar_text(node) != '\0';
	*(struct cfg_bus_range *)p = range;
}

static void
decode_scalar(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *p)
{
	switch (field->type) {
	case CFG_TYPE_STRING:
		decode_string(d, node, field, p);
		break;
	case CFG_TYPE_BOOL:
	case CFG_TYPE_OPT_BOOL:
		decode_bool(d, node, field, p);
		break;
	case CFG_TYPE_CLASS:
		decode_class(d, node, field, p);
		break;
	case CFG_TYPE_LOG_LEVEL:
		decode_log_level(d, node, field, p);
		break;
	case CFG_TYPE_BUS_RANGE:
		decode_bus_range(d, node, field, p);
		break;
	default:
		decode_number(d, node, field, p);
		break;
	}
}

/* ---- lists ---- */

static size_t
n_items(const yaml_node_t *node)
{
	return (size_t)(node->data.sequence.items.top - node->data.sequence.items.start);
}

static const yaml_node_t *
item(struct decoder *d, const yaml_node_t *node, size_t i)
{
	return yaml_document_get_node(d->doc, node->data.sequence.items.start[i]);
}

/* The texts of a list of scalars; null counts as empty text. Items of another kind are reported and
 * left out. */
static void
collect_texts(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field,
	      struct cfg_list *out)
{
	static const struct cfg_field text_field = {.name = "", .type = CFG_TYPE_STRING};

	for (size_t i = 0; i < n_items(node); i++) {
		const yaml_node_t *it     = item(d, node, i);
		size_t             before = push_index(d, i);

		remember_place(d, it);
		if (it->type != YAML_SCALAR_NODE) {
			struct cfg_field named = text_field;

			named.name = field->name;
			wrong_type(d, it, &named);
		} else if (clean_text(d, it, field) &&
			   cfg_list_add(out, is_null(it) ? "" : scalar_text(it)) < 0) {
			d->error = -ENOMEM;
		}
		pop(d, before);
	}
}

static void
decode_int_list(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *p)
{
	struct cfg_field     named = {.name = field->name, .type = CFG_TYPE_INT};
	struct cfg_int_list *list  = p;

	vec_fini(list);
	for (size_t i = 0; i < n_items(node); i++) {
		const yaml_node_t *it     = item(d, node, i);
		size_t             before = push_index(d, i);
		int64_t            n      = 0;
		struct scalar      s      = {.kind = SCALAR_STRING};
		int                r;

		if (it->type == YAML_SCALAR_NODE)
			resolve(it, &s);
		r = scalar_to_i64(&s, &n);
		remember_place(d, it);
		check_number(d, it, &named, r);
		if (r == 0 && vec_push(list, n) < 0)
			d->error = -ENOMEM;
		pop(d, before);
	}
}

/* Names → bits; `na` in any case ends the list, empty names count for nothing. */
static void
decode_flags(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *p)
{
	bool                        roles = field->type == CFG_TYPE_ROLES;
	const struct cfg_flag_name *names = roles ? cfg_role_names : cfg_accel_names;
	size_t          n     = roles ? ARRAY_SIZE(cfg_role_names) : ARRAY_SIZE(cfg_accel_names);
	struct cfg_list texts = {0};
	unsigned        bits  = 0;
	struct fault    f     = FAULT_INIT;

	collect_texts(d, node, field, &texts);
	for (size_t i = 0; i < texts.n; i++) {
		size_t k = 0;

		if (str_empty(texts.v[i]))
			continue;
		if (str_eq_nocase(texts.v[i], "na"))
			break;
		while (k < n && !str_eq(names[k].name, texts.v[i]))
			k++;
		if (k < n) {
			bits |= names[k].bit;
			continue;
		}
		(void)fault_set(&f, FAULT_BDEV_CONFIG_OPT_FLAG_UNKNOWN,
				"%s: \"%.60s\" is unknown; %s are the choices", field->name,
				texts.v[i], field->range);
		fault_resolve(&f, "use only %s (lower case) in %s and start daos_server again",
			      field->range, strbuf_str(&d->path));
		add_problem(d, node, &f, true, NULL);
	}
	cfg_list_fini(&texts);
	*(unsigned *)p = bits;
}

static void
decode_bdev_list(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *p)
{
	struct cfg_tier *tier  = container_of(p, struct cfg_tier, bdev_list);
	struct cfg_list  texts = {0};
	struct fault     f     = FAULT_INIT;
	int              r;

	collect_texts(d, node, field, &texts);
	r = cfg_bdev_list_parse((const char *const *)texts.v, texts.n, &tier->bdev_list,
				&tier->bdev_list_is_pci, &f);
	if (r == -ENOMEM)
		d->error = r;
	else if (r < 0)
		add_problem(d, node, &f, true, NULL);
	cfg_list_fini(&texts);
}

static void
decode_engines(struct decoder *d, const yaml_node_t *node, struct cfg_server *cfg)
{
	struct fault f = FAULT_INIT;
	size_t       n = n_items(node);

	if (n > CFG_MAX_ENGINES) {
		(void)fault_plain(&f, -EINVAL, "engines: %zu entries, at most %d are possible", n,
				  CFG_MAX_ENGINES);
		add_problem(d, node, &f, false, NULL);
		return;
	}
	cfg->engines = calloc(MAX(n, 1U), sizeof(*cfg->engines));
	if (cfg->engines == NULL) {
		d->error = -ENOMEM;
		return;
	}
	for (size_t i = 0; i < n; i++) {
		const yaml_node_t *it     = item(d, node, i);
		size_t             before = push_index(d, i);
		struct cfg_engine *e      = &cfg->engines[cfg->n_engines];

		remember_place(d, it);
		if (is_null(it) || it->type == YAML_MAPPING_NODE) {
			cfg->n_engines++;
			if (cfg_schema_defaults(&cfg_engine_schema, e) < 0)
				d->error = -ENOMEM;
		}
		if (!is_null(it))
			decode_map(d, it, &cfg_engine_schema, e);
		pop(d, before);
	}
}

static void
decode_tiers(struct decoder *d, const yaml_node_t *node, struct cfg_engine *e)
{
	size_t n = n_items(node);

	e->storage = calloc(MAX(n, 1U), sizeof(*e->storage));
	if (e->storage == NULL) {
		d->error = -ENOMEM;
		return;
	}
	for (size_t i = 0; i < n; i++) {
		const yaml_node_t *it   = item(d, node, i);
		struct cfg_tier   *tier = &e->storage[e->n_storage];
		size_t             before;

		if (is_null(it))
			continue;
		/* numbered as the tiers are: null entries do not count */
		before = push_index(d, e->n_storage);
		remember_place(d, it);
		if (it->type == YAML_MAPPING_NODE)
			e->n_storage++;
		decode_map(d, it, &cfg_tier_schema, tier);
		pop(d, before);
	}
}

/* Appends a zeroed record and decodes a map into it. NULL without memory. */
static void *
decode_record(struct decoder *d, const yaml_node_t *node, const struct cfg_schema *schema,
	      struct cfg_records *records)
{
	void *record;

	if (vec_reserve_raw(&records->v, &records->cap, records->n + 1, schema->size) < 0) {
		d->error = -ENOMEM;
		return NULL;
	}
	record = memset((char *)records->v + records->n++ * schema->size, 0, schema->size);
	if (!is_null(node))
		decode_map(d, node, schema, record);
	return record;
}

static void
decode_records(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field,
	       struct cfg_records *records)
{
	for (size_t i = 0; i < n_items(node); i++) {
		const yaml_node_t *it     = item(d, node, i);
		size_t             before = push_index(d, records->n);

		if (!is_null(it)) {
			remember_place(d, it);
			(void)decode_record(d, it, field->schema, records);
		}
		pop(d, before);
	}
}

static void
decode_keyed_records(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field,
		     struct cfg_records *records)
{
	const yaml_node_pair_t *end = node->data.mapping.pairs.top;

	for (const yaml_node_pair_t *p = node->data.mapping.pairs.start; p < end; p++) {
		const yaml_node_t *key = yaml_document_get_node(d->doc, p->key);
		size_t             before;
		char             **record;

		if (key->type != YAML_SCALAR_NODE) {
			wrong_type(d, key, field);
			continue;
		}
		before = push_key(d, scalar_text(key));
		remember_place(d, key);
		record = decode_record(d, yaml_document_get_node(d->doc, p->value), field->schema,
				       records);
		if (record != NULL && cfg_set_string(record, scalar_text(key)) < 0)
			d->error = -ENOMEM;
		pop(d, before);
	}
}

static void
decode_list(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *obj)
{
	void *p = cfg_field_ptr(field, obj);

	switch (field->type) {
	case CFG_TYPE_LIST:
		cfg_list_fini(p);
		collect_texts(d, node, field, p);
		break;
	case CFG_TYPE_INT_LIST:
		decode_int_list(d, node, field, p);
		break;
	case CFG_TYPE_ROLES:
	case CFG_TYPE_ACCEL_OPTIONS:
		decode_flags(d, node, field, p);
		break;
	case CFG_TYPE_BDEV_LIST:
		decode_bdev_list(d, node, field, p);
		break;
	case CFG_TYPE_RECORDS:
		decode_records(d, node, field, p);
		break;
	case CFG_TYPE_ENGINES:
		decode_engines(d, node, obj);
		break;
	default:
		decode_tiers(d, node, obj);
		break;
	}
}

/* ---- maps ---- */

static bool
is_list_type(enum cfg_type type)
{
	return type == CFG_TYPE_LIST || type == CFG_TYPE_INT_LIST || type == CFG_TYPE_ROLES ||
	       type == CFG_TYPE_ACCEL_OPTIONS || type == CFG_TYPE_BDEV_LIST ||
	       type == CFG_TYPE_ENGINES || type == CFG_TYPE_TIERS || type == CFG_TYPE_RECORDS;
}

/* Fills in what a present `acceleration` map implies, and checks its engine: "none" when it isn't named, which
 * is not the same as null. */
static void
finish_acceleration(struct decoder *d, const yaml_node_t *node, struct cfg_acceleration *a)
{
	struct fault f = FAULT_INIT;

	if (str_eq(a->engine, "none")) {
		a->options = 0;
	} else if (str_eq(a->engine, "spdk") || str_eq(a->engine, "dml")) {
		if (a->options == 0)
			a->options = CFG_ACCEL_MOVE | CFG_ACCEL_CRC;
	} else {
		(void)fault_set(
		    &f, FAULT_BDEV_ACCEL_ENGINE_UNKNOWN,
		    "acceleration.engine: \"%.60s\" is unknown; none, spdk and dml are the choices",
		    a->engine != NULL ? a->engine : "");
		fault_resolve(&f, "set %s.engine to none, spdk or dml and start daos_server again",
			      strbuf_str(&d->path));
		add_problem(d, node, &f, true, NULL);
	}
}

static void
decode_value(struct decoder *d, const yaml_node_t *node, const struct cfg_field *field, void *obj)
{
	void *p = cfg_field_ptr(field, obj);

	if (field->type == CFG_TYPE_MAP) {
		if (is_null(node))
			return;
		if (node->type != YAML_MAPPING_NODE) {
			wrong_type(d, node, field);
			return;
		}
		if (str_eq(field->name, "acceleration") &&
		    cfg_set_string(&((struct cfg_acceleration *)p)->engine, "none") < 0)
			d->error = -ENOMEM;
		decode_map(d, node, field->schema, p);
		if (str_eq(field->name, "acceleration"))
			finish_acceleration(d, node, p);
		else if (str_eq(field->name, "bdev_auto_faulty"))
			((struct cfg_engine *)obj)->bdev_auto_faulty.set = true;
	} else if (field->type == CFG_TYPE_KEYED_RECORDS) {
		if (node->type == YAML_MAPPING_NODE)
			decode_keyed_records(d, node, field, p);
		else if (!is_null(node))
			wrong_type(d, node, field);
	} else if (is_list_type(field->type)) {
		if (node->type == YAML_SEQUENCE_NODE)
			decode_list(d, node, field, obj);
		else if (!is_null(node))
			wrong_type(d, node, field);
	} else if (node->type == YAML_SCALAR_NODE) {
		decode_scalar(d, node, field, p);
	} else {
		wrong_type(d, node, field);
	}
}

static void
decode_pair(struct decoder *d, const yaml_node_t *key, const yaml_node_t *value,
	    const struct cfg_schema *schema, void *obj, uint64_t *seen)
{
	struct fault            f      = FAULT_INIT;
	const char             *name   = scalar_text(key);
	size_t                  before = push_key(d, name);
	const struct cfg_field *field  = cfg_field_find(schema, name);
	uint64_t                bit    = field != NULL ? 1ULL << (field - schema->fields) : 0;

	if (field == NULL) {
		(void)fault_plain(&f, -EINVAL, "field %.100s not found among the keys of %s", name,
				  schema->what);
		add_problem(d, key, &f, false, cfg_suggest_key(d->file, schema, name));
	} else if ((*seen & bit) != 0) {
		(void)fault_plain(&f, -EINVAL, "field %s is already set in this map", name);
		add_problem(d, key, &f, false, NULL);
	} else {
		*seen |= bit;
		remember_place(d, key);
		decode_value(d, value, field, obj);
	}
	pop(d, before);
}

static bool
is_merge_key(const yaml_node_t *key)
{
	return key->type == YAML_SCALAR_NODE && key->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
	       str_eq(scalar_text(key), "<<");
}

static void decode_merged(struct decoder *d, const yaml_node_t *from,
			  const struct cfg_schema *schema, void *obj, uint64_t *seen);

/* The pairs of a map, then what it merges (`<<: *engine0`). A merged key gives way to one that was seen. */
static void
decode_pairs(struct decoder *d, const yaml_node_t *node, const struct cfg_schema *schema, void *obj,
	     uint64_t *seen, bool merged)
{
	const yaml_node_pair_t *end = node->data.mapping.pairs.top;
	struct fault            f   = FAULT_INIT;

	for (const yaml_node_pair_t *p = node->data.mapping.pairs.start; p < end; p++) {
		const yaml_node_t      *key   = yaml_document_get_node(d->doc, p->key);
		const struct cfg_field *field = NULL;

		if (d->error < 0)
			return;
		if (key->type != YAML_SCALAR_NODE) {
			(void)fault_plain(&f, -EINVAL, "a key must be a word");
			add_problem(d, key, &f, false, NULL);
			continue;
		}
		if (merged)
			field = cfg_field_find(schema, scalar_text(key));
		if (!is_merge_key(key) &&
		    (field == NULL || (*seen & 1ULL << (field - schema->fields)) == 0))
			decode_pair(d, key, yaml_document_get_node(d->doc, p->value), schema, obj,
				    seen);
	}
	for (const yaml_node_pair_t *p = node->data.mapping.pairs.start; p < end; p++)
		if (is_merge_key(yaml_document_get_node(d->doc, p->key)))
			decode_merged(d, yaml_document_get_node(d->doc, p->value), schema, obj,
				      seen);
}

static void
merge_map(struct decoder *d, const yaml_node_t *from, const struct cfg_schema *schema, void *obj,
	  uint64_t *seen)
{
	struct fault f = FAULT_INIT;

	if (from->type == YAML_MAPPING_NODE) {
		decode_pairs(d, from, schema, obj, seen, true);
		return;
	}
	(void)fault_plain(&f, -EINVAL, "<< merges a map or a list of maps");
	add_problem(d, from, &f, false, NULL);
}

/* A map to merge, or a list of them, of which earlier ones win. An anchor ends before its aliases, so this ends. */
static void
decode_merged(struct decoder *d, const yaml_node_t *from, const struct cfg_schema *schema,
	      void *obj, uint64_t *seen)
{
	if (from->type != YAML_SEQUENCE_NODE)
		merge_map(d, from, schema, obj, seen);
	else
		for (size_t i = 0; i < n_items(from); i++)
			merge_map(d, item(d, from, i), schema, obj, seen);
}

static void
decode_map(struct decoder *d, const yaml_node_t *node, const struct cfg_schema *schema, void *obj)
{
	struct fault f    = FAULT_INIT;
	uint64_t     seen = 0;

	if (node->type == YAML_MAPPING_NODE) {
		decode_pairs(d, node, schema, obj, &seen, false);
		return;
	}
	(void)fault_plain(&f, -EINVAL, "%s must be a map of keys and values", schema->what);
	add_problem(d, node, &f, false, NULL);
}

int
cfg_decode(const char *text, size_t len, const struct cfg_schema *schema, void *obj,
	   struct cfg_source *source, struct cfg_problems *problems)
{
	yaml_document_t    doc;
	struct decoder     d = {.doc = &doc, .source = source, .problems = problems, .file = schema};
	const yaml_node_t *root;
	int                r = cfg_document_load(text, len, &doc, problems);

	if (r < 0)
		return r == -ENOMEM ? r : 0; /* said in the list */
	root = yaml_document_get_root_node(&doc);
	if (root != NULL &&
	    is_null(root)) /* `---` alone: takes all defaults away, so the name is missing */
		decode_value(&d, root, cfg_field_find(schema, "name"), obj);
	else if (root != NULL)
		decode_map(&d, root, schema, obj);
	if (strbuf_error(&d.path) < 0)
		d.error = -ENOMEM;
	strbuf_fini(&d.path);
	yaml_document_delete(&doc);
	return d.error;
}
