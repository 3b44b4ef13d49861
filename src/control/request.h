/* For dmg: the reply to a request that has no function in the C API, kept as it came. */
#pragma once

#include <daos_control/control.h>
#include <protobuf-c/protobuf-c.h>

/* A ctl_take_fn that keeps the whole reply. `ret` is a ProtobufCMessage **. */
int ctl_take_reply(const ProtobufCMessage *reply, void *ret);
/* One for answers with a status and nothing else, which not every service makes an error of. `arg` is an int32_t *. */
int ctl_take_status(const ProtobufCMessage *message, void *arg);
/* Frees a reply or another unpacked message. It may be NULL. */
void ctl_reply_freep(ProtobufCMessage **reply);
