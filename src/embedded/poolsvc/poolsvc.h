/*
 * A replica of a pool's service: the state of rules.h made durable on src/replica.
 *
 * Everything runs on the loop's thread. Changes go through the leader, one at a time, each judged on the state that all
 * before it left.
 */
#pragma once

#include "loop/loop.h"
#include "poolsvc/rules.h"
#include "replica/replica.h"

struct ps_svc;

struct ps_svc_opts {
	struct rep_host            *host;
	const char *dir;     /* of this replica; see ps_svc_found() */
	const char *address; /* of this replica, any text that transport understands */
	const struct rep_transport *transport;
	unsigned                    election_ms; /* 0: the replica room's */
	/* Not called from inside ps_svc_open(), nor after ps_svc_close(). A leader has a pool in its state. */
	void (*on_leadership)(bool is_leader, void *arg);
	/* The replica stopped by itself; only ps_svc_close() is left. */
	void (*on_fatal)(const struct fault *f, void *arg);
	void *arg;
};

/* Makes dir the first replica of a new service. -EEXIST: there is one. Blocking for some milliseconds. */
int ps_svc_found(const char *dir, const char *address, struct fault *f);
/* An empty or new directory is a replica that waits to be added by the leader. */
int ps_svc_open(struct loop *l, const struct ps_svc_opts *opts, struct ps_svc **ret,
		struct fault *f);
/* Changes in flight end with -DER_CANCELED first. done(arg) runs when all is released. */
void ps_svc_close(struct ps_svc *s, loop_fn done, void *arg);

/* Borrowed; as committed here. Only a leader's is sure to be the newest. */
const struct ps_state *ps_svc_state(const struct ps_svc *s);
bool                   ps_svc_is_leader(const struct ps_svc *s);
/* The replica itself: its group, its term, links from others. */
struct rep_node *ps_svc_node(struct ps_svc *s);

/* A rule with its arguments. Called once, later, when all changes before it have been applied. */
typedef int32_t (*ps_judge_fn)(const struct ps_state *s, struct ps_edit *e, void *arg);
/*
 * The DAOS status: of the rule, or -DER_NOTLEADER: not made, or lost with the leadership; ask the leader. -DER_NOSPACE,
 * -DER_TIMEDOUT: the log takes nothing; it may still be made.
 */
typedef void (*ps_done_cb)(int32_t status, void *arg);
/* cb runs exactly once, later. action is a literal. */
int ps_svc_change(struct ps_svc *s, const char *action, ps_judge_fn judge, ps_done_cb cb,
		  void *arg);
