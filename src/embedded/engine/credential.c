/*
 * Whether a client is who it says: its credential is signed by an agent, and the server has the agents' certificates.
 */
#include <string.h>

#include "common/der.h"
#include "engine/elog.h"
#include "engine/pools.h"
#include "engine/server_query.h"

#define VALIDATE_MS 12000 /* outlasts the recovery from a crash on a busy host */

struct validation {
	eng_identity_cb cb;
	void           *arg;
};

static int32_t
read_identity(const void *body, size_t len, Auth__Sys **ret)
{
	Auth__ValidateCredResp *resp = auth__validate_cred_resp__unpack(NULL, len, body);
	Auth__Sys              *who  = NULL;
	int32_t                 status;

	if (resp == NULL)
		return -DER_PROTO;
	status = resp->status;
	if (status == 0 && resp->token != NULL && resp->token->flavor == AUTH__FLAVOR__AUTH_SYS)
		who = auth__sys__unpack(NULL, resp->token->data.len, resp->token->data.data);
	if (status == 0 && who == NULL)
		status = -DER_PROTO;
	auth__validate_cred_resp__free_unpacked(resp, NULL);
	*ret = who;
	return status;
}

static void
validated(int err, Drpc__Status status, const void *body, size_t len, void *arg)
{
	struct validation v      = *(struct validation *)arg;
	Auth__Sys        *who    = NULL;
	int32_t           result = der_from_errno(err);

	free(arg);
	if (err == 0 && status != DRPC__STATUS__SUCCESS)
		result = -DER_MISC;
	else if (err == 0)
		result = read_identity(body, len, &who);
	if (result < 0)
		eng_log(security, INFO, "a client's credential is not accepted: %s",
			der_name(result));
	v.cb(result, who, v.arg);
}

int
eng_validate_credential(struct engine *e, const void *credential, size_t len, eng_identity_cb cb,
			void *arg)
{
	Auth__ValidateCredReq req  = AUTH__VALIDATE_CRED_REQ__INIT;
	Auth__Credential     *cred = auth__credential__unpack(NULL, len, credential);
	struct validation    *v    = malloc(sizeof(*v));
	int                   r    = cred == NULL ? -EINVAL : -ENOMEM;

	if (cred != NULL && v != NULL) {
		*v       = (struct validation){.cb = cb, .arg = arg};
		req.cred = cred;
		r        = eng_query_server(
                    e->loop,
                    &(struct drpc_call_opts){.path   = e->server_path,
						    .module = DRPC_MODULE_SECURITY_SERVER,
						    .method = DRPC_SECURITY_SERVER_VALIDATE_CREDENTIALS,
						    .body   = &req.base,
						    .timeout_ms = VALIDATE_MS},
                    validated, v);
	}
	if (cred != NULL)
		auth__credential__free_unpacked(cred, NULL);
	if (r < 0)
		free(v);
	return r;
}
