/* Reads an ACL file with any line ending and with blanks around fields. Errors name the line. */
#include <string.h>

#include "common/acl.h"
#include "common/encoding.h"
#include "common/escape.h"
#include "common/str.h"
#include "common/user_file.h"

/* Besides ASCII: DOS end of file, no-break spaces, zero-width space, byte order mark. */
static const char *const blanks[] = {" ",      "\t",     "\f",     "\v",    "\x1a",
				     "\u00a0", "\u202f", "\u200b", "\ufeff"};

/* Like strsep() for LF, CRLF and CR. */
static char *
next_line(char **rest)
{
	char *line = *rest, *end = line != NULL ? strpbrk(line, "\r\n") : NULL;

	*rest = NULL;
	if (end != NULL) {
		*rest = end + (str_starts(end, "\r\n") ? 2 : 1);
		*end  = '\0';
	}
	return line;
}

static int
check_encoding(char *text, size_t len, struct fault *f)
{
	size_t line = 0;

	if (encoding_refuse_wide(text, len, f) == 0)
		return 0;
	while (next_line(&text) != NULL) /* up to the first NUL */
		line++;
	fault_wrap(f, "line %zu", line);
	return -EBADMSG;
}

static size_t
blank_len(const char *s)
{
	for (size_t i = 0; i < ARRAY_SIZE(blanks); i++)
		if (str_starts(s, blanks[i]))
			return strlen(blanks[i]);
	return 0;
}

static char *
trim(char *s)
{
	char *end;

	while (blank_len(s) > 0)
		s += blank_len(s);
	end = s;
	for (char *p = s; *p != '\0';) {
		if (blank_len(p) > 0)
			p += blank_len(p);
		else
			end = ++p;
	}
	*end = '\0';
	return s;
}

/* A name in another encoding, or with an invisible character, would match no user. */
static int
check_characters(const char *entry, struct fault *f)
{
	if (!escape_fits_json(entry, strlen(entry)))
		return fault_plain(f, -EBADMSG,
				   "the entry is not UTF-8; " MARK_FIX "save the file as UTF-8");
	for (const char *p = entry; *p != '\0'; p++)
		if ((unsigned char)*p < ' ' || (*p != ' ' && blank_len(p) > 0))
			return fault_plain(f, -EBADMSG,
					   "remove the tab, no-break space or other invisible "
					   "character after \"%.*s\"",
					   (int)MIN(p - entry, (ptrdiff_t)ACL_ENTRY_MAX), entry);
	return 0;
}

static int
add_line(struct acl *acl, char *line, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf entry = STRBUF_INIT;
	int                                  r;

	while (line != NULL) {
		const char *field = trim(strsep(&line, ":"));

		strbuf_add_len(&entry, field, strlen(field)); /* it may not be UTF-8 */
		if (line != NULL)
			strbuf_add_char(&entry, ':');
	}
	if (strbuf_error(&entry) < 0 || vec_reserve(&acl->entries, acl->entries.n + 1) < 0)
		return -ENOMEM;
	r = check_characters(entry.s, f);
	if (r == 0)
		acl->entries.v[acl->entries.n++] = strbuf_take(&entry);
	return r;
}

static int
parse_lines(char *text, struct acl *acl, struct fault *f)
{
	size_t lines[ACL_ENTRIES_MAX], n = 0;
	int    r;

	for (size_t number = 1; text != NULL; number++) {
		char *line = trim(next_line(&text));

		if (*line == '\0' || *line == '#')
			continue;
		if (n++ >= ACL_ENTRIES_MAX) /* the rest is only counted */
			continue;
		lines[n - 1] = number;
		r            = add_line(acl, line, f);
		if (r < 0) {
			fault_wrap(f, "line %zu", number);
			return r;
		}
	}
	r = acl_check_size(n, 0, f);
	if (r == 0 && n > 0)
		r = acl_check(acl->entries.v, lines, n, f);
	return r == -EINVAL ? -EBADMSG : r;
}

int
acl_read_file(const char *path, struct acl *ret, struct fault *f)
{
	_cleanup_(freep) char         *text = NULL;
	_cleanup_(acl_fini) struct acl acl  = {0};
	size_t                         len  = 0;
	int                            r = user_file_read(path, (size_t)ACL_FILE_MAX, &text, &len);

	if (r == -EFBIG)
		return fault_plain(f, r,
				   "ACL file %s exceeds the limit of %u bytes; an ACL holds %d "
				   "bytes (at most %d entries)",
				   path, ACL_FILE_MAX, ACL_BYTES_MAX, ACL_ENTRIES_MAX);
	if (r < 0)
		return fault_plain(f, r, "opening ACL file: open %s: %s", path,
				   user_file_strerror(r));
	r = check_encoding(text, len, f);
	if (r == 0)
		r = parse_lines(text, &acl, f);
	if (r < 0) {
		fault_wrap(f, "%s", path);
		return r;
	}
	if (acl.entries.n == 0)
		return fault_plain(f, -EINVAL, "ACL file '%s' contains no entries", path);
	*ret = acl;
	acl  = (struct acl){0};
	return 0;
}
