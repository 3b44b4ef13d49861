/* Changes the UUID that is recorded for a rank. */
#pragma once

#include "system/system.h"

/*
 * See system.h for changes. -ENOENT: there is no such rank. -EPERM: it runs. -EEXIST: another rank has
 * the UUID.
 */
int sys_db_set_uuid(struct sys_db *db, uint32_t rank, const struct uuid *uuid, sys_done_cb cb,
		    void *arg);
