/* Keeps the table of pool_left.c from filling up with records that wait for removed ranks. */
#include <string.h>

#include "common/ranks.h"
#include "server/host/failures.h"
#include "server/pools/pool_private.h"

#define BATCH 64

struct pass {
	struct srv_pools *s;
	bool              may_delete;
	size_t            n_records, n_obsolete;
	struct sys_attr   obsolete[BATCH];
};

static bool
is_obsolete(const struct sys_db *db, const char *text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks   = RANK_SET_INIT;
	struct sys_members                       members = sys_db_members(db);

	if (rank_set_parse(&ranks, text, NULL) < 0)
		return false;
	for (uint64_t rank = 0; rank_set_next(&ranks, &rank); rank++)
		if (sys_members_by_rank(&members, (uint32_t)rank) != NULL)
			return false;
	return true;
}

static void
examine(const char *key, const char *value, void *arg)
{
	struct pass *p = arg;
	struct uuid  pool;

	p->n_records++;
	/* A request that has locked the pool may be adding ranks to the record. */
	if (p->may_delete && p->n_obsolete < BATCH &&
	    is_obsolete(srv_db_get(p->s->database), value) &&
	    uuid_from_text(key + strlen(SYS_ATTR_POOL_LEFT), &pool) == 0 &&
	    !srv_pool_is_locked(p->s, &pool))
		p->obsolete[p->n_obsolete++] = (struct sys_attr){.key = key, .value = ""};
}

/* After a failure, the next change of the database tries again. */
static void
on_deleted(int err, const struct fault *f, void *arg)
{
	struct srv_pools *s = arg;

	s->is_pruning = false;
	if (err == 0)
		srv_pool_prune_left(s);
}

void
srv_pool_prune_left(struct srv_pools *s)
{
	struct sys_db *db = srv_db_get(s->database);
	struct pass    p  = {.s          = s,
			     .may_delete = !s->is_pruning && srv_db_if_leading(s->database) != NULL};

	if (db != NULL)
		sys_db_attrs(db, SYS_ATTR_POOL_LEFT, examine, &p);
	if (p.n_records >= SRV_POOL_LEFT_MAX)
		srv_failure_set(
		    SRV_FAILURE_POOL_CLEANUP,
		    "too many destroyed pools wait for absent ranks; those ranks will keep the "
		    "files of further pools");
	else
		srv_failure_clear(SRV_FAILURE_POOL_CLEANUP);
	if (p.n_obsolete > 0)
		s->is_pruning = sys_db_set_attrs(db, p.obsolete, p.n_obsolete, on_deleted, s) == 0;
}
