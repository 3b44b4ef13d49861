/*
 * Requests and responses are read through their protobuf descriptors, so a method needs only its
 * audit id in rpc/policy_table.c.
 */
#include "server/eventlog/change.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "admin/backup.pb-c.h"
#include "admin/maintenance.pb-c.h"
#include "admin/revocation.pb-c.h"
#include "common/der.h"
#include "common/field.h"
#include "common/message_bytes.h"
#include "common/pool_prop.h"
#include "common/rank_text.h"
#include "ctl/common.pb-c.h"
#include "ctl/smd.pb-c.h"
#include "ctl/support.pb-c.h"
#include "mgmt/pool.pb-c.h"
#include "mgmt/system.pb-c.h"
#include "system/attr_message.h"

#define ARGUMENTS_MAX 600 /* more than an event holds */
#define DEPTH_MAX     4

/* ---- fields ---- */

/* The i-th value of a field; NULL after the last. */
static const void *
value_at(const ProtobufCMessage *m, const ProtobufCFieldDescriptor *f, size_t i)
{
	const char *value      = (const char *)m + f->offset;
	const void *quantifier = (const char *)m + f->quantifier_offset;

	if (f->label == PROTOBUF_C_LABEL_REPEATED)
		return i < *(const size_t *)quantifier
			   ? *(const char *const *)value + i * message_element_size(f->type)
			   : NULL;
	if ((f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) && *(const uint32_t *)quantifier != f->id)
		return NULL;
	return i == 0 ? value : NULL;
}

static const char *
as_text(const void *value)
{
	return *(const char *const *)value;
}

static const ProtobufCMessage *
as_message(const void *value)
{
	return *(const ProtobufCMessage *const *)value;
}

static bool
is_default(const ProtobufCFieldDescriptor *f, const void *value)
{
	static const char zeros[sizeof(ProtobufCBinaryData)];

	if (f->type == PROTOBUF_C_TYPE_STRING)
		return str_empty(as_text(value));
	return f->type != PROTOBUF_C_TYPE_ENUM &&
	       memcmp(value, zeros, message_element_size(f->type)) == 0;
}

/* ---- requests ---- */

static void
add_text(struct strbuf *b, const char *text)
{
	char cut[ARGUMENTS_MAX + 1];

	(void)snprintf(cut, sizeof(cut), "%.*s", ARGUMENTS_MAX, text);
	field_add_value(b, cut);
}

static void
add_value(struct strbuf *b, const ProtobufCFieldDescriptor *f, const void *value)
{
	const ProtobufCEnumValue *named;

	switch (f->type) {
	case PROTOBUF_C_TYPE_STRING:
		add_text(b, as_text(value));
		break;
	case PROTOBUF_C_TYPE_ENUM:
		named = protobuf_c_enum_descriptor_get_value(f->descriptor, *(const int *)value);
		strbuf_add(b, named != NULL ? named->name : "unknown");
		break;
	case PROTOBUF_C_TYPE_INT32:
		strbuf_addf(b, "%" PRId32, *(const int32_t *)value);
		break;
	case PROTOBUF_C_TYPE_UINT32:
	case PROTOBUF_C_TYPE_FIXED32:
		strbuf_addf(b, "%" PRIu32, *(const uint32_t *)value);
		break;
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
		strbuf_addf(b, "%" PRIu64, *(const uint64_t *)value);
		break;
	case PROTOBUF_C_TYPE_FLOAT:
		strbuf_addf(b, "%g", (double)*(const float *)value);
		break;
	case PROTOBUF_C_TYPE_DOUBLE:
		strbuf_addf(b, "%g", *(const double *)value);
		break;
	default:
		strbuf_add_char(b, '?');
	}
}

static void
begin_argument(struct srv_change *c, const char *name)
{
	strbuf_addf(&c->arguments, "%s%.*s", c->arguments.len > 0 ? " " : "", ARGUMENTS_MAX, name);
}

static void
add_argument(struct srv_change *c, const char *name, const char *value)
{
	if (str_empty(value))
		return;
	begin_argument(c, name);
	strbuf_add_char(&c->arguments, '=');
	add_text(&c->arguments, value);
}

static void
add_pool_property(struct srv_change *c, const Mgmt__PoolProperty *p)
{
	const struct pool_prop *prop  = pool_prop_by_number(p->number);
	struct pool_prop_value  value = {0};
	_cleanup_(freep) char  *text  = NULL;

	if (prop == NULL) {
		begin_argument(c, "property");
		strbuf_addf(&c->arguments, "=%" PRIu32, p->number);
		return;
	}
	if (p->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL)
		value = (struct pool_prop_value){.state = POOL_PROP_IS_TEXT, .text = p->strval};
	else if (p->value_case == MGMT__POOL_PROPERTY__VALUE_NUMVAL)
		value = (struct pool_prop_value){.state = POOL_PROP_IS_NUMBER, .number = p->numval};
	if (str_eq(prop->name, POOL_PROP_LABEL))
		c->pool_label = value.text;
	text = pool_prop_text(prop, &value);
	begin_argument(c, prop->name);
	strbuf_addf(&c->arguments, "=%.*s", ARGUMENTS_MAX, text != NULL ? text : "?");
}

/* Returns false for a message that needs no special form. */
static bool
add_special(struct srv_change *c, const ProtobufCMessage *m)
{
	if (m->descriptor == &mgmt__pool_property__descriptor) {
		add_pool_property(c, (const Mgmt__PoolProperty *)m);
	} else if (m->descriptor == &mgmt__system_set_attr_req__attributes_entry__descriptor) {
		const Mgmt__SystemSetAttrReq__AttributesEntry *e = (const void *)m;

		if (str_eq(e->key, SYS_ATTR_ACKNOWLEDGE))
			add_argument(c, "acknowledge", e->value);
		else
			add_argument(c, str_empty(e->value) ? "delete" : "set", e->key);
	} else if (m->descriptor == &mgmt__system_set_prop_req__properties_entry__descriptor) {
		const Mgmt__SystemSetPropReq__PropertiesEntry *e = (const void *)m;

		begin_argument(c, e->key);
		strbuf_addf(&c->arguments, "=%.*s", ARGUMENTS_MAX, e->value);
	} else if (m->descriptor == &admin__certificate_id__descriptor) {
		/* The event's own name and serial are the caller's. */
		add_argument(c, "holder", ((const Admin__CertificateId *)m)->name);
		add_argument(c, "certificate", ((const Admin__CertificateId *)m)->serial);
	} else if (m->descriptor == &ctl__collect_log_req__descriptor) {
		/* The other fields differ between the requests of one collection. */
		add_argument(c, "folder", ((const Ctl__CollectLogReq *)m)->targetfolder);
		add_argument(c, "extra_logs_dir", ((const Ctl__CollectLogReq *)m)->extralogsdir);
		add_argument(c, "transfer", ((const Ctl__CollectLogReq *)m)->filetransferexecargs);
	} else if (m->descriptor != &admin__backup_read_req__descriptor) {
		return false;
	}
	return true;
}

/* Takes a field that the event has a column for, or that says nothing to an administrator. */
static bool
take_field(struct srv_change *c, const ProtobufCMessage *m, const ProtobufCFieldDescriptor *f)
{
	const void *value = value_at(m, f, 0);
	size_t      n     = 1;

	if (value == NULL || f->type == PROTOBUF_C_TYPE_BYTES || str_eq(f->name, "sys") ||
	    str_eq(f->name, "svc_ranks") || str_eq(f->name, "fault_domains") ||
	    str_eq(f->name, "handles"))
		return true;
	/* dmg sets these by itself. `disabled` has ranks that the request does not concern. */
	if (m->descriptor == &admin__reserve_req__descriptor &&
	    (str_eq(f->name, "disabled") || str_eq(f->name, "drive") ||
	     str_eq(f->name, "known_errors")))
		return true;
	/* dmg sets it for every stop except one with --full. */
	if (m->descriptor == &mgmt__system_stop_req__descriptor && str_eq(f->name, "force")) {
		if (is_default(f, value))
			begin_argument(c, "full");
		return true;
	}
	if (str_eq(f->name, "id") || str_eq(f->name, "pool_id") ||
	    (str_eq(f->name, "uuid") && m->descriptor == &mgmt__pool_create_req__descriptor)) {
		c->pool = as_text(value);
		return true;
	}
	if (!str_eq(f->name, "rank") && !str_eq(f->name, "ranks"))
		return false;
	if (f->type == PROTOBUF_C_TYPE_STRING)
		return rank_text_read(as_text(value), &c->ranks);
	while (value_at(m, f, n) != NULL)
		n++;
	(void)rank_set_add_array(&c->ranks, value, n); /* some may be no ranks */
	return true;
}

static void
add_scalars(struct srv_change *c, const ProtobufCMessage *m, const ProtobufCFieldDescriptor *f)
{
	const void *value = value_at(m, f, 0);
	/* An index that can be absent counts also as 0. */
	bool is_index =
	    f->type == PROTOBUF_C_TYPE_UINT32 && (f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF);

	if (f->label != PROTOBUF_C_LABEL_REPEATED && !is_index && is_default(f, value))
		return;
	begin_argument(c, f->name);
	for (size_t i = 0; f->type != PROTOBUF_C_TYPE_BOOL && c->arguments.len < ARGUMENTS_MAX &&
			   (value = value_at(m, f, i)) != NULL;
	     i++) {
		strbuf_add_char(&c->arguments, i == 0 ? '=' : ',');
		add_value(&c->arguments, f, value);
	}
}

// NOLINTBEGIN(misc-no-recursion): messages nest, and DEPTH_MAX limits it
static void
add_fields(struct srv_change *c, const ProtobufCMessage *m, unsigned depth)
{
	if (m == NULL || depth > DEPTH_MAX || add_special(c, m))
		return;
	for (unsigned k = 0; k < m->descriptor->n_fields; k++) {
		const ProtobufCFieldDescriptor *f = &m->descriptor->fields[k];
		const void                     *value;

		if (take_field(c, m, f))
			continue;
		if (f->type != PROTOBUF_C_TYPE_MESSAGE) {
			add_scalars(c, m, f);
			continue;
		}
		for (size_t i = 0;
		     c->arguments.len < ARGUMENTS_MAX && (value = value_at(m, f, i)) != NULL; i++)
			add_fields(c, as_message(value), depth + 1);
	}
}
// NOLINTEND(misc-no-recursion)

static bool
only_deletes(const Mgmt__SystemSetAttrReq *req)
{
	for (size_t i = 0; i < req->n_attributes; i++)
		if (!str_empty(req->attributes[i]->value))
			return false;
	return req->n_attributes > 0;
}

/* NULL if this request only reads. */
static const char *
choose_id(const struct rpc_audit *audit, const ProtobufCMessage *req)
{
	const Ctl__SmdManageReq        *smd = (const Ctl__SmdManageReq *)req;
	const ProtobufCFieldDescriptor *flag;

	if (req->descriptor == &ctl__smd_manage_req__descriptor) {
		if (smd->op_case == CTL__SMD_MANAGE_REQ__OP_FAULTY)
			return "storage_set_faulty";
		if (smd->op_case == CTL__SMD_MANAGE_REQ__OP_REPLACE)
			return "storage_replace_nvme";
		if (smd->op_case != CTL__SMD_MANAGE_REQ__OP_LED || smd->led == NULL ||
		    smd->led->led_action == CTL__LED_ACTION__GET)
			return NULL;
	}
	if (req->descriptor == &mgmt__system_set_attr_req__descriptor &&
	    only_deletes((const Mgmt__SystemSetAttrReq *)req))
		return "system_del_attr";
	if (audit->flag == NULL)
		return audit->id;
	flag = protobuf_c_message_descriptor_get_field_by_name(req->descriptor, audit->flag);
	return is_default(flag, value_at(req, flag, 0)) ? audit->id : audit->flag_id;
}

bool
srv_change_describe(const char *method, const ProtobufCMessage *req, struct srv_change *ret)
{
	const struct rpc_policy *row = rpc_policy_by_name(method);
	const char              *id  = row != NULL ? choose_id(&row->audit, req) : NULL;

	if (id == NULL)
		return false;
	*ret = (struct srv_change){.id = id, .scope = row->audit.scope};
	add_fields(ret, req, 0);
	return true;
}

void
srv_change_fini(struct srv_change *c)
{
	strbuf_fini(&c->arguments);
	rank_set_fini(&c->ranks);
}

/* ---- responses ---- */

struct outcome {
	struct rank_set *ranks;
	struct strbuf   *error;
	struct strbuf   *message;
	size_t           failed;
};

/* What the fields of one message say. */
struct part {
	bool            failed;
	const char     *cause;
	int32_t         daos_status;
	const uint32_t *rank;
};

static void
check_field(struct part *p, const ProtobufCFieldDescriptor *f, const void *value)
{
	if (f->type == PROTOBUF_C_TYPE_UINT32 && str_eq(f->name, "rank")) {
		p->rank = value;
	} else if (is_default(f, value)) {
		return;
	} else if (f->type == PROTOBUF_C_TYPE_BOOL) {
		p->failed |= str_eq(f->name, "errored");
	} else if (f->type == PROTOBUF_C_TYPE_STRING) {
		bool is_error = str_eq(f->name, "error") || str_eq(f->name, "errors");

		p->failed |= is_error || str_starts(f->name, "absent");
		if (is_error || str_eq(f->name, "msg"))
			p->cause = as_text(value);
		else if (str_starts(f->name, "absent"))
			p->cause = "the request names ranks or hosts that do not exist";
	} else if (str_eq(f->name, "status") && *(const int32_t *)value < 0) {
		p->failed      = true;
		p->daos_status = f->type == PROTOBUF_C_TYPE_INT32 ? *(const int32_t *)value : 0;
	}
}

static void
count_part(struct outcome *o, const struct part *p)
{
	char text[256] = "unknown error";

	if (p->rank != NULL)
		(void)rank_set_add(o->ranks, *p->rank); /* it may be no rank */
	if (!p->failed || o->failed++ > 0)
		return;
	if (p->rank != NULL)
		strbuf_addf(o->error, "rank %" PRIu32 ": ", *p->rank);
	if (p->daos_status != 0)
		(void)der_format(p->daos_status, text, sizeof(text));
	strbuf_addf(o->error, "%.*s", ARGUMENTS_MAX, p->cause != NULL ? p->cause : text);
}

/* The status decides. The error text of a part that succeeded is a note. */
static bool
take_success(struct outcome *o, const ProtobufCMessage *m)
{
	const Ctl__ResponseState *state = (const Ctl__ResponseState *)m;

	if (m->descriptor != &ctl__response_state__descriptor ||
	    state->status != CTL__RESPONSE_STATUS__CTL_SUCCESS)
		return false;
	if (!str_empty(state->error))
		strbuf_addf(o->message, "%s%.*s", o->message->len > 0 ? ": " : "", ARGUMENTS_MAX,
			    state->error);
	return true;
}

// NOLINTBEGIN(misc-no-recursion): as above
static void
check_message(struct outcome *o, const ProtobufCMessage *m, unsigned depth)
{
	struct part part = {0};

	if (m == NULL || depth > DEPTH_MAX || m->descriptor == &ctl__smd_device__descriptor ||
	    take_success(o, m))
		return;
	for (unsigned k = 0; k < m->descriptor->n_fields; k++) {
		const ProtobufCFieldDescriptor *f = &m->descriptor->fields[k];
		const void                     *value;

		for (size_t i = 0; (value = value_at(m, f, i)) != NULL; i++) {
			if (f->type == PROTOBUF_C_TYPE_MESSAGE)
				check_message(o, as_message(value), depth + 1);
			else
				check_field(&part, f, value);
		}
	}
	count_part(o, &part);
}
// NOLINTEND(misc-no-recursion)

size_t
srv_change_check_response(const ProtobufCMessage *resp, struct rank_set *ranks,
			  struct strbuf *error, struct strbuf *message)
{
	struct outcome o = {.ranks = ranks, .error = error, .message = message};

	check_message(&o, resp, 0);
	return o.failed;
}
