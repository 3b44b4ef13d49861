/* Different names never get the same principal: the user `root@` does not become root. */
#include "common/principal.h"

#include <string.h>

#include "common/str.h"

bool
principal_has_domain(const char *name)
{
	const char *at = strchr(name, '@');

	return at != NULL && at != name && at[1] != '\0' && strchr(at + 1, '@') == NULL;
}

char *
principal_from_name(const char *name)
{
	return str_format("%s%s", name, principal_has_domain(name) ? "" : "@");
}

static bool
is_earlier_form(const char *earlier, const char *principal)
{
	return principal_has_domain(principal) && str_starts(earlier, principal) &&
	       str_eq(earlier + strlen(principal), "@");
}

bool
principal_is_same_owner(const char *a, const char *b)
{
	return str_eq(a, b) || is_earlier_form(a, b) || is_earlier_form(b, a);
}
