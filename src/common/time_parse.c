/* Parses durations and RFC 3339 times. */
#include "common/time_parse.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

#define DIGITS_MAX 9

int
time_parse_duration(const char *text, uint64_t *ret_ms)
{
	static const char     units[]   = "smhdw";
	static const uint64_t seconds[] = {1, 60, 3600, 86400, 604800};
	uint64_t              total_ms  = 0;

	do {
		size_t      n     = strspn(text, "0123456789");
		const char *unit  = text[n] != '\0' ? strchr(units, text[n]) : NULL;
		uint64_t    value = 0;

		if (n == 0 || n > DIGITS_MAX || unit == NULL)
			return -EINVAL;
		for (size_t i = 0; i < n; i++)
			value = value * 10 + (uint64_t)(text[i] - '0');
		total_ms = MIN(total_ms + value * seconds[unit - units] * 1000, UINT64_MAX / 2);
		text += n + 1;
	} while (*text != '\0');
	*ret_ms = total_ms;
	return 0;
}

static int
parse_ago(const char *text, uint64_t now_ms, uint64_t *ret_ms)
{
	uint64_t ago_ms;
	int      r = time_parse_duration(text, &ago_ms);

	if (r == 0)
		*ret_ms = now_ms - MIN(ago_ms, now_ms);
	return r;
}

/* Returns what follows the time of day, or NULL. */
static const char *
parse_clock(const char *text, struct tm *tm, uint64_t *ret_ms)
{
	const char *rest = strptime(text, "%H:%M", tm);

	if (rest != NULL && *rest == ':')
		rest = strptime(rest, ":%S", tm);
	if (rest == NULL || *rest != '.' || !isdigit((unsigned char)rest[1]))
		return rest;
	rest++;
	for (uint64_t scale = 100; isdigit((unsigned char)*rest); scale /= 10)
		*ret_ms += (uint64_t)(*rest++ - '0') * scale;
	return rest;
}

int
time_parse(const char *text, uint64_t now_ms, uint64_t *ret_ms)
{
	struct tm   tm   = {.tm_isdst = -1};
	struct tm   zone = {0};
	uint64_t    ms   = 0;
	const char *rest = strptime(text, "%Y-%m-%d", &tm);
	int         day  = tm.tm_mday;
	time_t      seconds;

	if (rest == NULL)
		return parse_ago(text, now_ms, ret_ms);
	if (*rest == 'T' || *rest == ' ')
		rest = parse_clock(rest + 1, &tm, &ms);
	if (rest != NULL && *rest == '\0') {
		seconds = mktime(&tm);
	} else {
		rest    = rest != NULL ? strptime(rest, "%z", &zone) : NULL;
		seconds = timegm(&tm) - zone.tm_gmtoff;
	}
	/* A day that does not exist has been moved to the next month. */
	if (rest == NULL || *rest != '\0' || seconds < 0 || tm.tm_mday != day)
		return -EINVAL;
	*ret_ms = (uint64_t)seconds * 1000 + ms;
	return 0;
}
