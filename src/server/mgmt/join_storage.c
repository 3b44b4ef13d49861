/* A refused join changes no record, so the rank joins as before once its own storage is back. */
#include <stdio.h>

#include "server/mgmt/join_storage.h"

#include "common/advice.h"
#include "common/log.h"
#include "drpc/last_start.h"
#include "server/mgmt/mgmt_private.h"

static int
check_rollback(const struct sys_db *db, const Mgmt__JoinReq *req, struct fault *f)
{
	const struct sys_member *m      = db != NULL ? sys_db_member(db, req->rank) : NULL;
	struct start_history     starts = start_history_extract(&req->base);
	char                     rank[16];

	if (m == NULL || !str_eq(m->uuid.s, req->uuid) ||
	    !start_history_lacks(&starts, m->incarnation))
		return 0;
	(void)snprintf(rank, sizeof(rank), "%u", req->rank);
	(void)fault_plain(f, -EPERM, "rank %s: " LAST_START_MISSED, rank);
	fault_advise(f, ADVICE(MOUNT_STORAGE, .ranks = rank), "return to the newest storage");
	fault_advise(
	    f, ADVICE(SET_UUID, .ranks = rank),
	    "only if this is the newest that is left, accept it, as \"Storage from an older copy\" "
	    "in docs/repair.md describes: " CMD_HARM(SET_UUID, "dmg system set-uuid " ARG " " ARG),
	    rank, m->uuid.s);
	return -EPERM;
}

int
srv_join_check_storage(const struct srv_mgmt *s, const Mgmt__JoinReq *req, const char *addr,
		       struct fault *f)
{
	int r = check_rollback(srv_db_get(s->database), req, f);

	if (r == -EPERM)
		log_error("join of engine %u at %s refused: %s", req->idx, addr, f->description);
	return r;
}
