/*
 * Reading, writing and releasing structs by their tables. Vectors are reached through struct any,
 * which has the layout of every VEC().
 */
#include "codec_private.h"

#include <string.h>

#include "common/marks.h"
#include "common/str.h"
#include "common/vec.h"

struct any {
	void  *v;
	size_t n;
	size_t cap;
};

static const struct {
	uint32_t    bit;
	const char *name;
} roles[] = {{1, "data"}, {2, "meta"}, {4, "wal"}};

#define NO_ROLES "NA"

/* JSON must be UTF-8, so this replaces MARK_PREFIX. No text has a NUL of its own. */
static const char json_mark_prefix[] = {'\0', '\xc2'};

/* ---- release ---- */

static void
list_fini(const struct pbin_message *sub, struct any *list)
{
	for (size_t i = 0; i < list->n; i++)
		pbin_fini(sub, (char *)list->v + i * sub->size);
	free(list->v);
}

static void
map_fini(const struct pbin_message *sub, struct any *list)
{
	for (size_t i = 0; i < list->n; i++) {
		char *key;

		memcpy(&key, (char *)list->v + i * sub->size, sizeof(key));
		free(key);
	}
	list_fini(sub, list);
}

static void
field_fini(const struct pbin_field *field, void *member)
{
	struct any list;
	void      *p;

	switch (field->type) {
	case PBIN_TEXT:
	case PBIN_PTR:
		memcpy(&p, member, sizeof(p));
		if (field->type == PBIN_PTR && p != NULL)
			pbin_fini(field->sub, p);
		free(p);
		break;
	case PBIN_TEXTS:
		memcpy(&list, member, sizeof(list));
		for (size_t i = 0; i < list.n; i++)
			free(((char **)list.v)[i]);
		free(list.v);
		break;
	case PBIN_INTS:
		memcpy(&list, member, sizeof(list));
		free(list.v);
		break;
	case PBIN_STRUCT:
		pbin_fini(field->sub, member);
		break;
	case PBIN_LIST:
	case PBIN_LIST_0:
	case PBIN_MAP:
		memcpy(&list, member, sizeof(list));
		(field->type == PBIN_MAP ? map_fini : list_fini)(field->sub, &list);
		break;
	default:
		break;
	}
}

void
pbin_fini(const struct pbin_message *m, void *data)
{
	for (size_t i = 0; i < m->n_fields; i++)
		field_fini(&m->fields[i], (char *)data + m->fields[i].offset);
	memset(data, 0, m->size);
}

/* ---- writing ---- */

static json_t *
write_roles(uint32_t bits)
{
	struct strbuf b = STRBUF_INIT;
	json_t       *j;

	for (size_t i = 0; i < ARRAY_SIZE(roles); i++) {
		if ((bits & roles[i].bit) != 0)
			strbuf_addf(&b, "%s%s", b.len > 0 ? "," : "", roles[i].name);
	}
	j = strbuf_error(&b) < 0 ? NULL : json_string(b.len > 0 ? strbuf_str(&b) : NO_ROLES);
	strbuf_fini(&b);
	return j;
}

static json_t *
write_text(const char *text)
{
	_cleanup_(freep) char *copy = NULL;
	const char            *mark = marks_find(text);

	if (mark == NULL)
		return json_string(text);
	copy = strdup(text);
	for (; copy != NULL && mark != NULL; mark = marks_find(mark + MARK_LEN))
		memcpy(copy + (mark - text), json_mark_prefix, sizeof(json_mark_prefix));
	return json_stringn(copy, strlen(text));
}

static json_t *
write_texts(const struct any *list)
{
	json_t *j = list->n > 0 ? json_array() : json_null();

	for (size_t i = 0; j != NULL && i < list->n; i++) {
		if (json_array_append_new(j, write_text(((char **)list->v)[i])) == 0)
			continue;
		json_decref(j);
		return NULL;
	}
	return j;
}

static json_t *
write_ints(const struct any *list)
{
	json_t *j = json_array();

	for (size_t i = 0; j != NULL && i < list->n; i++) {
		if (json_array_append_new(j, json_integer(((int64_t *)list->v)[i])) == 0)
			continue;
		json_decref(j);
		return NULL;
	}
	return j;
}

static json_t *
write_list(const struct pbin_field *field, const struct any *list)
{
	json_t *j = field->type == PBIN_MAP                  ? json_object()
		    : field->type == PBIN_LIST_0 && !list->n ? json_null()
							     : json_array();

	for (size_t i = 0; j != NULL && i < list->n; i++) {
		const char *item = (const char *)list->v + i * field->sub->size;
		json_t     *sub  = pbin_to_json(field->sub, item);
		char       *key;
		int         r;

		memcpy(&key, item, sizeof(key)); /* only meant for maps */
		r = field->type == PBIN_MAP ? json_object_set_new(j, key, sub)
					    : json_array_append_new(j, sub);
		if (r == 0)
			continue;
		json_decref(j);
		return NULL;
	}
	return j;
}

static json_t *
write_field(const struct pbin_field *field, const void *member)
{
	const struct pbin_opt_int *opt = member;
	struct any                 list;
	const void                *p;

	switch (field->type) {
	case PBIN_BOOL:
		return json_boolean(*(const bool *)member);
	case PBIN_INT:
		return json_integer(*(const int64_t *)member);
	case PBIN_REAL:
		return json_real(*(const double *)member);
	case PBIN_OPT_INT:
		return opt->set ? json_integer(opt->value) : json_null();
	case PBIN_ROLES:
		return write_roles(*(const uint32_t *)member);
	case PBIN_STRUCT:
		return pbin_to_json(field->sub, member);
	case PBIN_TEXT:
		memcpy(&p, member, sizeof(p));
		return write_text(p ? p : "");
	case PBIN_PTR:
		memcpy(&p, member, sizeof(p));
		return p ? pbin_to_json(field->sub, p) : json_null();
	case PBIN_TEXTS:
		memcpy(&list, member, sizeof(list));
		return write_texts(&list);
	case PBIN_INTS:
		memcpy(&list, member, sizeof(list));
		return write_ints(&list);
	case PBIN_LIST:
	case PBIN_LIST_0:
	case PBIN_MAP:
		memcpy(&list, member, sizeof(list));
		return write_list(field, &list);
	}
	return NULL;
}

static bool
is_bare(const struct pbin_message *m)
{
	return m->n_fields == 1 && m->fields[0].name[0] == '\0';
}

json_t *
pbin_to_json(const struct pbin_message *m, const void *data)
{
	json_t *j;

	if (is_bare(m))
		return write_field(&m->fields[0], (const char *)data + m->fields[0].offset);
	j = json_object();
	for (size_t i = 0; j != NULL && i < m->n_fields; i++) {
		const struct pbin_field *field = &m->fields[i];

		if (json_object_set_new(j, field->name,
					write_field(field, (const char *)data + field->offset)) ==
		    0)
			continue;
		json_decref(j);
		return NULL;
	}
	return j;
}

int
pbin_encode(const struct pbin_message *m, const void *data, char **ret)
{
	json_t *j = pbin_to_json(m, data);

	*ret = j ? json_dumps(j, JSON_COMPACT) : NULL;
	json_decref(j);
	return *ret ? 0 : -ENOMEM;
}

/* ---- reading ---- */

static int
read_text(const json_t *j, void *member)
{
	size_t len = json_string_length(j);
	char  *s;

	if (!json_is_string(j))
		return -EBADMSG;
	s = malloc(len + 1);
	if (s == NULL)
		return -ENOMEM;
	memcpy(s, json_string_value(j), len + 1);
	for (char *nul = strchr(s, '\0'); nul < s + len; nul = strchr(nul, '\0')) {
		if (nul[1] == json_mark_prefix[1])
			memcpy(nul, MARK_PREFIX, sizeof(json_mark_prefix));
		if (!marks_at(nul)) {
			free(s);
			return -EBADMSG;
		}
	}
	memcpy(member, &s, sizeof(s));
	return 0;
}

/* In an answer, an integer of 2^63 or more has become a string: see common/json_integers.h. */
static int
read_int(const json_t *j, int64_t *ret)
{
	uint64_t large;

	if (json_is_integer(j)) {
		*ret = json_integer_value(j);
		return 0;
	}
	if (!json_is_string(j) || str_to_u64(json_string_value(j), 10, &large) < 0 ||
	    large <= INT64_MAX)
		return -EBADMSG;
	*ret = (int64_t)large;
	return 0;
}

static int
read_roles(const json_t *j, uint32_t *ret)
{
	const char *s = json_string_value(j);

	if (s == NULL)
		return -EBADMSG;
	*ret = 0;
	while (!str_eq_nocase(s, NO_ROLES) && *s != '\0') {
		size_t len = strcspn(s, ","), i;

		for (i = 0; i < ARRAY_SIZE(roles); i++) {
			if (strlen(roles[i].name) == len && strncasecmp(s, roles[i].name, len) == 0)
				break;
		}
		if (i == ARRAY_SIZE(roles))
			return -EBADMSG;
		*ret |= roles[i].bit;
		s += len + (s[len] == ',');
	}
	return 0;
}

static int
read_texts(const json_t *j, void *member)
{
	VEC(char *) list = {0};
	const json_t *item;
	size_t        i;
	int           r = json_is_array(j) ? 0 : -EBADMSG;

	json_array_foreach(j, i, item)
	{
		char *s = NULL;

		if (r == 0)
			r = read_text(item, &s);
		if (r == 0)
			r = vec_push(&list, s);
		if (r < 0) {
			free(s);
			break;
		}
	}
	memcpy(member, &list, sizeof(list)); /* also when it is incomplete: the caller frees it */
	return r;
}

static int
read_ints(const json_t *j, void *member)
{
	VEC(int64_t) list = {0};
	const json_t *item;
	size_t        i;
	int           r = json_is_array(j) ? 0 : -EBADMSG;

	json_array_foreach(j, i, item)
	{
		if (r == 0)
			r = json_is_integer(item) ? vec_push(&list, json_integer_value(item))
						  : -EBADMSG;
	}
	memcpy(member, &list, sizeof(list)); /* also when it is incomplete: the caller frees it */
	return r;
}

/* Lists and maps; elements are read in place, so that a failure leaves something that can be freed. */
static int
read_list(const struct pbin_field *field, const json_t *j, void *member, struct fault *f)
{
	bool       map  = field->type == PBIN_MAP;
	size_t     n    = map ? json_object_size(j) : json_array_size(j);
	void      *iter = map ? json_object_iter((json_t *)(uintptr_t)j) : NULL;
	struct any list = {0};
	int        r    = 0;

	if (map ? !json_is_object(j) : !json_is_array(j))
		return -EBADMSG;
	list.v = calloc(MAX(n, 1), field->sub->size);
	if (list.v == NULL)
		return -ENOMEM;
	list.cap = MAX(n, 1);
	for (size_t i = 0; r == 0 && i < n; i++) {
		char         *item = (char *)list.v + i * field->sub->size;
		const json_t *sub  = map ? json_object_iter_value(iter) : json_array_get(j, i);

		r = pbin_from_json(field->sub, sub, item, f);
		if (r < 0)
			break;
		list.n++;
		if (map) {
			char *key = strdup(json_object_iter_key(iter));

			r = key ? 0 : -ENOMEM;
			memcpy(item, &key, sizeof(key));
			iter = json_object_iter_next((json_t *)(uintptr_t)j, iter);
		}
	}
	memcpy(member, &list, sizeof(list));
	return r;
}

static int
read_ptr(const struct pbin_field *field, const json_t *j, void *member, struct fault *f)
{
	void *p = calloc(1, field->sub->size);
	int   r = p ? pbin_from_json(field->sub, j, p, f) : -ENOMEM;

	if (r < 0) {
		free(p);
		return r;
	}
	memcpy(member, &p, sizeof(p));
	return 0;
}

static int
read_field(const struct pbin_field *field, const json_t *j, void *member, struct fault *f)
{
	switch (field->type) {
	case PBIN_BOOL:
		*(bool *)member = json_is_true(j);
		return json_is_boolean(j) ? 0 : -EBADMSG;
	case PBIN_INT:
		return read_int(j, member);
	case PBIN_REAL:
		*(double *)member = json_number_value(j);
		return json_is_number(j) ? 0 : -EBADMSG;
	case PBIN_OPT_INT:
		*(struct pbin_opt_int *)member =
		    (struct pbin_opt_int){.set = true, .value = json_integer_value(j)};
		return json_is_integer(j) ? 0 : -EBADMSG;
	case PBIN_TEXT:
		return read_text(j, member);
	case PBIN_ROLES:
		return read_roles(j, member);
	case PBIN_TEXTS:
		return read_texts(j, member);
	case PBIN_INTS:
		return read_ints(j, member);
	case PBIN_STRUCT:
		return pbin_from_json(field->sub, j, member, f);
	case PBIN_PTR:
		return read_ptr(field, j, member, f);
	case PBIN_LIST:
	case PBIN_LIST_0:
	case PBIN_MAP:
		return read_list(field, j, member, f);
	}
	return -EBADMSG;
}

int
pbin_from_json(const struct pbin_message *m, const json_t *j, void *data, struct fault *f)
{
	memset(data, 0, m->size);
	if (!is_bare(m) && !json_is_object(j) && !json_is_null(j))
		return fault_plain(f, -EBADMSG, "%s is not a JSON object", m->name);
	for (size_t i = 0; i < m->n_fields; i++) {
		const struct pbin_field *field = &m->fields[i];
		const json_t            *value = is_bare(m) ? j : json_object_get(j, field->name);
		int                      r;

		if (value == NULL || json_is_null(value))
			continue;
		r = read_field(field, value, (char *)data + field->offset, f);
		if (r == 0)
			continue;
		if (r == -EBADMSG && (f == NULL || !f->set))
			(void)fault_plain(f, r, "%s of %s is not what it should be", field->name,
					  m->name); /* r is returned below */
		pbin_fini(m, data);
		return r;
	}
	return 0;
}

int
pbin_decode(const struct pbin_message *m, const char *text, size_t len, void *data, struct fault *f)
{
	json_error_t e;
	json_t      *j = json_loadb(text, len, 0, &e);
	int          r;

	if (j == NULL) {
		memset(data, 0, m->size);
		return fault_plain(f, -EBADMSG, "%s is not JSON: %s", m->name, e.text);
	}
	r = pbin_from_json(m, j, data, f);
	json_decref(j);
	return r;
}
