/*
 * Attributes, properties and checker data in both directions. This server stores all of them as
 * attributes. Of its own management attributes only those in shared_keys are exported.
 */
#include <inttypes.h>

#include "chk/chk.pb-c.h"
#include "mgmt/check.pb-c.h"
#include "migrate/migrate_private.h"
#include "system/attr_message.h"
#include "system/system.h"

/* Holds upstream's management attributes that this server does not know, until an export. */
#define UNKNOWN_PREFIX SYS_ATTR_MGMT "upstream."
#define POLICIES_MAX   256

static const char *const shared_keys[] = {
    SYS_ATTR_FABRIC_PROVIDERS, SYS_ATTR_GROUP_UPDATE_PAUSED, SYS_ATTR_DOMAIN_LABELS,
    SYS_ATTR_CHECKER_ENABLED,  SYS_ATTR_CHECKER_POLICIES,    SYS_ATTR_CHECKER_LATEST,
};

static bool
is_shared(const char *key)
{
	return str_is_among(key, shared_keys, ARRAY_SIZE(shared_keys)) ||
	       str_starts(key, SYS_ATTR_PROP);
}

static bool
holds_policies(const char *key)
{
	return str_eq(key, SYS_ATTR_CHECKER_POLICIES) || str_eq(key, SYS_ATTR_CHECKER_LATEST);
}

/* ---- messages whose fields are strings, integers, enums, and lists of these ---- */

static size_t
value_size(const ProtobufCFieldDescriptor *field)
{
	if (field->type == PROTOBUF_C_TYPE_STRING)
		return sizeof(char *);
	return field->type == PROTOBUF_C_TYPE_UINT64 ? sizeof(uint64_t) : sizeof(uint32_t);
}

static void *
field_at(ProtobufCMessage *msg, unsigned offset)
{
	return (char *)msg + offset;
}

static void
read_value(struct mig_json *j, const json_t *value, const ProtobufCFieldDescriptor *field,
	   void *out)
{
	json_int_t n = json_integer_value(value);

	if (field->type == PROTOBUF_C_TYPE_STRING)
		*(char **)out = mig_json_as_text(j, value, field->name);
	else if (field->type == PROTOBUF_C_TYPE_UINT64)
		*(uint64_t *)out = mig_json_as_uint(j, value, field->name, UINT64_MAX);
	else if (field->type != PROTOBUF_C_TYPE_UINT32 && n < 0 && n >= INT32_MIN)
		*(int32_t *)out = (int32_t)n;
	else
		*(uint32_t *)out = (uint32_t)mig_json_as_uint(j, value, field->name, UINT32_MAX);
}

static void
read_list(struct mig_json *j, const json_t *list, const ProtobufCFieldDescriptor *field,
	  ProtobufCMessage *msg)
{
	size_t n      = json_array_size(list);
	char  *values = calloc(n + 1, value_size(field));

	if (values == NULL) {
		mig_json_check(j, -ENOMEM);
		return;
	}
	for (size_t i = 0; i < n; i++)
		read_value(j, json_array_get(list, i), field, values + i * value_size(field));
	memcpy(field_at(msg, field->offset), &values, sizeof(values));
	memcpy(field_at(msg, field->quantifier_offset), &n, sizeof(n));
}

/* Strings are borrowed from the JSON. The caller frees the arrays of repeated fields. */
static void
read_message(struct mig_json *j, json_t *object, ProtobufCMessage *msg)
{
	if (!json_is_object(object))
		mig_json_fail(j, "a %s is not an object", msg->descriptor->short_name);
	for (unsigned i = 0; i < msg->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &msg->descriptor->fields[i];
		const json_t                   *value = mig_json_find(object, field->name);

		if (field->label == PROTOBUF_C_LABEL_REPEATED)
			read_list(j, mig_json_optional(j, object, field->name, JSON_ARRAY), field,
				  msg);
		else if (value != NULL)
			read_value(j, value, field, field_at(msg, field->offset));
	}
}

static void
write_value(const ProtobufCFieldDescriptor *field, const void *value, struct strbuf *b)
{
	if (field->type == PROTOBUF_C_TYPE_STRING)
		strbuf_add_json(b, *(char *const *)value);
	else if (field->type == PROTOBUF_C_TYPE_UINT64)
		strbuf_addf(b, "%" PRIu64, *(const uint64_t *)value);
	else if (field->type == PROTOBUF_C_TYPE_UINT32)
		strbuf_addf(b, "%" PRIu32, *(const uint32_t *)value);
	else
		strbuf_addf(b, "%" PRId32, *(const int32_t *)value);
}

static bool
is_default(const ProtobufCFieldDescriptor *field, ProtobufCMessage *msg)
{
	static const uint8_t zero[sizeof(uint64_t)];

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		return *(size_t *)field_at(msg, field->quantifier_offset) == 0;
	if (field->type == PROTOBUF_C_TYPE_STRING)
		return str_empty(*(char **)field_at(msg, field->offset));
	return memcmp(field_at(msg, field->offset), zero, value_size(field)) == 0;
}

static void
write_message(ProtobufCMessage *msg, struct strbuf *b)
{
	strbuf_add_char(b, '{');
	for (unsigned i = 0; i < msg->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &msg->descriptor->fields[i];
		void                           *value = field_at(msg, field->offset);

		if (is_default(field, msg))
			continue;
		mig_write_key(b, field->name);
		if (field->label != PROTOBUF_C_LABEL_REPEATED) {
			write_value(field, value, b);
			continue;
		}
		strbuf_add_char(b, '[');
		for (size_t k = 0; k < *(size_t *)field_at(msg, field->quantifier_offset); k++) {
			mig_write_comma(b);
			write_value(field, *(char **)value + k * value_size(field), b);
		}
		strbuf_add_char(b, ']');
	}
	strbuf_add_char(b, '}');
}

/* ---- reading ---- */

/* NULL stands for a failed allocation. */
static void
set_attr(struct mig_json *j, struct sys_image *img, const char *key, const char *value)
{
	mig_json_check(j, key != NULL && value != NULL ? sys_image_set_attr(img, key, value)
						       : -ENOMEM);
}

static int
set_policies(struct sys_image *img, const char *key, const char *text, struct fault *f)
{
	_cleanup_(mig_json_fini) struct mig_json j =
	    mig_json_parse(mig_bytes_of(text, strlen(text)), f);
	_cleanup_(freep) char      *value = NULL;
	Mgmt__CheckSetPolicyReq     msg   = MGMT__CHECK_SET_POLICY_REQ__INIT;
	Mgmt__CheckInconsistPolicy  policies[POLICIES_MAX];
	Mgmt__CheckInconsistPolicy *list[POLICIES_MAX];

	if ((!json_is_array(j.root) && !json_is_null(j.root)) ||
	    json_array_size(j.root) > POLICIES_MAX)
		return fault_plain(f, -EPROTO, "%s is not a list of policies", key);
	msg.policies   = list;
	msg.n_policies = json_array_size(j.root);
	for (size_t i = 0; i < msg.n_policies; i++) {
		list[i] = &policies[i];
		mgmt__check_inconsist_policy__init(list[i]);
		read_message(&j, json_array_get(j.root, i), &list[i]->base);
	}
	value = sys_attr_from_message(&msg.base);
	set_attr(&j, img, key, value);
	return j.err;
}

static char *
imported_key(const char *key)
{
	if (is_shared(key))
		return strdup(key);
	return str_format("%s%s", str_starts(key, SYS_ATTR_MGMT) ? UNKNOWN_PREFIX : SYS_ATTR_USER,
			  key);
}

void
mig_attrs_set(struct mig_json *j, json_t *attrs, struct sys_image *img)
{
	for (void *i = json_object_iter(attrs); i != NULL && j->err == 0;
	     i       = json_object_iter_next(attrs, i)) {
		const char            *key    = json_object_iter_key(i);
		const char            *text   = mig_json_as_text(j, json_object_iter_value(i), key);
		_cleanup_(freep) char *stored = imported_key(key);

		if (holds_policies(key) && !str_empty(text))
			mig_json_check(j, set_policies(img, key, text, j->f));
		else
			set_attr(j, img, stored, text);
	}
}

static void
set_finding(struct mig_json *j, json_t *finding, bool keep, struct sys_image *img)
{
	Chk__CheckReport       report = CHK__CHECK_REPORT__INIT;
	_cleanup_(freep) char *key    = NULL;
	_cleanup_(freep) char *value  = NULL;

	read_message(j, finding, &report.base);
	key   = sys_attr_finding_key(report.seq);
	value = keep ? sys_attr_from_message(&report.base) : strdup("");
	set_attr(j, img, key, value);
	free(report.act_choices);
	free(report.act_details);
	free(report.act_msgs);
}

void
mig_finding_put(struct mig_json *j, json_t *finding, struct sys_image *img)
{
	set_finding(j, finding, true, img);
}

void
mig_finding_remove(struct mig_json *j, json_t *finding, struct sys_image *img)
{
	set_finding(j, finding, false, img);
}

void
mig_findings_clear(struct mig_json *j, json_t *unused, struct sys_image *img)
{
	for (size_t i = img->attrs.n; i-- > 0;)
		if (str_starts(img->attrs.v[i].key, SYS_ATTR_FINDING))
			set_attr(j, img, img->attrs.v[i].key, "");
}

/* ---- writing ---- */

/* NULL for an attribute that stays with this server. */
static const char *
exported_key(const char *key)
{
	if (str_starts(key, SYS_ATTR_USER))
		return key + strlen(SYS_ATTR_USER);
	if (str_starts(key, UNKNOWN_PREFIX))
		return key + strlen(UNKNOWN_PREFIX);
	return is_shared(key) ? key : NULL;
}

static int
write_policies(const struct sys_image_attr *a, struct strbuf *b, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf list = STRBUF_INIT;
	Mgmt__CheckSetPolicyReq             *msg  = (Mgmt__CheckSetPolicyReq *)sys_attr_to_message(
            &mgmt__check_set_policy_req__descriptor, a->value);

	if (msg == NULL)
		return fault_plain(f, -EPROTO, "%s cannot be decoded", a->key);
	strbuf_add_char(&list, '[');
	for (size_t i = 0; i < msg->n_policies; i++) {
		mig_write_comma(&list);
		write_message(&msg->policies[i]->base, &list);
	}
	strbuf_add_char(&list, ']');
	strbuf_add_json(b, strbuf_str(&list));
	mgmt__check_set_policy_req__free_unpacked(msg, NULL);
	return strbuf_error(&list);
}

int
mig_attrs_write(const struct sys_image *img, struct strbuf *b, struct fault *f)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < img->attrs.n; i++) {
		const struct sys_image_attr *a   = &img->attrs.v[i];
		const char                  *key = exported_key(a->key);

		if (key == NULL)
			continue;
		mig_write_key(b, key);
		if (holds_policies(a->key))
			r = write_policies(a, b, f);
		else
			strbuf_add_json(b, a->value);
	}
	return r;
}

int
mig_findings_write(const struct sys_image *img, struct strbuf *b, struct fault *f)
{
	vec_foreach (&img->attrs, a) {
		Chk__CheckReport *report;

		if (!str_starts(a->key, SYS_ATTR_FINDING))
			continue;
		report = (Chk__CheckReport *)sys_attr_to_message(&chk__check_report__descriptor,
								 a->value);
		if (report == NULL)
			return fault_plain(f, -EPROTO, "%s cannot be decoded", a->key);
		mig_write_comma(b);
		strbuf_addf(b, "\"%" PRIu64 "\":", report->seq);
		write_message(&report->base, b);
		chk__check_report__free_unpacked(report, NULL);
	}
	return 0;
}
