/*
 * A list of revoked certificates, as a value. Lists are merged entry by entry, and the later entry
 * wins. An undone revocation therefore stays in the list. No I/O.
 *
 * The text form has a line for each entry, with these fields separated by tabs: time, "revoked" or
 * "undone", serial number, key identifier, name, and who made the change. Further fields are ignored.
 */
#pragma once

#include "common/str.h"
#include "common/vec.h"
#include "security/identity.h"

/* The text of so many entries fits a message of 4 MiB. */
#define SEC_REVOCATIONS_MAX 16000

struct sec_revocation {
	uint64_t time_ms;
	bool     undone;
	char     serial[SEC_SERIAL_SIZE];
	/* With a key, the entry covers all its certificates. Otherwise all with the serial number. */
	char key_id[SEC_KEY_ID_SIZE];
	char name[SEC_NAME_SIZE];
	char by[SEC_NAME_SIZE];
};

struct sec_revocations {
	VEC(struct sec_revocation) entries; /* sorted, and one for each key or serial number */
};

/* Checks and copies the texts; name and by are cut to size. 0 or -EINVAL. */
int sec_revocation_init(struct sec_revocation *e, const char *serial, const char *key_id,
			const char *name, const char *by);
/* One line without its end. */
void sec_revocation_format(const struct sec_revocation *e, struct strbuf *out);
int  sec_revocation_parse(const char *line, size_t len, struct sec_revocation *ret);

void sec_revocations_fini(struct sec_revocations *l);
int  sec_revocations_copy(struct sec_revocations *empty, const struct sec_revocations *l);
/* Restores the order after entries were appended. Of two for one certificate the later stays. */
void sec_revocations_sort(struct sec_revocations *l);
/* The entry of a key, or of a serial number if key_id is empty; NULL if there is none. */
const struct sec_revocation *sec_revocations_find(const struct sec_revocations *l,
						  const char *serial, const char *key_id);
/* Whether an entry that was not undone covers the certificate. */
bool sec_revocations_cover(const struct sec_revocations *l, const char *serial, const char *key_id);
/*
 * Appends to *changes the entries that revoke the certificates in `asked`, or undo all that covers
 * them. They are later than those of the list, whatever the clock says. 0 or -ENOMEM.
 */
int sec_revocations_plan(const struct sec_revocations *l, const struct sec_revocations *asked,
			 bool undo, uint64_t now_ms, struct sec_revocations *changes);
/*
 * Takes what is new or later in `from`, and appends it to *added. Beyond SEC_REVOCATIONS_MAX the
 * oldest undone entries are dropped. After -E2BIG and -ENOMEM the list is unchanged.
 */
int sec_revocations_merge(struct sec_revocations *l, const struct sec_revocations *from,
			  struct sec_revocations *added);

/*
 * For a list that was read or received. An entry more than a century ahead could never be outdated,
 * so an undone one is dropped and a revocation gets the time 0. Returns the number of such entries.
 */
size_t sec_revocations_limit_times(struct sec_revocations *l, uint64_t now_ms);

void sec_revocations_format(const struct sec_revocations *l, struct strbuf *out);
/* Appends the entries of a text and sorts. -EBADMSG: a line was skipped. -ENOMEM. */
int sec_revocations_parse(const char *text, size_t len, struct sec_revocations *l);
/* Equal for equal lists; 0 for an empty one. */
uint64_t sec_revocations_digest(const struct sec_revocations *l);

/* ---- revocation_file.c: these block ---- */

/* In a server's state directory, and beside the certificates in the directory of a CA. */
#define SEC_REVOCATIONS_FILE "revoked_certificates"

/* Appends the entries of a file and sorts. A missing file has none. -EBADMSG: some are left out. */
int sec_revocations_read(const char *path, struct sec_revocations *l);
int sec_revocations_write(const char *path, const struct sec_revocations *l, unsigned mode);
/* Reads the file of a CA's directory. The fault is plain. */
int sec_revocations_of_directory(const char *cert_dir, struct sec_revocations *l, struct fault *f);
/* If cert_path is a file in the directory of a CA, records the change there. The fault is plain. */
int sec_revocations_record(const char *cert_path, bool undo, struct fault *f);

/* ---- denylist.c: the certificates that this process refuses; any thread ---- */

/* Replaces them by those that the list covers. 0 or -ENOMEM, which an empty list never gives. */
int  sec_denylist_set(const struct sec_revocations *l);
bool sec_denylist_has(const struct sec_identity *id);
/* Raises SECURITY_INVALID_CERT for a server's own certificate. */
int sec_fault_revoked(struct fault *f, const char *path, const char *serial);
