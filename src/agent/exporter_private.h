/* Serves /metrics. Segments are read on a thread, and concurrent scrapes share one result. */
#pragma once

#include "common/vec.h"
#include "loop/loop.h"
#include "telemetry/registered.h"

/* The clients of one scrape; each jobid is a copy that the exporter frees. */
struct agent_scrape_list {
	VEC(struct tm_client) clients;
};

/* Fills the empty list. Returns 0 or -ENOMEM. */
typedef int (*agent_scrape_list_fn)(struct agent_scrape_list *list, void *arg);

struct agent_exporter;

int agent_exporter_new(struct loop *loop, uint16_t port, agent_scrape_list_fn list, void *arg,
		       struct agent_exporter **ret, struct fault *f);
/* Call loop_drain() first. */
struct agent_exporter *agent_exporter_free(struct agent_exporter *x);
