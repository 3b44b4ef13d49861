/* A refused join changes no record, so the rank joins as before once its own storage is back. */
#include "server/mgmt/join_storage.h"

#include "common/log.h"
#include "drpc/last_start.h"
#include "server/mgmt/mgmt_private.h"

static int
check_rollback(const struct sys_db *db, const Mgmt__JoinReq *req, struct fault *f)
{
	const struct sys_member *m      = db != NULL ? sys_db_member(db, req->rank) : NULL;
	struct start_history     starts = start_history_extract(&req->base);

	if (m == NULL || !str_eq(m->uuid.s, req->uuid) ||
	    !start_history_lacks(&starts, m->incarnation))
		return 0;
	return fault_plain(
	    f, -EPERM,
	    "rank %u: " LAST_START_MISSED
	    "; return to the newest storage; only if this is the newest that is left, "
	    "accept it: dmg system set-uuid %u %s (\"Storage from an older copy\" in "
	    "docs/repair.md)",
	    req->rank, req->rank, m->uuid.s);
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
