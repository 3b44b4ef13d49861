/* Two engines cannot listen on one fabric URI, so the earlier one no longer runs. */
#include "server/mgmt/superseded.h"

#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "server/group/group.h"

static void
stored(int err, const struct fault *f, void *arg)
{
	struct srv_mgmt *s = arg;

	if (err < 0)
		log_error("a superseded rank was not excluded: %s; use dmg system exclude",
			  strerror(-err));
	else
		srv_group_update(s->group, false);
}

void
srv_exclude_superseded(struct srv_mgmt *s, uint32_t rank)
{
	struct sys_db           *db        = srv_db_get(s->database);
	const struct sys_member *successor = db == NULL ? NULL : sys_db_member(db, rank);
	VEC(struct sys_rank_result) rows   = {0};
	struct sys_members members;
	char               reason[64];
	int                r = 0;

	if (successor == NULL)
		return;
	members = sys_db_members(db);
	(void)snprintf(reason, sizeof(reason), "its engine was formatted and is now rank %u", rank);
	for (size_t i = 0; r == 0 && i < members.n; i++) {
		const struct sys_member *m   = members.v[i];
		struct sys_rank_result   row = {
		      .rank = m->rank, .state = SYS_MEMBER_EXCLUDED, .msg = reason};

		if (m->rank == rank || (m->state & SYS_MEMBERS_EXCLUDED) != 0 ||
		    !str_eq(m->addr, successor->addr) || !str_eq(m->uri, successor->uri))
			continue;
		log_notice("excluding rank %u: %s", m->rank, reason);
		r = vec_push(&rows, row);
	}
	if (r == 0 && rows.n > 0)
		r = sys_db_update_members(db, rows.v, rows.n, false, stored, s);
	if (r < 0)
		stored(r, NULL, s);
	vec_fini(&rows);
}
