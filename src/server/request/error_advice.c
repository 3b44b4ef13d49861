#include "server/request/error_advice.h"

#include "common/advice.h"

/* An error that names a pool's destruction is about that one pool, whose ranks its author has examined. */
#define KNOWN (ADVICE_QUORUM | ADVICE_A_COPY | ADVICE_ALL_RANKS)

bool
srv_withhold_advice(const struct rpc_status *status, struct rpc_status *ret)
{
	struct fault f = status->fault;

	if (!f.set || !fault_withhold_advice(&f, KNOWN))
		return false;
	rpc_status_from_fault(ret, &f);
	return true;
}
