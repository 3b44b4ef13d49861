/*
 * Validates a whole ACL. The number of entries is checked before any of them is parsed, and
 * duplicates are found by sorting.
 */
#include <string.h>

#include "common/acl.h"

#define ACE_HEADER_BYTES 32
#define ACE_NAME_ALIGN   8

size_t
ace_bytes(const struct ace *ace)
{
	enum ace_class kind = ace_class(ace);

	if (kind != ACE_CLASS_USER && kind != ACE_CLASS_GROUP)
		return ACE_HEADER_BYTES;
	return ACE_HEADER_BYTES + (strlen(ace->principal) / ACE_NAME_ALIGN + 1) * ACE_NAME_ALIGN;
}

int
ace_compare(const struct ace *a, const struct ace *b)
{
	int order = (int)(a->flags & ACE_GROUP) - (int)(b->flags & ACE_GROUP);

	return order != 0 ? order : strcmp(a->principal, b->principal);
}

static int
too_large(size_t n, struct fault *f)
{
	return fault_plain(f, -E2BIG,
			   "an ACL of %zu entries exceeds the limit of %d bytes (at most %d "
			   "entries, fewer with long names); " MARK_FIX
			   "grant access to groups instead",
			   n, ACL_BYTES_MAX, ACL_ENTRIES_MAX);
}

int
acl_check_size(size_t n, size_t bytes, struct fault *f)
{
	return n > ACL_ENTRIES_MAX || bytes > ACL_BYTES_MAX ? too_large(n, f) : 0;
}

struct numbered_ace {
	struct ace ace;
	size_t     index;
};

static int
by_principal(const void *a, const void *b)
{
	const struct numbered_ace *x = a, *y = b;
	int                        order = ace_compare(&x->ace, &y->ace);

	return order != 0 ? order : (x->index > y->index) - (x->index < y->index);
}

static int
bad_entry(char *const *entries, const size_t *lines, size_t index, struct fault *f)
{
	fault_wrap(f, "ACL entry \"%.*s\"", ACL_ENTRY_MAX, entries[index]);
	if (lines != NULL)
		fault_wrap(f, "line %zu", lines[index]);
	return -EINVAL;
}

int
acl_check(char *const *entries, const size_t *lines, size_t n, struct fault *f)
{
	_cleanup_(freep) struct numbered_ace *v     = NULL;
	size_t                                bytes = 0;

	if (n > ACL_ENTRIES_MAX)
		return too_large(n, f);
	v = calloc(n + 1, sizeof(*v));
	if (v == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		if (ace_parse(entries[i], &v[i].ace, f) < 0)
			return bad_entry(entries, lines, i, f);
		v[i].index = i;
		bytes += ace_bytes(&v[i].ace);
	}
	qsort(v, n, sizeof(*v), by_principal);
	for (size_t i = 1; i < n; i++) {
		size_t first = v[i - 1].index;

		if (ace_compare(&v[i - 1].ace, &v[i].ace) != 0)
			continue;
		(void)fault_plain(f, -EINVAL,
				  "%s already has an entry (%s %zu); " MARK_FIX "combine the two",
				  v[i].ace.principal, lines != NULL ? "line" : "number",
				  lines != NULL ? lines[first] : first + 1);
		return bad_entry(entries, lines, v[i].index, f);
	}
	return acl_check_size(n, bytes, f);
}
