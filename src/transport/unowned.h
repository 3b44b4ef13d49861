/*
 * Requests that were started without a handle. Nobody can cancel them, so the client lists them, and
 * a program that ends fails them: they would keep its loop from closing.
 */
#pragma once

#include "transport/client.h"

struct ctl_unowned {
	struct ctl_unowned *next, **link;
	/* Ends the request with its callbacks. */
	void (*fail)(struct ctl_unowned *u, const struct rpc_status *status);
};

void ctl_unowned_add(struct ctl_client *c, struct ctl_unowned *u);
/* Lists a request whose owner has the handle, and must cancel it. It is never failed. */
void ctl_owned_add(struct ctl_client *c, struct ctl_unowned *u);
/* Whether a request of either kind remains. */
bool ctl_client_has_requests(const struct ctl_client *c);
/* For either kind. Does nothing for one that is zeroed. */
void ctl_unowned_remove(struct ctl_unowned *u);
/* Fails one of them. Its callbacks may start others. Returns false if there was none. */
bool ctl_unowned_fail_one(struct ctl_client *c, const char *reason);
