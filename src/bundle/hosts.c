/* Rewrites a pasted list into the grammar of host sets. */
#include "bundle/hosts.h"

#include <string.h>

#include "common/encoding.h"
#include "common/hostlist.h"
#include "common/str.h"

#define NAME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

#define NO_BREAK_SPACE "\xC2\xA0"

struct expansion {
	struct hostset *names;
	struct fault   *f;
};

/* Leaves one comma between the items. NULL without memory. */
static char *
normalize(const char *text)
{
	struct strbuf out       = STRBUF_INIT;
	bool          separated = false;
	bool          in_range  = false;

	strbuf_add(&out, "");
	for (const char *p = text, *end = text + strlen(text); p < end;) {
		size_t gap = *p == '#' ? strcspn(p, "\r\n")
			     : str_starts(p, NO_BREAK_SPACE)
				 ? strlen(NO_BREAK_SPACE)
				 : strspn(p, in_range ? " \t" : " \t\r\n;,");

		gap += encoding_mark_size(p, (size_t)(end - p));
		if (gap > 0) {
			separated = out.len > 0 && !in_range;
			p += gap;
			continue;
		}
		if (separated)
			strbuf_add_char(&out, ',');
		separated = false;
		in_range  = *p == '[' || (in_range && *p != ']');
		strbuf_add_char(&out, *p++);
	}
	return strbuf_take(&out);
}

static int
add_name(const char *name, void *arg)
{
	struct expansion *x = arg;

	if (strchr(name, ':') != NULL)
		return fault_plain(x->f, -EINVAL,
				   "\"%.200s\": give a host name or an IPv4 address; " MARK_FIX
				   "set the port "
				   "with --port",
				   name);
	if (name[strspn(name, NAME_CHARS)] != '\0')
		return fault_plain(
		    x->f, -EINVAL,
		    "\"%.200s\" is no host name: it may have letters, digits and the "
		    "characters . _ -",
		    name);
	return hostset_insert(x->names, name, x->f);
}

static int
expand(const char *text, struct expansion *x)
{
	struct hostset *set = NULL;
	int             r   = hostset_parse(text, &set, x->f);

	r = r ?: hostset_each(set, add_name, x);
	(void)hostset_free(set);
	return r;
}

static int
append(const char *name, void *list)
{
	return cfg_list_add(list, name);
}

int
bundle_hosts_parse(const char *text, struct cfg_list *names, char **ret_folded, struct fault *f)
{
	_cleanup_(freep) char *plain = normalize(text);
	struct expansion       x     = {.f = f};
	int                    r     = plain != NULL ? hostset_new(&x.names) : -ENOMEM;

	r = r ?: expand(plain, &x);
	if (r == 0 && hostset_count(x.names) == 0)
		r = fault_plain(f, -EINVAL, "the list is empty");
	r = r ?: hostset_each(x.names, append, names);
	if (r == 0 && ret_folded != NULL) {
		*ret_folded = hostset_text(x.names);
		r           = *ret_folded != NULL ? 0 : -ENOMEM;
	}
	(void)hostset_free(x.names);
	return r;
}
