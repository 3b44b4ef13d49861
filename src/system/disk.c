#include "system/disk.h"

#include "replica/disk_gate.h"
#include "system/db_private.h"

void
sys_db_doubt_disk(struct sys_db *db, bool is_in_doubt)
{
	if (db->node != NULL)
		rep_node_doubt_disk(db->node, is_in_doubt);
}
