/* Reaching the management service, for the daemon and for commands that wait for one answer. */
#include "agent/connection_private.h"

#include <string.h>
#include <sys/stat.h>

#include "common/log.h"
#include "drpc/blob.h"
#include "rpc/message.h"

int
agent_connection_init(struct agent_connection *c, const struct cfg_agent *cfg, struct sec_tls *tls,
		      struct fault *f)
{
	struct ctl_client_opts opts = {.tls          = tls,
				       .component    = SEC_COMPONENT_AGENT,
				       .system       = cfg->name,
				       .hosts        = (const char *const *)cfg->hosts.v,
				       .n_hosts      = cfg->hosts.n,
				       .default_port = (uint16_t)cfg->port};
	int                    r    = loop_new(&c->loop);

	if (r == 0)
		r = rpc_io_new(c->loop, 0, &c->io);
	if (r < 0)
		return fault_plain(f, r, "cannot create the event loop: %s", strerror(-r));
	opts.loop = c->loop;
	opts.io   = c->io;
	return ctl_client_new(&opts, &c->client, f);
}

void
agent_connection_fini(struct agent_connection *c)
{
	c->client = ctl_client_free(c->client);
	c->io     = rpc_io_free(c->io);
	c->loop   = loop_free(c->loop);
}

/* The pool handles that the agent tracks belong to one system. */
static int
take_access_points(struct agent_connection *c, const struct cfg_agent *cfg,
		   const struct cfg_agent *edited, struct fault *f)
{
	if (!str_eq(edited->name, cfg->name))
		return fault_plain(f, -EINVAL, "name has changed, which needs a restart");
	return ctl_client_set_hosts(c->client, (const char *const *)edited->hosts.v,
				    edited->hosts.n, f);
}

void
agent_connection_reload(struct agent_connection *c, const struct cfg_agent *cfg, const char *path)
{
	_cleanup_(cfg_problems_fini) struct cfg_problems problems = CFG_PROBLEMS_INIT;
	_cleanup_(freep) char                           *summary  = NULL;
	struct cfg_agent                                *edited   = NULL;
	struct fault                                     f        = FAULT_INIT;
	struct stat                                      st;
	int                                              r;

	if (stat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return; /* a pipe was read once, and would now block the loop */
	r = cfg_agent_load(path, &edited, &problems);
	if (r == 0)
		r = take_access_points(c, cfg, edited, &f);
	else
		summary = cfg_problems_summary(&problems, NULL);
	if (r == 0)
		log_info("reloaded access_points from %s", path);
	else
		log_error("the previous access_points stay in use: %s",
			  summary ?: (f.set ? f.description : strerror(-r)));
	(void)cfg_agent_free(edited); /* always NULL */
}

struct pending {
	bool              done;
	int               error;
	ProtobufCMessage *resp;
	struct fault     *fault;
};

static void
answered(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct pending *p = arg;
	char            text[1400];

	p->done = true;
	if (status->code != RPC_OK) {
		p->error = fault_plain(p->fault, -EHOSTUNREACH, "%s",
				       rpc_status_format(status, text, sizeof(text)));
		return;
	}
	p->resp = rpc_message_copy(resp);
	if (p->resp == NULL)
		p->error = fault_plain(p->fault, -ENOMEM, "out of memory");
}

int
agent_connection_call(struct agent_connection *c, struct ctl_ms_opts *opts, ProtobufCMessage **ret,
		      struct fault *f)
{
	struct pending p = {.fault = f};
	int            r;

	opts->total_ms = AGENT_REQUEST_MS;
	opts->cb       = answered;
	opts->arg      = &p;
	r              = ctl_ms_call(c->client, opts, NULL);
	opts->arg      = NULL;
	if (r < 0)
		return fault_plain(f, r, "%s", strerror(-r));
	while (!p.done)
		(void)loop_run_once(c->loop, true);
	if (p.error == 0)
		*ret = p.resp;
	return p.error;
}

int
agent_read_attach_info(const struct cfg_agent *cfg, struct sec_tls *tls,
		       Mgmt__GetAttachInfoResp **ret, struct fault *f)
{
	_cleanup_(agent_connection_fini) struct agent_connection c = {0};
	Mgmt__GetAttachInfoReq req  = MGMT__GET_ATTACH_INFO_REQ__INIT;
	struct ctl_ms_opts     opts = {
		.method = "GetAttachInfo", .req = &req.base, .retry = CTL_RETRY_EMPTY_GROUP};
	ProtobufCMessage *resp = NULL;
	int               r    = agent_connection_init(&c, cfg, tls, f);

	req.all_ranks = true;
	if (r == 0)
		r = agent_connection_call(&c, &opts, &resp, f);
	if (r == 0)
		*ret = (Mgmt__GetAttachInfoResp *)resp;
	return r;
}

void
agent_machine_name(char *buf, size_t size)
{
	memset(buf, 0, size);
	(void)gethostname(buf, size - 1); /* leaves it empty or cut */
	buf[strcspn(buf, ".")] = '\0';
}
