/*
 * Owned results for ranks, see the header.
 */
#include "server/mgmt/rank_results.h"

#include <stdlib.h>

#include "server/db/db.h"

static int
compare_runs(const void *a, const void *b)
{
	const struct srv_rank_run *x = a, *y = b;

	return (x->rank > y->rank) - (x->rank < y->rank);
}

static struct srv_rank_run *
find_run(const struct srv_rank_results *r, uint32_t rank)
{
	if (r->runs.n == 0)
		return NULL;
	return bsearch(&(struct srv_rank_run){.rank = rank}, r->runs.v, r->runs.n,
		       sizeof(*r->runs.v), compare_runs);
}

/*
 * An answer also covers an engine that joined after the request was sent, even if that join is not
 * committed yet. Silence does not.
 */
static void
note_run(uint32_t rank, void *arg)
{
	struct srv_rank_results *r   = arg;
	const struct sys_db     *db  = srv_db_get(r->database);
	const struct sys_member *m   = db != NULL ? sys_db_member(db, rank) : NULL;
	struct srv_rank_run     *run = find_run(r, rank);

	if (m == NULL || run == NULL)
		return;
	run->incarnation         = m->incarnation;
	run->pending_incarnation = sys_db_pending_incarnation(db, rank);
}

int
srv_rank_results_watch(struct srv_rank_results *r, struct srv_db *database,
		       struct ctl_ranks_opts *opts)
{
	if (srv_db_get(database) == NULL)
		return -ECANCELED;
	if (vec_reserve(&r->runs, opts->n_targets + 1) < 0)
		return -ENOMEM;
	r->database = database;
	r->runs.n   = opts->n_targets;
	for (size_t i = 0; i < r->runs.n; i++)
		r->runs.v[i] = (struct srv_rank_run){.rank = opts->targets[i].rank};
	qsort(r->runs.v, r->runs.n, sizeof(*r->runs.v), compare_runs);
	vec_foreach (&r->runs, run)
		note_run(run->rank, r);
	opts->on_answer  = note_run;
	opts->answer_arg = r;
	return 0;
}

static void
result_fini(struct srv_rank_result *r)
{
	free(r->msg);
	free(r->state);
	free(r->addr);
}

int
srv_rank_results_add(struct srv_rank_results *r, const struct ctl_rank_result *from)
{
	struct srv_rank_result row = {
	    .rank    = from->rank,
	    .errored = from->errored,
	    .action  = from->action,
	    .msg     = strdup(from->msg == NULL ? "" : from->msg),
	    .state   = strdup(from->state == NULL ? "" : from->state),
	    .addr    = strdup(from->addr == NULL ? "" : from->addr),
	};
	int rc = row.msg == NULL || row.state == NULL || row.addr == NULL ? -ENOMEM : 0;

	if (rc == 0)
		rc = vec_push(&r->list, row);
	if (rc < 0)
		result_fini(&row);
	return rc;
}

void
srv_rank_results_clear(struct srv_rank_results *r)
{
	vec_foreach (&r->list, row)
		result_fini(row);
	r->list.n = 0;
}

void
srv_rank_results_fini(struct srv_rank_results *r)
{
	srv_rank_results_clear(r);
	vec_fini(&r->list);
	vec_fini(&r->runs);
}

int
srv_rank_results_store(const struct srv_rank_results *r, struct sys_db *db, bool failed_too,
		       sys_done_cb cb, void *arg)
{
	struct sys_rank_result *rows = calloc(r->list.n + 1, sizeof(*rows));
	size_t                  n    = 0;
	int                     rc;

	if (rows == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < r->list.n; i++) {
		const struct srv_rank_result *from = &r->list.v[i];
		struct sys_rank_result       *row  = &rows[n];
		const struct srv_rank_run    *run  = find_run(r, from->rank);

		*row = (struct sys_rank_result){
		    .rank = from->rank, .errored = from->errored, .msg = from->msg};
		if (run != NULL) {
			row->dated               = true;
			row->incarnation         = run->incarnation;
			row->pending_incarnation = run->pending_incarnation;
		}
		if (sys_member_state_parse(from->state, &row->state) < 0)
			row->state = from->errored ? SYS_MEMBER_ERRORED : SYS_MEMBER_UNKNOWN;
		if (row->state == SYS_MEMBER_UNKNOWN)
			continue;
		/* A host that could not do it says so with an error; its idea of the state is not a
		 * member's. */
		if (from->errored && row->state != SYS_MEMBER_UNRESPONSIVE)
			row->state = SYS_MEMBER_ERRORED;
		n++;
	}
	rc = sys_db_update_members(db, rows, n, failed_too, cb, arg);
	free(rows);
	return rc;
}

int
srv_rank_results_pack(const struct srv_rank_results *r, Shared__RankResult ***ret)
{
	size_t               n    = r->list.n;
	Shared__RankResult **list = calloc(n + 1, sizeof(*list) + sizeof(Shared__RankResult));
	Shared__RankResult  *rows = (Shared__RankResult *)(list + n + 1);

	if (list == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const struct srv_rank_result *from = &r->list.v[i];

		shared__rank_result__init(&rows[i]);
		rows[i].rank    = from->rank;
		rows[i].action  = (char *)(uintptr_t)from->action;
		rows[i].errored = from->errored;
		rows[i].msg     = from->msg;
		rows[i].state   = from->state;
		rows[i].addr    = from->addr;
		list[i]         = &rows[i];
	}
	*ret = list;
	return 0;
}
