/* Finds out whether a host that holds a request has stopped answering and has been replaced. */
#pragma once

#include "transport/client.h"

struct ctl_leader_watch;

/* `leader` is borrowed until the watch is freed, which the callback may do. Runs at most once. */
typedef void (*ctl_leader_replaced_cb)(const char *leader, void *arg);

/*
 * Watches `host`, whose numeric address is `peer`. If it falls silent, `others` and the replicas that
 * they name are asked who leads. All addresses are copied. NULL when out of memory.
 */
struct ctl_leader_watch *ctl_leader_watch_new(struct ctl_client *c, const char *host,
					      const char *peer, const char *const *others,
					      size_t n_others, ctl_leader_replaced_cb cb,
					      void *arg);
/* NULL is allowed; returns NULL. */
struct ctl_leader_watch *ctl_leader_watch_free(struct ctl_leader_watch *w);
