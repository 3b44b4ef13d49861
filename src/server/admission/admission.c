/*
 * Runs before every handler: the checks of request/gate.h, then the size limits and the fields,
 * then the waits of hold.c, then the prefix of a limited certificate, then the pause of pool changes.
 */
#include <string.h>

#include "common/log.h"
#include "replicas/replicas.pb-c.h"
#include "rpc/caller.h"
#include "rpc/deferred.h"
#include "rpc/error_filter.h"
#include "rpc/policy.h"
#include "rpc/system_id.h"
#include "server/admission/admission_private.h"
#include "server/db/pause.h"
#include "server/discovery/discovery.h"
#include "server/request/error_advice.h"
#include "server/request/pool_scope.h"
#include "server/request/request_fields.h"
#include "server/request/request_limits.h"
#include "server/revocation/revocation.h"

/* A string field of a message, when its type has one of that name. */
static bool
get_text(const ProtobufCMessage *req, const char *name, const char **ret)
{
	const ProtobufCFieldDescriptor *field =
	    protobuf_c_message_descriptor_get_field_by_name(req->descriptor, name);

	if (field == NULL || field->type != PROTOBUF_C_TYPE_STRING ||
	    field->label == PROTOBUF_C_LABEL_REPEATED)
		return false;
	memcpy(ret, (const char *)req + field->offset, sizeof(*ret));
	return true;
}

static bool
asks_for_standing(const ProtobufCMessage *req)
{
	return req->descriptor == &replicas__replica_status_req__descriptor &&
	       !((const Replicas__ReplicaStatusReq *)req)->routine;
}

static bool
has_allowed_fields(struct rpc_call *call, const ProtobufCMessage *req)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;

	if (srv_request_check_fields(req, rpc_call_identity(call)->role, &status) == 0)
		return true;
	rpc_call_fail(call, &status);
	return false;
}

/* No wait may follow, because a rename could overtake the result. */
static bool
is_in_scope(const struct srv_admission *s, struct rpc_call *call, const ProtobufCMessage *req)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;
	const char                                  *prefix = srv_scope_of(call);

	if (prefix == NULL ||
	    srv_scope_check_request(srv_db_get(s->database), prefix, req, &status) == 0)
		return true;
	rpc_call_fail(call, &status);
	return false;
}

bool
srv_admit(struct srv_admission *s, struct rpc_call *call, const ProtobufCMessage *req)
{
	const char             *hosts  = NULL;
	struct rpc_status       status = RPC_STATUS_INIT;
	struct srv_gate_request q      = {
		 .path             = rpc_call_path(call),
		 .type_name        = req->descriptor->name,
		 .secure           = rpc_call_is_secure(call),
		 .cert             = rpc_call_cert_component(call),
		 .pool_prefix      = rpc_call_identity(call)->pool_prefix,
		 .header_component = rpc_call_header(call, "x-daos-component"),
		 .header_version   = rpc_call_header(call, "x-daos-version"),
        };
	struct srv_gate_self self = srv_db_describe(s->database);

	self.host_id     = srv_discovery_host_id(s->discovery);
	self.database_id = srv_discovery_database_id(s->discovery);
	self.is_outsider = self.is_outsider && !srv_discovery_knows_replicas(s->discovery);
	self.is_cut_off  = srv_revocation_is_cut_off(s->revocation);
	q.system_id      = rpc_call_system_id(call).system_id;
	q.database       = rpc_call_system_id(call).database;
	q.has_sys        = get_text(req, "sys", &q.sys);
	/* dmg gives a host only seconds to say which system it belongs to. */
	if (q.secure && sec_component_is_for_dmg(q.cert) &&
	    !rpc_policy_has(rpc_policy_by_path(q.path), RPC_POLICY_NO_WARMUP) &&
	    srv_revocation_hold_for_first_poll(s->revocation, call)) {
		rpc_call_postpone(call);
		return false;
	}
	/* After a restore or a choice, an order can overtake the news. */
	if (srv_gate_is_foreign_order(&q, &self) && db_ref_may_follow(self.followed, q.database) &&
	    !rpc_call_was_deferred(call) && srv_discovery_hold_for_check_in(s->discovery, call)) {
		rpc_call_defer(call);
		return false;
	}
	if (srv_gate_check(&q, &self, &status)) {
		struct fault f = FAULT_INIT;

		if (srv_request_check_limits(req, &f) < 0) {
			srv_call_fail(call, -E2BIG, &f);
			return false;
		}
		if (!has_allowed_fields(call, req))
			return false;
		if (srv_gate_needs_current_data(q.path) && !rpc_call_was_deferred(call) &&
		    srv_db_defer_read(s->database, call)) {
			rpc_call_defer(call);
			return false;
		}
		(void)get_text(req, "hosts", &hosts); /* most have none */
		/* What a leader says of itself counts, so it must be one. */
		if (srv_hold(s, call, hosts,
			     srv_gate_needs_leader(q.path) || srv_scope_of(call) != NULL ||
				 (srv_db_is_leading(s->database) && asks_for_standing(req))) ||
		    !is_in_scope(s, call, req))
			return false;
		return !srv_gate_changes_pools(q.path) || srv_pause_admit(s->database, call);
	}
	log_debug("%s from %s refused: %s", q.path, rpc_call_peer_ip(call),
		  status.message == NULL ? rpc_code_name(status.code) : status.message);
	rpc_call_fail(call, &status);
	rpc_status_fini(&status);
	return false;
}

static bool
filter_error(const struct rpc_call *call, const struct rpc_status *status, struct rpc_status *ret,
	     void *arg)
{
	const struct srv_admission *s = arg;
	const struct rpc_policy    *p = rpc_policy_by_path(rpc_call_path(call));

	return p != NULL && p->admission >= RPC_ADMIT_REPLICA &&
	       !srv_db_is_uncontested(s->database) && srv_withhold_advice(status, ret);
}

void
srv_admission_register(struct srv_admission *s, struct rpc_server *rpc)
{
	rpc_server_filter_errors(rpc, filter_error, s);
}

int
srv_admission_new(const struct srv_admission_deps *deps, struct srv_admission **ret)
{
	struct srv_admission *s = calloc(1, sizeof(*s));
	int                   r;

	if (s == NULL)
		return -ENOMEM;
	s->loop       = deps->host->loop;
	s->names      = deps->names;
	s->database   = deps->database;
	s->discovery  = deps->discovery;
	s->revocation = deps->revocation;

	r = srv_holds_init(s);
	if (r < 0) {
		srv_admission_detach(s);
		free(s);
		return r;
	}
	*ret = s;
	return 0;
}

void
srv_admission_detach(struct srv_admission *s)
{
	if (s == NULL)
		return;
	srv_holds_fini(s);
}

struct srv_admission *
srv_admission_free(struct srv_admission *s)
{
	free(s);
	return NULL;
}
