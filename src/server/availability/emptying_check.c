/* Finds the ranks that an engine may have had, collects new facts, and lets maintenance/emptying.h judge them. */
#include "server/availability/emptying_check.h"

#include "admin/address.pb-c.h"
#include "common/advice.h"
#include "health/closed_containers.h"
#include "maintenance/emptying.h"
#include "server/availability/availability_private.h"
#include "server/health/health.h"

struct check {
	struct srv_availability   *s;
	struct rank_set            ranks;
	enum health_emptying_stage stage;
	struct rpc_call           *call; /* gets the verdict, unless there is a cb */
	sys_done_cb                cb;
	void                      *arg;
	struct strbuf              notice;
};

static void
check_free(struct check *c)
{
	rank_set_fini(&c->ranks);
	strbuf_fini(&c->notice);
	free(c);
}

static void
check_finish(struct check *c, int err, struct fault *f)
{
	Admin__CheckEmptyingResp resp = ADMIN__CHECK_EMPTYING_RESP__INIT;

	if (c->notice.len > 0)
		resp.notice = marks_strip(c->notice.s);
	if (c->cb != NULL)
		c->cb(err, f, c->arg);
	else if (err == 0)
		rpc_call_reply(c->call, &resp.base);
	else if (f->set)
		srv_call_fail(c->call, err, f);
	else
		srv_call_fail_db(c->s->deps.database, c->call, err, NULL);
	check_free(c);
}

static void
check_on_facts(const Health__SystemFacts *facts, void *arg)
{
	struct check *c = arg;
	struct fault  f = FAULT_INIT;
	int           r = -ECANCELED;

	if (facts != NULL && facts->has_database && srv_availability_db(c->s) != NULL)
		r = health_may_empty(facts, &c->ranks, c->stage, &f)
			?: health_erasure_doubts(facts, HEALTH_BY_FORMAT, NULL, &c->ranks, "; ",
						 &c->notice);
	check_finish(c, r, &f);
}

/* All pools must answer, because the join that gives the rank back asks them all. */
static int
check_start(struct check *c)
{
	return srv_health_collect(c->s->deps.health,
				  (struct srv_health_scope){.counts_containers = true},
				  check_on_facts, c);
}

static int
find_ranks(struct check *c, const Admin__CheckEmptyingReq *req, struct fault *f)
{
	const struct sys_db *db = srv_availability_db(c->s);
	struct sys_members   members;
	char                 address[SYS_ADDR_SIZE];
	int r = db != NULL ? sys_join_addr(req->address, rpc_call_peer_ip(c->call), address)
			   : -ECANCELED;

	if (r < 0)
		return r;
	members = sys_db_members(db);
	for (size_t i = 0; r == 0 && i < members.n; i++) {
		const struct sys_member *m = members.v[i];

		if (str_eq(m->addr, address) &&
		    (req->rank == DAOS_RANK_NIL || req->rank == m->rank) &&
		    !rank_is_among(m->rank, req->kept_ranks, req->n_kept_ranks))
			r = rank_set_add(&c->ranks, m->rank);
	}
	if (r < 0 || !rank_set_empty(&c->ranks))
		return r;
	(void)fault_plain(f, -ENOENT, "the system has no rank on %s to give back to this engine",
			  address);
	fault_advise(f, ADVICE(INSPECT),
		     "check the host and the index with: " CMD("dmg system query -v"));
	fault_advise(f, ADVICE(FORMAT_HOSTS, .hosts = address),
		     "Format a new engine without --replace and --engine-idx");
	fault_advise(f, ADVICE(FORCE_FORMAT_HOSTS, .hosts = address),
		     "Only if no engine of the host has data that is needed: " CMD_HARM(
			 FORCE_FORMAT_HOSTS, "dmg storage format --force -l " HOST_ARG),
		     address);
	return -ENOENT;
}

static enum health_emptying_stage
stage_of(const Admin__CheckEmptyingReq *req)
{
	if (req->stage == ADMIN__CHECK_EMPTYING_REQ__STAGE__BEFORE_STOP)
		return HEALTH_EMPTYING_BEFORE_STOP;
	return req->stage == ADMIN__CHECK_EMPTYING_REQ__STAGE__STOPPED ? HEALTH_EMPTYING_STOPPED
								       : HEALTH_EMPTYING_LEAVING;
}

void
srv_check_emptying(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__CheckEmptyingReq *req = (const Admin__CheckEmptyingReq *)msg;
	struct check                  *c   = malloc(sizeof(*c));
	struct fault                   f   = FAULT_INIT;
	int                            r;

	if (c == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	*c = (struct check){.s = arg, .stage = stage_of(req), .call = call};
	r  = find_ranks(c, req, &f) ?: check_start(c);
	if (r < 0)
		check_finish(c, r, &f);
}

int
srv_confirm_unused(uint32_t rank, sys_done_cb cb, void *cb_arg, void *arg)
{
	struct check *c = malloc(sizeof(*c));
	int           r;

	if (c == NULL)
		return -ENOMEM;
	*c = (struct check){.s = arg, .stage = HEALTH_EMPTYING_STOPPED, .cb = cb, .arg = cb_arg};
	r  = rank_set_add(&c->ranks, rank) ?: check_start(c);
	if (r < 0)
		check_free(c);
	return r;
}
