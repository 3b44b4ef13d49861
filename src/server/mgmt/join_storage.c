/* A refused join changes no record, so the rank joins as before once its own storage is back. */
#include "server/mgmt/join_storage.h"

#include "common/log.h"
#include "drpc/last_start.h"
#include "server/mgmt/join_key.h"
#include "server/mgmt/mgmt_private.h"

static int
check_rollback(const struct srv_mgmt *s, const Mgmt__JoinReq *req, struct fault *f)
{
	struct start_history starts = start_history_extract(&req->base);

	if (!start_history_lacks(&starts, srv_join_last_start(s, req)))
		return 0;
	return fault_plain(f, -EPERM, "rank %u: " LAST_START_MISSED "; " LAST_START_ADVICE,
			   req->rank);
}

int
srv_join_check_storage(const struct srv_mgmt *s, const Mgmt__JoinReq *req, const char *addr,
		       struct fault *f)
{
	int r = check_rollback(s, req, f);

	if (r == -EPERM)
		log_error("join of engine %u at %s refused: %s", req->idx, addr, f->description);
	return r;
}
