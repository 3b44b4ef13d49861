/* Two engines cannot listen on one fabric URI, so the earlier one no longer runs. */
#include "server/mgmt/superseded.h"

#include <stdio.h>
#include <string.h>

#include "common/crc.h"
#include "common/log.h"
#include "server/group/group.h"

#define HOST_HASHES 16384

/* A member that has just got its rank. */
struct successor {
	const struct sys_member *member;
	char                     reason[64];
};

static int
by_address(const void *a, const void *b)
{
	const struct sys_member *x = ((const struct successor *)a)->member;
	const struct sys_member *y = ((const struct successor *)b)->member;
	int                      r = strcmp(x->uri, y->uri);

	return r != 0 ? r : strcmp(x->addr, y->addr);
}

static void
stored(int err, const struct fault *f, void *arg)
{
	struct srv_mgmt *s = arg;

	if (err < 0)
		log_error("a superseded rank was not excluded: %s; use dmg system exclude",
			  strerror(-err));
	else
		srv_group_update(s->group, false);
}

/* Of several at one address, the one with the highest rank joined last. */
static size_t
keep_newest(struct successor *v, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		if (kept == 0 || by_address(&v[kept - 1], &v[i]) != 0)
			v[kept++] = v[i];
		else if (v[i].member->rank > v[kept - 1].member->rank)
			v[kept - 1] = v[i];
	}
	return kept;
}

/* Returns how many there are. ret has room for n and is sorted by address. */
static size_t
find_successors(const struct sys_db *db, const struct sys_join_outcome *outcomes, size_t n,
		struct successor *ret)
{
	size_t found = 0;

	for (size_t i = 0; i < n; i++) {
		const struct sys_join_outcome *o = &outcomes[i];
		struct successor              *x = &ret[found];

		if (o->result == SYS_JOIN_REFUSED || o->result == SYS_JOIN_REJOINED)
			continue;
		x->member = sys_db_member(db, o->rank);
		(void)snprintf(x->reason, sizeof(x->reason),
			       "its engine was formatted and is now rank %u", o->rank);
		found += x->member != NULL;
	}
	qsort(ret, found, sizeof(*ret), by_address);
	return keep_newest(ret, found);
}

static size_t
host_hash(const struct sys_member *m)
{
	return crc32c(0, m->addr, strlen(m->addr)) % HOST_HASHES;
}

/* One pass over the members serves the whole batch. */
static int
exclude_predecessors(struct srv_mgmt *s, struct sys_db *db, const struct successor *successors,
		     size_t n)
{
	struct sys_members members       = sys_db_members(db);
	VEC(struct sys_rank_result) rows = {0};
	bool may_match[HOST_HASHES]      = {0};
	int  r                           = 0;

	for (size_t i = 0; i < n; i++)
		may_match[host_hash(successors[i].member)] = true;
	for (size_t i = 0; r == 0 && n > 0 && i < members.n; i++) {
		const struct sys_member *m   = members.v[i];
		struct sys_rank_result   row = {.rank = m->rank, .state = SYS_MEMBER_EXCLUDED};
		struct successor         key;
		const struct successor  *x;

		if (!may_match[host_hash(m)])
			continue;
		key.member = m;
		x          = bsearch(&key, successors, n, sizeof(*successors), by_address);
		if (x == NULL || x->member == m || (m->state & SYS_MEMBERS_EXCLUDED) != 0)
			continue;
		row.msg = x->reason;
		log_notice("excluding rank %u: %s", m->rank, row.msg);
		r = vec_push(&rows, row);
	}
	if (r == 0 && rows.n > 0)
		r = sys_db_update_members(db, rows.v, rows.n, false, stored, s);
	vec_fini(&rows);
	return r;
}

void
srv_exclude_superseded(struct srv_mgmt *s, const struct sys_join_outcome *outcomes, size_t n)
{
	_cleanup_(freep) struct successor *successors = calloc(n + 1, sizeof(*successors));
	struct sys_db                     *db         = srv_db_get(s->database);
	int                                r          = -ENOMEM;

	if (db == NULL)
		return;
	if (successors != NULL)
		r = exclude_predecessors(s, db, successors,
					 find_successors(db, outcomes, n, successors));
	if (r < 0)
		stored(r, NULL, s);
}
