/*
 * Fault domains: normalised levels, each with an optional label.
 */
#include "common/fault_domain.h"

#include <ctype.h>
#include <string.h>

#include "common/str.h"

struct level {
	char *text; /* "label=name" or "name", as printed */
	bool  has_label;
};

struct fault_domain {
	size_t       n;
	struct level levels[];
};

struct fault_domain *
fault_domain_free(struct fault_domain *d)
{
	if (d != NULL) {
		for (size_t i = 0; i < d->n; i++)
			free(d->levels[i].text);
		free(d);
	}
	return NULL;
}

static bool
is_trimmed(char c)
{
	return isspace((unsigned char)c) || c == '"';
}

/* Cuts blanks and quotes off both ends, lowers the rest. Returns what remains, inside s. */
static char *
normalise(char *s)
{
	size_t n;

	while (is_trimmed(*s))
		s++;
	n = strlen(s);
	while (n > 0 && is_trimmed(s[n - 1]))
		n--;
	s[n] = '\0';
	for (char *c = s; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	return s;
}

static int
check_part(const char *part, const char *level, struct fault *f)
{
	if (*part == '\0')
		return fault_plain(f, -EINVAL, "a level of the fault domain is empty: \"%.100s\"",
				   level);
	if (strchr(part, '/') != NULL)
		return fault_plain(f, -EINVAL, "level \"%.100s\" of the fault domain contains '/'",
				   level);
	if (strchr(part, '=') != NULL)
		return fault_plain(f, -EINVAL,
				   "level \"%.100s\" of the fault domain has more than one '='",
				   level);
	return 0;
}

static int
level_init(struct level *l, const char *text, struct fault *f)
{
	_cleanup_(freep) char *copy = strdup(text);
	char                  *label, *name;
	int                    r;

	if (copy == NULL)
		return -ENOMEM;
	name = strchr(copy, '=');
	if (name != NULL)
		*name++ = '\0';
	label = name != NULL ? normalise(copy) : NULL;
	name  = normalise(name != NULL ? name : copy);
	r     = label != NULL ? check_part(label, text, f) : 0;
	if (r == 0)
		r = check_part(name, text, f);
	if (r < 0)
		return r;
	l->has_label = label != NULL;
	l->text      = l->has_label ? str_format("%s=%s", label, name) : strdup(name);
	return l->text != NULL ? 0 : -ENOMEM;
}

int
fault_domain_new(const char *const *levels, size_t n, struct fault_domain **ret, struct fault *f)
{
	struct fault_domain *d;
	int                  r = 0;

	if (n > FAULT_DOMAIN_MAX_LEVELS)
		return fault_plain(f, -EINVAL,
				   "a fault domain of more than %d levels is not accepted",
				   FAULT_DOMAIN_MAX_LEVELS);
	d = calloc(1, sizeof(*d) + n * sizeof(d->levels[0]));
	if (d == NULL)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < n; i++) {
		d->n = i + 1; /* counted first, so that freeing covers a half-built level */
		r    = level_init(&d->levels[i], levels[i], f);
		if (r == 0 && d->levels[i].has_label != d->levels[0].has_label)
			r = fault_plain(
			    f, -EINVAL,
			    "the fault domain has levels with and without a label (\"%.100s\")",
			    levels[i]);
	}
	if (r < 0)
		(void)fault_domain_free(d);
	else
		*ret = d;
	return r;
}

int
fault_domain_parse(const char *text, struct fault_domain **ret, struct fault *f)
{
	_cleanup_(freep) char *copy = strdup(text);
	const char            *levels[FAULT_DOMAIN_MAX_LEVELS + 1];
	char                  *trimmed, *rest, *level;
	size_t                 n = 0;

	if (copy == NULL)
		return -ENOMEM;
	trimmed = str_trim(copy);
	if (str_eq(trimmed, "(nil)")) {
		*ret = NULL;
		return 0;
	}
	if (*trimmed == '\0' || str_eq(trimmed, "/"))
		return fault_domain_new(NULL, 0, ret, f);
	if (*trimmed != '/')
		return fault_plain(f, -EINVAL, "fault domain \"%.100s\" does not start with '/'",
				   trimmed);
	rest = trimmed + 1;
	while ((level = strsep(&rest, "/")) != NULL) {
		levels[n++] = level;
		if (n == ARRAY_SIZE(levels))
			break;
	}
	return fault_domain_new(levels, n, ret, f);
}

char *
fault_domain_text(const struct fault_domain *d)
{
	struct strbuf out = STRBUF_INIT;

	if (d == NULL)
		strbuf_add(&out, "(nil)");
	else if (d->n == 0)
		strbuf_add_char(&out, '/');
	for (size_t i = 0; d != NULL && i < d->n; i++) {
		strbuf_add_char(&out, '/');
		strbuf_add(&out, d->levels[i].text);
	}
	return strbuf_take(&out);
}

size_t
fault_domain_n_levels(const struct fault_domain *d)
{
	return d != NULL ? d->n : 0;
}

bool
fault_domain_has_labels(const struct fault_domain *d)
{
	return fault_domain_n_levels(d) > 0 && d->levels[0].has_label;
}

bool
fault_domain_has_control_characters(const struct fault_domain *d)
{
	for (size_t i = 0; i < fault_domain_n_levels(d); i++)
		for (const unsigned char *c = (const unsigned char *)d->levels[i].text; *c != 0; c++)
			if (*c < 0x20 || *c == 0x7f || (*c == 0xc2 && c[1] >= 0x80 && c[1] < 0xa0))
				return true;
	return false;
}

const char *
fault_domain_level_text(const struct fault_domain *d, size_t i)
{
	return i < fault_domain_n_levels(d) ? d->levels[i].text : NULL;
}
