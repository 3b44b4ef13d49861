/*
 * A pool's record follows its service. reports.c takes what the service reports, repair.c
 * compares the record with every answer to PoolGetProp, and checks.c asks the pools that nobody
 * else asks. They share what the leader knows about each record.
 */
#pragma once

#include "common/str.h"
#include "server/db/db.h"
#include "server/host/host.h"
#include "server/operation/operation.h"
#include "server/poolquery/poolquery.h"
#include "server/poolrecords/poolrecords.h"
#include "server/pools/pools.h"

#define SRV_RECORD_TIME_MS 60000 /* of an operation; each of its calls has a shorter limit */

struct srv_record_state {
	struct uuid pool;

	/* An answer counts only if it was asked for later, and no write is pending. */
	uint64_t ranks_changed_ms, label_changed_ms;
	unsigned n_writes; /* reports and repairs */

	uint64_t service_term;       /* the highest that was reported to this leader */
	uint64_t n_reports;          /* identifies the latest one */
	bool     is_label_confirmed; /* the service has the record's label */

	uint64_t due_ms; /* of the next check */
	unsigned n_unanswered;
	bool     is_being_checked;
};

struct srv_poolrecords {
	struct srv_poolrecords_deps deps;
	VEC(struct srv_record_state) states; /* by UUID */
	uint64_t term_began_ms;

	/* checks.c */
	struct loop_timer *timer; /* NULL once the module is detached */
	uint64_t           next_check_ms, next_doubtful_ms;
	unsigned           n_checks;

	/* reports.c */
	unsigned n_asking_reports;
};

/* ---- checks.c ---- */

int  srv_checks_init(struct srv_poolrecords *s);
void srv_checks_fini(struct srv_poolrecords *s);
/* A state is valid until another one is added, or the caller returns to the loop. */
struct srv_record_state *srv_record_state_find(const struct srv_poolrecords *s,
					       const struct uuid            *pool);
/* Adds it if necessary. NULL without memory. */
struct srv_record_state *srv_record_state_get(struct srv_poolrecords *s, const struct uuid *pool);
/* An answer has been compared with the whole record. */
void srv_record_postpone_check(struct srv_poolrecords *s, struct srv_record_state *state);
/* The record may be wrong. */
void srv_record_check_soon(struct srv_poolrecords *s, struct srv_record_state *state);

/* ---- repair.c ---- */

/* A srv_properties_fn on the module. */
void srv_record_compare(const struct uuid *pool, const Mgmt__PoolGetPropResp *resp,
			uint64_t asked_ms, void *arg);
/* In any order. */
bool srv_record_has_ranks(const struct sys_pool *p, const uint32_t *ranks, size_t n);
/*
 * A step that asks the pool's service for its label and ranks, at those of the record's ranks and of
 * `others` that run. The outcome's value is the PoolGetPropResp, or NULL without an answer.
 */
int srv_record_step_ask(struct srv_poolrecords *s, struct srv_op *op, const struct uuid *pool,
			const struct rank_set *others, uint64_t time_ms);
