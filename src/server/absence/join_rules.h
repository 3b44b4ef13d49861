/* Which ranks a join excludes from the group. Pure. */
#pragma once

#include "common/vec.h"
#include "system/membership.h"
#include "system/system.h"

enum avail_move_verdict {
	AVAIL_MOVE_ADMIT,
	AVAIL_MOVE_EXCLUDE, /* store the exclusion; the server repeats the join */
	AVAIL_MOVE_SPREAD,  /* admit it once the running engines have a group map without it */
};
/* A member joins with this fabric URI. */
enum avail_move_verdict avail_judge_move(const struct sys_members *ms, const struct sys_member *m,
					 const char *uri);

struct avail_superseded {
	uint32_t rank, successor;
};
struct avail_superseded_list {
	VEC(struct avail_superseded) list;
};
/* Adds the members whose engines have just joined under other ranks. -ENOMEM. */
int avail_find_superseded(const struct sys_members *ms, const struct sys_join_outcome *outcomes,
			  size_t n, struct avail_superseded_list *out);
