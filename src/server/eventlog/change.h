/* Which requests are administrative changes, and what the history says about them. No I/O. */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "common/ranks.h"
#include "common/str.h"
#include "rpc/policy.h"

struct srv_change {
	const char          *id; /* static */
	enum rpc_audit_scope scope;
	struct strbuf        arguments; /* "name=value name"; never the value of an attribute */
	struct rank_set      ranks;
	const char          *pool;       /* label or UUID, borrowed from the request; may be NULL */
	const char          *pool_label; /* likewise: the label that the request gives it */
};

/* Returns false if the request changes nothing. Otherwise call srv_change_fini() on *ret. */
bool srv_change_describe(const char *method, const ProtobufCMessage *req, struct srv_change *ret);
void srv_change_fini(struct srv_change *c);
/*
 * Adds the ranks that a response names. Returns the number of its parts that failed, such as ranks
 * or devices, and appends the first cause to error. Notes of parts that succeeded go to message.
 */
size_t srv_change_check_response(const ProtobufCMessage *resp, struct rank_set *ranks,
				 struct strbuf *error, struct strbuf *message);
