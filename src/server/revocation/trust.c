/* GetTrust: what this server has loaded, the signers in client_cert_dir, and its revocations. */
#include "security/trust.h"

#include "server/host/failures.h"
#include "server/request/call.h"
#include "server/revocation/revocation_private.h"

#define CALLS_MAX 64

struct srv_trust_call {
	struct srv_revocation *s;
	struct rpc_call       *call; /* NULL: the module has failed it and ended */
	const char            *dir;
	struct sec_trust       trust;
	int                    error; /* of reading dir */
	struct fault           fault;
};

static void
describe(const struct srv_revocation *s, struct sec_trusted *from, Admin__TrustedCertificate *ret)
{
	admin__trusted_certificate__init(ret);
	ret->file      = from->file;
	ret->subject   = from->info.subject;
	ret->serial    = from->info.serial;
	ret->not_after = from->info.not_after;
	ret->ca_key_id = from->ca_key_id;
	ret->revoked   = from->use != SEC_TRUST_CA &&
		       sec_revocations_cover(&s->list, from->info.serial, from->info.key_id);
}

static void
reply(struct srv_trust_call *t)
{
	const struct srv_revocation                 *s    = t->s;
	size_t                                       n    = t->trust.list.n;
	_cleanup_(freep) Admin__TrustedCertificate  *rows = calloc(n, sizeof(*rows));
	_cleanup_(freep) Admin__TrustedCertificate **list = calloc(n, sizeof(void *));
	Admin__GetTrustResp                          resp = ADMIN__GET_TRUST_RESP__INIT;
	uint32_t                                     ranks[HAR_INSTANCES_MAX];
	char                                        *errors[2];

	if (rows == NULL || list == NULL || t->error == -ENOMEM) {
		srv_call_fail(t->call, -ENOMEM, &(struct fault)FAULT_INIT);
		return;
	}
	for (size_t i = 0; i < n; i++) {
		list[i] = &rows[i];
		describe(s, &t->trust.list.v[i], list[i]);
		resp.n_cas += t->trust.list.v[i].use == SEC_TRUST_CA;
	}
	resp.cas            = list;
	resp.certificate    = list[resp.n_cas];
	resp.signers        = list + resp.n_cas + 1;
	resp.n_signers      = n - resp.n_cas - 1;
	resp.revoked_digest = s->digest;
	resp.ranks          = ranks;
	resp.errors         = errors;
	vec_foreach (&s->list.entries, e)
		resp.revoked += !e->undone;
	for (size_t i = 0; i < har_harness_count(s->deps.harness); i++)
		ranks[resp.n_ranks++] = har_instance_rank(har_harness_get(s->deps.harness, i));
	if (!str_empty(srv_failure_text(SRV_FAILURE_CERTIFICATES)))
		errors[resp.n_errors++] = TEXT(srv_failure_text(SRV_FAILURE_CERTIFICATES));
	if (t->error < 0)
		errors[resp.n_errors++] = t->fault.description;
	rpc_call_reply(t->call, &resp.base);
}

static void
trust_call_free(struct srv_trust_call *t)
{
	if (t != NULL)
		sec_trust_fini(&t->trust);
	free(t);
}

static void
read_signers(void *arg)
{
	struct srv_trust_call *t = arg;

	if (!str_empty(t->dir))
		t->error = sec_trust_add_signers(&t->trust, t->dir, &t->fault);
}

static void
signers_read(void *arg)
{
	struct srv_trust_call *t = arg;

	for (size_t i = 0; t->call != NULL && i < t->s->trust_calls.n; i++)
		if (t->s->trust_calls.v[i] == t)
			vec_remove(&t->s->trust_calls, i);
	if (t->call != NULL)
		reply(t);
	trust_call_free(t);
}

static int
start(struct srv_revocation *s, struct rpc_call *call)
{
	struct srv_trust_call *t;
	int                    r;

	if (s->trust_calls.n == CALLS_MAX)
		return -EBUSY;
	t = calloc(1, sizeof(*t));
	if (t == NULL)
		return -ENOMEM;
	t->s    = s;
	t->call = call;
	t->dir  = s->deps.host->cfg->transport_config.client_cert_dir;

	r = vec_reserve(&s->trust_calls, s->trust_calls.n + 1);
	r = r ?: sec_trust_init(&t->trust, s->deps.tls);
	r = r ?: loop_work_submit(s->loop, read_signers, signers_read, t);
	if (r == 0)
		s->trust_calls.v[s->trust_calls.n++] = t;
	else
		trust_call_free(t);
	return r;
}

void
srv_handle_get_trust(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct fault f = FAULT_INIT;
	int          r = srv_revocation_require_tls(arg, &f) ?: start(arg, call);

	if (r < 0)
		srv_call_fail(call, r, &f);
}

void
srv_trust_calls_fini(struct srv_revocation *s)
{
	vec_foreach (&s->trust_calls, t)
		srv_call_fail(TAKE_PTR((*t)->call), -ESHUTDOWN, &(struct fault)FAULT_INIT);
	vec_fini(&s->trust_calls);
}
