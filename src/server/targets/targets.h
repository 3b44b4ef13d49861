/* The number of targets of each rank, as the leader has learned it from the hosts. */
#pragma once

#include "health/target_counts.h"
#include "server/operation/operation.h"

struct ctl_client;
struct loop;
struct srv_targets;
struct sys_pool;

/* Borrows both. NULL without memory. */
struct srv_targets *srv_targets_new(struct loop *loop, struct ctl_client *client);
/* After the client. Accepts NULL. */
struct srv_targets *srv_targets_free(struct srv_targets *s);

/*
 * The `start` and `done` of a step that needs the leader. It ends when the host of each running rank
 * has been asked, which is usually at once.
 */
int srv_targets_step_ask(struct srv_targets *s, struct srv_op *op);
int srv_targets_step_ask_done(void *arg, const struct srv_outcome *outcome);

/* Records the answer to another HostStatus request; 0 targets if there was none. -ENOMEM. */
int srv_targets_note(struct srv_targets *s, uint32_t rank, uint64_t incarnation, uint32_t targets);

/* Adds those of the ranks that are members to *out, which borrows from the database. -ENOMEM. */
int srv_targets_list(const struct srv_targets *s, const struct sys_db *db, const uint32_t *ranks,
		     size_t n, struct health_target_counts *out);
/* 0, -ENOMEM, or -EINVAL with the refusal in f. */
int srv_targets_check_extension(const struct srv_targets *s, const struct sys_db *db,
				const struct sys_pool *pool, const uint32_t *ranks, size_t n,
				struct fault *f);
