/* A UUID with dashes is never a label, so it names one pool whatever labels the others have. */
#include "server/request/pool_id.h"

#include "common/str.h"
#include "server/request/call.h"

static int
refuse_ambiguous(const char *id, const struct uuid *labelled, const struct uuid *spelled,
		 struct rpc_status *ret)
{
	struct fault f = FAULT_INIT;

	(void)fault_plain(&f, -EINVAL,
			  "the name %s is ambiguous: it is the label of pool %s, and spells the "
			  "UUID of pool %s",
			  id, labelled->s, spelled->s);
	fault_resolve(&f, "name the pool by one of these two UUIDs, with its dashes");
	srv_error_status(-EINVAL, &f, ret);
	return -EINVAL;
}

int
srv_pool_id_resolve(const struct sys_db *db, const char *id, struct uuid *ret,
		    struct rpc_status *ret_failed)
{
	const struct sys_pool *labelled;
	struct uuid            spelled;
	bool                   spells_uuid;

	if (str_empty(id)) {
		rpc_status_set(ret_failed, RPC_UNKNOWN, "empty pool id");
		return -EINVAL;
	}
	if (uuid_from_text(id, ret) == 0)
		return 0;
	spells_uuid = uuid_read(id, &spelled) == 0;
	labelled    = sys_db_pool_by_label(db, id);
	if (labelled == NULL && !spells_uuid) {
		rpc_status_pool_not_found(ret_failed, NULL, id, NULL);
		return -ENOENT;
	}
	if (labelled != NULL && spells_uuid && !str_eq(labelled->uuid.s, spelled.s) &&
	    sys_db_pool(db, &spelled) != NULL)
		return refuse_ambiguous(id, &labelled->uuid, &spelled, ret_failed);
	*ret = labelled != NULL ? labelled->uuid : spelled;
	return 0;
}
