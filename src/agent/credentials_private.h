/* RequestCredentials: a signed statement of who is at the other end of the socket. */
#pragma once

#include "agent/daemon.h"
#include "drpc/drpc.h"

struct agent_credentials;

/* `cfg` and `tls` are borrowed; `tls` is NULL when certificates are off. */
int agent_credentials_new(struct loop *loop, const struct cfg_agent *cfg, const struct sec_tls *tls,
			  struct agent_credentials **ret);
/* Call loop_drain() first. */
struct agent_credentials *agent_credentials_free(struct agent_credentials *c);
void agent_credentials_serve(struct agent_credentials *c, struct drpc_call *call);
/* Drops all cached credentials and signatures, as after a change of the key. */
void agent_credentials_forget(struct agent_credentials *c);
