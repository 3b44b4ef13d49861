/*
 * One entry for each uid, gid and security context. Lookup and signature run on a thread, one for
 * a user at a time, and concurrent calls share the result. A token has no timestamp, so an
 * expired entry keeps its signature if the lookup gives the same identity again.
 */
#include "agent/credentials_private.h"

#include <string.h>
#include <sys/queue.h>

#include "agent/client_log_private.h"
#include "agent/identity_private.h"
#include "common/der.h"
#include "common/str.h"
#include "drpc/public.h"
#include "loop/job.h"
#include "security/auth.pb-c.h"
#include "security/signer.h"

#define ENTRIES_MAX       1024
#define USER_JOBS_MAX     128 /* entries of one uid that wait for a lookup */
#define CONTEXT_MAX_BYTES 4096
#define LOOKUP_MS         20000 /* then callers get an error, although the lookup goes on */

/* Belongs to the thread while it runs. */
struct job {
	struct entry      *entry; /* of which it reads the key and the identity */
	struct sec_signer *signer;
	struct drpc_blob  *identity;
	struct drpc_blob  *reply; /* NULL if the identity is unchanged */
	int32_t            status;
	struct fault       fault;
};

struct entry {
	struct agent_credentials *owner;
	uid_t                     uid;
	gid_t                     gid;
	char                     *context;
	struct drpc_blob         *identity; /* both NULL before the first success */
	struct drpc_blob         *reply;
	uint64_t                  valid_until_ms;

	struct job        *job;
	bool               submitted; /* else the job waits for another of this uid */
	bool               forgotten; /* the job uses a key that was replaced */
	struct loop_timer *deadline;  /* while there is a job */
	VEC(struct drpc_call *) calls;
	TAILQ_ENTRY(entry) link;
};

struct agent_credentials {
	struct loop            *loop;
	const struct cfg_agent *cfg;
	const struct sec_tls   *tls;
	TAILQ_HEAD(entry_list, entry) entries; /* most recently used first */
	size_t n_entries;
};

static void submit_next_job(struct agent_credentials *c, uid_t uid);

static void
refuse(struct drpc_call *call, int32_t status)
{
	Auth__GetCredResp resp = AUTH__GET_CRED_RESP__INIT;

	resp.status = status;
	drpc_call_reply(call, &resp.base);
}

static void
answer_calls(struct entry *e, int32_t status)
{
	vec_foreach (&e->calls, call) {
		if (status == 0)
			drpc_call_reply_with_tail(*call, NULL, e->reply);
		else
			refuse(*call, status);
	}
	vec_fini(&e->calls);
}

static void
entry_free(struct entry *e)
{
	TAILQ_REMOVE(&e->owner->entries, e, link);
	e->owner->n_entries--;
	(void)drpc_blob_unref(e->identity);
	(void)drpc_blob_unref(e->reply);
	free(e->context);
	free(e);
}

static int
sign_identity(struct job *job)
{
	static char       origin[] = "agent"; /* servers verify with the certificate of this name */
	Auth__Token       token = AUTH__TOKEN__INIT, verifier = AUTH__TOKEN__INIT;
	Auth__Credential  credential     = AUTH__CREDENTIAL__INIT;
	Auth__GetCredResp resp           = AUTH__GET_CRED_RESP__INIT;
	_cleanup_(freep) void *signature = NULL;
	struct drpc_blob      *packed;
	int                    r;

	token.flavor = AUTH__FLAVOR__AUTH_SYS;
	token.data   = (ProtobufCBinaryData){job->identity->len, job->identity->data};
	packed       = drpc_blob_pack(&token.base);
	if (packed == NULL)
		return -ENOMEM;
	r = sec_signer_sign(job->signer, packed->data, packed->len, &signature, &verifier.data.len);
	(void)drpc_blob_unref(packed);
	if (r < 0)
		return r;
	verifier.flavor     = AUTH__FLAVOR__AUTH_SYS;
	verifier.data.data  = signature;
	credential.token    = &token;
	credential.verifier = &verifier;
	credential.origin   = origin;
	resp.cred           = &credential;
	job->reply          = drpc_blob_pack(&resp.base);
	return job->reply == NULL ? -ENOMEM : 0;
}

static void
make_credential(void *arg)
{
	struct job         *job = arg;
	const struct entry *e   = job->entry;
	int r = agent_identity_pack(e->owner->cfg, e->uid, e->gid, e->context, &job->identity,
				    &job->fault);

	if (r == 0 && (e->identity == NULL || !drpc_blob_equal(e->identity, job->identity)))
		r = sign_identity(job);
	if (r == -EINVAL)
		(void)fault_plain(&job->fault, r, "%s cannot sign: use an RSA, EC or EdDSA key",
				  e->owner->cfg->transport_config.key);
	if (r < 0)
		job->status = r == -EINVAL ? -DER_BAD_CERT : -DER_MISC;
}

static void
credential_made(void *arg)
{
	struct job               *job = arg;
	struct entry             *e   = job->entry;
	struct agent_credentials *c   = e->owner;
	uid_t                     uid = e->uid;

	if (job->reply != NULL) {
		(void)drpc_blob_unref(e->identity);
		(void)drpc_blob_unref(e->reply);
		e->identity = TAKE_PTR(job->identity);
		e->reply    = job->reply;
	}
	if (job->status != 0)
		agent_client_log(e->uid, LOG_LEVEL_ERROR,
				 "uid:%u gid:%u: failed to get user credential: %s", e->uid, e->gid,
				 job->fault.set ? job->fault.description : "out of memory");
	e->job            = NULL;
	e->submitted      = false;
	e->deadline       = loop_timer_free(e->deadline);
	e->valid_until_ms = loop_now_ms(e->owner->loop) + e->owner->cfg->credential_lifetime_ms;
	answer_calls(e, job->status);
	if (job->status != 0 || e->forgotten)
		entry_free(e);
	(void)drpc_blob_unref(job->identity);
	(void)sec_signer_free(job->signer);
	free(job);
	submit_next_job(c, uid);
}

/* A user with many groups or contexts must not take all threads. SIGHUP gets past a hung lookup. */
static void
submit_next_job(struct agent_credentials *c, uid_t uid)
{
	struct entry *e, *oldest = NULL;

	TAILQ_FOREACH(e, &c->entries, link)
	{
		if (e->uid != uid || e->job == NULL)
			continue;
		if (!e->submitted)
			oldest = e;
		else if (!e->forgotten)
			return;
	}
	if (oldest == NULL)
		return;
	oldest->submitted = true;
	if (loop_job_submit(c->loop, make_credential, credential_made, oldest->job) < 0) {
		oldest->job->status = -DER_MISC;
		credential_made(oldest->job);
	}
}

static void
lookup_is_late(struct loop_timer *timer, void *arg)
{
	struct entry *e = arg;

	agent_client_log(e->uid, LOG_LEVEL_ERROR,
			 "uid:%u gid:%u: the user database gave no answer within %d s; check the "
			 "sources in /etc/nsswitch.conf",
			 e->uid, e->gid, LOOKUP_MS / 1000);
	answer_calls(e, -DER_TIMEDOUT);
}

static int
add_job(struct entry *e)
{
	struct job *job = calloc(1, sizeof(*job));
	int         r;

	if (job == NULL)
		return -ENOMEM;
	job->entry = e;
	r          = sec_signer_new(e->owner->tls, &job->signer);
	if (r == 0)
		r = loop_timer_new(e->owner->loop, lookup_is_late, e, &e->deadline);
	if (r < 0) {
		(void)sec_signer_free(job->signer);
		free(job);
		return r;
	}
	e->job = job;
	return 0;
}

static struct entry *
entry_new(struct agent_credentials *c, const struct ucred *peer, const char *context)
{
	struct entry *e = TAILQ_LAST(&c->entries, entry_list);

	if (c->n_entries >= ENTRIES_MAX) {
		while (e != NULL && e->job != NULL)
			e = TAILQ_PREV(e, entry_list, link);
		if (e == NULL)
			return NULL;
		entry_free(e);
	}
	e = calloc(1, sizeof(*e));
	if (e == NULL)
		return NULL;
	*e = (struct entry){
	    .owner = c, .uid = peer->uid, .gid = peer->gid, .context = strdup(context)};
	if (e->context == NULL) {
		free(e);
		return NULL;
	}
	TAILQ_INSERT_HEAD(&c->entries, e, link);
	c->n_entries++;
	return e;
}

static struct entry *
entry_for(struct agent_credentials *c, const struct drpc_call *call)
{
	const struct ucred *peer = drpc_call_peer(call);
	char                context[CONTEXT_MAX_BYTES];
	struct entry       *e;
	size_t              n_jobs = 0;

	if (drpc_call_security_context(call, context, sizeof(context)) < 0)
		return NULL;
	TAILQ_FOREACH(e, &c->entries, link)
	{
		if (e->uid == peer->uid && e->gid == peer->gid && str_eq(e->context, context) &&
		    !e->forgotten) {
			TAILQ_REMOVE(&c->entries, e, link);
			TAILQ_INSERT_HEAD(&c->entries, e, link);
			return e;
		}
		n_jobs += e->uid == peer->uid && e->job != NULL;
	}
	return n_jobs < USER_JOBS_MAX ? entry_new(c, peer, context) : NULL;
}

void
agent_credentials_serve(struct agent_credentials *c, struct drpc_call *call)
{
	struct entry *e   = entry_for(c, call);
	uid_t         uid = drpc_call_peer(call)->uid;

	if (e != NULL && loop_now_ms(c->loop) < e->valid_until_ms) {
		drpc_call_reply_with_tail(call, NULL, e->reply);
		return;
	}
	if (e == NULL || (e->job == NULL && add_job(e) < 0) || vec_push(&e->calls, call) < 0) {
		agent_client_log(uid, LOG_LEVEL_ERROR,
				 "uid:%u: failed to get user credential: too many lookups wait, or "
				 "memory ran out",
				 uid);
		refuse(call, -DER_MISC);
	} else if (!loop_timer_active(e->deadline)) {
		loop_timer_start(e->deadline, LOOKUP_MS, 0);
	}
	submit_next_job(c, uid);
}

void
agent_credentials_forget(struct agent_credentials *c)
{
	for (struct entry *e = TAILQ_FIRST(&c->entries), *next; e != NULL; e = next) {
		next = TAILQ_NEXT(e, link);
		if (e->job != NULL)
			e->forgotten = true;
		else
			entry_free(e);
	}
}

int
agent_credentials_new(struct loop *loop, const struct cfg_agent *cfg, const struct sec_tls *tls,
		      struct agent_credentials **ret)
{
	struct agent_credentials *c = calloc(1, sizeof(*c));

	if (c == NULL)
		return -ENOMEM;
	*c = (struct agent_credentials){.loop = loop, .cfg = cfg, .tls = tls};
	TAILQ_INIT(&c->entries);
	*ret = c;
	return 0;
}

struct agent_credentials *
agent_credentials_free(struct agent_credentials *c)
{
	if (c != NULL)
		agent_credentials_forget(c);
	free(c);
	return NULL;
}
