/*
 * Upper bounds on every string and list of a gRPC request, checked before its handler runs. Handlers
 * still apply the tighter rules of their own fields. server/README.md lists the values.
 */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "common/fault.h"

/* 0, or -E2BIG with a fault that names the field and its limit. */
int srv_request_check_limits(const ProtobufCMessage *req, struct fault *f);
