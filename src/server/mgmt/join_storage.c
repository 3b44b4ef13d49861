/* A refused join changes no record, so the rank joins as before once its own storage is back. */
#include "server/mgmt/join_storage.h"

#include "common/log.h"
#include "drpc/last_start.h"
#include "server/mgmt/join_key.h"
#include "server/mgmt/mgmt_private.h"
#include "system/reservation.h"

static int
check_rollback(const struct srv_mgmt *s, const Mgmt__JoinReq *req, struct fault *f)
{
	struct start_history starts = start_history_extract(&req->base);

	if (!start_history_lacks(&starts, srv_join_last_start(s, req)))
		return 0;
	return fault_plain(f, -EPERM, "rank %u: " LAST_START_MISSED "; " LAST_START_ADVICE,
			   req->rank);
}

/* A new rank at the same fabric address would exclude the reserved one. */
static int
check_reserved(const struct sys_db *db, const Mgmt__JoinReq *req, const char *addr, struct fault *f)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	const struct sys_reservation                            *reserved;
	int r = sys_reservations_read(db, &table);

	reserved = r == 0 ? sys_reservations_find(&table, addr) : NULL;
	if (reserved == NULL)
		return r;
	rank_set_foreach(&reserved->ranks, rank)
	{
		const struct sys_member *m = sys_db_member(db, (uint32_t)rank);

		if (m != NULL && str_eq(m->uri, req->uri) && !str_eq(m->uuid.s, req->uuid) &&
		    sys_rank_state_is_protected(sys_rank_state_of(m, reserved)))
			return fault_plain(
			    f, -EPERM,
			    "rank %u is in maintenance at this address, and this engine has other "
			    "storage; check that the rank's storage is mounted. Only if it is lost "
			    "for "
			    "good: dmg system maintenance exit --force %s; then dmg storage format "
			    "--replace -l %s",
			    m->rank, addr, addr);
	}
	return 0;
}

int
srv_join_check_storage(const struct srv_mgmt *s, const Mgmt__JoinReq *req, const char *addr,
		       struct fault *f)
{
	const struct sys_db *db = srv_db_get(s->database);
	int                  r  = check_rollback(s, req, f);

	if (r == 0 && db != NULL && req->rank == DAOS_RANK_NIL && !req->replace)
		r = check_reserved(db, req, addr, f);
	if (r == -EPERM)
		log_error("join of engine %u at %s refused: %s", req->idx, addr, f->description);
	return r;
}
