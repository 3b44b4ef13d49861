/* AddressSvc.SetUuid: a rank that was replaced after a restored backup keeps its storage. */
#include <string.h>

#include "admin/address.pb-c.h"
#include "common/log.h"
#include "server/mgmt/mgmt_private.h"
#include "system/member_uuid.h"

struct uuid_op {
	struct srv_mgmt *s;
	struct rpc_call *call;
	uint32_t         rank;
};

static void
finish(int err, const struct fault *f, void *arg)
{
	_cleanup_(freep) struct uuid_op *op   = arg;
	const struct sys_db             *db   = srv_db_get(op->s->database);
	const struct sys_member         *m    = db != NULL ? sys_db_member(db, op->rank) : NULL;
	Admin__SetUuidResp               resp = ADMIN__SET_UUID_RESP__INIT;

	if (err < 0 || m == NULL) {
		srv_call_fail_db(op->s->database, op->call, err < 0 ? err : -ECANCELED, f);
		return;
	}
	log_notice("the UUID of rank %u was set to %s by command", m->rank, m->uuid.s);
	resp.start = (m->state & (SYS_MEMBER_JOINED | SYS_MEMBER_ADMIN_EXCLUDED)) == 0;
	rpc_call_reply(op->call, &resp.base);
}

void
srv_set_uuid(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__SetUuidReq *req = (const Admin__SetUuidReq *)msg;
	struct uuid_op          *op  = malloc(sizeof(*op));
	struct fault             f   = FAULT_INIT;
	struct uuid              uuid;
	int                      r;

	if (op == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	*op = (struct uuid_op){.s = arg, .call = call, .rank = req->rank};
	if (uuid_read(req->uuid, &uuid) < 0)
		r = fault_plain(&f, -EINVAL, "\"%.64s\" is not a UUID", req->uuid);
	else if (uuid.s[strspn(uuid.s, "0-")] == '\0')
		r = fault_plain(&f, -EINVAL,
				"no engine has the all-zero UUID; " MARK_FIX
				"this names the right one: " CMD("dmg system health"));
	else
		r = sys_db_set_uuid(srv_db_get(op->s->database), req->rank, &uuid, finish, op);
	if (r < 0)
		finish(r, &f, op);
}
