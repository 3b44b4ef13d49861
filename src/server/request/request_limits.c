/*
 * Walks a request by its descriptor, so that a new method or field is limited without new code.
 */
#include "server/request/request_limits.h"

#include <string.h>

#include "common/str.h"

#define STRING_MAX   (64 * KIB)
#define LIST_MAX     16385
#define SMALLEST_MAX 16 /* of all limits below; it spares most entries of a list the search */
/* Engines pass requests of the management service on in fabric messages of 1 MiB. */
#define MGMT_REQUEST_MAX (1000 * KIB)

struct limit {
	const char *field;
	size_t      max;
};

/* Exceptions from the two defaults. */
static const struct limit strings[] = {
    {"id", KIB},    {"pool_id", KIB}, {"cont_id", KIB}, {"machine", KIB},
    {"hosts", MIB}, {"ranks", MIB},   {"value", MIB},   {NULL, STRING_MAX},
};
static const struct limit lists[] = {
    {"svc_ranks", 64}, {"tier_bytes", 16},        {"tier_ratio", 16}, {"attributes", 131072},
    {"keys", 131072},  {"fault_domains", 131072}, {NULL, LIST_MAX},
};

static size_t
limit_of(const struct limit *table, const char *field)
{
	while (table->field != NULL && !str_eq(table->field, field))
		table++;
	return table->max;
}

static int
check_size(const struct limit *table, const char *field, size_t size, const char *unit,
	   struct fault *f)
{
	if (size <= SMALLEST_MAX || size <= limit_of(table, field))
		return 0;
	return fault_plain(f, -E2BIG,
			   "field \"%s\" of the request has %zu %s, at most %zu are allowed", field,
			   size, unit, limit_of(table, field));
}

static int check_message(const ProtobufCMessage *req, struct fault *f);

static int
check_field(const char *base, const ProtobufCFieldDescriptor *field, struct fault *f)
{
	const void        *quantifier = base + field->quantifier_offset;
	const void *const *values     = (const void *const *)(base + field->offset);
	size_t             n          = 1;
	int                r          = 0;

	if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) &&
	    *(const uint32_t *)quantifier != field->id)
		return 0;
	if (field->label == PROTOBUF_C_LABEL_REPEATED) {
		n      = *(const size_t *)quantifier;
		values = (const void *const *)*values;
		r      = check_size(lists, field->name, n, "entries", f);
	}
	for (size_t i = 0; r == 0 && i < n; i++) {
		if (field->type == PROTOBUF_C_TYPE_STRING && values[i] != NULL)
			r = check_size(strings, field->name, strlen(values[i]), "bytes", f);
		else if (field->type == PROTOBUF_C_TYPE_MESSAGE && values[i] != NULL)
			r = check_message(values[i], f);
	}
	return r;
}

static int
check_message(const ProtobufCMessage *req, struct fault *f)
{
	int r = 0;

	for (unsigned i = 0; r == 0 && i < req->descriptor->n_fields; i++)
		r = check_field((const char *)req, &req->descriptor->fields[i], f);
	return r;
}

int
srv_request_check_limits(const ProtobufCMessage *req, struct fault *f)
{
	int r = check_message(req, f);

	if (r == 0 && str_eq(req->descriptor->package_name, "mgmt") &&
	    protobuf_c_message_get_packed_size(req) > MGMT_REQUEST_MAX)
		r = fault_plain(f, -E2BIG, "a management request may take at most %llu bytes",
				MGMT_REQUEST_MAX);
	return r;
}
