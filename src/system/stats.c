#include "system/stats.h"

#include "common/reserve.h"
#include "replica/progress.h"
#include "system/db_private.h"

const struct sys_commit_stats *
sys_db_commit_stats(const struct sys_db *db)
{
	return &db->commits;
}

int
sys_db_space(const struct sys_db *db, uint64_t *ret_free_bytes, uint64_t *ret_reserve_bytes)
{
	int r = reserve_free_space(db->dir, ret_free_bytes);

	if (r == 0)
		*ret_reserve_bytes = rep_node_reserve_bytes(db->node);
	return r;
}

void
sys_db_progress(const struct sys_db *db, struct rep_progress *ret)
{
	rep_node_progress(db->node, ret);
}
