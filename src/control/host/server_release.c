/* Reads the release from the facts of one host. */
#include "control/host/server_release.h"

#include "control/control_private.h"
#include "health/facts.pb-c.h"

#define FACTS_MS 1000

static void
take_release(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	     void *arg)
{
	if (status->code == RPC_OK)
		strbuf_add(arg, ((const Health__HostFacts *)resp)->release);
}

void
ctl_add_server_release(struct daosctl *c, const char *address, struct strbuf *out)
{
	Health__HostFactsReq req = HEALTH__HOST_FACTS_REQ__INIT;

	req.routine = true;
	(void)ctl_hosts_sync_within(c, FACTS_MS, "GetHostFacts", &health__facts_svc__descriptor,
				    &req.base, &address, 1, take_release, out, NULL);
}
