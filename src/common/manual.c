/* Finds the manual from the program's own path, so that a package may have any prefix. */
#include "common/manual.h"

#include <string.h>

#include "common/fs.h"
#include "common/marks.h"

#define REFERENCE  "docs/"
#define NAME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

/* The length of the reference that begins at s, or 0. */
static size_t
reference_length(const char *text, const char *s)
{
	size_t len = strlen(REFERENCE);

	if (!str_starts(s, REFERENCE) || (s > text && strchr(" \n(", s[-1]) == NULL))
		return 0;
	len += strspn(s + len, NAME_CHARS);
	return str_starts(s + len, ".md") ? len + strlen(".md") : 0;
}

char *
manual_resolve_in(const char *dir, const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf out    = STRBUF_INIT;
	const char                          *copied = text;

	for (const char *s = text; *s != '\0'; s = marks_skip(s)) {
		size_t                 len  = reference_length(text, s);
		_cleanup_(freep) char *page = NULL;

		if (len > 0)
			page = str_format("%s/%.*s", dir, (int)(len - strlen(REFERENCE)),
					  s + strlen(REFERENCE));
		if (page == NULL || !fs_exists(page))
			continue;
		strbuf_add_len(&out, copied, (size_t)(s - copied));
		strbuf_add(&out, page);
		copied = s + len;
	}
	if (copied == text)
		return NULL;
	strbuf_add_len(&out, copied, strlen(copied));
	return strbuf_take(&out);
}

char *
manual_resolve(const char *text)
{
	_cleanup_(freep) char *beside = NULL, *dir = NULL;

	if (strstr(text, REFERENCE) == NULL)
		return NULL;
	beside = fs_beside_us("../" MANUAL_DIR);
	dir    = beside != NULL ? realpath(beside, NULL) : NULL;
	return dir != NULL ? manual_resolve_in(dir, text) : NULL;
}
