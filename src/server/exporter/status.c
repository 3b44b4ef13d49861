#include "server/exporter/status.h"

#include "common/str.h"
#include "harness/harness.h"
#include "server/db/db.h"
#include "system/stats.h"

/* Three election timeouts, the time after which a leader counts a follower as inactive. */
#define LEADER_SILENCE_MS 3000

/*
 * Raft's own state is not enough: a process that was suspended takes itself for the leader until it
 * has read its messages, and a follower remembers its leader.
 */
static void
get_leadership(const struct srv_db *database, const struct sys_db *db,
	       struct srv_export_status *ret)
{
	size_t voters = 0;

	if (!sys_db_is_leader(db)) {
		ret->has_leader =
		    !str_empty(sys_db_leader(db)) && sys_db_age_ms(db) < LEADER_SILENCE_MS;
		return;
	}
	sys_db_progress(db, &ret->progress);
	for (size_t i = 0; i < ret->progress.n_replicas; i++) {
		if (!ret->progress.replicas[i].voter)
			continue;
		voters++;
		ret->n_voters_active += ret->progress.replicas[i].active;
	}
	ret->is_leader  = srv_db_is_leading(database) && ret->n_voters_active > voters / 2;
	ret->has_leader = ret->is_leader;
}

void
srv_export_status_get(const struct srv_db *database, const struct har_harness *harness,
		      struct srv_export_status *ret)
{
	struct srv_gate_self self = srv_db_describe(database);
	const struct sys_db *db   = srv_db_get(database);

	*ret = (struct srv_export_status){
	    .stopping   = self.ending,
	    .is_replica = self.is_replica,
	    .db_open    = db != NULL && self.db == SRV_DB_RUNNING,
	    .db_failed  = srv_db_has_failed(database),
	    .db_behind  = self.db_behind,
	    .n_engines  = har_harness_count(harness),
	};
	for (size_t i = 0; i < ret->n_engines; i++)
		ret->n_engines_ready +=
		    har_instance_state(har_harness_get(harness, i)) == HAR_STATE_READY;
	if (ret->db_open)
		get_leadership(database, db, ret);
}
