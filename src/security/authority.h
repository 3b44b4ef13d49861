/*
 * A private certificate authority in a directory (docs/certificates.md). The functions block,
 * lock the directory and raise plain faults. They write no file until every check has passed.
 */
#pragma once

#include "common/fault.h"

#define SEC_AUTHORITY_DEFAULT_KEY  "rsa:3072"
#define SEC_AUTHORITY_DEFAULT_DAYS 1095
#define SEC_AUTHORITY_MAX_DAYS     36500

/* Called for each certificate once it is on disk. `action` is "created", "renewed" or "kept". */
typedef void (*sec_authority_cb)(const char *path, const char *action, void *arg);

struct sec_authority_opts {
	const char      *dir;
	const char      *key_type; /* of new keys: "rsa:BITS" or "ec:CURVE" */
	unsigned         days;     /* 1 to SEC_AUTHORITY_MAX_DAYS */
	sec_authority_cb cb;
	void            *arg;
};

/* Creates the missing certificates of the CA and the three roles. Existing keys are reused. */
int sec_authority_create(const struct sec_authority_opts *opts, struct fault *f);
/* Signs the existing certificates again with a new end date. Keys, names and extensions stay. */
int sec_authority_renew(const struct sec_authority_opts *opts, struct fault *f);

struct sec_issue_opts {
	const char *role;        /* "admin", "viewer", "pools", "agent" or "server" */
	const char *name;        /* of the holder, and of the files */
	const char *request;     /* path of a signing request; NULL: a key is generated */
	const char *pool_prefix; /* for the role "pools", and NULL for all others */
};

/*
 * Writes NAME.crt, and NAME.key unless there is a request, beside the CA's other certificates. It
 * replaces no file. The certificate ends no later than the CA.
 */
int sec_authority_issue(const struct sec_authority_opts *opts, const struct sec_issue_opts *holder,
			struct fault *f);
/* Signs NAME.crt again, unless it is revoked. It ends no later than the CA, and its key stays. */
int sec_authority_renew_issued(const struct sec_authority_opts *opts, const char *name,
			       struct fault *f);
