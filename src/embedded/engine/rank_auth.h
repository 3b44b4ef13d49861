/* The engine's side of rank authentication: taking the key, and logging what the fabric rejects. */
#pragma once

#include "drpc/rank_key.h"

struct engine;

/* From now until eng_auth_set_key(), no peer counts as a rank. */
void eng_auth_open(struct engine *e);
/* Called once, with the rank. An empty key, as under upstream's server, disables authentication. */
void eng_auth_set_key(struct engine *e, const struct rank_key *key);
