/* The request's field points into the struct while it names a UUID. */
#include "transport/change.h"

#include "admin/pools.pb-c.h"
#include "common/names.h"
#include "common/str.h"
#include "mgmt/cont.pb-c.h"
#include "transport/message.h"
#include "transport/retry.h"

/* Some labels also spell a UUID. Only the list of pools tells which is meant. */
static bool
is_label(const char *id)
{
	struct uuid uuid;

	return !str_empty(id) && (label_is_valid(id) || uuid_read(id, &uuid) < 0);
}

void
ctl_change_init(struct ctl_change *c, ProtobufCMessage *req)
{
	char **id = ctl_message_pool_id(req);

	*c = (struct ctl_change){0};
	/* An import takes only a UUID, because the database may have the label wrong. */
	if (id != NULL && is_label(*id) && req->descriptor != &admin__pool_import_req__descriptor)
		*c = (struct ctl_change){.id = id, .label = *id};
	c->has_container_label = req->descriptor == &mgmt__cont_set_owner_req__descriptor &&
				 is_label(((const Mgmt__ContSetOwnerReq *)req)->cont_id);
}

void
ctl_change_fini(struct ctl_change *c)
{
	if (c->id != NULL)
		*c->id = c->label;
}

bool
ctl_change_needs_pool(const struct ctl_change *c)
{
	return c->id != NULL && !c->is_resolved;
}

bool
ctl_change_is_exact(const struct ctl_change *c)
{
	return !ctl_change_needs_pool(c) && !c->has_container_label;
}

struct uuid
ctl_change_find_pool(const struct ctl_change *c, const Mgmt__ListPoolsResp *list)
{
	struct uuid found = {0}, pool;

	for (size_t i = 0; list != NULL && i < list->n_pools; i++) {
		if (uuid_from_text(list->pools[i]->uuid, &pool) < 0 ||
		    !(str_eq(list->pools[i]->label, c->label) ||
		      label_spells_uuid(c->label, &pool)))
			continue;
		if (!str_empty(found.s)) /* the server refuses an ambiguous name */
			return (struct uuid){0};
		found = pool;
	}
	return found;
}

void
ctl_change_prepare(struct ctl_change *c, const struct uuid *pool)
{
	c->was_repeated = c->may_have_acted;
	if (!ctl_change_needs_pool(c))
		return;
	c->pool = *pool;
	*c->id  = str_empty(pool->s) ? c->label : c->pool.s;
}

/* Such a host has done nothing, and its list of pools may be old or another system's. */
static bool
was_turned_away(const struct rpc_status *status)
{
	return status->detail == RPC_DETAIL_NOT_REPLICA || ctl_status_is_mismatch(status) ||
	       (status->detail == RPC_DETAIL_NOT_LEADER && status->cause != RPC_CAUSE_LEADER_LOST);
}

void
ctl_change_note(struct ctl_change *c, const struct rpc_status *status)
{
	if (was_turned_away(status))
		return;
	c->may_have_acted = true;
	c->is_resolved    = !str_empty(c->pool.s);
}
