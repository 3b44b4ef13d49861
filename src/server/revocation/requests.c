/*
 * The handlers. A call that needs a write or a rollout waits in a list, and is looked at again
 * whenever one of those ends.
 */
#include <string.h>

#include "common/advice.h"
#include "rpc/caller.h"
#include "server/eventlog/eventlog.h"
#include "server/events/events.h"
#include "server/request/call.h"
#include "server/revocation/local.h"
#include "server/revocation/revocation_private.h"

enum wait {
	WAIT_SYNC,    /* a peer's entries, for the files */
	WAIT_LOCAL,   /* a change by root, for the files */
	WAIT_SERVERS, /* a revocation, for the certificates that the other servers use */
	WAIT_CHANGE,  /* a change, for the database, the files and the other hosts */
};

struct srv_waiting_call {
	enum wait              wait;
	struct rpc_call       *call;
	struct drpc_call      *local;   /* instead of call, from root on this host */
	uint64_t               changes; /* that the files must hold */
	uint64_t               digest;  /* of the peer */
	struct sec_revocations asked;
	bool                   undo;
	bool                   force;
	uint32_t               changed;
};

static void
waiting_free(struct srv_waiting_call *w)
{
	sec_revocations_fini(&w->asked);
	free(w);
}

static struct srv_waiting_call *
waiting_new(struct srv_revocation *s, enum wait wait)
{
	struct srv_waiting_call *w = NULL;

	if (vec_reserve(&s->waiting, s->waiting.n + 1) == 0)
		w = calloc(1, sizeof(*w));
	if (w != NULL)
		w->wait = wait;
	return w;
}

static void
start_waiting_take(struct srv_revocation *s, struct srv_waiting_call *w)
{
	s->waiting.v[s->waiting.n++] = w; /* reserved by waiting_new() */
	srv_revocation_wake(s);
}

static void
fail_waiting(const struct srv_waiting_call *w, int err, struct fault *f)
{
	_cleanup_(freep) char *text = NULL;
	Admin__RevokeResp      resp = ADMIN__REVOKE_RESP__INIT;

	if (w->local == NULL) {
		srv_call_fail(w->call, err, f);
		return;
	}
	if (f->set)
		text = str_format("%s%s%s", f->description,
				  fault_has_resolution(f) ? "; " MARK_FIX : "",
				  fault_has_resolution(f) ? f->resolution : "");
	resp.refusal = text;
	if (text != NULL)
		drpc_call_reply(w->local, &resp.base);
	else
		drpc_call_fail(w->local, DRPC__STATUS__FAILURE);
}

/* ---- changes ---- */

static int
read_request(const Admin__RevokeReq *req, const char *by, struct srv_waiting_call *w,
	     struct fault *f)
{
	w->undo  = req->undo;
	w->force = req->force;
	if (req->n_certificates == 0)
		return fault_plain(f, -EINVAL, "the request names no certificate");
	for (size_t i = 0; i < req->n_certificates; i++) {
		const Admin__CertificateId *c = req->certificates[i];
		struct sec_revocation       e;

		if (sec_revocation_init(&e, c->serial, c->key_id, c->name, by) < 0)
			return fault_plain(f, -EINVAL,
					   "certificate %zu of the request has no valid serial "
					   "number or key identifier",
					   i + 1);
		if (vec_push(&w->asked.entries, e) < 0)
			return -ENOMEM;
	}
	sec_revocations_sort(&w->asked);
	return 0;
}

static int
apply(struct srv_revocation *s, struct srv_waiting_call *w, struct fault *f)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations changes = {0};
	int                                                    r;

	srv_stored_list_read(s);
	r = sec_revocations_plan(&s->list, &w->asked, w->undo, loop_wall_ms(s->loop), &changes);
	if (r == 0)
		r = srv_revocation_merge(s, &changes);
	if (r == -E2BIG) {
		(void)fault_plain(f, r, "at most %d certificates can be revoked",
				  SEC_REVOCATIONS_MAX);
		fault_resolve(f, "undo the revocation of expired certificates, or replace the CA");
	}
	if (r < 0)
		return r;
	w->changed = (uint32_t)changes.entries.n;
	w->changes = s->changes;
	srv_spread_request(s, 0);
	return 0;
}

static void
log_local_change(struct srv_revocation *s, const struct srv_waiting_call *w)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	strbuf_add(&text, w->undo ? "a revocation was undone on this host:"
				  : "a certificate was revoked on this host:");
	for (size_t i = 0; i < MIN(w->asked.entries.n, (size_t)8); i++)
		strbuf_addf(&text, " serial=%s", w->asked.entries.v[i].serial);
	srv_events_log_change(s->deps.events, SRV_SEV_WARNING, strbuf_str(&text));
	srv_eventlog_note(s->deps.eventlog,
			  w->undo ? "revocation_undone_locally" : "revocation_made_locally",
			  SRV_SEV_WARNING, "%s", strbuf_str(&text));
}

static int
begin_change(struct srv_revocation *s, struct srv_waiting_call *w, struct fault *f)
{
	int r = apply(s, w, f);

	w->wait = w->local != NULL ? WAIT_LOCAL : WAIT_CHANGE;
	if (w->changed > 0 && w->local != NULL)
		log_local_change(s, w);
	else if (w->changed > 0)
		s->stored.commanded = true;
	srv_revocation_wake(s);
	return r;
}

static int
refuse_server(const char *address, const char *serial, bool is_replica, struct fault *f)
{
	(void)fault_plain(f, -EBADE, "nothing was revoked: the %s %s uses the certificate %s",
			  is_replica ? "replica" : "server", address, serial);
	fault_advise(f, ADVICE(RENEW_CERTIFICATES, .hosts = address),
		     "first install another certificate and key there and reload");
	if (is_replica)
		fault_advise(f, ADVICE(REMOVE_REPLICA, .hosts = address),
			     "if the host was stolen, remove it from the replicas: " CMD_HARM(
				 REMOVE_REPLICA, "dmg system replica remove " HOST_ARG),
			     address);
	else
		fault_advise(f, ADVICE(EXCLUDE_RANKS, .hosts = address),
			     "only if that host is to be cut off, stop and exclude its ranks, and "
			     "then run " CMD_NAME("dmg system revoke --force"));
	return -EBADE;
}

static int
check_caller(const struct srv_waiting_call *w, struct fault *f)
{
	const struct sec_identity *caller = rpc_call_identity(w->call);

	if (!sec_revocations_cover(&w->asked, caller->serial, caller->key_id))
		return 0;
	(void)fault_plain(f, -EBADE,
			  "nothing was revoked: this command itself uses the certificate %s of %s",
			  caller->serial, caller->name);
	fault_resolve(f, "run it with another administrator's certificate, which " CMD_NAME(
			     "daos_server cert issue") " makes");
	return -EBADE;
}

static int
check_lockout(const struct srv_revocation *s, const struct srv_waiting_call *w, struct fault *f)
{
	struct sec_identity own;

	if (sec_tls_identity(s->deps.tls, &own) < 0)
		return -ENOMEM;
	if (w->call != NULL && check_caller(w, f) < 0)
		return -EBADE;
	if (sec_revocations_cover(&w->asked, own.serial, own.key_id))
		return refuse_server(w->call != NULL ? s->deps.host->net.control_addr
						     : "on this host",
				     own.serial, srv_db_is_replica(s->deps.database), f);
	return 0;
}

static bool
is_replica(const struct srv_revocation *s, const char *address)
{
	return str_is_among(address, s->deps.host->net.replicas.v, s->deps.host->net.replicas.n);
}

static int
check_peers(const struct srv_revocation *s, const struct srv_waiting_call *w, struct fault *f)
{
	vec_foreach (&s->spread.certificates, p)
		if (sec_revocations_cover(&w->asked, p->serial, p->key_id) &&
		    (!w->force || is_replica(s, p->address)))
			return refuse_server(p->address, p->serial, is_replica(s, p->address), f);
	return 0;
}

static bool
may_name_a_server(const Admin__RevokeReq *req)
{
	for (size_t i = 0; i < req->n_certificates; i++)
		if (!req->certificates[i]->not_a_server)
			return true;
	return false;
}

static void
start_change_take(struct srv_revocation *s, struct srv_waiting_call *w, const Admin__RevokeReq *req,
		  const char *by)
{
	struct fault f = FAULT_INIT;
	int          r = srv_revocation_require_tls(s, &f) ?: read_request(req, by, w, &f);

	if (r == 0 && !req->undo)
		r = check_lockout(s, w, &f);
	if (r == 0 && !req->undo && may_name_a_server(req))
		srv_spread_request(s, 0);
	else if (r == 0)
		r = begin_change(s, w, &f);
	if (r == 0) {
		start_waiting_take(s, w);
		return;
	}
	fail_waiting(w, r, &f);
	waiting_free(w);
}

static void
handle_revoke(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_waiting_call *w = waiting_new(arg, WAIT_SERVERS);

	if (w == NULL) {
		srv_call_fail(call, -ENOMEM, &(struct fault)FAULT_INIT);
		return;
	}
	w->call = call;
	start_change_take(arg, w, (const Admin__RevokeReq *)msg, rpc_call_identity(call)->name);
}

static void
reply_changed(const struct srv_revocation *s, const struct srv_waiting_call *w)
{
	VEC(const char *) unreached = {0}, unsupported = {0};
	Admin__RevokeResp              resp = ADMIN__REVOKE_RESP__INIT;
	const struct ctl_rollout_host *host;
	int                            r = 0;

	for (size_t i = 0; r == 0 && (host = ctl_rollout_host(s->spread.rollout, i)) != NULL; i++) {
		if (host->state == CTL_ROLLOUT_REFUSED)
			r = vec_push(&unsupported, host->address);
		else if (host->state != CTL_ROLLOUT_DONE)
			r = vec_push(&unreached, host->address);
	}
	resp.changed       = w->changed;
	resp.unreached     = (char **)(uintptr_t)unreached.v;
	resp.n_unreached   = unreached.n;
	resp.unsupported   = (char **)(uintptr_t)unsupported.v;
	resp.n_unsupported = unsupported.n;
	if (r < 0)
		srv_call_fail(w->call, r, &(struct fault)FAULT_INIT);
	else
		rpc_call_reply(w->call, &resp.base);
	vec_fini(&unreached);
	vec_fini(&unsupported);
}

/* ---- root on this host ---- */

static void
handle_local_change(struct drpc_call *call, void *arg)
{
	Admin__RevokeReq *req =
	    (Admin__RevokeReq *)drpc_call_unpack(call, &admin__revoke_req__descriptor);
	struct srv_waiting_call *w;

	if (req == NULL)
		return;
	w = waiting_new(arg, WAIT_SERVERS);
	if (w != NULL) {
		w->local = call;
		start_change_take(arg, w, req, "root");
	} else {
		drpc_call_fail(call, DRPC__STATUS__FAILURE);
	}
	admin__revoke_req__free_unpacked(req, NULL);
}

static void
reply_local(const struct srv_waiting_call *w)
{
	Admin__RevokeResp resp = ADMIN__REVOKE_RESP__INIT;

	resp.changed = w->changed;
	drpc_call_reply(w->local, &resp.base);
}

/* ---- lists ---- */

static void
handle_list(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	struct srv_revocation               *s    = arg;
	Admin__ListRevokedResp               resp = ADMIN__LIST_REVOKED_RESP__INIT;
	struct fault                         f    = FAULT_INIT;
	int                                  r    = srv_revocation_require_tls(s, &f);

	if (r == 0) {
		srv_stored_list_read(s);
		sec_revocations_format(&s->list, &text);
		r = strbuf_error(&text);
	}
	resp.entries = (ProtobufCBinaryData){text.len, (uint8_t *)text.s};
	if (r < 0)
		srv_call_fail(call, r, &f);
	else
		rpc_call_reply(call, &resp.base);
}

static void
handle_sync(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__SyncRevokedReq *req = (const Admin__SyncRevokedReq *)msg;
	struct srv_revocation       *s   = arg;
	struct fault                 f   = FAULT_INIT;
	int                          r   = srv_revocation_require_tls(s, &f);
	struct srv_waiting_call     *w   = r == 0 ? waiting_new(s, WAIT_SYNC) : NULL;

	if (w == NULL) {
		srv_call_fail(call, r ?: -ENOMEM, &f);
		return;
	}
	srv_stored_list_read(s);
	srv_revocation_merge_text(s, req->entries.data, req->entries.len, rpc_call_peer_ip(call));
	w->call    = call;
	w->digest  = req->digest;
	w->changes = s->changes;
	start_waiting_take(s, w);
}

static void
reply_sync(const struct srv_revocation *s, const struct srv_waiting_call *w)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	Admin__SyncRevokedResp               resp = ADMIN__SYNC_REVOKED_RESP__INIT;
	Admin__CertificateId                 id   = ADMIN__CERTIFICATE_ID__INIT;
	struct sec_identity                  own;

	if (w->digest != s->digest)
		sec_revocations_format(&s->list, &text);
	if (strbuf_error(&text) < 0 || sec_tls_identity(s->deps.tls, &own) < 0) {
		srv_call_fail(w->call, -ENOMEM, &(struct fault)FAULT_INIT);
		return;
	}
	id.serial        = own.serial;
	id.key_id        = own.key_id;
	resp.certificate = &id;
	resp.digest      = s->digest;
	resp.poll_ms     = srv_spread_poll_ms(s);
	resp.entries     = (ProtobufCBinaryData){text.len, (uint8_t *)text.s};
	rpc_call_reply(w->call, &resp.base);
}

/* ---- waiting calls ---- */

/* Returns whether the call was answered. */
static bool
advance_call(struct srv_revocation *s, struct srv_waiting_call *w)
{
	struct fault f = FAULT_INIT;
	int          r;

	if (s->copies.saved < w->changes)
		return false;
	switch (w->wait) {
	case WAIT_SYNC:
		reply_sync(s, w);
		return true;
	case WAIT_LOCAL:
		reply_local(w);
		return true;
	case WAIT_SERVERS:
		if (!s->spread.pass_done)
			return false;
		/* Another administrator may have revoked the caller meanwhile. */
		r = w->call != NULL && srv_call_is_abandoned(w->call) ? -ECANCELED
								      : check_peers(s, w, &f);
		if (r == 0)
			r = begin_change(s, w, &f);
		if (r < 0)
			fail_waiting(w, r, &f);
		return r < 0;
	case WAIT_CHANGE:
		if (!s->spread.pass_done || s->stored.dirty)
			return false;
		reply_changed(s, w);
		return true;
	}
	return false;
}

void
srv_requests_advance(struct srv_revocation *s)
{
	size_t n = 0;

	for (size_t i = 0; i < s->waiting.n; i++) {
		if (advance_call(s, s->waiting.v[i]))
			waiting_free(s->waiting.v[i]);
		else
			s->waiting.v[n++] = s->waiting.v[i];
	}
	s->waiting.n = n;
}

void
srv_requests_fail_changes(struct srv_revocation *s, int err, const struct fault *f)
{
	size_t n = 0;

	for (size_t i = 0; i < s->waiting.n; i++) {
		struct srv_waiting_call *w = s->waiting.v[i];

		if (w->call != NULL && w->wait != WAIT_SYNC) {
			srv_call_fail_db(s->deps.database, w->call, err, f);
			waiting_free(w);
		} else {
			s->waiting.v[n++] = w;
		}
	}
	s->waiting.n = n;
}

void
srv_requests_fini(struct srv_revocation *s)
{
	vec_foreach (&s->waiting, w) {
		fail_waiting(*w, -ESHUTDOWN, &(struct fault)FAULT_INIT);
		waiting_free(*w);
	}
	vec_fini(&s->waiting);
}

int
srv_requests_register(struct srv_revocation *s, struct rpc_server *rpc, struct drpc_server *drpc)
{
	static const struct rpc_method_handler handlers[] = {
	    {"GetTrust", srv_handle_get_trust},
	    {"ListRevoked", handle_list},
	    {"Revoke", handle_revoke},
	    {"SyncRevoked", handle_sync},
	};
	static const struct drpc_method local[] = {{SRV_DRPC_REVOKE, handle_local_change}};

	return rpc_server_add_handlers(rpc, &admin__revocation_svc__descriptor, handlers,
				       ARRAY_SIZE(handlers), s)
		   ?: drpc_server_add_methods(drpc, DRPC_MODULE_SECURITY_SERVER, local,
					      ARRAY_SIZE(local), s);
}
