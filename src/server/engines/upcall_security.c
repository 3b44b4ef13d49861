/*
 * ValidateCredentials (wire-drpc.md §4): an engine asks whether a client's token is its agent's. A
 * worker reads the certificate and checks. Most of a burst waits here, because the raft log uses the
 * same workers.
 */
#include <stdlib.h>
#include <string.h>

#include "common/der.h"
#include "common/log.h"
#include "common/message_bytes.h"
#include "security/auth.pb-c.h"
#include "security/security.h"
#include "server/engines/engines_private.h"

#define VERIFYING_MAX 16

struct srv_validation {
	struct srv_engines    *s;
	struct drpc_call      *call;
	const char            *cert_dir; /* NULL: certificates are off */
	Auth__ValidateCredReq *req;
	uint8_t               *token; /* packed again */
	size_t                 len;
	int                    err;
	char                  *refusal;
	STAILQ_ENTRY(srv_validation) link;
};

static void
finish(struct srv_validation *v, int32_t status)
{
	Auth__ValidateCredResp resp = AUTH__VALIDATE_CRED_RESP__INIT;

	resp.status = status;
	if (status == 0)
		resp.token = v->req->cred->token;
	drpc_call_reply(v->call, &resp.base);
	auth__validate_cred_req__free_unpacked(v->req, NULL);
	free(v->token);
	free(v->refusal);
	free(v);
}

static void
verify(void *arg)
{
	struct srv_validation  *v    = arg;
	const Auth__Credential *cred = v->req->cred;
	struct fault            f    = FAULT_INIT;

	v->err = sec_token_verify(v->cert_dir, cred->origin, v->token, v->len,
				  cred->verifier->data.data, cred->verifier->data.len, &f);
	if (f.set)
		v->refusal = strdup(f.description);
}

static void verify_waiting(struct srv_engines *s);

static void
verified(void *arg)
{
	struct srv_validation *v = arg;
	struct srv_engines    *s = v->s;

	if (v->err < 0)
		log_error("a credential was refused: %s",
			  v->refusal != NULL ? v->refusal : strerror(-v->err));
	finish(v, v->err == 0         ? 0
		  : v->err == -ENOENT ? -DER_NO_CERT
		  : v->err == -ENOMEM ? -DER_NOMEM
				      : -DER_NO_PERM);
	s->n_verifying--;
	verify_waiting(s);
}

static void
verify_waiting(struct srv_engines *s)
{
	while (s->n_verifying < VERIFYING_MAX && !STAILQ_EMPTY(&s->validations)) {
		struct srv_validation *v = STAILQ_FIRST(&s->validations);

		STAILQ_REMOVE_HEAD(&s->validations, link);
		if (loop_work_submit(s->loop, verify, verified, v) < 0)
			finish(v, -DER_NOMEM);
		else
			s->n_verifying++;
	}
}

void
srv_validate_credentials(struct drpc_call *call, void *arg)
{
	struct srv_engines    *s = arg;
	struct srv_validation *v = calloc(1, sizeof(*v));

	if (v == NULL) {
		drpc_call_fail(call, DRPC__STATUS__FAILURE);
		return;
	}
	v->s    = s;
	v->call = call;
	v->req =
	    (Auth__ValidateCredReq *)drpc_call_unpack(call, &auth__validate_cred_req__descriptor);
	if (v->req == NULL) {
		free(v);
		return;
	}
	if (v->req->cred == NULL || v->req->cred->token == NULL || v->req->cred->verifier == NULL) {
		log_error("a credential was refused: it has no token or no verifier");
		finish(v, -DER_INVAL);
		return;
	}
	if (s->tls != NULL) { /* never NULL then: that would accept a plain digest */
		v->cert_dir = s->cfg->transport_config.client_cert_dir;
		if (v->cert_dir == NULL)
			v->cert_dir = "";
	}
	v->token = message_pack(&v->req->cred->token->base, &v->len);
	if (v->token == NULL) {
		finish(v, -DER_NOMEM);
		return;
	}
	STAILQ_INSERT_TAIL(&s->validations, v, link);
	verify_waiting(s);
}
