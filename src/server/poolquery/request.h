/* A request that only reads a pool, in a form that can be compared. */
#pragma once

#include "harness/harness.h"

/* Requests of one kind wait for the same things. */
enum srv_call_kind {
	SRV_CALL_MAP,
	SRV_CALL_SPACE,
	SRV_CALL_PROPERTIES,
	SRV_CALL_ACL,
	SRV_CALL_CONTAINERS,
	SRV_CALL_TARGETS, /* a kind for each rank */
	_SRV_CALL_KIND_MAX
};

struct srv_request {
	ProtobufCMessage  *message;
	enum srv_call_kind kind;
	uint32_t           rank;
	uint8_t           *packed;
	size_t             size;
};

enum srv_call_kind    srv_call_kind_of(const ProtobufCMessage *req);
enum drpc_mgmt_method srv_call_method_of(const ProtobufCMessage *req);

/* Copies the message into a zeroed request. After -ENOMEM there is nothing to release. */
int  srv_request_init(struct srv_request *r, const ProtobufCMessage *message);
void srv_request_fini(struct srv_request *r);
bool srv_request_is_same_kind(const struct srv_request *a, const struct srv_request *b);
bool srv_request_is_equal(const struct srv_request *a, const struct srv_request *b);

/* The DAOS status of any packed response; -DER_PROTO if it cannot be read. */
int32_t srv_answer_status(const void *body, size_t len);
