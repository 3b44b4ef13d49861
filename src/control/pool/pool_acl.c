/*
 * Access control lists of pools. Entries are checked, and travel as they were written.
 */
#include <daos_control/pool.h>

#include "common/acl.h"
#include "common/der.h"
#include "control/control_private.h"
#include "control/pool/pool_wire.h"
#include "mgmt/acl.pb-c.h"

static int
take_acl(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__AccessControlList               *acl = ((const Mgmt__ACLResp *)message)->acl;
	struct daosctl_acl                          *ret = arg;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a   = NULL;
	int                                          r   = ctl_arena_new(&a);

	if (r != 0)
		return r;
	*ret = (struct daosctl_acl){.owner = "", .owner_group = ""};
	if (acl != NULL)
		*ret = (struct daosctl_acl){.entries =
						ctl_arena_texts(a, acl->entries, acl->n_entries),
					    .n_entries   = acl->n_entries,
					    .owner       = ctl_arena_text(a, acl->owner_user),
					    .owner_group = ctl_arena_text(a, acl->owner_group)};
	return ctl_arena_hand_over(&a, &ret->memory);
}

void
daosctl_acl_fini(struct daosctl_acl *acl)
{
	(void)ctl_arena_free(acl->memory);
	*acl = (struct daosctl_acl){0};
}

static int
ask(struct daosctl *c, const char *method, const ProtobufCMessage *m, struct daosctl_acl *ret,
    struct daosctl_error *e)
{
	struct daosctl_acl resp;
	int                r;

	r = ctl_ms_sync(
	    c, &(struct ctl_sync_opts){.method = method, .req = m, .take = take_acl, .arg = &resp},
	    e);
	if (r == 0)
		*ret = resp;
	return r;
}

int
daosctl_pool_get_acl(struct daosctl *c, const char *pool, struct daosctl_acl *ret,
		     struct daosctl_error *e)
{
	Mgmt__GetACLReq m = MGMT__GET_ACLREQ__INIT;

	m.id = ctl_readonly(pool);
	return ask(c, "PoolGetACL", &m.base, ret, e);
}

int
ctl_pool_check_acl(const char *const *entries, size_t n, struct daosctl_error *e)
{
	struct rpc_status status = RPC_STATUS_INIT;
	struct fault      f      = FAULT_INIT;
	int               r      = acl_check((char *const *)entries, NULL, n, &f);

	if (r == 0)
		return 0;
	if (r == -ENOMEM)
		return ctl_error_set(e, r, "out of memory");
	rpc_status_from_daos_reason(&status, -DER_INVAL, f.description);
	ctl_error_from_status(e, &status);
	rpc_status_fini(&status);
	return -EREMOTEIO;
}

static int
modify(struct daosctl *c, const char *method, const char *pool, const char *const *entries,
       size_t n, struct daosctl_acl *ret, struct daosctl_error *e)
{
	Mgmt__ModifyACLReq m = MGMT__MODIFY_ACLREQ__INIT;
	int                r = ctl_pool_check_acl(entries, n, e);

	if (r != 0)
		return r;
	if (n == 0)
		return ctl_error_set(e, -EINVAL, "no access control entries to send");
	m.id        = ctl_readonly(pool);
	m.n_entries = n;
	m.entries   = (char **)(uintptr_t)entries; /* only read */
	return ask(c, method, &m.base, ret, e);
}

int
daosctl_pool_overwrite_acl(struct daosctl *c, const char *pool, const char *const *entries,
			   size_t n, struct daosctl_acl *ret, struct daosctl_error *e)
{
	return modify(c, "PoolOverwriteACL", pool, entries, n, ret, e);
}

int
daosctl_pool_update_acl(struct daosctl *c, const char *pool, const char *const *entries, size_t n,
			struct daosctl_acl *ret, struct daosctl_error *e)
{
	return modify(c, "PoolUpdateACL", pool, entries, n, ret, e);
}

int
daosctl_pool_delete_acl(struct daosctl *c, const char *pool, const char *principal,
			struct daosctl_acl *ret, struct daosctl_error *e)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;
	Mgmt__DeleteACLReq m = MGMT__DELETE_ACLREQ__INIT;
	struct daosctl_acl                           resp;
	struct uuid                                  uuid         = {0};
	bool                                         was_repeated = false;
	int                                          r;

	if (str_empty(principal))
		return ctl_error_set(e, -EINVAL, "no principal provided");
	m.id        = ctl_readonly(pool);
	m.principal = ctl_readonly(principal);
	r           = ctl_ms_sync(c,
				  &(struct ctl_sync_opts){.method           = "PoolDeleteACL",
							  .req              = &m.base,
							  .take             = take_acl,
							  .arg              = &resp,
							  .ret_status       = &status,
							  .ret_was_repeated = &was_repeated,
							  .ret_pool         = &uuid},
				  e);
	if (was_repeated && status.daos_status == -DER_NONEXIST) /* an earlier copy has done it */
		return daosctl_pool_get_acl(c, str_empty(uuid.s) ? pool : uuid.s, ret, e);
	if (r == 0)
		*ret = resp;
	return r;
}
