/* The I/O of the busy states in lifecycle.h, as jobs on the database directory. */
#pragma once

#include "common/vec.h"
#include "replica/replica.h"
#include "system/conflict_record.h"
#include "server/db/lifecycle.h"
#include "server/db/member_poll.h"
#include "system/ms_recover.h"

struct srv_db;
struct srv_takeover;

struct srv_db_job {
	/* The inputs are copies, because the job runs on another thread. */
	void               *arg;
	enum srv_life_state state;
	const char         *dir;
	const char         *address;
	uint64_t
	    system_id; /* A new database takes it, so that engines that were not formatted can join. */
	struct db_ref followed;
	bool          was_serving; /* before a reexec */
	VEC(char *) replicas;
	struct sys_generation   target;
	enum srv_discard_reason reason;
	struct srv_vote         vote;
	struct srv_takeover    *takeover; /* owned; EXAMINING sets it */

	/* The results. */
	int                       err;
	struct fault              fault;
	struct srv_life_directory directory;
	struct rep_info           group;
	struct srv_member_sample  members;
	struct sys_superseded     superseded;
	struct sys_conflicts      conflicts;
	int                       conflicts_err; /* why their record is ignored */
	bool                      is_first_open; /* of this generation on this host */
	struct sys_ms_backup      kept;          /* where a copy was set aside */
	char                      summary[256];  /* of a converted database */
};

/* Prepares the job of the current state of s. Takes `takeover`. job->err is set when there is no memory. */
void srv_db_job_init(struct srv_db_job *job, struct srv_db *s, struct srv_takeover *takeover);
/* Blocks. It touches nothing but the job and the directory, so any thread may run it. */
void srv_db_job_run(void *job);
/* The results stay readable. */
void srv_db_job_fini(struct srv_db_job *job);
