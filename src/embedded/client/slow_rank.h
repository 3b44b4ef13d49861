/* For daos_kv, and not exported by the library: learn of a rank that keeps a request waiting. */
#pragma once

#include <daos_embedded/kv.h>

/* `cb` is called once for a request that its target has not answered within 5 seconds. */
void dae_on_slow_rank(struct daos_kv_system *s, void (*cb)(uint32_t rank));
