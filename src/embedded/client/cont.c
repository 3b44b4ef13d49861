/* Containers, as the pool's service keeps them. */
#include <stdio.h>
#include <string.h>

#include "client/client_private.h"
#include "common/str.h"

/* A request whose answer is a status. */
static int
ask_status(struct daos_kv_pool *p, Eng__PoolMethod method, const ProtobufCMessage *req,
	   const char *cont, struct daos_kv_error *e)
{
	ProtobufCMessage *m;
	int32_t           status;
	int               r = dae_ask_pool(p, method, req, &eng__status_resp__descriptor, &m, e);

	if (r < 0)
		return r;
	status = ((const Eng__StatusResp *)m)->status;
	protobuf_c_message_free_unpacked(m, NULL);
	return status != 0 ? dae_refused(e, status, "container %s", cont) : 0;
}

int
daos_kv_cont_create(struct daos_kv_pool *p, const char *label, struct daos_kv_cont_info *ret,
		    struct daos_kv_error *e)
{
	Eng__ContCreateReq       req  = ENG__CONT_CREATE_REQ__INIT;
	struct daos_kv_cont_info info = {0};
	struct uuid              uuid;
	int                      r;

	uuid_new(&uuid);
	req.pool_handle = p->handle.s;
	req.uuid        = uuid.s;
	req.label       = (char *)(label != NULL ? label : ""); /* only read */
	r               = ask_status(p, ENG__POOL_METHOD__CONT_CREATE, &req.base,
                       str_empty(label) ? uuid.s : label, e);
	if (r < 0)
		return r;
	(void)snprintf(info.uuid, sizeof(info.uuid), "%s", uuid.s);
	(void)snprintf(info.label, sizeof(info.label), "%s", req.label);
	*ret = info;
	return 0;
}

int
daos_kv_cont_destroy(struct daos_kv_pool *p, const char *cont, bool force, struct daos_kv_error *e)
{
	Eng__ContDestroyReq req = ENG__CONT_DESTROY_REQ__INIT;

	req.pool_handle = p->handle.s;
	req.cont        = (char *)cont; /* only read */
	req.force       = force;
	return ask_status(p, ENG__POOL_METHOD__CONT_DESTROY, &req.base, cont, e);
}

int
daos_kv_cont_list(struct daos_kv_pool *p, struct daos_kv_cont_info **ret, size_t *ret_n,
		  struct daos_kv_error *e)
{
	Eng__ContListReq          req = ENG__CONT_LIST_REQ__INIT;
	struct daos_kv_cont_info *list;
	const Eng__ContListResp  *resp;
	ProtobufCMessage         *m;
	int                       r;

	req.pool_handle = p->handle.s;
	r               = dae_ask_pool(p, ENG__POOL_METHOD__CONT_LIST, &req.base,
				       &eng__cont_list_resp__descriptor, &m, e);
	if (r < 0)
		return r;
	resp = (const Eng__ContListResp *)m;
	list = calloc(MAX(resp->n_containers, 1UL), sizeof(*list));
	if (resp->status != 0)
		r = dae_refused(e, resp->status, "pool %s", p->uuid.s);
	else if (list == NULL)
		r = dae_error(e, -ENOMEM, "out of memory");
	for (size_t i = 0; i < resp->n_containers && r == 0; i++) {
		(void)snprintf(list[i].uuid, sizeof(list[i].uuid), "%s", resp->containers[i]->uuid);
		(void)snprintf(list[i].label, sizeof(list[i].label), "%s",
			       resp->containers[i]->label);
	}
	if (r == 0) {
		*ret   = list;
		*ret_n = resp->n_containers;
	} else {
		free(list);
	}
	protobuf_c_message_free_unpacked(m, NULL);
	return r;
}

int
daos_kv_cont_open(struct daos_kv_pool *p, const char *cont, bool writes, struct daos_kv_cont **ret,
		  struct daos_kv_error *e)
{
	Eng__ContOpenReq     req = ENG__CONT_OPEN_REQ__INIT;
	struct daos_kv_cont *c   = calloc(1, sizeof(*c));
	ProtobufCMessage    *m;
	int                  r;

	if (c == NULL)
		return dae_error(e, -ENOMEM, "out of memory");
	c->pool = p;
	uuid_new(&c->handle);
	req.pool_handle = p->handle.s;
	req.cont_handle = c->handle.s;
	req.cont        = (char *)cont; /* only read */
	req.flags = writes ? ENG__ACCESS_FLAGS__ACCESS_READ_WRITE : ENG__ACCESS_FLAGS__ACCESS_READ;
	r         = dae_ask_pool(p, ENG__POOL_METHOD__CONT_OPEN, &req.base,
				 &eng__cont_open_resp__descriptor, &m, e);
	if (r < 0) {
		free(c);
		return r;
	}
	c->opened = (Eng__ContOpenResp *)m;
	if (c->opened->status != 0)
		r = dae_refused(e, c->opened->status, "container %s", cont);
	else if (c->opened->n_targets == 0)
		r = dae_error(e, -EPROTO, "container %s has no targets", cont);
	if (r < 0) {
		protobuf_c_message_free_unpacked(m, NULL);
		free(c);
		return r;
	}
	*ret = c;
	return 0;
}

void
daos_kv_cont_close(struct daos_kv_cont *c)
{
	Eng__ContCloseReq req = ENG__CONT_CLOSE_REQ__INIT;

	if (c == NULL)
		return;
	req.cont_handle = c->handle.s;
	/* What stays open goes with the connection to the pool. */
	(void)ask_status(c->pool, ENG__POOL_METHOD__CONT_CLOSE, &req.base, c->opened->uuid, NULL);
	eng__cont_open_resp__free_unpacked(c->opened, NULL);
	free(c);
}
