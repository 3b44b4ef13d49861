/*
 * Removes from an error's text what is there for programs. Servers nest such texts in one another, and
 * upstream's and older ones do too, so this works on the text and not on the status that it came from.
 */
#include <ctype.h>
#include <string.h>

#include "common/diagnostic.h"

#define LOWER  "abcdefghijklmnopqrstuvwxyz"
#define UPPER  "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

/* Each of these returns what follows the match, or NULL. They accept NULL, so that they can be chained. */

static char *
skip_text(char *s, const char *text)
{
	return s != NULL && str_starts(s, text) ? s + strlen(text) : NULL;
}

static char *
skip_some(char *s, const char *characters)
{
	size_t len = s != NULL ? strspn(s, characters) : 0;

	return len > 0 ? s + len : NULL;
}

/* `server: code = 509` */
static char *
skip_fault_code(char *s)
{
	return skip_some(skip_text(skip_some(s, LOWER "_"), ": code = "), DIGITS);
}

/* `mgmt.PoolDestroyReq` */
static char *
skip_type(char *s)
{
	char *name = skip_text(skip_some(s, LOWER), ".");
	char *end  = skip_some(name, LOWER UPPER DIGITS);

	if (end == NULL || !isupper((unsigned char)*name) || end - name <= (ptrdiff_t)strlen("Req"))
		return NULL;
	return str_starts(end - strlen("Req"), "Req") ? end : NULL;
}

/* `/mgmt.MgmtSvc/PoolDestroy` */
static char *
skip_method(char *s)
{
	char *service = skip_text(skip_some(skip_text(s, "/"), LOWER), ".");

	return skip_some(skip_text(skip_some(service, LOWER UPPER), "/"), LOWER UPPER DIGITS);
}

/* Puts `with`, which is not longer, in the place of the text from s to end. */
static void
replace(char *s, const char *end, const char *with)
{
	size_t len = strlen(with);

	memmove(s + len, end, strlen(end) + 1);
	for (size_t i = 0; i < len; i++)
		s[i] = with[i];
}

/* Moves the quoted text that begins at `from` to s. A text that was cut has no closing quote. */
static void
unquote(char *s, const char *from)
{
	for (; *from != '\0' && *from != '"'; from++) {
		if (from[0] == '\\' && (from[1] == '"' || from[1] == '\\'))
			from++;
		*s++ = *from;
	}
	replace(s, from + (*from == '"'), "");
}

static bool
remove_status(char *s)
{
	char *code = skip_text(s, "rpc error: code = ");
	char *text = skip_text(skip_some(code, LOWER UPPER DIGITS "()"), " desc = ");
	char *service;

	if (text == NULL)
		return false;
	service = skip_text(text, "unknown service ");
	if (service == NULL)
		service =
		    skip_text(skip_some(skip_text(text, "unknown method "), LOWER UPPER DIGITS),
			      " for service ");
	service = skip_some(service, LOWER UPPER DIGITS ".")
		      ?: skip_method(skip_text(text, "unknown method "));
	if (service != NULL) {
		replace(s, service, "the server's release does not support this");
	} else if (*text == '\0') { /* the code is all there is to say */
		text[-(ptrdiff_t)strlen(" desc = ")] = '\0';
		replace(s, code, "");
	} else {
		replace(s, text, "");
	}
	return true;
}

static bool
remove_quoting(char *s)
{
	char *text = skip_text(skip_fault_code(s), " description = \"");

	text = text ?: skip_text(skip_fault_code(s), " resolution = \"");
	text = text ?: skip_text(s, "connection error: desc = \"transport: ");
	text = text ?: skip_text(s, "connection error: desc = \"");
	if (text != NULL)
		unquote(s, text);
	return text != NULL;
}

/* Returns false if nothing matched, or the match has no room for `with`. */
static bool
reword(char *s, const char *end, const char *with)
{
	if (end == NULL || (size_t)(end - s) < strlen(with))
		return false;
	replace(s, end, with);
	return true;
}

/* Servers report a certificate of another role in the words of DAOS 2.8. */
static bool
reword_mismatch(char *s)
{
	char *role = skip_text(skip_some(skip_text(s, "component mismatch (req: \""), LOWER),
			       "\" != cert: \"");
	char *end  = skip_some(role, LOWER);

	return reword(end, skip_text(end, "\")"), "") &&
	       reword(s, role, "wrong certificate: it has the role ");
}

/* Contexts that name functions and requests. JSON keeps them, as DAOS 2.8 has them. */
static bool
reword_context(char *s)
{
	static const char *const contexts[][2] = {
	    {"failed to generate PoolCreate request: ", "pool create failed: "},
	    {"getMaxPoolSize: ", ""},
	    {"SystemQuery: ", ""},
	    {"System-Query command failed: ", "system query failed: "},
	    {"GetAttachInfo failed: ", ""},
	    {"unable to create database config: unable to retrieve replicas from config: ", ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(contexts); i++)
		if (reword(s, skip_text(s, contexts[i][0]), contexts[i][1]))
			return true;
	return false;
}

/* Removes one wrapper or name that begins at s, if there is one. */
static bool
remove_wrapper(char *s)
{
	return remove_status(s) || remove_quoting(s) || reword_mismatch(s) || reword_context(s) ||
	       reword(s, skip_text(skip_type(skip_text(s, "version check failed for *")), ": "),
		      "") ||
	       reword(s, skip_type(skip_text(s, "access denied for *")), "access denied") ||
	       reword(s, skip_method(skip_text(s, "to call ")), "for this request") ||
	       reword(s, skip_text(skip_type(s), " request"), "request") ||
	       reword(s, skip_type(skip_text(s, "*")), "request");
}

/* "set-prop failed: set-prop failed: ..." */
static void
remove_repeated_context(char *text)
{
	for (char *end; (end = strstr(text, ": ")) != NULL;) {
		size_t len = (size_t)(end - text) + strlen(": ");

		if (memmem(text, len, MARK_PREFIX, strlen(MARK_PREFIX)) != NULL)
			break; /* a command may follow */
		if (strncmp(text, text + len, len) == 0)
			replace(text, text + len, "");
		else
			text += len;
	}
}

char *
diag_make_plain(char *text)
{
	for (char *s = text; *s != '\0';) {
		bool starts_word = s == text || strchr(" \t\n\"(", s[-1]) != NULL ||
				   (s - text >= MARK_LEN && marks_at(s - MARK_LEN));

		if (!starts_word || !remove_wrapper(s))
			s += marks_skip(s) - s;
	}
	remove_repeated_context(text);
	return text;
}

void
diag_add_plain(struct strbuf *out, const char *text)
{
	_cleanup_(freep) char *copy = strdup(text);

	if (copy == NULL)
		out->error = -ENOMEM;
	else
		strbuf_add(out, diag_make_plain(copy));
}
