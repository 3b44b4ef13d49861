/* A list of callbacks, through which a module notifies the modules above it. */
#pragma once

#include "common/vec.h"
#include "loop/loop.h"

struct srv_subscriber {
	loop_fn fn;
	void   *arg;
};

struct srv_subscribers {
	VEC(struct srv_subscriber) list;
};

int srv_subscribers_add(struct srv_subscribers *s, loop_fn fn, void *arg);
/* Calls the subscribers in the order in which they were added. */
void srv_subscribers_notify(const struct srv_subscribers *s);
void srv_subscribers_fini(struct srv_subscribers *s);
