/* A temporary directory for a case or a group of cases. */
#pragma once

#include <stdio.h>
#include <stdlib.h>

#include "common/fs.h"

static char dir[64];

static inline int
make_dir(void **state)
{
	(void)snprintf(dir, sizeof(dir), "/tmp/daos-unit.XXXXXX");
	return mkdtemp(dir) != NULL ? 0 : -1;
}

static inline int
remove_dir(void **state)
{
	return fs_remove_tree(dir);
}
