/*
 * Marks a SystemQueryReq whose caller reads only the rank and the state of each member, so the
 * server may leave out the rest. The mark is field 1000, a varint that DAOS 2.8 does not declare: its
 * server ignores it and answers in full.
 */
#pragma once

#include <stdbool.h>

#include "mgmt/system.pb-c.h"

/* The request must not be freed by protobuf-c afterwards. */
void states_only_set(Mgmt__SystemQueryReq *req);
bool states_only_is_set(const Mgmt__SystemQueryReq *req);
