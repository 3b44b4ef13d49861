/* ReplicaRemove for the leader's own modules. No other server may request it. */
#pragma once

#include "system/system.h"

struct srv_db;

/*
 * If it returns 0, cb runs once, possibly inside this call. A leader that is to go hands over, and
 * cb gets -ECANCELED: the next leader must repeat the removal.
 */
int srv_db_remove_replica(struct srv_db *s, const char *address, sys_done_cb cb, void *arg,
			  struct fault *f);
