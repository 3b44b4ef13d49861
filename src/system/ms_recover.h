/*
 * `daos_server ms recover`: makes the database of a stopped server one of a single replica,
 * which the others join again. What was there is kept beside it.
 */
#pragma once

#include "common/fault.h"

/* Where the copy went; "" when there was nothing. */
struct sys_ms_backup {
	char path[512];
};

/*
 * Takes the database in dir over for the replica at address ("ip:port"): what its log holds counts as decided.
 * The old directory is kept. -ENOENT: no database there; -EBUSY: a server is using it; f says more.
 */
int sys_ms_recover(const char *dir, const char *address, struct sys_ms_backup *ret, struct fault *f);
