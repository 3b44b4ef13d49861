/* Detects a leader whose log contradicts what this replica knows to be committed. */
#pragma once

#include "replica/node_private.h"

/* Before raft_init(), for a replica with libraft's files and rep_opts.on_diverged. */
int  rep_divergence_attach(struct rep_node *n);
void rep_divergence_free(struct rep_divergence *d);

/* The others do nothing for a replica without it. */

/* After raft_start(): takes over the commit index of the last run. */
void rep_divergence_start(struct rep_node *n);
/* Records the commit index if it has advanced. */
void rep_divergence_note_commit(struct rep_node *n);
/*
 * Whether a message contradicts the log, and so must not reach libraft. The replica has then
 * stopped, or has asked the leader for earlier entries to find the first that differs.
 */
bool rep_divergence_intercept(struct rep_node *n, const struct raft_message *m);
