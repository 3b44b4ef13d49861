/* MaintenanceSvc.RemoveHost. The leader asks the pools itself, whatever the client has checked. */
#include <assert.h>
#include <stdio.h>

#include "common/log.h"
#include "server/group/group.h"
#include "server/availability/availability_private.h"
#include "server/pools/pools.h"

struct removal {
	struct srv_availability      *s;
	struct rpc_call              *call;
	struct sys_reservations       table;
	const struct sys_reservation *reserved;
	struct fault                  fault;
};

static void
finish(int err, const struct fault *f, void *arg)
{
	struct removal *x = arg;

	if (err == 0 && x->reserved != NULL && srv_availability_db(x->s) != NULL) {
		log_notice("host %s and its ranks %s were removed by command; no pool used them",
			   x->reserved->msg->name, x->reserved->msg->ranks);
		srv_group_update(x->s->deps.group, false);
	}
	srv_availability_finish(x->s, x->call, err, f);
	sys_reservations_fini(&x->table);
	free(x);
}

static int
remove_if_unused(struct removal *x, const struct srv_found_ranks *found)
{
	struct sys_db *db = srv_availability_db(x->s);

	assert(reservation_is_removal(x->reserved->msg));
	assert(reservation_is_drained(x->reserved->msg));
	if (db == NULL)
		return -ECANCELED;
	if (found->list.n > 0)
		return fault_plain(&x->fault, -EPERM,
				   "the host was not removed: pool %s still uses rank %u",
				   found->list.v[0].pool, found->list.v[0].ranks[0]);
	if (found->unknown.n > 0)
		return fault_plain(&x->fault, -EIO,
				   "the host was not removed: pool %s does not answer, so it may "
				   "still use the ranks",
				   found->unknown.v[0].pool);
	return sys_db_remove_reserved(db, x->reserved, finish, x);
}

static void
on_pools_asked(const struct rpc_status *failed, const struct srv_found_ranks *found, void *arg)
{
	struct removal *x = arg;
	char            text[600];
	int             r;

	if (failed != NULL)
		r = fault_plain(&x->fault, -EIO,
				"the host was not removed: the pools cannot be asked: %s",
				rpc_status_format(failed, text, sizeof(text)));
	else
		r = remove_if_unused(x, found);
	if (r < 0)
		finish(r, &x->fault, x);
}

static bool
has_members(const struct sys_db *db, const char *address)
{
	struct sys_members ms = sys_db_members(db);

	for (size_t i = 0; i < ms.n; i++)
		if (strcmp(ms.v[i]->addr, address) == 0)
			return true;
	return false;
}

static bool
is_drained_for_removal(const struct sys_reservation *r)
{
	if (r == NULL)
		return false;
	if (!reservation_is_removal(r->msg))
		return false;
	return reservation_is_drained(r->msg);
}

/* Returns 1 if the host is already gone. */
static int
begin(struct removal *x, const char *address)
{
	const struct sys_db       *db    = srv_db_get(x->s->deps.database);
	_cleanup_(freep) uint32_t *ranks = NULL;
	struct rep_info            group;
	size_t                     n;
	int                        r = sys_reservations_read(db, &x->table);

	if (r < 0)
		return r;
	sys_db_info(db, &group);
	if (srv_is_voter(&group, address))
		return fault_plain(&x->fault, -EPERM, "%s was not removed: it is still a replica",
				   address);
	x->reserved = sys_reservations_find(&x->table, address);
	if (x->reserved == NULL && !has_members(db, address))
		return 1;
	if (!is_drained_for_removal(x->reserved))
		return fault_plain(&x->fault, -EPERM,
				   "%s was not removed: it has not been drained for its removal",
				   address);
	r = rank_set_array(&x->reserved->ranks, &ranks, &n);
	return r < 0 ? r
		     : srv_pool_find_drain_ranks(x->s->deps.pools, ranks, n, false,
						 srv_call_time_ms(x->call), on_pools_asked, x);
}

void
srv_remove_host(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct removal *x = calloc(1, sizeof(*x));
	int             r;

	if (x == NULL) {
		srv_availability_finish(arg, call, -ENOMEM, NULL);
		return;
	}
	*x = (struct removal){.s = arg, .call = call};
	r  = begin(x, ((const Admin__RemoveHostReq *)msg)->address);
	if (r != 0)
		finish(MIN(r, 0), &x->fault, x);
}
