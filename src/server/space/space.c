/* A table by rank, and the HostStatus requests that fill it. */
#include "server/space/space.h"

#include <string.h>

#include "common/rank_table.h"
#include "common/str.h"
#include "loop/loop.h"
#include "server/db/db.h"
#include "system/system.h"
#include "transport/fanout.h"

#define ASK_MS          3000
#define ASK_PER_HOST_MS 5
#define UNKNOWN_MS      10000 /* a silent host must not delay every request */

struct entry {
	uint32_t rank;
	uint64_t incarnation;
	uint32_t targets; /* 0: its host has given none */
	uint64_t asked_ms;
	/* Only some polls ask for the space, which costs a host more. */
	uint64_t              poll; /* the number of the latest, or 0 */
	uint64_t              space_asked_ms;
	bool                  is_doubted;
	struct srv_rank_space space; /* without targets: its host has given none */
};

struct srv_space {
	struct srv_space_deps deps;
	uint64_t              n_polls;
	VEC(struct entry) entries; /* by rank */
};

struct question {
	struct entry entry;
	size_t       host;   /* the index of its request */
	uint64_t     digest; /* of the rank's pools when it was asked */
};

struct poll {
	struct srv_space     *s;
	struct srv_op        *op;
	Health__HostStatusReq req;
	struct rank_set       ranks;
	VEC(struct question) questions; /* by rank */
};

struct srv_space *
srv_space_new(const struct srv_space_deps *deps)
{
	struct srv_space *s = malloc(sizeof(*s));

	if (s != NULL)
		*s = (struct srv_space){.deps = *deps};
	return s;
}

struct srv_space *
srv_space_free(struct srv_space *s)
{
	if (s == NULL)
		return NULL;
	vec_foreach (&s->entries, e)
		vec_fini(&e->space.drives);
	vec_fini(&s->entries);
	free(s);
	return NULL;
}

/* ---- the table ---- */

static struct entry *
find_rank(const struct srv_space *s, uint32_t rank)
{
	size_t at = rank_table_position(&s->entries, rank);

	return at < s->entries.n && s->entries.v[at].rank == rank ? &s->entries.v[at] : NULL;
}

/* NULL unless its host was asked in this incarnation. */
static const struct entry *
find(const struct srv_space *s, const struct sys_member *m)
{
	const struct entry *e = find_rank(s, m->rank);

	return e != NULL && e->incarnation == m->incarnation ? e : NULL;
}

/* Takes the drives. Polls can overlap: the later space counts, and silence undoes no targets. */
static int
store(struct srv_space *s, struct entry *fresh)
{
	struct entry *e = find_rank(s, fresh->rank);

	if (e == NULL) {
		size_t at = rank_table_position(&s->entries, fresh->rank);

		if (vec_reserve(&s->entries, s->entries.n + 1) < 0)
			return -ENOMEM;
		e = &s->entries.v[at];
		memmove(e + 1, e, (s->entries.n++ - at) * sizeof(*e));
		*e = (struct entry){.rank = fresh->rank};
	}
	if (e->incarnation == fresh->incarnation && e->targets != 0)
		fresh->targets = e->targets;
	if (e->incarnation != fresh->incarnation || e->poll <= fresh->poll) {
		vec_fini(&e->space.drives);
		*e                = *fresh;
		e->space_asked_ms = loop_now_ms(s->deps.loop);
		fresh->space      = (struct srv_rank_space){0};
	}
	e->targets  = fresh->targets;
	e->asked_ms = loop_now_ms(s->deps.loop);
	return 0;
}

void
srv_space_doubt(struct srv_space *s, const uint32_t *ranks, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct entry *e = find_rank(s, ranks[i]);

		if (e != NULL)
			e->is_doubted = true;
	}
}

void
srv_space_doubt_all(void *arg)
{
	struct srv_space *s = arg;

	vec_foreach (&s->entries, e)
		e->is_doubted = true;
}

static int
count_pools(const struct srv_space *s, const struct sys_db *db, struct srv_space_view *view)
{
	struct sys_pools pools = sys_db_pools(db);

	for (size_t i = 0; i < pools.n; i++) {
		const struct rank_set *ranks = s->deps.ranks_of(pools.v[i], s->deps.arg);

		if (ranks == NULL)
			return -ENOMEM;
		srv_space_view_add_pool(view, pools.v[i], ranks);
	}
	return 0;
}

int
srv_space_get_view(const struct srv_space *s, const struct sys_db *db, const struct rank_set *ranks,
		   struct srv_space_view *out)
{
	struct sys_members members = sys_db_members(db);
	int                r       = srv_space_view_init(out, &members, ranks);

	if (r < 0)
		return r;
	vec_foreach (&out->rows, row) {
		const struct entry *e = find(s, sys_db_member(db, row->rank));

		row->space = e != NULL && e->space.n_targets > 0 ? &e->space : NULL;
	}
	return count_pools(s, db, out);
}

int
srv_space_list_targets(const struct srv_space *s, const struct sys_db *db, const uint32_t *ranks,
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
srv_space_check_targets(const struct srv_space *s, const struct sys_db *db,
			const struct sys_pool *pool, const uint32_t *ranks, size_t n,
			struct fault *f)
{
	_cleanup_(health_target_counts_fini) struct health_target_counts service = {0}, added = {0};
	int r = srv_space_list_targets(s, db, pool->replicas, pool->n_replicas, &service)
		    ?: srv_space_list_targets(s, db, ranks, n, &added);

	return r ?: health_targets_check_extension(&added, health_targets_of_most(&service), f);
}

/* ---- the answers ---- */

static void
poll_freep(struct poll **p)
{
	if (*p == NULL)
		return;
	vec_foreach (&(*p)->questions, q)
		vec_fini(&q->entry.space.drives);
	vec_fini(&(*p)->questions);
	rank_set_fini(&(*p)->ranks);
	free(*p);
}

static void
read_space(const Health__RankSpace *m, struct srv_rank_space *space)
{
	vec_fini(&space->drives);
	*space = (struct srv_rank_space){.n_targets        = m->targets,
					 .scm_total_bytes  = m->scm_total_bytes,
					 .scm_free_bytes   = m->scm_free_bytes,
					 .scm_is_shared    = m->scm_is_shared,
					 .scm_unit_bytes   = m->scm_unit_bytes,
					 .cluster_bytes    = m->cluster_bytes,
					 .service_bytes    = m->service_bytes,
					 .has_faulty_drive = m->has_faulty_drive};
	for (size_t i = 0; i < m->n_drives; i++) {
		const Health__DriveSpace *d     = m->drives[i];
		struct srv_drive_space    drive = {.has_data     = d->has_data,
						   .has_meta     = d->has_meta,
						   .has_wal      = d->has_wal,
						   .has_services = d->has_services,
						   .n_targets    = d->targets,
						   .free_bytes   = d->free_bytes};

		if (vec_push(&space->drives, drive) < 0)
			space->n_targets = 0;
	}
}

static void
poll_on_result(size_t index, const char *host, const struct rpc_status *status,
	       const ProtobufCMessage *resp, void *arg)
{
	const Health__HostStatusResp *answer = (const Health__HostStatusResp *)resp;
	struct poll                  *p      = arg;

	vec_foreach (&p->questions, q) {
		if (answer == NULL || q->host != index)
			continue;
		q->entry.targets = health_targets_of_host(answer);
		for (size_t i = 0; i < answer->n_space; i++)
			if (answer->space[i]->rank == q->entry.rank)
				read_space(answer->space[i], &q->entry.space);
	}
}

/* If a pool came or went meanwhile, nobody knows whether the figure includes it. */
static int
note_usage(struct poll *p, const struct sys_db *db)
{
	_cleanup_(srv_space_view_fini) struct srv_space_view view    = {0};
	struct sys_members                                   members = sys_db_members(db);
	struct question                                     *q       = p->questions.v;
	int r = srv_space_view_init(&view, &members, &p->ranks);

	vec_foreach (&view.rows, row) {
		while (q->entry.rank != row->rank)
			q++;
		row->space = q->entry.space.n_targets > 0 ? &q->entry.space : NULL;
	}
	r = r ?: count_pools(p->s, db, &view);
	if (r < 0)
		return r;
	q = p->questions.v;
	vec_foreach (&view.rows, row) {
		while (q->entry.rank != row->rank)
			q++;
		q->entry.space.usage = row->usage;
		q->entry.is_doubted |= row->is_changing || row->digest != q->digest;
		q->entry.is_doubted &= row->space != NULL;
	}
	return 0;
}

static int
poll_store(struct poll *p, const struct sys_db *db)
{
	int r = p->req.with_space ? note_usage(p, db) : 0;

	vec_foreach (&p->questions, q) {
		const struct sys_member *m = sys_db_member(db, q->entry.rank);

		if (r == 0 && m != NULL && m->incarnation == q->entry.incarnation)
			r = store(p->s, &q->entry);
	}
	return r;
}

/* Without the leadership, the repeated step fails. */
static void
poll_on_done(void *arg)
{
	_cleanup_(poll_freep) struct poll *p  = arg;
	const struct sys_db               *db = srv_db_if_leading(p->op->runner->database);

	srv_op_resume(p->op, &(struct srv_outcome){.err = db != NULL ? poll_store(p, db) : 0});
}

/* ---- asking the hosts ---- */

uint64_t
srv_space_epoch(const struct srv_space *s)
{
	return s->n_polls + 1;
}

static bool
targets_are_due(const struct srv_space *s, const struct sys_member *m)
{
	const struct entry *e = find(s, m);

	return (m->state & SYS_MEMBERS_AVAILABLE) != 0 &&
	       (e == NULL ||
		(e->targets == 0 && loop_now_ms(s->deps.loop) - e->asked_ms >= UNKNOWN_MS));
}

static bool
space_is_due(const struct srv_space *s, const struct sys_member *m, uint64_t epoch, bool is_renewed)
{
	const struct entry *e = find(s, m);

	if (e == NULL || e->poll == 0)
		return true;
	if (e->poll >= epoch)
		return false;
	if (e->space.n_targets == 0)
		return loop_now_ms(s->deps.loop) - e->space_asked_ms >= UNKNOWN_MS;
	return is_renewed || e->is_doubted;
}

/* Returns the index of the address, which is added unless it is there. */
static size_t
add_host(const char **hosts, size_t *n_hosts, const char *address)
{
	for (size_t i = *n_hosts; i > 0; i--)
		if (str_eq(hosts[i - 1], address))
			return i - 1;
	hosts[*n_hosts] = address;
	return (*n_hosts)++;
}

static int
poll_send(struct poll *p, const struct sys_db *db, const struct srv_space_view *view)
{
	_cleanup_(freep) const char **hosts  = (const char **)calloc(view->rows.n, sizeof(*hosts));
	struct ctl_fanout_opts        opts   = {.service   = &health__health_svc__descriptor,
						.method    = "HostStatus",
						.req       = &p->req.base,
						.hosts     = hosts,
						.on_result = poll_on_result,
						.on_done   = poll_on_done,
						.arg       = p};
	uint64_t                      number = p->req.with_space ? ++p->s->n_polls : 0;

	if (hosts == NULL)
		return -ENOMEM;
	vec_foreach (&view->rows, row) {
		const struct sys_member *m = sys_db_member(db, row->rank);
		struct question          q = {.entry  = {.rank        = m->rank,
							 .incarnation = m->incarnation,
							 .poll        = number,
							 .is_doubted  = row->is_changing},
					      .host   = add_host(hosts, &opts.n_hosts, m->addr),
					      .digest = row->digest};

		if (vec_push(&p->questions, q) < 0)
			return -ENOMEM;
	}
	opts.deadline_ms = ASK_MS + (ASK_PER_HOST_MS * opts.n_hosts);
	return ctl_fanout_start(p->s->deps.client, &opts, NULL, NULL);
}

/* The `start` of a step. It takes the ranks. */
static int
ask(struct srv_space *s, struct srv_op *op, struct rank_set *ranks, bool with_space)
{
	_cleanup_(srv_space_view_fini) struct srv_space_view view    = {0};
	_cleanup_(poll_freep) struct poll                   *p       = NULL;
	struct sys_members                                   members = sys_db_members(op->db);
	int                                                  r;

	if (rank_set_empty(ranks))
		return SRV_STEP_NEXT;
	p = malloc(sizeof(*p));
	if (p == NULL)
		return -ENOMEM;
	*p = (struct poll){.s = s, .op = op, .req = HEALTH__HOST_STATUS_REQ__INIT, .ranks = *ranks};
	*ranks            = (struct rank_set)RANK_SET_INIT;
	p->req.with_space = with_space;
	r                 = with_space ? srv_space_get_view(s, op->db, &p->ranks, &view)
				       : srv_space_view_init(&view, &members, &p->ranks);
	r                 = r ?: poll_send(p, op->db, &view);
	if (r == 0)
		p = NULL; /* poll_on_done() frees it */
	return srv_op_wait(r);
}

int
srv_space_step_ask(struct srv_space *s, struct srv_op *op, const struct rank_set *ranks,
		   uint64_t epoch, bool is_renewed)
{
	_cleanup_(rank_set_fini) struct rank_set due     = RANK_SET_INIT;
	struct sys_members                       members = sys_db_members(op->db);
	int                                      r       = 0;

	for (size_t i = 0; r == 0 && i < members.n; i++)
		if (rank_set_has(ranks, members.v[i]->rank) &&
		    space_is_due(s, members.v[i], epoch, is_renewed))
			r = rank_set_add(&due, members.v[i]->rank);
	return r ?: ask(s, op, &due, true);
}

int
srv_space_step_ask_targets(struct srv_space *s, struct srv_op *op)
{
	_cleanup_(rank_set_fini) struct rank_set due     = RANK_SET_INIT;
	struct sys_members                       members = sys_db_members(op->db);
	int                                      r       = 0;

	for (size_t i = 0; r == 0 && i < members.n; i++)
		if (targets_are_due(s, members.v[i]))
			r = rank_set_add(&due, members.v[i]->rank);
	return r ?: ask(s, op, &due, false);
}

/* A rank may have joined meanwhile. */
int
srv_space_step_ask_done(void *arg, const struct srv_outcome *outcome)
{
	return outcome->err ?: SRV_STEP_REPEAT;
}
