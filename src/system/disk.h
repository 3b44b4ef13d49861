/* What the owner of a running system database knows about its file system. */
#pragma once

#include <stdbool.h>

struct sys_db;

/* As rep_node_doubt_disk(). */
void sys_db_doubt_disk(struct sys_db *db, bool is_in_doubt);
