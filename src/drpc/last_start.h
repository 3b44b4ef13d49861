/*
 * The incarnation with which a rank joined the time before. The embedded engine needs it to notice
 * storage that was rolled back. Like the rank key, it travels in JoinResp and SetRankReq as a field
 * that DAOS 2.8 does not declare. The starts that the storage has seen travel the other way, in
 * NotifyReadyReq and JoinReq.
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

struct no_rank_field {
	ProtobufCMessageUnknownField fields[4];
	uint8_t                      value;
};

/* In a JoinReq: the storage has never joined, so a rank in the request is only a preference. */
enum no_rank {
	NO_RANK_UNSAID,
	NO_RANK_YET,
	NO_RANK_WANTS_NEW, /* even if a member has its addresses */
};
void         no_rank_attach(ProtobufCMessage *msg, enum no_rank kind, struct no_rank_field *mem);
enum no_rank no_rank_extract(const ProtobufCMessage *msg);

struct domain_source_field {
	ProtobufCMessageUnknownField fields[4];
	uint8_t                      value;
};

/* In a JoinReq: where its fault domain comes from, as enum sys_domain_source. 0 if it does not say. */
void domain_source_attach(ProtobufCMessage *msg, unsigned source, struct domain_source_field *mem);
unsigned domain_source_extract(const ProtobufCMessage *msg);

#define LAST_START_ACCEPT_FILE "daos_sys/accept_outdated"
#define LAST_START_MISSED                                                                          \
	"the storage is older than the last start of this rank, so it is a snapshot or a copy "    \
	"and its values may be outdated"
#define LAST_START_ADVICE                                                                          \
	"return to the newest storage; only if this is the newest that is left, accept it: "       \
	"create the file " LAST_START_ACCEPT_FILE " in its scm_mount"

#define START_HISTORY_MAX 65

/* Incarnations, oldest first. The last one is that of the running engine. */
struct start_history {
	uint64_t v[START_HISTORY_MAX];
	size_t   n;
};

struct start_history_field {
	ProtobufCMessageUnknownField fields[4];
	uint8_t                      bytes[2 + START_HISTORY_MAX * sizeof(uint64_t)];
};

/* Whether the rank once started with this incarnation, later than the storage, but not on it. */
bool start_history_lacks(const struct start_history *h, uint64_t incarnation);
/* As above; an empty history is left out. */
void start_history_attach(ProtobufCMessage *msg, const struct start_history *h,
			  struct start_history_field *mem);
/* Empty if the message has none, or a malformed one. */
struct start_history start_history_extract(const ProtobufCMessage *msg);
