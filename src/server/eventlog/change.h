/* Which requests are administrative changes, and what the history says about them. No I/O. */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "common/ranks.h"
#include "common/str.h"

enum srv_change_scope {
	SRV_CHANGE_LEADER,   /* the leader makes it */
	SRV_CHANGE_REPLICAS, /* every replica that the client asks makes it */
	SRV_CHANGE_HOST,     /* each host makes its own */
};

struct srv_change {
	const char           *id; /* static */
	enum srv_change_scope scope;
	struct strbuf         arguments; /* "name=value name"; never the value of an attribute */
	struct rank_set       ranks;
	const char           *pool; /* label or UUID, borrowed from the request; may be NULL */
	const char           *pool_label; /* likewise: the label that the request gives it */
};

/* Returns false if the request changes nothing. Otherwise call srv_change_fini() on *ret. */
bool srv_change_describe(const char *method, const ProtobufCMessage *req, struct srv_change *ret);
void srv_change_fini(struct srv_change *c);
/* Whether the method may be a change. */
bool srv_change_has_method(const char *method);
/*
 * Adds the ranks that a response names. Returns the number of its parts that failed, such as ranks
 * or devices, and appends the first cause to error.
 */
size_t srv_change_check_response(const ProtobufCMessage *resp, struct rank_set *ranks,
				 struct strbuf *error);
