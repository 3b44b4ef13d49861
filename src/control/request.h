/* For dmg: a request that has no function in the C API. The caller reads the reply as it came. */
#pragma once

#include <daos_control/control.h>
#include <protobuf-c/protobuf-c.h>

/*
 * Sends a request to the management service, and repeats it as the method's policy says. A server
 * that lacks the method gives -EOPNOTSUPP. *ret has the method's type of reply, and is for
 * ctl_reply_freep().
 */
int ctl_ms_request(struct daosctl *c, const ProtobufCServiceDescriptor *service, const char *method,
		   const ProtobufCMessage *req, ProtobufCMessage **ret, struct daosctl_error *e);

/* A ctl_take_fn that keeps the whole reply. `ret` is a ProtobufCMessage **. */
int ctl_take_reply(const ProtobufCMessage *reply, void *ret);
/* Frees a reply or another unpacked message. It may be NULL. */
void ctl_reply_freep(ProtobufCMessage **reply);
