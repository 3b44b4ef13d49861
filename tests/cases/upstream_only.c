/* Text forms of DAOS 2.8 that only the recorded rows use. */
#include "upstream_only.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "common/str.h"

static int
add_entry(struct acl *acl, const char *entry)
{
	char *copy = strdup(entry);
	int   r    = copy == NULL ? -ENOMEM : vec_push(&acl->entries, copy);

	if (r < 0)
		free(copy);
	return r;
}

int
acl_parse(const char *text, struct acl *ret)
{
	_cleanup_(freep) char         *copy = strdup(text);
	_cleanup_(acl_fini) struct acl acl  = {0};
	char                          *rest = copy, *line;
	int                            r;

	if (copy == NULL)
		return -ENOMEM;
	while ((line = strsep(&rest, "\n")) != NULL) {
		line = str_trim(line);
		if (*line == '\0' || *line == '#')
			continue;
		r = add_entry(&acl, line);
		if (r < 0)
			return r;
	}
	*ret = acl;
	acl  = (struct acl){0};
	return 0;
}

int
rank_set_parse_json(struct rank_set *set, const char *json, struct fault *f)
{
	_cleanup_(freep) char               *copy  = strdup(json);
	_cleanup_(strbuf_fini) struct strbuf dense = STRBUF_INIT;
	char                                *s;
	size_t                               n;

	if (copy == NULL)
		return -ENOMEM;
	s = str_trim(copy);
	n = strlen(s);
	if (str_eq(s, "null"))
		s = copy + strlen(copy), n = 0;
	if (n >= 2 && s[0] == '"' && s[n - 1] == '"') {
		s[n - 1] = '\0';
		return rank_set_parse(set, s + 1, f);
	}
	/* An array of numbers: the same text once blanks are taken out. */
	for (; *s != '\0'; s++)
		if (!isspace((unsigned char)*s))
			strbuf_add_char(&dense, *s);
	if (strbuf_error(&dense) < 0)
		return -ENOMEM;
	return rank_set_parse(set, strbuf_str(&dense), f);
}

char *
rank_set_json(const struct rank_set *set)
{
	struct strbuf out = STRBUF_INIT;

	strbuf_add_char(&out, '[');
	rank_set_foreach(set, r) strbuf_addf(&out, "%s%" PRIu64, out.len > 1 ? "," : "", r);
	strbuf_add_char(&out, ']');
	return strbuf_take(&out);
}

char *
size_format_human(double value, enum size_human_base base, const char *suffix,
		  char buf[SIZE_TEXT_MAX])
{
	static const char powers[] = " KMGTPEZY";
	double            step     = base == SIZE_HUMAN_BINARY ? 1024 : 1000;
	const char       *infix    = base == SIZE_HUMAN_BINARY && *suffix != '\0' ? "i" : "";
	double            scaled   = value;

	if (value == 0) {
		(void)snprintf(buf, SIZE_TEXT_MAX, "0 %s", suffix);
		return buf;
	}
	for (size_t i = 0; powers[i] != '\0'; i++) {
		if (fabs(scaled) >= step) {
			scaled /= step;
			continue;
		}
		if (i == 0) /* upstream prints the binary mark without a power, too */
			(void)snprintf(buf, SIZE_TEXT_MAX, "%.2f%s%s%s", scaled,
				       *suffix != '\0' ? " " : "", infix, suffix);
		else
			(void)snprintf(buf, SIZE_TEXT_MAX, "%.2f %c%s%s", scaled, powers[i], infix,
				       suffix);
		return buf;
	}
	(void)snprintf(buf, SIZE_TEXT_MAX, "%E %s%s", value, infix, suffix);
	return buf;
}

char *
pool_size_ratios_text(const struct pool_size_ratios *r)
{
	struct strbuf out = STRBUF_INIT;

	for (size_t i = 0; i < r->n; i++)
		strbuf_addf(&out, "%s%.2f%%", i > 0 ? "," : "", r->v[i] * 100);
	return strbuf_take(&out);
}

char *
pool_size_amount_text(const struct pool_size_amount *a)
{
	char buf[SIZE_TEXT_MAX];

	return a->percent > 0 ? str_format("%u%%", a->percent)
			      : strdup(size_format_si(a->bytes, buf));
}
