/*
 * A line is a comment that describes a set, or a sample: `name{label="value"} number`. Samples of summaries and
 * histograms carry what they are in the name's end or in a label of their own.
 */
#include "control/host/metrics_text.h"

#include <stdlib.h>
#include <string.h>

#include "common/marks.h"
#include "common/str.h"

/* Arrays here live in the arena and grow by doubling; what is left behind goes with the arena. */
struct set {
	struct daosctl_metric_set s; /* first: sets are handed out as an array of their own */
	struct daosctl_metric    *metrics;
	size_t                    last; /* metric that the latest sample belonged to */
};

struct reader {
	struct ctl_arena *arena;
	struct set       *sets;
	size_t            n, last;
	unsigned          line;
};

struct sample {
	char                        *name;
	struct daosctl_metric_label *labels; /* without the special one */
	size_t                       n_labels;
	bool                         has_bound;
	double                       bound, value;
};

/* Room for one more element behind n; NULL on no memory. */
static void *
grow(struct ctl_arena *a, void *v, size_t n, size_t size)
{
	void *more;

	if ((n & (n + 1)) != 0) /* full at 0, 1, 3, 7, … */
		return v;
	more = ctl_arena_alloc(a, 2 * (n + 1), size);
	if (more != NULL && n > 0)
		memcpy(more, v, n * size);
	return more;
}

/* ---- sets ---- */

static struct set *
find_set(struct reader *r, const char *name, size_t len)
{
	for (size_t i = 0; i < r->n; i++) {
		size_t      at = (r->last + i) % r->n; /* samples of a set stand together */
		const char *s  = r->sets[at].s.name;

		if (strncmp(s, name, len) == 0 && s[len] == '\0') {
			r->last = at;
			return &r->sets[at];
		}
	}
	return NULL;
}

static struct set *
need_set(struct reader *r, const char *name)
{
	struct set *s = find_set(r, name, strlen(name));

	if (s != NULL || r->n == METRIC_SETS_MAX)
		return s;
	s = grow(r->arena, r->sets, r->n, sizeof(*s));
	if (s == NULL)
		return NULL;
	r->sets = s;
	r->last = r->n;
	s[r->n] = (struct set){.s = {.name = ctl_arena_text(r->arena, name), .description = ""}};
	return &s[r->n++];
}

/* The set a sample belongs to: its name, or the name without `_sum`, `_count` or `_bucket`. */
static struct set *
set_of_sample(struct reader *r, const char *name, const char **ret_end)
{
	static const char *const ends[] = {"_sum", "_count", "_bucket"};
	size_t                   len    = strlen(name);
	struct set              *s      = find_set(r, name, len);

	*ret_end = "";
	for (size_t i = 0; s == NULL && i < ARRAY_SIZE(ends); i++) {
		if (!str_ends(name, ends[i]))
			continue;
		s = find_set(r, name, len - strlen(ends[i]));
		if (s != NULL && s->s.type < DAOSCTL_METRIC_SUMMARY)
			s = NULL;
		if (s != NULL)
			*ret_end = ends[i];
	}
	return s != NULL ? s : need_set(r, name);
}

/* ---- lines ---- */

/* Resolves backslashes in place. */
static void
unescape(char *s)
{
	char *to = s;

	for (; *s != '\0'; s++) {
		if (*s == '\\' && s[1] != '\0') {
			s++;
			*to++ = *s == 'n' ? '\n' : *s;
		} else {
			*to++ = *s;
		}
	}
	*to = '\0';
}

/* `HELP name text`, `TYPE name type`; other comments mean nothing. */
static int
read_comment(struct reader *r, char *text)
{
	static const char *const types[] = {"untyped", "counter", "gauge", "summary", "histogram"};
	char                    *save    = text;
	const char              *word    = strsep(&save, " \t");
	const char              *name    = strsep(&save, " \t");
	struct set              *s;

	if (!str_eq(word, "HELP") && !str_eq(word, "TYPE"))
		return 0;
	if (str_empty(name))
		return -EBADMSG;
	s = need_set(r, name);
	if (s == NULL)
		return r->n == METRIC_SETS_MAX ? -E2BIG : -ENOMEM;
	if (save == NULL)
		return 0;
	if (str_eq(word, "HELP")) {
		unescape(save);
		s->s.description = ctl_arena_text(r->arena, save);
		return 0;
	}
	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		if (str_eq_nocase(str_trim(save), types[i]))
			s->s.type = (enum daosctl_metric_type)i;
	return 0;
}

static int
read_number(const char *text, double *ret)
{
	char *end;

	*ret = strtod(text, &end);
	return end != text && *end == '\0' ? 0 : -EBADMSG;
}

/* One `name="value"`; *text moves behind it. */
static int
read_label(struct reader *r, char **text, struct sample *ret)
{
	char                        *name  = *text + strspn(*text, " \t");
	char                        *value = strchr(name, '=');
	char                        *end;
	struct daosctl_metric_label *v;

	if (value == NULL || value[1] != '"')
		return -EBADMSG;
	*value = '\0';
	value += 2;
	for (end = value; *end != '"'; end++) {
		if (*end == '\0')
			return -EBADMSG;
		end += *end == '\\' && end[1] != '\0';
	}
	*end  = '\0';
	*text = end + 1;
	unescape(value);
	name = str_trim(name);
	if (str_eq(name, "quantile") || str_eq(name, "le")) {
		ret->has_bound = true;
		return read_number(value, &ret->bound);
	}
	v = grow(r->arena, ret->labels, ret->n_labels, sizeof(*v));
	if (v == NULL)
		return -ENOMEM;
	ret->labels        = v;
	v[ret->n_labels++] = (struct daosctl_metric_label){ctl_arena_text(r->arena, name),
							   ctl_arena_text(r->arena, value)};
	return 0;
}

static int
by_name(const void *a, const void *b)
{
	const struct daosctl_metric_label *x = a, *y = b;

	return strcmp(x->name, y->name);
}

/* `name{labels} value time`; the time does not matter. */
static int
split_sample(struct reader *r, char *text, struct sample *ret)
{
	size_t len = strcspn(text, "{ \t");
	bool   has = text[len + strspn(text + len, " \t")] == '{';
	char  *rest;
	int    e = 0;

	*ret = (struct sample){.name = text};
	rest = text + len + strspn(text + len, " \t");
	if (len == 0 || *rest == '\0')
		return -EBADMSG;
	rest += has;
	text[len] = '\0';
	while (has && e == 0) {
		rest += strspn(rest, " \t,");
		if (*rest == '}') {
			rest++;
			break;
		}
		e = read_label(r, &rest, ret);
	}
	if (e != 0)
		return e;
	if (ret->n_labels > 1)
		qsort(ret->labels, ret->n_labels, sizeof(*ret->labels), by_name);
	rest += strspn(rest, " \t");
	rest[strcspn(rest, " \t")] = '\0';
	return read_number(rest, &ret->value);
}

/* ---- metrics ---- */

static bool
same_labels(const struct daosctl_metric *m, const struct sample *s)
{
	if (m->n_labels != s->n_labels)
		return false;
	for (size_t i = 0; i < m->n_labels; i++)
		if (!str_eq(m->labels[i].name, s->labels[i].name) ||
		    !str_eq(m->labels[i].value, s->labels[i].value))
			return false;
	return true;
}

/* Samples of one metric stand together, too; a simple metric has one sample. */
static struct daosctl_metric *
need_metric(struct reader *r, struct set *set, const struct sample *s)
{
	struct daosctl_metric *v = set->metrics;

	if (set->s.type >= DAOSCTL_METRIC_SUMMARY)
		for (size_t i = 0; i < set->s.n_metrics; i++) {
			size_t at = (set->last + i) % set->s.n_metrics;

			if (same_labels(&v[at], s)) {
				set->last = at;
				return &v[at];
			}
		}
	v = grow(r->arena, v, set->s.n_metrics, sizeof(*v));
	if (v == NULL)
		return NULL;
	set->metrics = v;
	set->last    = set->s.n_metrics++;
	v[set->last] = (struct daosctl_metric){.labels = s->labels, .n_labels = s->n_labels};
	return &v[set->last];
}

static int
add_part(struct reader *r, struct daosctl_metric *m, const struct sample *s)
{
	struct daosctl_metric_part *v =
	    grow(r->arena, (void *)(uintptr_t)m->parts, m->n_parts, sizeof(*v)); /* still ours */

	if (v == NULL)
		return -ENOMEM;
	v[m->n_parts++] = (struct daosctl_metric_part){s->bound, s->value};
	m->parts        = v;
	return 0;
}

static int
read_sample(struct reader *r, char *text)
{
	struct sample          s;
	struct set            *set;
	struct daosctl_metric *m;
	const char            *end;
	int                    e = split_sample(r, text, &s);

	if (e != 0)
		return e;
	set = set_of_sample(r, s.name, &end);
	if (set == NULL)
		return r->n == METRIC_SETS_MAX ? -E2BIG : -ENOMEM;
	m = need_metric(r, set, &s);
	if (m == NULL)
		return -ENOMEM;
	if (str_eq(end, "_sum"))
		m->sum = s.value;
	else if (str_eq(end, "_count"))
		m->count = s.value >= 0 && s.value < 0x1p64 ? (uint64_t)s.value : 0;
	else if (s.has_bound && set->s.type >= DAOSCTL_METRIC_SUMMARY)
		return add_part(r, m, &s);
	else
		m->value = s.value;
	return 0;
}

/* ---- the whole ---- */

static int
by_set(const void *a, const void *b)
{
	const struct daosctl_metric_set *x = a, *y = b;

	return strcmp(x->name, y->name);
}

static int
by_bound(const void *a, const void *b)
{
	const struct daosctl_metric_part *x = a, *y = b;

	return (x->bound > y->bound) - (x->bound < y->bound);
}

static void
sort_parts(struct set *s)
{
	for (size_t i = 0; s->s.type == DAOSCTL_METRIC_SUMMARY && i < s->s.n_metrics; i++)
		if (s->metrics[i].n_parts > 1)
			qsort((void *)(uintptr_t)s->metrics[i].parts, s->metrics[i].n_parts,
			      sizeof(*s->metrics[i].parts), by_bound);
}

/* Sets that were described and have no sample are left out. */
static int
finish(struct reader *r, struct daosctl_metrics *ret)
{
	struct daosctl_metric_set *v = ctl_arena_alloc(r->arena, r->n, sizeof(*v));
	size_t                     n = 0;

	for (size_t i = 0; v != NULL && i < r->n; i++) {
		struct set *s = &r->sets[i];

		if (s->s.n_metrics == 0)
			continue;
		sort_parts(s);
		v[n]           = s->s;
		v[n++].metrics = s->metrics;
	}
	if (n > 1)
		qsort(v, n, sizeof(*v), by_set);
	*ret = (struct daosctl_metrics){.v = v, .n = n};
	return ctl_arena_error(r->arena);
}

int
metrics_read(struct ctl_arena *a, char *text, struct daosctl_metrics *ret, struct fault *f)
{
	struct reader r = {.arena = a};
	int           e = 0;

	for (char *save = marks_defuse(text), *line;
	     e == 0 && (line = strsep(&save, "\n")) != NULL;) {
		r.line++;
		line = str_trim(line);
		if (line[0] == '#')
			e = read_comment(&r, line + 1 + strspn(line + 1, " \t"));
		else if (line[0] != '\0')
			e = read_sample(&r, line);
	}
	if (e == -E2BIG)
		return fault_plain(f, e, "more than %d metrics", METRIC_SETS_MAX);
	if (e == -EBADMSG)
		return fault_plain(f, e, "line %u is no metric", r.line);
	return e == 0 ? finish(&r, ret) : e;
}
