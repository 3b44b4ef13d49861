/* A generation as the message that is stored and sent. */
#pragma once

#include "sysdb/sysdb.pb-c.h"
#include "system/generation.h"

/* ret borrows from g. */
void sys_generation_to_pb(const struct sys_generation *g, Sysdb__Generation *ret);
void sys_generation_from_pb(const Sysdb__Generation *pb, struct sys_generation *ret);
