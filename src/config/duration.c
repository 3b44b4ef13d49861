/* Parses a sequence of decimal numbers, each with a unit. */
#include "config/duration.h"

#include <ctype.h>
#include <string.h>

#include "common/str.h"

#define NS_PER_MS 1000000

/* These two advance *text past what they read. */
static bool
read_number(const char **text, double *ret)
{
	const char *start = *text;
	double      scale = 1;

	for (*ret = 0; isdigit((unsigned char)**text); ++*text)
		*ret = *ret * 10 + (**text - '0');
	if (**text != '.')
		return *text > start;
	for (++*text; isdigit((unsigned char)**text); ++*text) {
		scale /= 10;
		*ret += scale * (**text - '0');
	}
	return *text > start + 1;
}

static bool
read_unit(const char **text, double *ret_ns)
{
	static const struct {
		const char *name;
		double      ns;
	} units[] = {{"ns", 1},   {"us", 1e3}, {"\u00b5s", 1e3}, {"\u03bcs", 1e3},
		     {"ms", 1e6}, {"s", 1e9},  {"m", 60e9},      {"h", 3600e9}};

	for (size_t i = 0; i < ARRAY_SIZE(units); i++) {
		if (str_starts(*text, units[i].name)) {
			*text += strlen(units[i].name);
			*ret_ns = units[i].ns;
			return true;
		}
	}
	return false;
}

int
cfg_duration_parse(const char *text, uint64_t *ret_ms)
{
	bool   negative = *text == '-';
	double total_ns = 0;

	text += negative || *text == '+';
	if (*text == '\0')
		return -EINVAL;
	if (str_eq(text, "0"))
		text++;
	while (*text != '\0') {
		double number, unit_ns;

		if (!read_number(&text, &number) || !read_unit(&text, &unit_ns))
			return -EINVAL;
		total_ns += number * unit_ns;
	}
	if (total_ns > (double)INT64_MAX || (negative && total_ns > 0))
		return -ERANGE;
	*ret_ms = ((uint64_t)total_ns + NS_PER_MS - 1) / NS_PER_MS;
	return 0;
}
