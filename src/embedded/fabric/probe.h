/*
 * Whether anybody listens at an address. libfabric does not tell a peer that is gone from one that is slow to accept; the kernel of
 * the peer's host does.
 */
#pragma once

#include "loop/loop.h"

struct fab_probe;

/* err: 0: somebody listens; -ECONNREFUSED: nobody does; others, and no call at all: no answer. */
typedef void (*fab_probe_cb)(int err, void *arg);

/* 0, or a negative errno and no callback. Runs until it is freed. */
int fab_probe_start(struct loop *l, const char *address, uint16_t port, fab_probe_cb cb, void *arg,
		    struct fab_probe **ret);
/* Also from inside the callback. Returns NULL, accepts NULL. */
struct fab_probe *fab_probe_free(struct fab_probe *p);
