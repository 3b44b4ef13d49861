/* One request to one host, without redirection or retry. */
#pragma once

#include "transport/client.h"

struct ctl_call;

struct ctl_call_opts {
	const char                       *address; /* `host:port` or `host` */
	const ProtobufCServiceDescriptor *service;
	const char                       *method;
	const ProtobufCMessage           *req; /* borrowed until the callback */
	uint64_t                          limit_ms;
	uint64_t                          keep_ms; /* of the connection; see ctl_fanout_opts */
	rpc_reply_cb                      cb;      /* the call must not be cancelled from here on */
	void                             *arg;
};

/* A caller that takes *ret must cancel the call before the client ends. For NULL, see unowned.h. */
int ctl_call_start(struct ctl_client *c, const struct ctl_call_opts *opts, struct ctl_call **ret);
/* Ends it without the callback. Accepts NULL and returns NULL. */
struct ctl_call *ctl_call_cancel(struct ctl_call *call);
