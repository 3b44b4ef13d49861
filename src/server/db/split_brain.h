/* Which database the hosts of a system follow, and what that means for one copy. Pure functions. */
#pragma once

#include "replicas/replicas.pb-c.h"
#include "server/db/history.h"

/* What one host has answered. */
struct srv_member_report {
	const char   *address;
	uint64_t      system_id; /* in its superblocks; 0: none */
	struct db_ref follows;
	bool          is_self;
	bool          is_replica;      /* of the copy; the rules of history.h apply between those */
	bool          follows_running; /* a leader of `follows` accepts changes */
};

struct srv_member_report srv_member_report_from_status(const Replicas__ReplicaStatusResp *m,
						       bool is_replica);

struct srv_split_brain {
	bool     exists;           /* some host follows a rival */
	bool     is_superseded;    /* for its own host, or for half of those that are no replicas */
	uint32_t other_number;     /* the highest one */
	uint64_t other_running_id; /* one that is a rival only because it runs; 0: none */
};

/*
 * A rival is another database of the system that hosts will not leave for this one: its number is not lower,
 * or it still runs. running_rival is the last result: a restart of that database must not hand its hosts over.
 */
bool srv_member_has_left(const struct srv_member_report *host, const struct sys_generation *own,
			 uint64_t other_running_id);
struct srv_split_brain srv_split_brain_assess(const struct srv_member_report *hosts, size_t n,
					      const struct sys_generation *own,
					      uint64_t                     other_running_id);
