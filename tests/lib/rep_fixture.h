/*
 * Running replicas in tests: a loop with a deadline, and one node with the counting state machine.
 */
#pragma once

#include "rep_counter.h"
#include "run_until.h"

struct rep_test_node {
	struct loop         *l;
	struct rep_host     *host; /* NULL: on its own */
	struct rep_node     *n;
	struct counter       c;
	char                 dir[96];
	char                 address[32];
	struct rep_transport transport;
	bool                 leader;
	bool                 fatal;
	bool                 closed;
	struct fault         fault;
	uint64_t             lost; /* the replica said to have lost its log; 0: none */
	bool                 diverged;
	uint64_t             lost_first, lost_last;
	unsigned             answered;
	unsigned             ok;
	int                  last_err;
	void                *last_result;
};

static inline void
rep_test_on_leadership(bool is_leader, void *arg)
{
	((struct rep_test_node *)arg)->leader = is_leader;
}

static inline void
rep_test_on_fatal(const struct fault *f, void *arg)
{
	struct rep_test_node *x = arg;

	x->fatal = true;
	x->fault = *f;
}

static inline void
rep_test_on_lost_log(uint64_t id, void *arg)
{
	((struct rep_test_node *)arg)->lost = id;
}

static inline void
rep_test_on_diverged(uint64_t first, uint64_t last, void *arg)
{
	struct rep_test_node *x = arg;

	x->diverged   = true;
	x->lost_first = first;
	x->lost_last  = last;
}

static inline void
rep_test_on_closed(void *arg)
{
	((struct rep_test_node *)arg)->closed = true;
}

static inline void
rep_test_on_answer(int err, void *result, void *arg)
{
	struct rep_test_node *x = arg;

	x->answered++;
	x->last_err    = err;
	x->last_result = result;
	if (err == 0)
		x->ok++;
}

static inline struct rep_opts
rep_test_options(struct rep_test_node *x)
{
	return (struct rep_opts){.host        = x->host,
				 .dir         = x->dir,
				 .id          = rep_id(x->address),
				 .address     = x->address,
				 .transport   = x->transport.connect != NULL ? &x->transport : NULL,
				 .fsm         = counter_fsm(&x->c),
				 .election_ms = x->transport.connect != NULL ? 200 : 0,
				 .heartbeat_ms       = x->transport.connect != NULL ? 20 : 0,
				 .snapshot_threshold = 64,
				 .snapshot_trailing  = 16,
				 .on_leadership      = rep_test_on_leadership,
				 .on_fatal           = rep_test_on_fatal,
				 .on_lost_log        = rep_test_on_lost_log,
				 .on_diverged        = rep_test_on_diverged,
				 .arg                = x};
}

/* Makes the first replica of a group. */
static inline int
rep_test_found(struct rep_test_node *x, struct fault *f)
{
	return (x->host != NULL ? rep_host_found : rep_dir_bootstrap)(x->dir, rep_id(x->address),
								      x->address, f);
}

/* -errno with *f, or 0. */
static inline int
rep_test_open(struct rep_test_node *x, struct fault *f)
{
	struct rep_opts o = rep_test_options(x);

	x->c      = (struct counter){0};
	x->leader = x->closed = x->fatal = x->diverged = false;
	return rep_node_open(x->l, &o, &x->n, f);
}
