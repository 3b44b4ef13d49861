/* Variables that the attach information has by default with libfabric's tcp provider. */
#pragma once

#include "common/str.h"

/*
 * libfabric stops reading from a peer after this many late replies, 64 by default
 * (DEFECT_LATE_REPLIES). libdaos keeps a value that the client's environment already has.
 */
#define CLIENT_ENV_MAX_SAVED         "FI_TCP_MAX_SAVED"
#define CLIENT_ENV_MAX_SAVED_DEFAULT CLIENT_ENV_MAX_SAVED "=4096"

/*
 * With the value 1, a client's host may close a silent connection, because the engine probes its own
 * end. An engine without keep-alive would keep that end, and refuse the client's next connection.
 */
#define CLIENT_ENV_GUARD         "DAOS_CLIENT_GUARD"
#define CLIENT_ENV_GUARD_DEFAULT CLIENT_ENV_GUARD "=1"

/*
 * How long Mercury tries to connect for a request, in milliseconds. By default that outlasts crt_timeout,
 * which a client then spends a second time if it asks a dead rank for the pool's map. A new client tries
 * each replica once, for at most 15 s. All of them together keep at least that time.
 */
#define CLIENT_ENV_CONNECT "NA_OFI_OP_RETRY_TIMEOUT"

static inline const char *
client_env_connect_default(size_t n_replicas)
{
	return n_replicas >= 3 ? CLIENT_ENV_CONNECT "=5000" : CLIENT_ENV_CONNECT "=15000";
}

static inline bool
client_env_applies(const char *provider)
{
	return provider != NULL && str_starts(provider, "ofi+tcp");
}
