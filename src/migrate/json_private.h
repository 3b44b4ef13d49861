/*
 * JSON as Go's encoding/json reads and writes it: names match in any case, null stands for an empty
 * value, and integers have 64 unsigned bits.
 *
 * A reader keeps its first error. Getters return an empty value for a field that is invalid, so a
 * caller reads a whole record and checks `err` once. Results are borrowed from `root`.
 */
#pragma once

#include <jansson.h>

#include "common/uuid.h"
#include "migrate/bolt_private.h"

struct mig_json {
	json_t       *root;
	int           err;
	struct fault *f;
};

struct mig_json mig_json_parse(struct mig_bytes text, struct fault *f);
void            mig_json_fini(struct mig_json *j);
/* Records the result of another call. */
void mig_json_check(struct mig_json *j, int r);
/* Records -EPROTO. */
void mig_json_fail(struct mig_json *j, const char *fmt, ...) _printf_(2, 3);

/* NULL when the field is absent or null. */
json_t *mig_json_find(json_t *object, const char *name);
/* The field must be present. It is of that type, or null, which gives NULL. */
json_t *mig_json_get(struct mig_json *j, json_t *object, const char *name, json_type type);
/* As mig_json_get(), but the field may be absent. */
json_t *mig_json_optional(struct mig_json *j, json_t *object, const char *name, json_type type);

/* Values; name is for the error. Texts are not const because they are lent to records. */
char    *mig_json_as_text(struct mig_json *j, const json_t *value, const char *name);
uint64_t mig_json_as_uint(struct mig_json *j, const json_t *value, const char *name, uint64_t max);

/* Required fields. */
char       *mig_json_text(struct mig_json *j, json_t *object, const char *name);
uint64_t    mig_json_u64(struct mig_json *j, json_t *object, const char *name);
uint32_t    mig_json_u32(struct mig_json *j, json_t *object, const char *name);
struct uuid mig_json_uuid(struct mig_json *j, json_t *object, const char *name);
/* RFC 3339 as nanoseconds since 1970; 0 for an earlier time. */
uint64_t mig_json_time(struct mig_json *j, json_t *object, const char *name);
