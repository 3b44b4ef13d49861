/* Shared by the files of this module. */
#pragma once

#include "common/ranks.h"
#include "ctl/ctl.pb-c.h"
#include "mgmt/mgmt.pb-c.h"
#include "rpc/translator.h"

#define DAOS26_VERSION_SIZE 16

enum daos26_storage { DAOS26_STORAGE_UNKNOWN, DAOS26_STORAGE_SCM, DAOS26_STORAGE_MD_ON_SSD };

/* What has been learned about a server. */
struct daos26_server {
	char                version[DAOS26_VERSION_SIZE]; /* empty: it no longer runs 2.6 */
	enum daos26_storage storage;
	char                address[];
};

static inline struct rpc_step
daos26_step(const ProtobufCServiceDescriptor *service, const char *method,
	    const ProtobufCMessage *req)
{
	return (struct rpc_step){
	    .service = service,
	    .method  = protobuf_c_service_descriptor_get_method_by_name(service, method),
	    .req     = req};
}

/* ---- refusal.c ---- */

/* Whether the server has refused the client's version. Then `ret` gets the server's. */
bool daos26_is_version_refusal(const struct rpc_status *s, char ret[DAOS26_VERSION_SIZE]);
/* Says in such a refusal which version the server runs, if that is not ours. */
void daos26_explain_version(struct rpc_status *s, const char *version);
/* Whether the call only reads, and 2.6 can answer it. No other is sent under the old version. */
bool daos26_may_send(const struct rpc_step *call);
/* The outcome of any other call. */
void daos26_refuse(struct rpc_status *s, const struct rpc_step *call, const char *version);

/* ---- messages.c: calls that take one step ---- */

/* What a translated request points to. */
struct daos26_request {
	Ctl__StorageScanReq          scan;
	Ctl__ScanNvmeReq             nvme;
	ProtobufCMessageUnknownField link_stats;
};

void daos26_translate_request(struct rpc_step *step, struct daos26_request *memory);
void daos26_translate_answer(struct rpc_status *status, ProtobufCMessage *resp);

/* ---- pool_query.c: PoolQuery, which takes several ---- */

struct daos26_query;

/* Borrows both. Sets the first step. NULL without memory. */
struct daos26_query *daos26_query_new(const Mgmt__PoolQueryReq *req, struct daos26_server *server,
				      struct rpc_step *step);
struct daos26_query *daos26_query_free(struct daos26_query *q);
/* As next() of struct rpc_translator. */
bool daos26_query_next(struct daos26_query *q, struct rpc_status *status, ProtobufCMessage **resp,
		       struct rpc_step *step);
