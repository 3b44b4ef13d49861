#include "server/request/error_advice.h"

#include <string.h>

#include "common/advice.h"

/* An error that names a pool's destruction is about that one pool, whose ranks its author has examined. */
#define KNOWN (ADVICE_QUORUM | ADVICE_A_COPY | ADVICE_ALL_RANKS)

bool
srv_withhold_advice(const struct rpc_status *status, struct rpc_status *ret)
{
	bool        is_coded = status->detail == RPC_DETAIL_FAULT;
	const char *text     = is_coded ? status->fault.resolution : status->message;
	size_t      kept     = 0;
	const char *check    = text != NULL ? advice_objection(text, KNOWN, &kept) : NULL;

	struct fault typed = status->fault;

	if (!str_empty(typed.advice)) {
		if (!fault_withhold_advice(&typed, KNOWN))
			return false;
		rpc_status_from_fault(ret, &typed);
		return true;
	}
	if (check == NULL || (!is_coded && status->detail != RPC_DETAIL_NONE))
		return false;
	if (is_coded) {
		struct fault f = status->fault;

		fault_resolve(&f, "%.*s%s%s", (int)kept, text, kept > 0 ? "; " : "", check);
		rpc_status_from_fault(ret, &f);
	} else { /* its advice follows the first semicolon */
		rpc_status_set(ret, status->code, "%.*s; %s", (int)(kept ?: strcspn(text, ";")),
			       text, check);
	}
	return true;
}
