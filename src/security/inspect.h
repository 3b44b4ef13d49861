/* Describes the certificates of a file, whether they are usable or not. */
#pragma once

#include "common/fault.h"
#include "security/identity.h"

#define SEC_EXPIRY_WARNING_DAYS 30

enum sec_validity {
	SEC_VALIDITY_VALID,
	SEC_VALIDITY_EXPIRING, /* valid for less than SEC_EXPIRY_WARNING_DAYS */
	SEC_VALIDITY_EXPIRED,
	SEC_VALIDITY_NOT_YET_VALID,
	_SEC_VALIDITY_MAX
};

struct sec_cert_info {
	char              subject[256];
	char              issuer[256];
	char              name[SEC_NAME_SIZE];
	char              serial[SEC_SERIAL_SIZE];
	char              key_id[SEC_KEY_ID_SIZE];
	char              pool_prefix[SEC_PREFIX_MAX + 1];
	char              key_type[64];   /* "rsa:3072", "ec:P-256" */
	char              sha256[65];     /* fingerprint in hex */
	char              not_before[32]; /* RFC 3339, UTC */
	char              not_after[32];
	int               days_left; /* whole days; negative after the end */
	bool              is_ca;
	enum sec_validity validity;
};

typedef void (*sec_cert_info_cb)(const char *path, const struct sec_cert_info *info, void *arg);

const char *sec_validity_name(enum sec_validity validity);
/* Calls cb for each certificate of the file. A plain fault names the file. */
int sec_inspect_file(const char *path, sec_cert_info_cb cb, void *arg, struct fault *f);
/* One sentence with the file, the subject and the date that decides the validity. Returns buf. */
char *sec_inspect_warning(const char *path, const struct sec_cert_info *info, char *buf,
			  size_t size);
