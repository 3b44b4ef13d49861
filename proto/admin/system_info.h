/* A SystemInfo as the extension of JoinResp; see extension.h. */
#pragma once

#include "admin/discovery.pb-c.h"
#include "admin/extension.h"

static inline int
system_info_attach(ProtobufCMessage *msg, const Admin__SystemInfo *info,
		   struct extension_field *mem)
{
	return extension_attach(msg, &info->base, mem);
}

/* NULL: there is none. Free it with admin__system_info__free_unpacked(). */
static inline Admin__SystemInfo *
system_info_extract(const ProtobufCMessage *msg)
{
	return (Admin__SystemInfo *)extension_extract(msg, &admin__system_info__descriptor);
}
