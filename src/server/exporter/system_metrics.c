#include "server/exporter/system_metrics.h"

#include <inttypes.h>
#include <stdio.h>

#include "system/stats.h"
#include "system/system.h"

void
srv_replica_metrics_print(const struct srv_export_status *status, const struct sys_db *db,
			  struct tm_page *p)
{
	const struct sys_commit_stats *commits;
	struct rep_info                info;
	size_t                         voters = 0;

	tm_page_gauge(p, "daos_mgmt_is_leader", "1 if this replica is the leader and has a quorum.",
		      status->is_leader);
	tm_page_gauge(p, "daos_mgmt_has_leader", "1 if this replica is in contact with a leader.",
		      status->has_leader);
	tm_page_gauge(p, "daos_mgmt_database_open", "1 if this replica's system database is open.",
		      status->db_open);
	if (db == NULL)
		return;
	sys_db_info(db, &info);
	for (size_t i = 0; i < info.n_servers; i++)
		voters += info.servers[i].voter;
	tm_page_gauge(p, "daos_mgmt_term", "Raft term; it rises with each election.",
		      (double)info.term);
	tm_page_gauge(p, "daos_mgmt_last_index", "Index of the last entry of the raft log.",
		      (double)info.last_index);
	tm_page_gauge(p, "daos_mgmt_applied_index", "Index of the last applied entry.",
		      (double)info.last_applied);
	if (voters > 0) { /* a replica that waits to be added knows no group */
		size_t quorum = voters / 2 + 1;

		tm_page_gauge(p, "daos_mgmt_voters", "Replicas that vote.", (double)voters);
		tm_page_gauge(p, "daos_mgmt_quorum_size", "Voters that a quorum needs.",
			      (double)quorum);
	}
	commits = sys_db_commit_stats(db);
	tm_page_family(p, "daos_mgmt_commit_duration_seconds", "histogram",
		       "Time in which this replica, as the leader, committed a change.");
	tm_page_histogram(p, NULL, &commits->duration);
	tm_page_counter(p, "daos_mgmt_commit_failures_total",
			"Changes that the log refused, or whose outcome is unknown.",
			(double)commits->failures);
}

static void
print_replicas(const struct srv_export_status *status, struct tm_page *p)
{
	const struct rep_progress *g = &status->progress;

	tm_page_gauge(p, "daos_mgmt_voters_active",
		      "Voters that answer the leader, itself included.",
		      (double)status->n_voters_active);
	tm_page_family(p, "daos_mgmt_replica_active", "gauge",
		       "1 if the replica answers the leader.");
	for (size_t i = 0; i < g->n_replicas; i++)
		tm_page_sample(p, TM_LABELS("replica", g->replicas[i].address),
			       g->replicas[i].active);
	tm_page_family(p, "daos_mgmt_replica_lag_entries", "gauge",
		       "Log entries that an active replica has not acknowledged.");
	for (size_t i = 0; i < g->n_replicas; i++)
		if (g->replicas[i].active)
			tm_page_sample(p, TM_LABELS("replica", g->replicas[i].address),
				       (double)g->replicas[i].lag_entries);
	tm_page_family(p, "daos_mgmt_replica_reserve_bytes", "gauge",
		       "Space that an active replica has allocated ahead for its log.");
	for (size_t i = 0; i < g->n_replicas; i++)
		if (g->replicas[i].active)
			tm_page_sample(p, TM_LABELS("replica", g->replicas[i].address),
				       (double)g->replicas[i].reserve_bytes);
}

static void
print_ranks(const struct sys_db *db, struct tm_page *p)
{
	struct sys_members members = sys_db_members(db);

	tm_page_family(p, "daos_system_ranks", "gauge", "Ranks by state.");
	for (unsigned state = 1; state < _SYS_MEMBER_STATE_MAX; state <<= 1) {
		size_t n = 0;

		for (size_t i = 0; i < members.n; i++)
			n += members.v[i]->state == state;
		tm_page_sample(p, TM_LABELS("state", sys_member_state_name(state)), (double)n);
	}
	tm_page_family(p, "daos_system_rank_not_joined", "gauge",
		       "1 for each rank that is not joined.");
	for (size_t i = 0; i < members.n; i++) {
		const struct sys_member *m = members.v[i];
		char                     rank[16];

		if (m->state == SYS_MEMBER_JOINED)
			continue;
		(void)snprintf(rank, sizeof(rank), "%" PRIu32, m->rank);
		tm_page_sample(p,
			       TM_LABELS("rank", rank, "address", m->addr, "state",
					 sys_member_state_name(m->state) ?: "unknown"),
			       1);
	}
	tm_page_gauge(p, "daos_system_map_version", "Version of the system map.",
		      sys_db_map_version(db));
}

static void
print_pool_records(const struct sys_db *db, struct tm_page *p)
{
	struct sys_pools pools = sys_db_pools(db);

	tm_page_family(p, "daos_system_pools", "gauge", "Pools by the state of their record.");
	for (unsigned state = 0; state < _SYS_POOL_STATE_MAX; state++) {
		size_t n = 0;

		for (size_t i = 0; i < pools.n; i++)
			n += pools.v[i]->state == state;
		tm_page_sample(p, TM_LABELS("state", sys_pool_state_name(state)), (double)n);
	}
}

void
srv_system_metrics_print(const struct srv_export_status *status, const struct sys_db *db,
			 struct tm_page *p)
{
	print_replicas(status, p);
	print_ranks(db, p);
	print_pool_records(db, p);
}
