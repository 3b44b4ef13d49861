/*
 * The incarnation with which a rank joined the time before. The embedded engine needs it to notice
 * storage that was rolled back. Like the rank key, it travels in JoinResp and SetRankReq as a field
 * that DAOS 2.8 does not declare.
 */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "common/util.h"

/* Memory for the field. It must live until the message is packed. */
struct last_start_field {
	ProtobufCMessageUnknownField fields[4];
	uint64_t                     value;
};

/* Adds the field to those that the message has, unless the incarnation is 0. */
void last_start_attach(ProtobufCMessage *msg, uint64_t incarnation, struct last_start_field *mem);
/* 0 if the message has none. */
uint64_t last_start_extract(const ProtobufCMessage *msg);
