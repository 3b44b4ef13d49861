/* The targets and the free space of each rank, as the leader has learned them from the hosts. */
#pragma once

#include "health/target_counts.h"
#include "server/operation/operation.h"
#include "server/space/rank_space.h"

struct ctl_client;
struct loop;
struct srv_space;

/* All borrowed. */
struct srv_space_deps {
	struct loop       *loop;
	struct ctl_client *client;
	/* The ranks that a pool is known to have, borrowed. NULL without memory. */
	const struct rank_set *(*ranks_of)(const struct sys_pool *pool, void *arg);
	void *arg;
};

/* NULL without memory. */
struct srv_space *srv_space_new(const struct srv_space_deps *deps);
/* After the client. Accepts NULL. */
struct srv_space *srv_space_free(struct srv_space *s);

/* Marks the start of a request. Each host is asked at most once for it, unless its rank restarts. */
uint64_t srv_space_epoch(const struct srv_space *s);
/*
 * The `start` of a step that needs the leader, and that is repeated after a wait. It asks the hosts of
 * those ranks whose space is not known. With `is_renewed`, a figure from before the epoch is not enough.
 */
int srv_space_step_ask(struct srv_space *s, struct srv_op *op, const struct rank_set *ranks,
		       uint64_t epoch, bool is_renewed);
/* The same for the number of targets of each running rank, which is usually known. */
int srv_space_step_ask_targets(struct srv_space *s, struct srv_op *op);
/* The `done` of both. */
int srv_space_step_ask_done(void *arg, const struct srv_outcome *outcome);
/* The next request asks these ranks again. */
void srv_space_doubt(struct srv_space *s, const uint32_t *ranks, size_t n);
/* A loop_fn: the next request asks all ranks again. */
void srv_space_doubt_all(void *arg);

/* Those of the ranks that are members. It is valid until the loop runs again. -ENOMEM. */
int srv_space_get_view(const struct srv_space *s, const struct sys_db *db,
		       const struct rank_set *ranks, struct srv_space_view *out);
/* Adds those of the ranks that are members to *out, which borrows from the database. -ENOMEM. */
int srv_space_list_targets(const struct srv_space *s, const struct sys_db *db,
			   const uint32_t *ranks, size_t n, struct health_target_counts *out);
/* Whether the ranks may extend the pool: 0, -ENOMEM, or -EINVAL with the refusal in f. */
int srv_space_check_targets(const struct srv_space *s, const struct sys_db *db,
			    const struct sys_pool *pool, const uint32_t *ranks, size_t n,
			    struct fault *f);
