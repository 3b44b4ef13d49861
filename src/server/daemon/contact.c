/* Each call is short, so that the next one goes to replicas that the host has learnt of meanwhile. */
#include "server/daemon/contact.h"

#include <stdio.h>
#include <string.h>

#include "mgmt/system.pb-c.h"

#define CALL_MS 3000

static void
on_answer(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct srv_contact *c = arg;

	c->call    = NULL;
	c->made    = status->code == RPC_OK;
	c->refused = !c->made && status->code != RPC_DEADLINE_EXCEEDED;
	if (!c->made)
		(void)rpc_status_format(status, c->failure, sizeof(c->failure));
}

bool
srv_contact_poll(struct srv_contact *c, struct ctl_client *client)
{
	Mgmt__SystemGetPropReq req  = MGMT__SYSTEM_GET_PROP_REQ__INIT;
	struct ctl_ms_opts     opts = {
		.method = "SystemGetProp", /* servers may call it, also while the checker is enabled */
		.req      = &req.base,
		.total_ms = CALL_MS,
		.retry    = CTL_RETRY_CONNECTION,
		.cb       = on_answer,
		.arg      = c,
        };
	int r;

	if (c->made || c->refused)
		return true;
	r = c->call != NULL ? 0 : ctl_ms_call(client, &opts, &c->call);
	if (r < 0)
		(void)snprintf(c->failure, sizeof(c->failure), "%s", strerror(-r));
	return false;
}

void
srv_contact_reset(struct srv_contact *c)
{
	(void)ctl_ms_cancel(c->call); /* always NULL */
	*c = (struct srv_contact){0};
}
