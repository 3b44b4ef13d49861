/* Copies of protobuf-c messages of any type. */
#pragma once

#include <protobuf-c/protobuf-c.h>

/* A deep copy, to be freed like a message that was unpacked. NULL without memory. */
void *rpc_message_copy(const ProtobufCMessage *m);
