/* Revokes certificates, undoes that, and lists them. Certificate files are read here. */
#include "security/revocation.h"

#include <daos_control/revocation.h>

#include "admin/revocation.pb-c.h"
#include "control/control_private.h"
#include "security/trust.h"
#include "transport/unsupported.h"

/* Without a quorum, waiting longer would only keep the administrator from a local revocation. */
#define REVOKE_MS          20000
#define REVOKE_MS_PER_ITEM 10

struct named {
	struct sec_identity  identity;
	Admin__CertificateId id;
};

/* The leader puts a change in force before the database has it. */
static void
explain_timeout(const Admin__RevokeReq *req, struct daosctl_error *e)
{
	ctl_error_append(e, req->undo ? "some hosts may have the change; " MARK_FIX
					"without a quorum, run " CMD_NAME(
					    "daos_server cert unrevoke") " as root on a replica"
				      : "some hosts may have the change; " MARK_FIX
					"without a quorum, run " CMD_NAME(
					    "daos_server cert revoke") " as root on a replica");
}

static int
call(struct daosctl *c, struct ctl_sync_opts opts, void **arena, struct daosctl_error *e)
{
	struct rpc_status status = RPC_STATUS_INIT;
	struct ctl_arena *fresh;
	int               r;

	if (ctl_arena_new(&fresh) < 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	*arena          = fresh;
	opts.service    = &admin__revocation_svc__descriptor;
	opts.ret_status = &status;
	r               = ctl_ms_sync(c, &opts, e);
	if (status.code == RPC_UNIMPLEMENTED)
		r = ctl_error_set(e, -EOPNOTSUPP,
				  "the server does not support revocation: " CTL_FIX_UNSUPPORTED);
	else if (r != 0 && e != NULL && status.fault.code == FAULT_CLIENT_RPC_TIMEOUT &&
		 opts.req->descriptor == &admin__revoke_req__descriptor)
		explain_timeout((const Admin__RevokeReq *)opts.req, e);
	rpc_status_fini(&status);
	if (r != 0)
		*arena = ctl_arena_free(*arena);
	return r;
}

static int
take_result(const ProtobufCMessage *message, void *arg)
{
	const Admin__RevokeResp    *m    = (const Admin__RevokeResp *)message;
	struct daosctl_revoke_resp *resp = arg;

	resp->changed       = m->changed;
	resp->unreached     = ctl_arena_texts(resp->memory, m->unreached, m->n_unreached);
	resp->n_unreached   = m->n_unreached;
	resp->unsupported   = ctl_arena_texts(resp->memory, m->unsupported, m->n_unsupported);
	resp->n_unsupported = m->n_unsupported;
	return ctl_arena_error(resp->memory);
}

static int
name_certificate(const char *text, struct named *ret, struct daosctl_error *e)
{
	struct fault f = FAULT_INIT;

	if (sec_identity_of_argument(text, &ret->identity, &f) < 0)
		return ctl_error_set(e, -EINVAL, "%s", f.description);
	admin__certificate_id__init(&ret->id);
	ret->id.name         = ret->identity.name;
	ret->id.serial       = ret->identity.serial;
	ret->id.key_id       = ret->identity.key_id;
	ret->id.not_a_server = ret->identity.role != SEC_COMPONENT_UNDEFINED &&
			       ret->identity.role != SEC_COMPONENT_SERVER;
	return 0;
}

int
daosctl_system_revoke(struct daosctl *c, const struct daosctl_revoke_req *req,
		      struct daosctl_revoke_resp *ret, struct daosctl_error *e)
{
	_cleanup_(freep) struct named *named = NULL;
	_cleanup_(freep) void         *list  = NULL;
	Admin__RevokeReq               m     = ADMIN__REVOKE_REQ__INIT;
	struct daosctl_revoke_resp     resp  = {0};
	int                            r     = 0;

	if (req->n_certificates == 0 || req->n_certificates > SEC_REVOCATIONS_MAX)
		return ctl_error_set(e, -EINVAL, "name 1 to %d certificates or serial numbers",
				     SEC_REVOCATIONS_MAX);
	named = calloc(req->n_certificates, sizeof(*named));
	list  = calloc(req->n_certificates, sizeof(*m.certificates));
	if (named == NULL || list == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	m.undo           = req->undo;
	m.force          = req->force;
	m.certificates   = (Admin__CertificateId **)list;
	m.n_certificates = req->n_certificates;
	for (size_t i = 0; r == 0 && i < req->n_certificates; i++) {
		r                 = name_certificate(req->certificates[i], &named[i], e);
		m.certificates[i] = &named[i].id;
		if (r == 0 && !req->undo && !req->force && named[i].identity.key_id[0] != '\0' &&
		    sec_tls_is_foreign(c->tls, req->certificates[i]))
			r = ctl_error_set(e, -EINVAL,
					  "%s was not issued by a CA in ca_cert; " MARK_FIX
					  "check that it is the right file, or give --force",
					  req->certificates[i]);
	}
	if (r == 0)
		r = call(c,
			 (struct ctl_sync_opts){.method   = "Revoke",
						.req      = &m.base,
						.total_ms = REVOKE_MS +
							    REVOKE_MS_PER_ITEM * m.n_certificates,
						.take = take_result,
						.arg  = &resp},
			 &resp.memory, e);
	if (r == 0)
		*ret = resp;
	return r;
}

void
daosctl_revoke_resp_fini(struct daosctl_revoke_resp *resp)
{
	if (resp == NULL)
		return;
	(void)ctl_arena_free(resp->memory);
	*resp = (struct daosctl_revoke_resp){0};
}

static int
compare_times(const void *left, const void *right)
{
	const struct daosctl_revocation *a = left;
	const struct daosctl_revocation *b = right;

	if (a->time_ms != b->time_ms)
		return a->time_ms < b->time_ms ? -1 : 1;
	return strcmp(a->serial, b->serial);
}

static int
take_list(const ProtobufCMessage *message, void *arg)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations all = {0};
	const Admin__ListRevokedResp *m    = (const Admin__ListRevokedResp *)message;
	struct daosctl_revocations   *list = arg;
	struct ctl_arena             *a    = list->memory;
	struct daosctl_revocation    *v;
	int r = sec_revocations_parse((const char *)m->entries.data, m->entries.len, &all);

	v = ctl_arena_alloc(a, all.entries.n, sizeof(*v));
	if (r < 0 || v == NULL)
		return r ?: ctl_arena_error(a);
	vec_foreach (&all.entries, e)
		if (!e->undone)
			v[list->n++] = (struct daosctl_revocation){
			    e->time_ms, ctl_arena_text(a, e->serial), ctl_arena_text(a, e->key_id),
			    ctl_arena_text(a, e->name), ctl_arena_text(a, e->by)};
	qsort(v, list->n, sizeof(*v), compare_times);
	list->v = v;
	return ctl_arena_error(a);
}

int
daosctl_system_list_revoked(struct daosctl *c, struct daosctl_revocations *ret,
			    struct daosctl_error *e)
{
	Admin__ListRevokedReq      m    = ADMIN__LIST_REVOKED_REQ__INIT;
	struct daosctl_revocations list = {0};
	struct ctl_sync_opts       opts = {
		  .method = "ListRevoked", .req = &m.base, .take = take_list, .arg = &list};
	int r = call(c, opts, &list.memory, e);

	if (r == 0)
		*ret = list;
	return r;
}

void
daosctl_revocations_fini(struct daosctl_revocations *list)
{
	if (list == NULL)
		return;
	(void)ctl_arena_free(list->memory);
	*list = (struct daosctl_revocations){0};
}
