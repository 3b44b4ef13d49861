/*
 * Who owns a pool or container and who may do what with it (ms-pools.md §8, text-formats.md §6.3). Pure. Answers are
 * DAOS statuses.
 */
#pragma once

#include "common/acl.h"
#include "common/der.h"

struct ps_access {
	char owner[ACL_PRINCIPAL_MAX + 1];
	char owner_group[ACL_PRINCIPAL_MAX + 1];
	VEC(struct ace) entries; /* by class; within a class as they came */
};

void ps_access_fini(struct ps_access *a);
/* Into uninitialised *ret; -ENOMEM. */
int ps_access_copy(const struct ps_access *a, struct ps_access *ret);
/* `NOBODY@` and the default entries of a pool, or of a container. -DER_NOMEM. */
int32_t ps_access_default(bool is_container, struct ps_access *ret);

/* Replaces all entries. -DER_INVAL: none, a wrong one, a principal twice, too many. *a is unchanged then. */
int32_t ps_access_replace(struct ps_access *a, char *const *entries, size_t n, struct fault *why);
/* Puts entries in, each in place of one of the same principal. Otherwise as above. */
int32_t ps_access_merge(struct ps_access *a, char *const *entries, size_t n, struct fault *why);
/*
 * Removes the entry of `OWNER@`, `GROUP@`, `EVERYONE@`, `u:NAME` or `g:NAME`. -DER_INVAL: no such form;
 * -DER_NONEXIST: it has none.
 */
int32_t ps_access_remove(struct ps_access *a, const char *principal);

/* Who asks, as the agent vouches for. Borrowed. */
struct ps_identity {
	const char  *user;  /* user@ */
	const char  *group; /* may be NULL */
	char *const *groups;
	size_t       n_groups;
};

bool ps_access_is_owner(const struct ps_access *a, const struct ps_identity *who);
/*
 * What the entries allow, bits of enum ace_perm: the owner's entry, else the user's own, else all of their groups' together,
 * else everyone's.
 */
unsigned ps_access_permissions(const struct ps_access *a, const struct ps_identity *who);
