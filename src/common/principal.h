/*
 * The ACL principals of users and groups. Releases up to 0.8.0 and upstream append `@` to every name,
 * also to one with a domain. No ACL entry can have that form, but a stored owner can.
 */
#pragma once

#include <stdbool.h>

/* Whether a name of the user database is NAME@DOMAIN: one `@`, neither first nor last. */
bool principal_has_domain(const char *name);
/* A name with a domain as it is, any other with `@` appended. NULL without memory. */
char *principal_from_name(const char *name);
/* Whether both name the same owner. NAME@DOMAIN and NAME@DOMAIN@ do. */
bool principal_is_same_owner(const char *a, const char *b);
