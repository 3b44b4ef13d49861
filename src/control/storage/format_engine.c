/* Checks a host before the format of one engine, because an older server would ignore the index. */
#include "common/advice.h"
#include "common/release.h"
#include "control/control_private.h"
#include "control/storage/format.h"
#include "health/health.pb-c.h"

struct selection {
	uint32_t              index;
	int                   r;
	struct daosctl_error *e;
};

static int
judge_host(const char *host, const Health__HostStatusResp *m, uint32_t index, struct fault *f)
{
	if (m != NULL && index >= m->n_engines) {
		(void)fault_plain(f, -ENOENT, "engine instance %u not found: %s has %zu engine%s",
				  index, host, m->n_engines, m->n_engines == 1 ? "" : "s");
		fault_advise(f, ADVICE(INSPECT),
			     "give the engine's place in daos_server.yml, counted from 0");
		return -ENOENT;
	}
	if (m != NULL && m->engines[index]->can_be_emptied)
		return 0;
	(void)fault_plain(f, -ENOTSUP,
			  "nothing was formatted: the server on %s would ignore --engine-idx, and "
			  "could format its other engines too",
			  host);
	if (m != NULL)
		fault_advise(f, ADVICE(INSPECT),
			     "its release is older than " RELEASE_PREVIOUS
			     ": " RELEASE_UPGRADE_STOPPED);
	else
		fault_advise(f, ADVICE(INSPECT),
			     "first move to this project's server (docs/migration.md)");
	return -ENOTSUP;
}

static void
take_status(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	    void *arg)
{
	struct selection *x = arg;
	struct fault      f = FAULT_INIT;

	if (status->code != RPC_OK && status->code != RPC_UNIMPLEMENTED) {
		ctl_error_from_status(x->e, status);
		return;
	}
	x->r = judge_host(host, (const Health__HostStatusResp *)resp, x->index, &f);
	if (x->r < 0)
		ctl_error_from_fault(x->e, &f);
}

int
ctl_format_select_engine(struct daosctl *c, uint32_t index, struct daosctl_error *e)
{
	Health__HostStatusReq req = HEALTH__HOST_STATUS_REQ__INIT;
	struct selection      x   = {.index = index, .r = -EREMOTEIO, .e = e};
	int r = ctl_hosts_sync(c, "HostStatus", &health__health_svc__descriptor, &req.base, NULL, 0,
			       take_status, &x, e);

	if (r != 0 || x.r != 0)
		return r ?: x.r;
	c->format_has_engine = true;
	c->format_engine     = index;
	return 0;
}
