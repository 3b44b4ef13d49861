/* Callers of StopReserved wait here. The stop itself is stored, and goes on without them. */
#include "common/str.h"
#include "server/availability/availability_private.h"

#define WATCHERS_MAX 256

int
srv_stop_watch(struct srv_availability *s, struct rpc_call *call, Admin__StopReservedReq *req)
{
	int r = srv_availability_db(s) == NULL ? -ECANCELED
		: s->watchers.n >= WATCHERS_MAX
		    ? -EBUSY
		    : vec_push(&s->watchers, (struct srv_stop_watcher){call, req});

	if (r < 0)
		admin__stop_reserved_req__free_unpacked(req, NULL);
	(void)srv_availability_wake(s, s->term);
	return r;
}

/* 1 while a stop is under way. */
static int
judge(const Admin__StopReservedReq *req, const struct sys_reservations *table, struct fault *f)
{
	int r = 0;

	for (size_t i = 0; i < req->n_names; i++) {
		const struct sys_reservation *found = sys_reservations_find(table, req->names[i]);

		if (found != NULL && (found->msg->drive || avail_is_stopping(found->msg)))
			return 1;
		if (r == 0 && found != NULL && !str_empty(found->msg->error))
			r = fault_plain(f, -EIO, "%s", found->msg->error);
		else if (r == 0 && !req->restart &&
			 (found == NULL || reservation_is_ending(found->msg)))
			r = fault_plain(f, -ENOENT, "the maintenance of %.64s has ended meanwhile",
					req->names[i]);
	}
	return r;
}

void
srv_stop_watch_answer(struct srv_availability *s, const struct sys_reservations *table)
{
	for (size_t i = s->watchers.n; i-- > 0;) {
		struct srv_stop_watcher w = s->watchers.v[i];
		struct fault            f = FAULT_INIT;
		int r = table == NULL || srv_call_is_abandoned(w.call) ? -ECANCELED
								       : judge(w.req, table, &f);

		if (r > 0)
			continue;
		vec_remove(&s->watchers, i);
		srv_availability_finish(s, w.call, r, &f);
		admin__stop_reserved_req__free_unpacked(w.req, NULL);
	}
}
