/*
 * ReplicaChoose: an administrator settles a conflict in favour of this replica's copy. While the call
 * runs, the replica reports its copy as chosen, and the other groups discard theirs when they see that.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/advice.h"
#include "common/log.h"
#include "server/db/driver.h"
#include "server/db/db_notices.h"
#include "server/db/db_private.h"
#include "server/request/call.h"

#define STEP_MS  100
#define LIMIT_MS 20000

struct choice {
	struct srv_db     *s;
	struct rpc_call   *call;
	struct loop_timer *timer;
	uint64_t           end_ms;
	uint64_t           generation;
	size_t             n;
	char               losers[SRV_PEERS_MAX][SYS_ADDR_SIZE];
};

static void
finish(struct choice *c, int err, struct fault *f)
{
	Replicas__ReplicaChangeResp resp = REPLICAS__REPLICA_CHANGE_RESP__INIT;
	char                       *list[SRV_PEERS_MAX];

	for (size_t i = 0; i < c->n; i++)
		list[i] = c->losers[i];
	resp.replicas   = list;
	resp.n_replicas = c->n;
	if (err < 0)
		srv_call_fail(c->call, err, f);
	else
		rpc_call_reply(c->call, &resp.base);
	assert(c->s->n_choices > 0);
	c->s->n_choices--;
	(void)loop_timer_free(c->timer); /* always NULL */
	free(c);
}

/* Silence does not count: the replica must have been seen without its copy. */
static bool
has_discarded(const struct choice *c, const char *address)
{
	const struct srv_life_peer *p = srv_life_find(&c->s->life, rep_id(address));

	if (p == NULL || p->in_conflict)
		return false;
	if (p->state == SRV_REPLICA_RUNNING)
		return p->generation == c->generation;
	return p->state == SRV_REPLICA_BLANK || p->state == SRV_REPLICA_NONE;
}

/* Whether the chosen copy serves, and all hosts can change to it. */
static bool
is_settled(const struct srv_life *l)
{
	if (l->state != SRV_LIFE_SERVING)
		return false;
	if (l->split_brain.is_superseded)
		return false;
	return l->other_number == 0 || l->generation.number > l->other_number;
}

static void
check(struct loop_timer *t, void *arg)
{
	_cleanup_(strbuf_fini) struct strbuf left = STRBUF_INIT;
	struct choice                       *c    = arg;
	struct srv_db                       *s    = c->s;
	struct fault                         f    = FAULT_INIT;

	for (size_t i = 0; i < c->n; i++)
		if (!has_discarded(c, c->losers[i]))
			strbuf_addf(&left, "%s%s", left.len == 0 ? "" : ", ", c->losers[i]);
	if (s->host->stopping || s->life.generation.id != c->generation) {
		finish(c,
		       fault_plain(
			   &f, -ECANCELED,
			   "the choice is not complete: the chosen database was closed meanwhile"),
		       &f);
	} else if (left.len == 0 && is_settled(&s->life)) {
		finish(c, 0, NULL);
	} else if (left.len == 0 && loop_now_ms(s->loop) >= c->end_ms) {
		(void)fault_plain(&f, -ETIMEDOUT,
				  "the choice is not complete: members still follow another "
				  "database, which has a leader");
		fault_advise(&f, ADVICE(INSPECT),
			     "find the replicas of that database: " CMD("dmg system health"));
		fault_advise(&f, ADVICE(STOP_SERVER, .hosts = "?"),
			     "Then stop daos_server on them, and repeat the command. That kills "
			     "their engines: see docs/maintenance.md");
		finish(c, -ETIMEDOUT, &f);
	} else if (loop_now_ms(s->loop) >= c->end_ms) {
		(void)fault_plain(&f, -ETIMEDOUT,
				  "the choice is not complete: %s did not confirm that the other "
				  "database was discarded",
				  strbuf_str(&left));
		fault_resolve(
		    &f,
		    "check that each such host runs this release, reaches %s and is named in "
		    "mgmt_svc_replicas there, then repeat the command",
		    s->host->net.replica_addr);
		finish(c, -ETIMEDOUT, &f);
	} else {
		srv_driver_send(s, SRV_LIFE_NUDGE);
		loop_timer_start(t, STEP_MS, 0);
	}
}

static bool
has_something_to_settle(const struct srv_life *l)
{
	if (srv_life_has_conflict(l))
		return true;
	return srv_life_is_open(l) && l->split_brain.exists;
}

/* Only a running replica can discard its copy. */
static void
refuse_while_down(struct rpc_call *call, const char *address)
{
	struct fault f = FAULT_INIT;

	(void)fault_plain(&f, -EHOSTUNREACH,
			  "no database was chosen: replica %s, which has the other one, is down",
			  address);
	fault_advise(&f, ADVICE(START_SERVER, .hosts = address),
		     "start daos_server there, and repeat the command");
	fault_advise(&f, ADVICE(REMOVE_REPLICA, .hosts = address),
		     "Only if that host is lost for good: " CMD_HARM(
			 REMOVE_REPLICA, "dmg system replica remove " ARG),
		     address);
	srv_call_fail(call, -EHOSTUNREACH, &f);
}

static void
refuse(const struct srv_db *s, struct rpc_call *call)
{
	struct fault f        = FAULT_INIT;
	bool         has_copy = srv_life_is_open(&s->life) && !srv_db_is_blank(s);

	if (has_copy && srv_notice_silent_conflict(s) != NULL) {
		refuse_while_down(call, srv_notice_silent_conflict(s));
		return;
	}
	(void)fault_plain(&f, -ENOENT, "no database was chosen: this host %s",
			  has_copy ? "knows of no conflict between the replicas"
				   : "has no system database open");
	/* The replicas that discarded their copies for this one have no log, so they cannot elect it. */
	if (has_copy && str_empty(sys_db_leader(s->db)))
		fault_advise(
		    &f, ADVICE(RECOVER, .hosts = s->host->net.replica_addr),
		    "its database has no leader. " MARK_FIX "See which replicas answer: " CMD(
			"dmg system replica list") ". " MARK_OR
						   "If it was chosen already, stop all "
						   "servers and run " CMD_HARM(
						       RECOVER,
						       "daos_server ms recover") " on %s "
										 "(docs/"
										 "recovery.md); "
										 "the other copies "
										 "stay set aside",
		    s->host->net.replica_addr);
	else
		fault_resolve(
		    &f,
		    "this names the hosts of each database: " CMD(
			"dmg system health") "; for hosts that the "
					     "database does not list, see \"Settle a conflict\" in "
					     "docs/recovery.md");
	srv_call_fail(call, -ENOENT, &f);
}

void
srv_replica_choose(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	struct srv_db *s = arg;
	struct fault   f = FAULT_INIT;
	struct choice *c;

	if (!has_something_to_settle(&s->life)) {
		refuse(s, call);
		return;
	}
	c = calloc(1, sizeof(*c));
	if (c == NULL || loop_timer_new(s->loop, check, c, &c->timer) < 0) {
		free(c);
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	c->s          = s;
	c->call       = call;
	c->generation = s->life.generation.id;
	c->end_ms = loop_now_ms(s->loop) + MIN(srv_call_time_ms(call) * 3 / 4, (uint64_t)LIMIT_MS);
	for (size_t i = 0; i < s->life.n_peers; i++)
		if (s->life.peers[i].in_conflict)
			(void)snprintf(c->losers[c->n++], SYS_ADDR_SIZE, "%s",
				       s->life.peers[i].address);
	log_notice(
	    "an administrator chose this replica's database; replicas in conflict with it: %zu",
	    c->n);
	s->n_choices++;
	s->chosen = c->generation;
	loop_timer_start(c->timer, 0, 0);
}
