/*
 * Lists of entries in the engine's order, and what they allow.
 */
#include "poolsvc/access.h"

#include <stdio.h>

#include "common/principal.h"
#include "common/str.h"

#define OWNER    "OWNER@"
#define GROUP    "GROUP@"
#define EVERYONE "EVERYONE@"

void
ps_access_fini(struct ps_access *a)
{
	vec_fini(&a->entries);
}

int
ps_access_copy(const struct ps_access *a, struct ps_access *ret)
{
	struct ps_access c = *a;

	memset(&c.entries, 0, sizeof(c.entries));
	if (vec_reserve(&c.entries, a->entries.n) < 0)
		return -ENOMEM;
	if (a->entries.n > 0)
		memcpy(c.entries.v, a->entries.v, a->entries.n * sizeof(*a->entries.v));
	c.entries.n = a->entries.n;
	*ret        = c;
	return 0;
}

int32_t
ps_access_default(bool is_container, struct ps_access *ret)
{
	static char *const pool[]      = {(char *)"A::OWNER@:rw", (char *)"A:G:GROUP@:rw"};
	static char *const container[] = {(char *)"A::OWNER@:rwdtTaAo", (char *)"A:G:GROUP@:rwtT"};
	struct ps_access   a           = {.owner = "NOBODY@", .owner_group = "NOBODY@"};
	int32_t            r           = ps_access_replace(&a, is_container ? container : pool, 2, NULL);

	if (r == 0)
		*ret = a;
	return r;
}

static struct ace *
find(const struct ps_access *a, enum ace_class class, const char *principal)
{
	vec_foreach (&a->entries, e)
		if (ace_class(e) == class && str_eq(e->principal, principal))
			return e;
	return NULL;
}

static int
compare_entries(const void *a, const void *b)
{
	return ace_compare(*(const struct ace *const *)a, *(const struct ace *const *)b);
}

/* Valid entries of a request: each replaces that of its principal, or is appended. */
static int32_t
add_entries(struct ps_access *a, char *const *entries, size_t n)
{
	size_t                        had    = a->entries.n;
	_cleanup_(freep) struct ace **sorted = calloc(had + 1, sizeof(*sorted));

	if (sorted == NULL || vec_reserve(&a->entries, had + n) < 0)
		return -DER_NOMEM;
	for (size_t i = 0; i < had; i++)
		sorted[i] = &a->entries.v[i];
	qsort(sorted, had, sizeof(*sorted), compare_entries);
	for (size_t i = 0; i < n; i++) {
		struct ace *ace = &a->entries.v[a->entries.n], **old;

		(void)ace_parse(entries[i], ace, NULL); /* checked by the caller */
		old = bsearch(&ace, sorted, had, sizeof(*sorted), compare_entries);
		if (old != NULL)
			**old = *ace;
		else
			a->entries.n++;
	}
	return 0;
}

/* Replaces the entries of a by those of `from`, ordered by class, if they fit. */
static int32_t
set_entries(struct ps_access *a, const struct ps_access *from, struct fault *why)
{
	size_t bytes = 0;

	vec_foreach (&from->entries, e)
		bytes += ace_bytes(e);
	if (acl_check_size(from->entries.n, bytes, why) < 0)
		return -DER_INVAL;
	if (vec_reserve(&a->entries, from->entries.n) < 0)
		return -DER_NOMEM;
	a->entries.n = 0;
	for (enum ace_class class = 0; class < _ACE_CLASS_MAX; class++)
		vec_foreach (&from->entries, e)
			if (ace_class(e) == class)
				a->entries.v[a->entries.n++] = *e;
	return 0;
}

static int32_t
change(struct ps_access *a, bool keep, char *const *entries, size_t n, struct fault *why)
{
	struct ps_access c = {0};
	int32_t          r;

	if (n == 0)
		return fault_plain(why, -DER_INVAL, "an ACL needs at least one entry");
	r = acl_check(entries, NULL, n, why);
	if (r < 0)
		return r == -ENOMEM ? -DER_NOMEM : -DER_INVAL;
	if (keep && ps_access_copy(a, &c) < 0)
		return -DER_NOMEM;
	r = add_entries(&c, entries, n);
	if (r == 0)
		r = set_entries(a, &c, why);
	ps_access_fini(&c);
	return r;
}

int32_t
ps_access_replace(struct ps_access *a, char *const *entries, size_t n, struct fault *why)
{
	return change(a, false, entries, n, why);
}

int32_t
ps_access_merge(struct ps_access *a, char *const *entries, size_t n, struct fault *why)
{
	return change(a, true, entries, n, why);
}

int32_t
ps_access_remove(struct ps_access *a, const char *principal)
{
	enum ace_class class;
	struct ace *e;

	if (str_eq(principal, OWNER)) {
		class = ACE_CLASS_OWNER;
	} else if (str_eq(principal, GROUP)) {
		class = ACE_CLASS_OWNER_GROUP;
	} else if (str_eq(principal, EVERYONE)) {
		class = ACE_CLASS_EVERYONE;
	} else if (strncmp(principal, "u:", 2) == 0 || strncmp(principal, "g:", 2) == 0) {
		class = principal[0] == 'u' ? ACE_CLASS_USER : ACE_CLASS_GROUP;
		principal += 2;
		if (!acl_principal_is_valid(principal))
			return -DER_INVAL;
	} else {
		return -DER_INVAL;
	}
	e = find(a, class, principal);
	if (e == NULL)
		return -DER_NONEXIST;
	vec_remove(&a->entries, (size_t)(e - a->entries.v));
	return 0;
}

/* ---- permissions ---- */

bool
ps_access_is_owner(const struct ps_access *a, const struct ps_identity *who)
{
	return principal_is_same_owner(a->owner, who->user);
}

/* Adds what the entry allows; false when there is none. */
static bool
add_permissions(const struct ps_access *a, enum ace_class class, const char *principal,
		unsigned *perms)
{
	const struct ace *e = find(a, class, principal);

	if (e != NULL && (e->types & ACE_ALLOW) != 0)
		*perms |= e->perms;
	return e != NULL;
}

static bool
add_group(const struct ps_access *a, const char *group, unsigned *perms)
{
	bool found = add_permissions(a, ACE_CLASS_GROUP, group, perms);

	if (principal_is_same_owner(a->owner_group, group))
		found |= add_permissions(a, ACE_CLASS_OWNER_GROUP, GROUP, perms);
	return found;
}

unsigned
ps_access_permissions(const struct ps_access *a, const struct ps_identity *who)
{
	unsigned perms = 0;
	bool     found = false;

	if (ps_access_is_owner(a, who) && add_permissions(a, ACE_CLASS_OWNER, OWNER, &perms))
		return perms;
	if (add_permissions(a, ACE_CLASS_USER, who->user, &perms))
		return perms;
	if (who->group != NULL)
		found = add_group(a, who->group, &perms);
	for (size_t i = 0; i < who->n_groups; i++)
		found |= add_group(a, who->groups[i], &perms);
	if (!found)
		(void)add_permissions(a, ACE_CLASS_EVERYONE, EVERYONE, &perms); /* else nothing */
	return perms;
}
