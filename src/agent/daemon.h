/* The daemon of a client host, and the one request that its other commands make. */
#pragma once

#include "common/str.h"
#include "config/agent.h"
#include "mgmt/svc.pb-c.h"
#include "security/security.h"

#define AGENT_NAME "DAOS Agent"

/* Ignores stray signals, and keeps the agent's own pending until agent_run() serves. */
void agent_hold_signals(bool hold);
/*
 * Serves local clients until SIGTERM or SIGINT. `tls` is NULL when certificates are off. Returns 0,
 * or a negative errno with a fault if the agent cannot start. SIGHUP reads access_points again from
 * `config_path`, unless that is NULL.
 */
int agent_run(const struct cfg_agent *cfg, const char *config_path, struct sec_tls *tls,
	      struct fault *f);

/* Adds the problems that the config module cannot see: patterns and the socket path. 0 or -ENOMEM. */
int agent_check_config(const struct cfg_agent *cfg, struct cfg_problems *problems);

/* Asks the management service and waits. Free the result with protobuf-c. */
int agent_read_attach_info(const struct cfg_agent *cfg, struct sec_tls *tls,
			   Mgmt__GetAttachInfoResp **ret, struct fault *f);
/*
 * Puts the hint and the ranks of a secondary provider in place of the primary ones. *ret borrows
 * from `resp`, except for the array ret->rank_uris, which the caller frees. Index 0 changes nothing.
 */
int agent_select_provider(const Mgmt__GetAttachInfoResp *resp, uint32_t index,
			  Mgmt__GetAttachInfoResp *ret, struct fault *f);
