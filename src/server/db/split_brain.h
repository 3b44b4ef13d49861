/*
 * Detects a split brain: hosts of one system that follow different databases. These pure functions
 * compare one copy with what the hosts report. history.h compares the replicas' copies with each other.
 */
#pragma once

#include "replicas/replicas.pb-c.h"
#include "server/db/history.h"

/* Which database one host follows. */
struct srv_member_report {
	const char   *address;
	uint64_t      system_id; /* from its superblocks; 0: none */
	struct db_ref follows;
	bool          is_self;
	bool          is_replica;      /* The host is a replica of the copy that is assessed. */
	bool          follows_running; /* It follows another database, which has a leader. */
};

struct srv_member_report srv_member_report_from_status(const Replicas__ReplicaStatusResp *m,
						       bool is_replica);

struct srv_split_brain {
	bool        exists;        /* At least one host has left this copy. */
	bool        is_superseded; /* The copy must not serve. */
	const char *reason;        /* why it is superseded, for the log; else NULL */
	uint32_t    other_number;  /* the highest number of a database that such a host follows */
	/* A database with a lower number that keeps its hosts because it had a leader; 0: none. */
	uint64_t other_running_id;
};

/*
 * Whether the host has left the copy `own`: it follows another database of the same system, and must
 * not be taken from there. other_running_id comes from the previous assessment, so that a database
 * does not lose its hosts while it restarts.
 */
bool srv_member_has_left(const struct srv_member_report *host, const struct sys_generation *own,
			 uint64_t other_running_id);
/*
 * The copy is superseded if its own host has left it, or at least half of the hosts that are not
 * replicas.
 */
struct srv_split_brain srv_split_brain_assess(const struct srv_member_report *hosts, size_t n,
					      const struct sys_generation *own,
					      uint64_t                     other_running_id);
