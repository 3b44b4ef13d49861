/*
 * A SystemInfo as field 1001 of JoinResp. The field is not in the .proto files, which stay identical
 * to DAOS 2.8: other programs skip it.
 */
#pragma once

#include "admin/discovery.pb-c.h"

#define SYSTEM_INFO_FIELDS_MAX 8

/* Memory for the field. It must live until the message is packed. */
struct system_info_field {
	ProtobufCMessageUnknownField fields[SYSTEM_INFO_FIELDS_MAX];
	uint8_t                      bytes[2048];
};

/* Adds the field to those that the message has. -EMSGSIZE: there is no room. */
int system_info_attach(ProtobufCMessage *msg, const Admin__SystemInfo *info,
		       struct system_info_field *mem);
/* NULL: there is none. Free it with admin__system_info__free_unpacked(). */
Admin__SystemInfo *system_info_extract(const ProtobufCMessage *msg);
