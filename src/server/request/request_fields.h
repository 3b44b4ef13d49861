/* Fields of a request that give more power than its method. */
#pragma once

#include "rpc/rpc.h"

/* 0, or a negative errno with the answer in *ret. `role` is that of the certificate, if there is one. */
int srv_request_check_fields(const ProtobufCMessage *req, enum sec_component role,
			     struct rpc_status *ret);
