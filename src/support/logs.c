/*
 * Copying logs, whole or the lines of a period. A line without a time belongs to the one before it.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/safe_path.h"
#include "support_private.h"

#define STAMP "dddd/dd/dd dd:dd:dd" /* d: a digit; in JSON logs - and T stand for / and blank */

static char
plain(char c)
{
	return isdigit((unsigned char)c) ? 'd' : c == '-' ? '/' : c == 'T' ? ' ' : c;
}

/* The first time in a line, in the form of STAMP. */
static bool
find_stamp(const char *line, char ret[sizeof(STAMP)])
{
	for (; *line != '\0'; line++) {
		size_t i = 0;

		while (STAMP[i] != '\0' && plain(line[i]) == STAMP[i]) {
			ret[i] = STAMP[i] == 'd' ? line[i] : STAMP[i];
			i++;
		}
		ret[i] = '\0';
		if (STAMP[i] == '\0')
			return true;
	}
	return false;
}

/* `2026/12/31 23:59:59`, which sorts by time. */
static void
stamp_of(char buf[32], const char *date, const char *clock)
{
	(void)snprintf(buf, 32, "%.10s %s%.8s", date, clock[1] == ':' ? "0" : "", clock);
	for (char *c = buf; *c != '\0' && *c != ' '; c++)
		*c = *c == '-' ? '/' : *c;
}

static int
copy_lines(FILE *in, FILE *out, const struct sup_period *p)
{
	_cleanup_(freep) char *line  = NULL;
	size_t                 size  = 0;
	bool                   whole = str_empty(p->start_date) && str_empty(p->end_date);
	bool                   on    = whole;
	char                   start[32], end[32], stamp[sizeof(STAMP)];
	ssize_t                n;

	if (!whole) {
		stamp_of(start, p->start_date,
			 str_empty(p->start_time) ? "00:00:00" : p->start_time);
		stamp_of(end, p->end_date, str_empty(p->end_time) ? "23:59:59" : p->end_time);
	}
	while ((n = getline(&line, &size, in)) > 0) {
		if (!whole && find_stamp(line, stamp)) {
			if (strcmp(stamp, end) > 0)
				break;
			on = strcmp(stamp, start) >= 0;
		}
		if (on && fwrite(line, 1, (size_t)n, out) != (size_t)n)
			return -EIO;
	}
	return ferror(in) ? -EIO : 0;
}

/* Takes over a descriptor or a negative errno. NULL with errno set on failure. */
static FILE *
stream_of(int fd, const char *mode)
{
	FILE *stream = fd < 0 ? NULL : fdopen(fd, mode);

	if (stream == NULL) {
		closep(&fd);
		errno = fd < 0 ? -fd : ENOMEM;
	}
	return stream;
}

int
sup_copy_log(const char *from, const char *dir, const struct sup_period *period, struct fault *f)
{
	_cleanup_(freep) char *to = str_format("%s/%s", dir, basename(from));
	FILE                  *in, *out;
	int                    r;

	if (to == NULL)
		return -ENOMEM;
	in = stream_of(path_open_regular(from, PATH_OWN_LINKS), "r");
	if (in == NULL)
		return fault_plain(f, -errno, "cannot read %s: %s", from, path_strerror(-errno));
	out = stream_of(sup_create_file(to, NULL), "w");
	r   = out == NULL ? -errno : copy_lines(in, out, period);
	(void)fclose(in); /* it was only read */
	if (out != NULL && fclose(out) != 0 && r == 0)
		r = -errno;
	return r < 0 ? fault_plain(f, r, "cannot copy %s to %s: %s", from, to, strerror(-r)) : 0;
}

/* ---- what a period may be ---- */

static bool
is_time(const char *text, const char *format, size_t len)
{
	struct tm   tm  = {0};
	const char *end = strptime(text, format, &tm);

	return end != NULL && *end == '\0' && strlen(text) == len;
}

/* An hour below ten may have one digit. */
static bool
is_clock(const char *text)
{
	return is_time(text, "%H:%M:%S", text[0] != '\0' && text[1] == ':' ? 7 : 8);
}

int
sup_period_check(const struct sup_period *p, struct fault *f)
{
	bool dated = !str_empty(p->start_date) || !str_empty(p->end_date);

	if (dated && (str_empty(p->start_date) || !is_time(p->start_date, "%Y-%m-%d", 10)))
		return fault_plain(
		    f, -EINVAL, "Invalid date, please provide the startDate in YYYY-MM-DD format");
	if (dated && (str_empty(p->end_date) || !is_time(p->end_date, "%Y-%m-%d", 10)))
		return fault_plain(f, -EINVAL,
				   "Invalid date, please provide the endDate in YYYY-MM-DD format");
	if (dated && strcmp(p->start_date, p->end_date) > 0)
		return fault_plain(f, -EINVAL, "start-date can not be after end-date");
	if (!str_empty(p->start_time) && !is_clock(p->start_time))
		return fault_plain(
		    f, -EINVAL,
		    "Invalid log-start-time, please provide the time in HH:MM:SS format");
	if (!str_empty(p->end_time) && !is_clock(p->end_time))
		return fault_plain(
		    f, -EINVAL, "Invalid log-end-time, please provide the time in HH:MM:SS format");
	return 0;
}
