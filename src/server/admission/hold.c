/*
 * Calls that wait before their handler: for their host lists to be resolved, and, when they need the
 * leader, for a majority to confirm that this is still it. They come to the gate again afterwards.
 *
 * The confirmation is an empty log entry. One serves all calls that came before it ended, and holds for half
 * an election timeout; so does every change that was committed. Under load hardly any is made.
 */
#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "server/admission/admission_private.h"
#include "server/request/long_lists.h"

/* A log that takes no entry for so long: the calls are answered. */
#define CONFIRM_MS 10000

static void
resume(void *arg)
{
	rpc_call_resume(arg);
}

static void
confirmed(int err, void *result, void *arg)
{
	struct srv_admission *s     = arg;
	struct srv_holds      holds = s->holds;
	struct fault          f     = FAULT_INIT;

	s->holds.waiting    = (__typeof__(s->holds.waiting)){0};
	s->holds.confirming = false;
	if (s->holds.limit != NULL)
		loop_timer_stop(s->holds.limit);
	if (err == -EAGAIN || err == -ECANCELED || err == -ESHUTDOWN)
		err = 0; /* no longer the leader: the gate knows who is */
	if (err < 0)
		fault_plain(&f, err, "leadership could not be confirmed: %s", strerror(-err));
	vec_foreach (&holds.waiting, call) {
		if (err < 0)
			srv_call_fail(*call, err, &f);
		else
			rpc_call_resume(*call);
	}
	vec_fini(&holds.waiting);
}

/* The barrier stays under way: what comes next waits for it too, up to the same limit. */
static void
confirm_late(struct loop_timer *t, void *arg)
{
	struct srv_admission *s = arg;
	struct fault          f = FAULT_INIT;

	fault_plain(
	    &f, -ETIMEDOUT,
	    "the log of the system database took no entry for %d s, so it is not certain that "
	    "this server still leads",
	    CONFIRM_MS / 1000);
	fault_resolve(&f, "check the file system of the system database and the other replicas");
	vec_foreach (&s->holds.waiting, call)
		srv_call_fail(*call, -ETIMEDOUT, &f);
	s->holds.waiting.n = 0;
}

static bool
hold_for_leadership(struct srv_admission *s, struct rpc_call *call)
{
	if (sys_db_is_confirmed(srv_db_get(s->database)) || vec_push(&s->holds.waiting, call) < 0)
		return false; /* without memory the change itself will tell */
	if (!s->holds.confirming) {
		if (sys_db_confirm(srv_db_get(s->database), confirmed, s) < 0) {
			s->holds.waiting.n--;
			return false;
		}
		s->holds.confirming = true;
	}
	if (!loop_timer_active(s->holds.limit))
		loop_timer_start(s->holds.limit, CONFIRM_MS, 0);
	return true;
}

static bool
hold_for_hosts(struct srv_admission *s, struct rpc_call *call, const char *hosts)
{
	const struct sys_db *db      = srv_db_get(s->database);
	struct sys_members   members = db != NULL ? sys_db_members(db) : (struct sys_members){0};

	if (!srv_host_list_is_long(hosts))
		return srv_names_learn(s->names, hosts, resume, call) == 0;
	return srv_long_lists_prepare(srv_names_long_lists(s->names), hosts, &members, resume,
				      call) == 0;
}

bool
srv_hold(struct srv_admission *s, struct rpc_call *call, const char *hosts, bool needs_leader)
{
	bool held = !str_empty(hosts) && hold_for_hosts(s, call, hosts);

	held = held || (needs_leader && hold_for_leadership(s, call));
	if (held)
		rpc_call_defer(call);
	return held;
}

int
srv_holds_init(struct srv_admission *s)
{
	return loop_timer_new(s->loop, confirm_late, s, &s->holds.limit);
}

void
srv_holds_fini(struct srv_admission *s)
{
	s->holds.limit = loop_timer_free(s->holds.limit);
	vec_foreach (&s->holds.waiting, call)
		rpc_call_resume(*call);
	vec_fini(&s->holds.waiting);
}
