/*
 * Access control lists as text: files, the printed form, principals, and the engine's grammar of an
 * entry (text-formats.md §6).
 *
 * An entry is `types:flags:principal:permissions`, for example `A:G:readers@:rt`. A client hands
 * entries on as they were written; what reads a `struct ace` is the engine's side, which checks
 * them. All texts returned are fresh memory.
 */
#pragma once

#include "common/fault.h"
#include "common/vec.h"

#define ACL_PRINCIPAL_MAX 255                      /* bytes of a principal */
#define ACL_ENTRY_MAX     (ACL_PRINCIPAL_MAX + 64) /* bytes of an entry */
#define ACL_FILE_MAX      (1024U * 1024U)          /* bytes of a file */
#define ACL_BYTES_MAX     65536 /* of all entries, as ace_bytes() counts them */
#define ACL_ENTRIES_MAX   1639  /* that fit: three special principals, and the shortest names */

/* ---- lists ---- */

struct acl {
	VEC(char *) entries; /* owned, in the order they were written */
	char *owner;         /* owned; NULL or "": not known */
	char *owner_group;
};

/*
 * The list in a file: one entry a line; empty lines and lines that start with `#` do not count.
 * A file that cannot be read or holds no entry (-EINVAL) is a plain fault that
 * names it. So is a line that is not valid (-EBADMSG) and a list over the limit (-E2BIG). Blocking.
 */
int  acl_read_file(const char *path, struct acl *ret, struct fault *f);
void acl_fini(struct acl *acl);
/*
 * The printed form: owner, group, entries, each verbose entry below a comment that spells it out.
 * NULL stands for a list without anything. NULL on no memory.
 */
char *acl_format(const struct acl *acl, bool verbose);
/* `Allow:Group:readers@:Read/Get-Prop`; "invalid ACE" for anything but four fields. */
char *acl_entry_verbose(const char *entry);

/* ---- principals ---- */

/* One `@`, not first; at most ACL_PRINCIPAL_MAX bytes. */
bool acl_principal_is_valid(const char *principal);
/* A user or group of a command line: `@` is appended when there is none. -EINVAL, -ENOMEM. */
int acl_principal_parse(const char *text, char **ret, struct fault *f);

/* ---- entries, as the engine reads them ---- */

enum ace_type {
	ACE_ALLOW = 1 << 0,
	ACE_AUDIT = 1 << 1,
	ACE_ALARM = 1 << 2,
};

enum ace_flag {
	ACE_GROUP        = 1 << 0,
	ACE_SUCCESS      = 1 << 1,
	ACE_FAILURE      = 1 << 2,
	ACE_POOL_INHERIT = 1 << 3,
};

/* In the order they are printed. */
enum ace_perm {
	ACE_READ        = 1 << 0,
	ACE_WRITE       = 1 << 1,
	ACE_CREATE_CONT = 1 << 2,
	ACE_DEL_CONT    = 1 << 3,
	ACE_GET_PROP    = 1 << 4,
	ACE_SET_PROP    = 1 << 5,
	ACE_GET_ACL     = 1 << 6,
	ACE_SET_ACL     = 1 << 7,
	ACE_SET_OWNER   = 1 << 8,
};

struct ace {
	unsigned types; /* of enum ace_type */
	unsigned flags; /* of enum ace_flag */
	unsigned perms; /* of enum ace_perm */
	char     principal[ACL_PRINCIPAL_MAX + 1];
};

/* Whom an entry is about, in the order the engine keeps entries in. */
enum ace_class {
	ACE_CLASS_OWNER,
	ACE_CLASS_USER,
	ACE_CLASS_OWNER_GROUP,
	ACE_CLASS_GROUP,
	ACE_CLASS_EVERYONE,
	_ACE_CLASS_MAX
};

/* -EINVAL with a plain fault that names the wrong part. */
int ace_parse(const char *text, struct ace *ret, struct fault *f);
/* The canonical text: letters in a fixed order, each once. */
char          *ace_format(const struct ace *ace);
enum ace_class ace_class(const struct ace *ace);
/* Size of an entry in the binary form that DAOS limits. */
size_t ace_bytes(const struct ace *ace);
/* Orders entries by principal; 0 for the same user or the same group. */
int ace_compare(const struct ace *a, const struct ace *b);

/* -E2BIG with a plain fault that names the limit. */
int acl_check_size(size_t n, size_t bytes, struct fault *f);
/*
 * Checks size (-E2BIG), syntax and duplicates (-EINVAL). The fault names the entry, and its line
 * unless `lines` is NULL. -ENOMEM.
 */
int acl_check(char *const *entries, const size_t *lines, size_t n, struct fault *f);
