/* Decides whether a gRPC call reaches its handler now, later or never. */
#pragma once

#include "rpc/rpc.h"

struct srv_admission;
struct srv_db;
struct srv_discovery;
struct srv_host;
struct srv_names;
struct srv_revocation;

/* All borrowed. */
struct srv_admission_deps {
	const struct srv_host *host;
	struct srv_names      *names;
	struct srv_db         *database;
	struct srv_discovery  *discovery;
	struct srv_revocation *revocation;
};

int srv_admission_new(const struct srv_admission_deps *deps, struct srv_admission **ret);
/* From now on, errors of the management service give risky advice only if the database is uncontested. */
void srv_admission_register(struct srv_admission *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_admission_free() after. Both accept NULL. */
void                  srv_admission_detach(struct srv_admission *s);
struct srv_admission *srv_admission_free(struct srv_admission *s);

/* Returns true when the handler may run. Otherwise the call has been failed or deferred. */
bool srv_admit(struct srv_admission *s, struct rpc_call *call, const ProtobufCMessage *req);
