/* A table by rank, and the HostStatus requests that fill it. */
#include "server/targets/targets.h"

#include <string.h>

#include "common/rank_table.h"
#include "loop/loop.h"
#include "system/system.h"
#include "transport/fanout.h"

#define ASK_MS          3000
#define ASK_PER_RANK_MS 5
#define UNKNOWN_MS      10000 /* a silent host must not delay every request */

struct entry {
	uint32_t rank;
	uint32_t targets; /* 0: its host has given none */
	uint64_t incarnation;
	uint64_t asked_ms;
};

struct srv_targets {
	struct loop       *loop;
	struct ctl_client *client;
	VEC(struct entry) entries; /* by rank */
};

struct poll {
	struct srv_targets   *s;
	struct srv_op        *op;
	Health__HostStatusReq req;
	size_t                n;
	struct entry          entries[]; /* one for each request */
};

struct srv_targets *
srv_targets_new(struct loop *loop, struct ctl_client *client)
{
	struct srv_targets *s = malloc(sizeof(*s));

	if (s != NULL)
		*s = (struct srv_targets){.loop = loop, .client = client};
	return s;
}

struct srv_targets *
srv_targets_free(struct srv_targets *s)
{
	if (s != NULL)
		vec_fini(&s->entries);
	free(s);
	return NULL;
}

/* ---- the table ---- */

/* NULL unless its host was asked in this incarnation. */
static const struct entry *
find(const struct srv_targets *s, const struct sys_member *m)
{
	size_t              at = rank_table_position(&s->entries, m->rank);
	const struct entry *e  = at < s->entries.n ? &s->entries.v[at] : NULL;

	return e != NULL && e->rank == m->rank && e->incarnation == m->incarnation ? e : NULL;
}

/* Polls can overlap, so one without an answer must not undo another. */
static int
store(struct srv_targets *s, const struct entry *fresh)
{
	size_t        at = rank_table_position(&s->entries, fresh->rank);
	struct entry *e;

	if (vec_reserve(&s->entries, s->entries.n + 1) < 0)
		return -ENOMEM;
	e = &s->entries.v[at];
	if (at == s->entries.n || e->rank != fresh->rank)
		memmove(e + 1, e, (s->entries.n++ - at) * sizeof(*e));
	else if (e->incarnation == fresh->incarnation && e->targets != 0)
		return 0;
	*e          = *fresh;
	e->asked_ms = loop_now_ms(s->loop);
	return 0;
}

int
srv_targets_note(struct srv_targets *s, uint32_t rank, uint64_t incarnation, uint32_t targets)
{
	return store(s,
		     &(struct entry){.rank = rank, .targets = targets, .incarnation = incarnation});
}

int
srv_targets_list(const struct srv_targets *s, const struct sys_db *db, const uint32_t *ranks,
		 size_t n, struct health_target_counts *out)
{
	for (size_t i = 0; i < n; i++) {
		const struct sys_member   *m = sys_db_member(db, ranks[i]);
		const struct entry        *e;
		struct health_target_count count;

		if (m == NULL)
			continue;
		e     = find(s, m);
		count = (struct health_target_count){m->rank, m->addr, e != NULL ? e->targets : 0};
		if (vec_push(&out->list, count) < 0)
			return -ENOMEM;
	}
	return 0;
}

int
srv_targets_check_extension(const struct srv_targets *s, const struct sys_db *db,
			    const struct sys_pool *pool, const uint32_t *ranks, size_t n,
			    struct fault *f)
{
	_cleanup_(health_target_counts_fini) struct health_target_counts service = {0}, added = {0};
	int r = srv_targets_list(s, db, pool->replicas, pool->n_replicas, &service)
		    ?: srv_targets_list(s, db, ranks, n, &added);

	return r ?: health_targets_check_extension(&added, health_targets_of_most(&service), f);
}

/* ---- asking the hosts ---- */

static bool
is_due(const struct srv_targets *s, const struct sys_member *m)
{
	const struct entry *e;

	if ((m->state & SYS_MEMBERS_AVAILABLE) == 0)
		return false;
	e = find(s, m);
	return e == NULL || (e->targets == 0 && loop_now_ms(s->loop) - e->asked_ms >= UNKNOWN_MS);
}

static void
poll_on_result(size_t index, const char *host, const struct rpc_status *status,
	       const ProtobufCMessage *resp, void *arg)
{
	struct poll *p = arg;

	p->entries[index].targets = health_targets_of_host((const Health__HostStatusResp *)resp);
}

static void
poll_on_done(void *arg)
{
	_cleanup_(freep) struct poll *p = arg;
	int                           r = 0;

	for (size_t i = 0; r == 0 && i < p->n; i++)
		r = store(p->s, &p->entries[i]);
	srv_op_resume(p->op, &(struct srv_outcome){.err = r});
}

static int
poll_start(struct srv_targets *s, struct srv_op *op, struct sys_members members, size_t n_due)
{
	_cleanup_(freep) struct poll *p     = calloc(1, sizeof(*p) + n_due * sizeof(*p->entries));
	_cleanup_(freep) const char **hosts = calloc(n_due, sizeof(*hosts));
	struct ctl_fanout_opts        opts  = {.service     = &health__health_svc__descriptor,
					       .method      = "HostStatus",
					       .hosts       = hosts,
					       .n_hosts     = n_due,
					       .deadline_ms = ASK_MS + ASK_PER_RANK_MS * n_due,
					       .on_result   = poll_on_result,
					       .on_done     = poll_on_done,
					       .arg         = p};
	int                           r;

	if (p == NULL || hosts == NULL)
		return -ENOMEM;
	*p       = (struct poll){.s = s, .op = op, .req = HEALTH__HOST_STATUS_REQ__INIT};
	opts.req = &p->req.base;
	for (size_t i = 0; i < members.n && p->n < n_due; i++) {
		const struct sys_member *m = members.v[i];

		if (!is_due(s, m))
			continue;
		hosts[p->n]        = m->addr;
		p->entries[p->n++] = (struct entry){.rank = m->rank, .incarnation = m->incarnation};
	}
	r = ctl_fanout_start(s->client, &opts, NULL, NULL);
	if (r == 0)
		p = NULL; /* poll_on_done() frees it */
	return r;
}

int
srv_targets_step_ask(struct srv_targets *s, struct srv_op *op)
{
	struct sys_members members = sys_db_members(op->db);
	size_t             n_due   = 0;

	for (size_t i = 0; i < members.n; i++)
		n_due += is_due(s, members.v[i]);
	return n_due == 0 ? SRV_STEP_NEXT : srv_op_wait(poll_start(s, op, members, n_due));
}

/* A rank may have joined meanwhile. */
int
srv_targets_step_ask_done(void *arg, const struct srv_outcome *outcome)
{
	return outcome->err ?: SRV_STEP_REPEAT;
}
