/* MuteSvc: keeps the mutes in one attribute of the system database. */
#include "health/mutes.h"

#include "server/health/health_private.h"
#include "server/request/call.h"
#include "system/attr_message.h"

#define ATTR_MUTES SYS_ATTR_MGMT "health_mutes"

void
srv_mutes_freep(Health__MuteList **list)
{
	health__mute_list__free_unpacked(*list, NULL);
}

Health__MuteList *
srv_mutes_load(const struct sys_db *db)
{
	const char *text = db != NULL ? sys_db_attr(db, ATTR_MUTES) : NULL;

	if (text == NULL)
		return NULL;
	return (Health__MuteList *)sys_attr_to_message(&health__mute_list__descriptor, text);
}

static void
on_stored(int err, const struct fault *f, void *arg)
{
	struct srv_health      *s    = arg;
	struct rpc_call        *call = TAKE_PTR(s->mute_call);
	Health__ChangeMutesResp resp = HEALTH__CHANGE_MUTES_RESP__INIT;

	resp.until_ms = s->mute_until_ms;
	if (err < 0)
		srv_call_fail_db(s->deps.database, call, err, f);
	else
		rpc_call_reply(call, &resp.base);
}

static int
store(struct srv_health *s, const Health__ChangeMutesReq *req, struct fault *f)
{
	static const Health__MuteList                none   = HEALTH__MUTE_LIST__INIT;
	struct sys_db                               *db     = srv_db_get(s->deps.database);
	_cleanup_(srv_mutes_freep) Health__MuteList *old    = srv_mutes_load(db);
	_cleanup_(freep) char                       *text   = NULL;
	uint64_t                                     now_ms = loop_wall_ms(s->loop);
	Health__MuteList                             list;
	int r = health_mutes_change(old != NULL ? old : &none, req, now_ms, &list, f);

	if (r < 0)
		return r;
	text = sys_attr_from_message(&list.base);
	free((void *)list.mutes);
	if (text == NULL)
		return -ENOMEM;
	s->mute_until_ms = now_ms + req->duration_s * 1000ULL;
	return sys_db_set_attrs(db, &(struct sys_attr){ATTR_MUTES, text}, 1, on_stored, s);
}

/* Each change rewrites the whole list, so one runs at a time. Clients repeat a request after -EBUSY. */
void
srv_change_mutes(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Health__ChangeMutesReq *req = (const Health__ChangeMutesReq *)msg;
	struct srv_health            *s   = arg;
	struct fault                  f   = FAULT_INIT;
	int r = s->mute_call != NULL ? -EBUSY : health_mutes_check(req, &f);

	if (r < 0) {
		srv_call_fail(call, r, &f);
		return;
	}
	s->mute_call = call;
	r            = store(s, req, &f);
	if (r < 0)
		on_stored(r, &f, s);
}
