/* Each copy of a request begins with the first pool, so only more time lets it get further. */
#include "control/all_pools.h"

#include <string.h>

#include "common/error_cause.h"
#include "control/system/named_hosts.h"

#define DOUBLINGS_MAX 8

bool
ctl_had_no_turn(const char *message)
{
	return strstr(message ?: "", CAUSE_TEXT_NO_TURN) != NULL;
}

int
ctl_ms_sync_all_pools(struct daosctl *c, struct ctl_sync_opts opts, char **hosts,
		      struct daosctl_error *e)
{
	_cleanup_(rpc_status_fini) struct rpc_status own  = RPC_STATUS_INIT;
	_cleanup_(freep) char                       *last = NULL;

	opts.ret_status = opts.ret_status ?: &own;
	for (unsigned n = 0;; n++) {
		const char *message;
		int         r;

		opts.total_ms = CTL_MS_TOTAL_MS << n;
		r             = hosts != NULL ? ctl_ms_sync_named(c, &opts, hosts, e)
					      : ctl_ms_sync(c, &opts, e);
		message       = opts.ret_status->message;
		/* The message names the pool at which the time ran out. */
		if (r == 0 || c->timeout_ms != 0 || n == DOUBLINGS_MAX ||
		    !ctl_had_no_turn(message) || str_eq(message, last ?: ""))
			return r;
		free(last);
		last = strdup(message);
		rpc_status_fini(opts.ret_status);
		*opts.ret_status = (struct rpc_status)RPC_STATUS_INIT;
	}
}
