/*
 * Before the database of a stopped server is taken over or replaced: whether the other replicas serve. Then
 * there would be two systems.
 */
#include <stdio.h>
#include <string.h>

#include "control/fanout.h"
#include "replicas/replicas.pb-c.h"
#include "server/daemon/server.h"
#include "system/member.h"

#define ASK_MS 3000

struct live {
	struct loop  *l;
	size_t        running;
	struct strbuf who;    /* those that run */
	char          leader[SYS_ADDR_SIZE];
};

static void
answered(size_t index, const char *host, const struct rpc_status *status,
	 const ProtobufCMessage *resp, void *arg)
{
	const Replicas__ReplicaStatusResp *m = (const Replicas__ReplicaStatusResp *)resp;
	struct live                       *x = arg;

	if (status->code != RPC_OK || m->state != REPLICAS__STATE__RUNNING)
		return;
	x->running++;
	strbuf_addf(&x->who, "%s%s", x->who.len == 0 ? "" : ", ", host);
	if (m->is_leader)
		(void)snprintf(x->leader, sizeof(x->leader), "%s", host);
}

static void
done(void *arg)
{
	loop_stop(((struct live *)arg)->l);
}

static int
ask(struct live *x, const struct cfg_server *cfg, const char *const *others, size_t n, struct fault *f)
{
	Replicas__ReplicaStatusReq req    = REPLICAS__REPLICA_STATUS_REQ__INIT;
	struct rpc_io             *io     = NULL;
	struct sec_tls            *tls    = NULL;
	struct ctl_client         *client = NULL;
	struct ctl_client_opts     opts   = {.loop         = x->l,
					     .component    = SEC_COMPONENT_SERVER,
					     .system       = cfg->name,
					     .default_port = (uint16_t)cfg->port};
	struct ctl_fanout_opts     fan    = {.service     = &replicas__replica_svc__descriptor,
					     .method      = "ReplicaStatus",
					     .req         = &req.base,
					     .hosts       = others,
					     .n_hosts     = n,
					     .deadline_ms = ASK_MS,
					     .on_result   = answered,
					     .on_done     = done,
					     .arg         = x};
	int r = sec_tls_load(&cfg->transport_config, SEC_ROLE_SERVER, &tls, f);

	req.sys = cfg->name;
	if (r == 0)
		r = rpc_io_new(x->l, 0, &io);
	opts.io  = io;
	opts.tls = tls;
	if (r == 0)
		r = ctl_client_new(&opts, &client, f);
	if (r == 0)
		r = ctl_fanout_start(client, &fan, NULL, f);
	if (r == 0)
		loop_run(x->l);
	(void)ctl_client_free(client); /* always NULL */
	(void)rpc_io_free(io);         /* always NULL */
	(void)sec_tls_free(tls);       /* always NULL */
	return r;
}

int
srv_check_no_majority(const struct cfg_server *cfg, const char *const *others, size_t n, struct fault *f)
{
	struct live x = {0};
	int         r;

	if (n == 0)
		return 0;
	r = loop_new(&x.l);
	if (r < 0)
		return r;
	r = ask(&x, cfg, others, n, f);
	if (r == 0 && (!str_empty(x.leader) || x.running > (n + 1) / 2)) {
		r = fault_plain(f, -EBUSY, "the management service runs without this replica: %s%s%s",
				strbuf_str(&x.who), str_empty(x.leader) ? "" : "; its leader is ",
				x.leader);
		if (f != NULL)
			fault_resolve(f, "start daos_server here, and it gets the database from the "
					 "others; to go on from this copy, stop the others first");
	}
	strbuf_fini(&x.who);
	(void)loop_free(x.l); /* always NULL */
	return r;
}
