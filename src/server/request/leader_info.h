/* What a leader tells hosts about itself, as the modules of a host need it. */
#pragma once

#include "admin/discovery.pb-c.h"
#include "system/generation.h"

static inline struct db_ref
srv_leader_database(const Admin__SystemInfo *info)
{
	return sys_generation_ref(&(struct sys_generation){
	    .id = info->generation, .system_id = info->system_id, .number = info->number});
}
