/* For commands that change the database of a stopped server: what the servers that still run report. */
#pragma once

#include "common/fault.h"
#include "config/config.h"

struct srv_host_answer {
	char     error[200]; /* "": it has answered */
	bool     runs_database;
	bool     is_taking_over; /* it holds a database of upstream's server */
	bool     is_leader;
	bool     has_ready_engine;
	uint64_t system_id;       /* in its superblocks; 0: none */
	uint32_t followed_number; /* of the database that it follows */
};

/* ret has room for n answers. Waits some seconds for hosts that are silent. */
int srv_ask_hosts(const struct cfg_server *cfg, const char *const *hosts, size_t n,
		  struct srv_host_answer *ret, struct fault *f);
