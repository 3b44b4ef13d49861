/*
 * dRPC to an engine of this host on behalf of a pool, and the messages that travel.
 */
#include <string.h>

#include "common/acl.h"
#include "common/der.h"
#include "common/log.h"
#include "embedded/pool_ext.h"
#include "server/pool_private.h"

struct srv_engine_request {
	struct srv_server                *s;
	const ProtobufCMessageDescriptor *type;
	srv_engine_cb                     cb;
	void                             *arg;
	struct har_call                  *call;
};

static void
answered(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct srv_engine_request *c    = arg;
	ProtobufCMessage          *resp = NULL;
	struct fault               told = FAULT_INIT;

	if (err < 0)
		srv_leader_engine_failed(c->s, f);
	if (err == 0)
		resp = protobuf_c_message_unpack(c->type, NULL, len, body);
	if (err == 0 && resp == NULL) {
		err = fault_plain(&told, -EPROTO, "the engine's %s cannot be read", c->type->name);
		f   = &told;
	}
	c->cb(err, f, resp, c->arg);
	if (resp != NULL)
		protobuf_c_message_free_unpacked(resp, NULL);
	free(c);
}

int
srv_engine_call(struct srv_server *s, enum drpc_mgmt_method method, const ProtobufCMessage *req,
		const ProtobufCMessageDescriptor *resp, uint64_t time_ms, srv_engine_cb cb,
		void *arg, struct srv_engine_request **ret)
{
	struct srv_engine_request *c = calloc(1, sizeof(*c));
	int                        r;

	if (c == NULL)
		return -ENOMEM;
	*c = (struct srv_engine_request){.s = s, .type = resp, .cb = cb, .arg = arg};
	r  = har_harness_call(s->harness, method, req, time_ms, answered, c, &c->call);
	if (r < 0)
		free(c);
	else if (ret != NULL)
		*ret = c;
	return r;
}

void
srv_engine_cancel(struct srv_engine_request *r)
{
	har_call_cancel(r->call);
	free(r);
}

/* ---- messages ---- */

int32_t
srv_pool_status(const ProtobufCMessage *resp)
{
	const ProtobufCFieldDescriptor *field =
	    protobuf_c_message_descriptor_get_field_by_name(resp->descriptor, "status");
	int32_t status = 0;

	if (field != NULL && field->type == PROTOBUF_C_TYPE_INT32)
		memcpy(&status, (const char *)resp + field->offset, sizeof(status));
	return status;
}

void *
srv_make_rows(size_t n, size_t size)
{
	void **list = calloc(n + 1, sizeof(*list) + size);
	char  *rows = (char *)(list + n + 1);

	for (size_t i = 0; list != NULL && i < n; i++)
		list[i] = rows + i * size;
	return list;
}

ProtobufCMessage *
srv_dup_message(const ProtobufCMessage *msg)
{
	size_t            len  = protobuf_c_message_get_packed_size(msg);
	uint8_t          *buf  = malloc(len + 1);
	ProtobufCMessage *copy = NULL;

	if (buf != NULL) {
		(void)protobuf_c_message_pack(msg, buf); /* returns len */
		copy = protobuf_c_message_unpack(msg->descriptor, NULL, len, buf);
	}
	free(buf);
	return copy;
}

int
srv_set_text(char **field, const char *value)
{
	char *copy = strdup(value);

	if (copy == NULL)
		return -ENOMEM;
	if (*field != (const char *)protobuf_c_empty_string)
		free(*field);
	*field = copy;
	return 0;
}

int
srv_set_ranks(uint32_t **field, size_t *n_field, const uint32_t *ranks, size_t n)
{
	uint32_t *copy = calloc(n + 1, sizeof(*copy));

	if (copy == NULL)
		return -ENOMEM;
	if (n > 0)
		memcpy(copy, ranks, n * sizeof(*copy));
	free(*field);
	*field   = copy;
	*n_field = n;
	return 0;
}

/* ---- errors ---- */

void
srv_pool_failure(const ProtobufCMessage *resp, struct rpc_status *ret)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext = NULL;

	(void)pool_ext_read(resp, &ext); /* else the status goes alone */
	rpc_status_from_daos_reason(ret, srv_pool_status(resp), ext != NULL ? ext->reason : NULL);
}

int
srv_pool_check_acl(char *const *entries, size_t n, struct rpc_status *ret)
{
	struct fault f = FAULT_INIT;
	int          r = acl_check(entries, NULL, n, &f);

	if (r < 0)
		rpc_status_from_daos_reason(ret, r == -ENOMEM ? -DER_NOMEM : -DER_INVAL,
					    f.description);
	return r;
}

void
srv_error_status(int err, struct fault *f, struct rpc_status *ret)
{
	if (!f->set && err == -EBUSY)
		(void)fault_plain(f, err, "the server has too much to do: %s", SRV_TEXT_STEP_UP);
	if (!f->set)
		(void)fault_plain(f, err, "%s", strerror(-err));
	rpc_status_from_fault(ret, f);
}

void
srv_db_status(const struct srv_server *s, int err, const struct fault *f, struct rpc_status *ret)
{
	struct fault copy = FAULT_INIT;

	if (err == -EAGAIN || err == -ECANCELED || err == -ESHUTDOWN) {
		/* Whoever leads now can be asked the same again. */
		const char *hint = s->db != NULL ? sys_db_leader(s->db) : "";

		rpc_status_not_leader(ret, str_eq(hint, s->net.replica_addr) ? "" : hint,
				      (const char *const *)s->net.replicas.v, s->net.replicas.n);
		return;
	}
	if (f != NULL)
		copy = *f;
	srv_error_status(err, &copy, ret);
}
