/* On the leader: whether the pools can do without the storage of a rank. */
#pragma once

#include "rpc/rpc.h"
#include "system/system.h"

/* The handler of AddressSvc.CheckEmptying. */
void srv_check_emptying(struct rpc_call *call, const ProtobufCMessage *msg, void *arg);
/* confirm_unused of struct srv_rank_policy. The fault of cb is never NULL. */
int srv_confirm_unused(uint32_t rank, sys_done_cb cb, void *cb_arg, void *arg);
