/*
 * Inside the control room: parts of pool messages that several requests have.
 */
#pragma once

#include <daos_control/pool.h>

#include "common/pool_prop.h"
#include "mgmt/pool.pb-c.h"
#include "transport/arena.h"

#define POOL_SELF_HEAL_DEFAULT "exclude;rebuild"

/* A property as it is sent. Borrows the text of the setting. */
void ctl_pool_setting_fill(const struct pool_setting *s, Mgmt__PoolProperty *m);

/* Refuses an ACL that no engine would accept, as a server does: -EREMOTEIO with DER_INVAL. */
int ctl_pool_check_acl(const char *const *entries, size_t n, struct daosctl_error *e);

/* A copy of ranks. */
const uint32_t *ctl_arena_ranks(struct ctl_arena *a, const uint32_t *v, size_t n);
/* `Ready`, `TargetsExcluded`, `Unknown`: what an answer means. */
const char *ctl_pool_state(const Mgmt__PoolQueryResp *m);
/*
 * Fills *p from an answer; what the answer leaves out stays as it was. -EBADMSG for a state that cannot be. Memory is
 * the arena's, see ctl_arena_error().
 */
int ctl_pool_take(struct ctl_arena *a, const Mgmt__PoolQueryResp *m, struct daosctl_pool *p);
/* The same for a pool with memory of its own, which daosctl_pool_fini() releases. */
int ctl_pool_init(struct daosctl_pool *ret, const Mgmt__PoolQueryResp *m);
