/*
 * The agent of this machine (wire-drpc.md §7): it knows the system and signs who we are.
 */
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>

#include "client/client_private.h"
#include "common/message_bytes.h"
#include "drpc/drpc.h"
#include "mgmt/svc.pb-c.h"
#include "security/auth.pb-c.h"

#define NOTIFY_MS 5000

struct wait {
	bool         done;
	int          err;
	Drpc__Status status;
	void        *body;
	size_t       len;
};

static void
answered(int err, Drpc__Status status, const void *body, size_t len, void *arg)
{
	struct wait *w = arg;

	w->done   = true;
	w->err    = err;
	w->status = status;
	if (err != 0)
		return;
	w->len  = len;
	w->body = malloc(len + 1);
	if (w->body == NULL)
		w->err = -ENOMEM;
	else if (len > 0)
		memcpy(w->body, body, len);
}

/* One call, waited for; the answer's body in fresh memory. */
static int
ask(struct loop *l, struct drpc_call_opts *opts, void **ret, size_t *ret_len,
    struct daos_kv_error *e)
{
	struct wait w = {0};
	int         r = drpc_call_start(l, opts, answered, &w, NULL);

	while (r == 0 && !w.done)
		loop_run_once(l, true);
	if (r == 0)
		r = w.err;
	if (r == 0 && w.status == DRPC__STATUS__SUCCESS) {
		*ret     = w.body;
		*ret_len = w.len;
		return 0;
	}
	free(w.body);
	if (r == 0)
		return dae_error(e, -EIO, "the agent at %s answers %s; its log has the cause", opts->path,
				 drpc_status_name(w.status));
	return dae_error(
	    e, r, "no agent answers at %s (%s): start daos_agent, or name a configuration file",
	    opts->path, strerror(-r));
}

/* The agent sends only an error number, so its likely cause is added here. */
static void _printf_(2, 3) add_cause(struct daos_kv_error *e, const char *format, ...)
{
	size_t  len = e != NULL ? strlen(e->text) : 0;
	va_list ap;

	if (e == NULL)
		return;
	va_start(ap, format);
	(void)vsnprintf(e->text + len, sizeof(e->text) - len, format, ap);
	va_end(ap);
}

static void
explain_no_credential(struct daos_kv_error *e)
{
	char          buffer[4096];
	struct passwd user, *found_user;
	struct group  group, *found_group;

	if (getpwuid_r(geteuid(), &user, buffer, sizeof(buffer), &found_user) == 0 &&
	    found_user == NULL)
		add_cause(e,
			  "; uid %u has no name: add it to the user database, or to client_user_map "
			  "in daos_agent.yml",
			  geteuid());
	else if (getgrgid_r(getegid(), &group, buffer, sizeof(buffer), &found_group) == 0 &&
		 found_group == NULL)
		add_cause(e, "; gid %u has no name: add it to the group database", getegid());
	else
		add_cause(e, "; a group of uid %u may have no name; the agent's log has the cause",
			  geteuid());
}

int
dae_agent_attach(struct loop *l, const char *socket, uint64_t timeout_ms, struct dae_attach *ret,
		 struct daos_kv_error *e)
{
	Mgmt__GetAttachInfoReq   req  = MGMT__GET_ATTACH_INFO_REQ__INIT;
	struct drpc_call_opts    opts = {.path       = socket,
					 .module     = DRPC_MODULE_MGMT,
					 .method     = DRPC_MGMT_GET_ATTACH_INFO,
					 .sequence   = 1,
					 .body       = &req.base,
					 .timeout_ms = timeout_ms};
	Mgmt__GetAttachInfoResp *resp;
	_cleanup_(freep) void   *body = NULL;
	size_t                   len  = 0;
	int                      r;

	req.all_ranks = true;
	r             = ask(l, &opts, &body, &len, e);
	if (r < 0)
		return r;
	resp = mgmt__get_attach_info_resp__unpack(NULL, len, body);
	if (resp == NULL)
		return dae_error(e, -EPROTO, "the answer of the agent at %s is not understood",
				 socket);
	r = dae_attach_take(resp, ret, e);
	if (resp->status == -DER_CONTROL_INCOMPAT)
		add_cause(e, "; the system name in daos_agent.yml is not that of the servers");
	mgmt__get_attach_info_resp__free_unpacked(resp, NULL);
	return r;
}

int
dae_agent_credential(struct loop *l, const char *socket, uint64_t timeout_ms, void **ret,
		     size_t *ret_len, struct daos_kv_error *e)
{
	struct drpc_call_opts  opts = {.path       = socket,
				       .module     = DRPC_MODULE_SECURITY_AGENT,
				       .method     = DRPC_SECURITY_AGENT_REQUEST_CREDENTIALS,
				       .sequence   = 1,
				       .timeout_ms = timeout_ms};
	Auth__GetCredResp     *resp;
	_cleanup_(freep) void *body = NULL;
	size_t                 len  = 0;
	int                    r    = ask(l, &opts, &body, &len, e);

	if (r < 0)
		return r;
	resp = auth__get_cred_resp__unpack(NULL, len, body);
	if (resp == NULL)
		return dae_error(e, -EPROTO, "the answer of the agent at %s is not understood",
				 socket);
	if (resp->status != 0) {
		r = dae_refused(e, resp->status, "the agent gives no credential");
		if (resp->status == -DER_MISC)
			explain_no_credential(e);
	} else if (resp->cred == NULL) {
		r = dae_error(e, -EPROTO, "the agent's answer has no credential");
	} else {
		*ret = message_pack(&resp->cred->base, ret_len);
		if (*ret == NULL)
			r = dae_error(e, -ENOMEM, "out of memory");
	}
	auth__get_cred_resp__free_unpacked(resp, NULL);
	return r;
}

void
dae_agent_notify(struct loop *l, const char *socket, const struct uuid *pool,
		 const struct uuid *handle, bool connected)
{
	Mgmt__PoolMonitorReq   req  = MGMT__POOL_MONITOR_REQ__INIT;
	struct drpc_call_opts  opts = {.path       = socket,
				       .module     = DRPC_MODULE_MGMT,
				       .method     = connected ? DRPC_MGMT_NOTIFY_POOL_CONNECT
							       : DRPC_MGMT_NOTIFY_POOL_DISCONNECT,
				       .sequence   = 1,
				       .body       = &req.base,
				       .timeout_ms = NOTIFY_MS};
	_cleanup_(freep) void *body = NULL;
	size_t                 len  = 0;

	req.pooluuid       = (char *)pool->s;
	req.poolhandleuuid = (char *)handle->s;
	(void)ask(l, &opts, &body, &len, NULL); /* the handle works without the agent */
}
