/* Keeps the label and the service ranks in each pool's record equal to those of its service. */
#pragma once

#include "server/events/event.h"
#include "system/system.h"

struct srv_db;
struct srv_eventlog;
struct srv_host;
struct srv_poolquery;
struct srv_poolrecords;
struct srv_pools;
struct srv_runner;

/* All borrowed. */
struct srv_poolrecords_deps {
	const struct srv_host *host;
	struct srv_db         *database;
	struct srv_eventlog   *eventlog;
	struct srv_runner     *runner;
	struct srv_pools      *pools;
	struct srv_poolquery  *poolquery;
};

/* *ret is set also when this fails later than its allocation. */
int srv_poolrecords_new(const struct srv_poolrecords_deps *deps, struct srv_poolrecords **ret);
/* Call it before the loop is freed, and srv_poolrecords_free() after. Both accept NULL. */
void                    srv_poolrecords_detach(struct srv_poolrecords *s);
struct srv_poolrecords *srv_poolrecords_free(struct srv_poolrecords *s);

/*
 * Stores the ranks that a pool's service has reported, unless newer ones are known. If it returns 0,
 * cb runs once, possibly inside this call.
 */
int srv_pool_reported(struct srv_poolrecords *s, const struct srv_event *e, sys_done_cb cb,
		      void *arg);
