/* The release of each rank, and the HostStatus requests that find it out. One poll runs at a time. */
#include <string.h>

#include "common/rank_table.h"
#include "harness/embedded.h"
#include "harness/harness.h"
#include "loop/loop.h"
#include "server/releases/releases_private.h"
#include "transport/fanout.h"

#define ASK_MS          3000
#define ASK_PER_RANK_MS 5
#define KEEP_MS         5000  /* the connections, for the next pool of a command */
#define VALID_MS        10000 /* of an answer, for routine requests */

struct poll {
	struct srv_releases     *s;
	Health__HostStatusReq    req;
	size_t                   n;
	struct srv_release_entry entries[]; /* one for each request */
};

struct srv_releases *
srv_releases_new(const struct srv_releases_deps *deps)
{
	struct srv_releases *s = malloc(sizeof(*s));

	if (s != NULL)
		*s = (struct srv_releases){.deps = *deps};
	return s;
}

struct srv_releases *
srv_releases_free(struct srv_releases *s)
{
	if (s != NULL) {
		vec_fini(&s->entries);
		vec_fini(&s->waiting);
	}
	free(s);
	return NULL;
}

bool
srv_releases_matter(const struct srv_releases *s)
{
	const struct har_instance *engine = har_harness_get(s->deps.harness, 0);

	return engine == NULL || !har_embedded_owns_storage(engine);
}

uint64_t
srv_releases_routine_ms(const struct srv_releases *s)
{
	return MAX(loop_now_ms(s->deps.loop), (uint64_t)VALID_MS) - VALID_MS;
}

struct health_engine_release
srv_release_of_rank(const Health__HostStatusResp *host, uint32_t rank)
{
	for (size_t i = 0; host != NULL && i < host->n_engines; i++)
		if (host->engines[i]->rank == rank)
			return health_engine_release_of(host->engines[i]);
	return health_engine_release_of(NULL);
}

/* ---- the table ---- */

/* NULL unless its host was asked in this incarnation. */
static const struct srv_release_entry *
find(const struct srv_releases *s, const struct sys_member *m)
{
	size_t                          at = rank_table_position(&s->entries, m->rank);
	const struct srv_release_entry *e  = at < s->entries.n ? &s->entries.v[at] : NULL;

	return e != NULL && e->rank == m->rank && e->incarnation == m->incarnation ? e : NULL;
}

static int
store(struct srv_releases *s, const struct srv_release_entry *fresh)
{
	size_t                    at = rank_table_position(&s->entries, fresh->rank);
	struct srv_release_entry *e;

	if (vec_reserve(&s->entries, s->entries.n + 1) < 0)
		return -ENOMEM;
	e = &s->entries.v[at];
	if (at == s->entries.n || e->rank != fresh->rank)
		memmove(e + 1, e, (s->entries.n++ - at) * sizeof(*e));
	*e = *fresh;
	return 0;
}

int
srv_releases_list(const struct srv_releases *s, const struct sys_db *db,
		  struct health_releases *out)
{
	struct sys_members members = sys_db_members(db);
	int                r       = 0;

	for (size_t i = 0; r == 0 && i < members.n; i++) {
		const struct sys_member        *m       = members.v[i];
		const struct srv_release_entry *e       = find(s, m);
		bool                            may_run = (m->state & SYS_MEMBERS_AVAILABLE) != 0;

		if ((m->state & SYS_MEMBERS_EXCLUDED) != 0)
			continue;
		if (e != NULL && e->is_known && (may_run || !e->was_silent))
			r = health_releases_add(out, m->rank, &e->engine);
		else if (may_run)
			r = rank_set_add(&out->silent, m->rank);
	}
	return r;
}

int
srv_releases_have(const struct srv_releases *s, const struct sys_db *db,
		  const struct rank_set *ranks, enum engine_defect defect)
{
	_cleanup_(health_releases_fini) struct health_releases all = {0}, own = {0};
	int r = srv_releases_list(s, db, &all) ?: health_releases_among(&all, ranks, &own);

	if (r < 0)
		return r;
	vec_foreach (&own.list, release)
		if (engine_release_has(release->text, defect))
			return 1;
	return own.list.n == 0;
}

/* ---- asking the hosts ---- */

/* A silent host must not delay every request, unless its silence refuses one. */
static bool
is_due(const struct srv_releases *s, const struct sys_member *m, uint64_t since_ms)
{
	const struct srv_release_entry *e = find(s, m);

	if ((m->state & SYS_MEMBERS_EXCLUDED) != 0)
		return false;
	if (e == NULL)
		return true;
	if (e->was_silent && (e->is_known || (m->state & SYS_MEMBERS_AVAILABLE) == 0))
		return e->asked_ms + VALID_MS < since_ms;
	return e->asked_ms < since_ms;
}

/* Upstream's server does not tell the release. A host without a server has no engine either. */
static bool
has_nothing_to_tell(const struct rpc_status *status)
{
	return status->code == RPC_UNIMPLEMENTED ||
	       rpc_status_has_fault(status, FAULT_CLIENT_CONNECTION_REFUSED);
}

/* Without an answer, the earlier one about the same incarnation stays. */
static void
poll_on_result(size_t index, const char *host, const struct rpc_status *status,
	       const ProtobufCMessage *msg, void *arg)
{
	const Health__HostStatusResp *resp = (const Health__HostStatusResp *)msg;
	struct poll                  *p    = arg;
	struct srv_release_entry     *e    = &p->entries[index];

	e->was_silent = resp == NULL;
	e->is_known |= resp != NULL || has_nothing_to_tell(status);
	if (resp != NULL)
		e->engine = srv_release_of_rank(resp, e->rank);
}

static void
poll_on_done(void *arg)
{
	_cleanup_(freep) struct poll *p       = arg;
	__typeof__(p->s->waiting)     waiting = p->s->waiting;
	int                           r       = 0;

	p->s->waiting = (__typeof__(waiting)){0};
	for (size_t i = 0; r == 0 && i < p->n; i++)
		r = store(p->s, &p->entries[i]);
	vec_foreach (&waiting, op)
		srv_op_resume(*op, &(struct srv_outcome){.err = r});
	vec_fini(&waiting);
}

static int
poll_start(struct srv_releases *s, struct sys_members members, uint64_t since_ms, size_t n_due)
{
	_cleanup_(freep) struct poll *p     = calloc(1, sizeof(*p) + n_due * sizeof(*p->entries));
	_cleanup_(freep) const char **hosts = calloc(n_due, sizeof(*hosts));
	struct ctl_fanout_opts        opts  = {.service     = &health__health_svc__descriptor,
					       .method      = "HostStatus",
					       .hosts       = hosts,
					       .n_hosts     = n_due,
					       .deadline_ms = ASK_MS + ASK_PER_RANK_MS * n_due,
					       .keep_ms     = KEEP_MS,
					       .idempotent  = true,
					       .on_result   = poll_on_result,
					       .on_done     = poll_on_done,
					       .arg         = p};
	int                           r;

	if (p == NULL || hosts == NULL)
		return -ENOMEM;
	*p       = (struct poll){.s = s, .req = HEALTH__HOST_STATUS_REQ__INIT};
	opts.req = &p->req.base;
	for (size_t i = 0; i < members.n; i++) {
		const struct sys_member        *m       = members.v[i];
		const struct srv_release_entry *earlier = find(s, m);
		struct srv_release_entry e = {.rank = m->rank, .incarnation = m->incarnation};

		if (!is_due(s, m, since_ms))
			continue;
		if (earlier != NULL)
			e = *earlier;
		e.asked_ms         = loop_now_ms(s->deps.loop);
		hosts[p->n]        = m->addr;
		p->entries[p->n++] = e;
	}
	r = ctl_fanout_start(s->deps.client, &opts, NULL, NULL);
	if (r == 0)
		p = NULL; /* poll_on_done() frees it */
	return r;
}

int
srv_releases_step_ask(struct srv_releases *s, struct srv_op *op, uint64_t since_ms)
{
	struct sys_members members = sys_db_members(op->db);
	size_t             n_due   = 0;
	int                r;

	for (size_t i = 0; i < members.n; i++)
		n_due += is_due(s, members.v[i], since_ms);
	if (n_due == 0)
		return SRV_STEP_NEXT;
	if (vec_push(&s->waiting, op) < 0)
		return -ENOMEM;
	r = s->waiting.n == 1 ? poll_start(s, members, since_ms, n_due) : 0;
	if (r < 0)
		s->waiting.n = 0;
	return srv_op_wait(r);
}

/* A rank may have joined meanwhile, and the poll may have been an earlier request's. */
int
srv_releases_step_ask_done(void *arg, const struct srv_outcome *outcome)
{
	return outcome->err ?: SRV_STEP_REPEAT;
}
