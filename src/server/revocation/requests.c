/*
 * The handlers. A call that needs a write or a round waits in a list, and is looked at again
 * whenever one of those ends.
 */
#include <string.h>

#include "rpc/caller.h"
#include "server/eventlog/eventlog.h"
#include "server/events/events.h"
#include "server/request/call.h"
#include "server/revocation/local.h"
#include "server/revocation/revocation_private.h"

enum wait {
	WAIT_SYNC,    /* a peer's entries, for the files */
	WAIT_LOCAL,   /* an undo by root, for the files */
	WAIT_SERVERS, /* a revocation, for the certificates that the other servers use */
	WAIT_CHANGE,  /* a change, for the database, the files and the other hosts */
};

struct srv_waiting_call {
	enum wait              wait;
	struct rpc_call       *call;
	struct drpc_call      *local;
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

static int
require_tls(const struct srv_revocation *s, struct fault *f)
{
	if (s->deps.tls != NULL)
		return 0;
	(void)fault_plain(f, -ENOTSUP, "this system uses no certificates");
	fault_resolve(f, "set allow_insecure: false in transport_config");
	return -ENOTSUP;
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

static int
begin_change(struct srv_revocation *s, struct srv_waiting_call *w, struct fault *f)
{
	int r = apply(s, w, f);

	w->wait = WAIT_CHANGE;
	s->stored.commanded |= w->changed > 0;
	return r;
}

static int
refuse_server(const char *address, const char *serial, bool is_replica, struct fault *f)
{
	(void)fault_plain(f, -EBADE, "nothing was revoked: the %s %s uses the certificate %s",
			  is_replica ? "replica" : "server", address, serial);
	fault_resolve(f, "first install another certificate and key there and reload; %s",
		      is_replica ? "if the host was stolen, run dmg system replica remove"
				 : "or cut that host off with --force");
	return -EBADE;
}

static int
check_lockout(const struct srv_revocation *s, const struct srv_waiting_call *w, struct fault *f)
{
	const struct sec_identity *caller = rpc_call_identity(w->call);
	struct sec_identity        own;

	if (sec_revocations_cover(&w->asked, caller->serial, caller->key_id)) {
		(void)fault_plain(f, -EBADE,
				  "nothing was revoked: this command itself uses the certificate "
				  "%s of %s",
				  caller->serial, caller->name);
		fault_resolve(f, "run it with another administrator's certificate, which "
				 "daos_server cert issue makes");
		return -EBADE;
	}
	if (sec_tls_identity(s->deps.tls, &own) < 0)
		return -ENOMEM;
	if (sec_revocations_cover(&w->asked, own.serial, own.key_id))
		return refuse_server(s->deps.host->net.control_addr, own.serial, true, f);
	return 0;
}

static int
check_peers(const struct srv_revocation *s, const struct srv_waiting_call *w, struct fault *f)
{
	vec_foreach (&s->spread.peers, p)
		if ((p->is_replica || !w->force) &&
		    sec_revocations_cover(&w->asked, p->serial, p->key_id))
			return refuse_server(p->address, p->serial, p->is_replica, f);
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
handle_revoke(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__RevokeReq  *req = (const Admin__RevokeReq *)msg;
	struct srv_revocation   *s   = arg;
	struct srv_waiting_call *w   = waiting_new(s, WAIT_SERVERS);
	struct fault             f   = FAULT_INIT;
	int                      r;

	if (w == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	w->call = call;
	r       = require_tls(s, &f) ?: read_request(req, rpc_call_identity(call)->name, w, &f);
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
	srv_call_fail(call, r, &f);
	waiting_free(w);
}

static void
reply_changed(const struct srv_revocation *s, const struct srv_waiting_call *w)
{
	size_t                 n    = s->spread.peers.n + 1;
	_cleanup_(freep) void *room = calloc(2 * n, sizeof(char *));
	Admin__RevokeResp      resp = ADMIN__REVOKE_RESP__INIT;

	if (room == NULL) {
		srv_call_fail(w->call, -ENOMEM, &(struct fault)FAULT_INIT);
		return;
	}
	resp.changed     = w->changed;
	resp.unreached   = (char **)room;
	resp.unsupported = resp.unreached + n;
	vec_foreach (&s->spread.peers, p) {
		if (p->state == SRV_PEER_UNSUPPORTED)
			resp.unsupported[resp.n_unsupported++] = p->address;
		else if (p->state != SRV_PEER_CURRENT)
			resp.unreached[resp.n_unreached++] = p->address;
	}
	rpc_call_reply(w->call, &resp.base);
}

/* ---- root on this host ---- */

static void
log_local_undo(struct srv_revocation *s, const struct srv_waiting_call *w)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	strbuf_add(&text, "a revocation was undone on this host:");
	for (size_t i = 0; i < MIN(w->asked.entries.n, (size_t)8); i++)
		strbuf_addf(&text, " serial=%s", w->asked.entries.v[i].serial);
	srv_events_log_change(s->deps.events, SRV_SEV_WARNING, strbuf_str(&text));
	srv_eventlog_note(s->deps.eventlog, "revocation_undone_locally", SRV_SEV_WARNING, "%s",
			  strbuf_str(&text));
}

static void
handle_local_undo(struct drpc_call *call, void *arg)
{
	struct srv_revocation *s = arg;
	Admin__RevokeReq      *req =
	    (Admin__RevokeReq *)drpc_call_unpack(call, &admin__revoke_req__descriptor);
	struct srv_waiting_call *w;
	struct fault             f = FAULT_INIT;

	if (req == NULL)
		return;
	w = req->undo && s->deps.tls != NULL ? waiting_new(s, WAIT_LOCAL) : NULL;
	if (w != NULL && read_request(req, "root", w, &f) == 0 && apply(s, w, &f) == 0) {
		w->local = call;
		if (w->changed > 0)
			log_local_undo(s, w);
		start_waiting_take(s, w);
	} else {
		drpc_call_fail(call, DRPC__STATUS__FAILURE);
		if (w != NULL)
			waiting_free(w);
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
	int                                  r    = require_tls(s, &f);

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
	int                          r   = require_tls(s, &f);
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
		if (!s->spread.settled)
			return false;
		/* Another administrator may have revoked the caller meanwhile. */
		r = srv_call_is_abandoned(w->call) ? -ECANCELED : check_peers(s, w, &f);
		if (r == 0)
			r = begin_change(s, w, &f);
		if (r < 0)
			srv_call_fail(w->call, r, &f);
		return r < 0;
	case WAIT_CHANGE:
		if (!s->spread.settled || s->stored.dirty)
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

		if (w->wait == WAIT_SERVERS || w->wait == WAIT_CHANGE) {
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
		if ((*w)->local != NULL)
			drpc_call_fail((*w)->local, DRPC__STATUS__FAILURE);
		else
			srv_call_fail((*w)->call, -ESHUTDOWN, &(struct fault)FAULT_INIT);
		waiting_free(*w);
	}
	vec_fini(&s->waiting);
}

int
srv_requests_register(struct srv_revocation *s, struct rpc_server *rpc, struct drpc_server *drpc)
{
	static const struct rpc_method_handler handlers[] = {
	    {"ListRevoked", handle_list},
	    {"Revoke", handle_revoke},
	    {"SyncRevoked", handle_sync},
	};
	static const struct drpc_method local[] = {{SRV_DRPC_UNREVOKE, handle_local_undo}};

	return rpc_server_add_handlers(rpc, &admin__revocation_svc__descriptor, handlers,
				       ARRAY_SIZE(handlers), s)
		   ?: drpc_server_add_methods(drpc, DRPC_MODULE_SECURITY_SERVER, local,
					      ARRAY_SIZE(local), s);
}
