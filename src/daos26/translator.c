/*
 * Follows each call of upstream's services. A call goes out under our version, unless its server is
 * known to run 2.6. Only a refusal of the version changes what is known, in either direction, so
 * nothing has to expire, and a server of 2.8 gets no additional request.
 */
#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "common/vec.h"
#include "daos26/daos26.h"
#include "daos26_private.h"
#include "rpc/message.h"

#define SWITCHES_MAX 3 /* of the version, within one call */

struct daos26 {
	VEC(struct daos26_server *) servers;
};

enum phase {
	PHASE_OURS,    /* the call as it is */
	PHASE_OLD,     /* the call in the form of 2.6 */
	PHASE_CONFIRM, /* before a call is refused: does the server still run 2.6? */
	PHASE_EXPLAIN, /* the server lacks the method: which version does it run? */
};

struct exchange {
	struct daos26        *owner;
	struct rpc_step       call; /* with `req` */
	ProtobufCMessage     *req;
	enum phase            phase;
	unsigned              switches;
	struct rpc_status     unimplemented; /* for PHASE_EXPLAIN */
	Mgmt__LeaderQueryReq  probe;
	struct daos26_request translated;
	struct daos26_query  *query;
	char                  version[DAOS26_VERSION_SIZE]; /* under which the steps are sent */
	char                 *address;
};

static struct daos26_server *
find_server(const struct daos26 *d, const char *address)
{
	vec_foreach (&d->servers, server)
		if (address != NULL ? str_eq((*server)->address, address)
				    : !str_empty((*server)->version))
			return *server;
	return NULL;
}

/* NULL without memory. Records are never removed, so a query may borrow one. */
static struct daos26_server *
record_version(struct daos26 *d, const char *address, const char *version)
{
	struct daos26_server *server = find_server(d, address);

	if (server == NULL) {
		server = calloc(1, sizeof(*server) + strlen(address) + 1);
		if (vec_push_take(&d->servers, server) < 0)
			return NULL;
		memcpy(server->address, address, strlen(address));
	}
	(void)snprintf(server->version, sizeof(server->version), "%s", version);
	return server;
}

/* The version is checked before the request, so any answer but that refusal will do. */
static void
probe(struct exchange *x, enum phase phase, struct rpc_step *step)
{
	x->phase      = phase;
	*step         = daos26_step(&mgmt__mgmt_svc__descriptor, "LeaderQuery", &x->probe.base);
	step->version = phase == PHASE_CONFIRM ? x->version : NULL;
}

static int
start_old(struct exchange *x, struct daos26_server *server, struct rpc_step *step)
{
	memcpy(x->version, server->version, sizeof(x->version));
	if (!daos26_may_send(&x->call)) {
		probe(x, PHASE_CONFIRM, step);
		return 0;
	}
	x->phase = PHASE_OLD;
	*step    = x->call;
	if (x->req->descriptor == &mgmt__pool_query_req__descriptor) {
		x->query = daos26_query_new((const Mgmt__PoolQueryReq *)x->req, server, step);
		if (x->query == NULL)
			return -ENOMEM;
	} else {
		daos26_translate_request(step, &x->translated);
	}
	step->version = x->version;
	return 0;
}

static bool
switch_version(struct exchange *x, const char *version, struct rpc_status *status,
	       struct rpc_step *step)
{
	bool                  is_old = str_starts(version, "2.6.");
	struct daos26_server *server;

	x->query = daos26_query_free(x->query);
	if (++x->switches > SWITCHES_MAX)
		return false;
	if (!is_old && (x->phase == PHASE_OURS || x->phase == PHASE_EXPLAIN)) {
		daos26_explain_version(status, version);
		return false;
	}
	server = record_version(x->owner, x->address, is_old ? version : "");
	if (!is_old) {
		x->phase = PHASE_OURS;
		*step    = x->call;
		return true;
	}
	if (!daos26_may_send(&x->call))
		daos26_refuse(status, &x->call, version);
	else if (server != NULL && start_old(x, server, step) == 0)
		return true;
	else
		rpc_status_set(status, RPC_RESOURCE_EXHAUSTED, "out of memory");
	return false;
}

static bool
next(void *exchange, struct rpc_status *status, ProtobufCMessage **resp, struct rpc_step *step)
{
	struct exchange *x = exchange;
	char             version[DAOS26_VERSION_SIZE];

	if (daos26_is_version_refusal(status, version))
		return switch_version(x, version, status, step);
	switch (x->phase) {
	case PHASE_OURS:
		if (status->code != RPC_UNIMPLEMENTED || status->local ||
		    daos26_may_send(&x->call) || rpc_status_copy(&x->unimplemented, status) < 0)
			return false;
		probe(x, PHASE_EXPLAIN, step);
		return true;
	case PHASE_EXPLAIN:
		rpc_status_fini(status);
		*status          = x->unimplemented;
		x->unimplemented = (struct rpc_status)RPC_STATUS_INIT;
		return false;
	case PHASE_CONFIRM:
		if (!status->local)
			daos26_refuse(status, &x->call, x->version);
		return false;
	default:
		if (x->query == NULL) {
			daos26_translate_answer(status, *resp);
			return false;
		}
		if (!daos26_query_next(x->query, status, resp, step))
			return false;
		step->version = x->version;
		return true;
	}
}

static void
end(void *exchange)
{
	struct exchange *x = exchange;

	daos26_query_free(x->query);
	rpc_status_fini(&x->unimplemented);
	if (x->req != NULL)
		protobuf_c_message_free_unpacked(x->req, NULL);
	free(x->address);
	free(x);
}

/* 2.6 answers Unimplemented to this project's services under any version, as upstream's 2.8 does. */
static int
begin(void *arg, const char *host, uint16_t port, struct rpc_step *step, void **ret)
{
	struct daos26_server *server;
	struct exchange      *x;
	int                   r = -ENOMEM;

	if (step->service != &mgmt__mgmt_svc__descriptor &&
	    step->service != &ctl__ctl_svc__descriptor) {
		*ret = NULL;
		return 0;
	}
	x = malloc(sizeof(*x));
	if (x == NULL)
		return -ENOMEM;
	*x          = (struct exchange){.owner   = arg,
					.call    = *step,
					.req     = rpc_message_copy(step->req),
					.probe   = MGMT__LEADER_QUERY_REQ__INIT,
					.address = str_format("%s:%u", host, port)};
	x->call.req = x->req;
	if (x->req != NULL && x->address != NULL) {
		server = find_server(x->owner, x->address);
		r = server != NULL && !str_empty(server->version) ? start_old(x, server, step) : 0;
	}
	if (r < 0)
		end(x);
	else
		*ret = x;
	return r;
}

int
daos26_new(struct rpc_io *io, struct daos26 **ret)
{
	static const struct rpc_translator translator = {begin, next, end};
	struct daos26                     *d          = calloc(1, sizeof(*d));

	if (d == NULL)
		return -ENOMEM;
	rpc_io_set_translator(io, &translator, d);
	*ret = d;
	return 0;
}

struct daos26 *
daos26_free(struct daos26 *d)
{
	if (d == NULL)
		return NULL;
	vec_free_all(&d->servers);
	free(d);
	return NULL;
}

const char *
daos26_version(const struct daos26 *d, const char *address)
{
	const struct daos26_server *server = d != NULL ? find_server(d, address) : NULL;

	return server != NULL && !str_empty(server->version) ? server->version : NULL;
}
