/*
 * Keeps the loop from blocking on a replica's file system. Every function accepts a NULL gate, which
 * is always open and runs nothing.
 */
#pragma once

#include <stdint.h>

#include "common/io_queue.h"

struct rep_gate;
struct rep_node;

/* What libraft is about to do on the loop. */
enum rep_access {
	REP_ACCESS_NONE,
	REP_ACCESS_WRITE, /* submit an append */
	REP_ACCESS_FLUSH, /* store a term or a vote */
	_REP_ACCESS_MAX
};

/* dir is borrowed. */
int              rep_gate_new(const char *dir, struct rep_gate **ret);
struct rep_gate *rep_gate_free(struct rep_gate *g);
/* Whether the file system has just completed such an access. Call it in every round of the loop. */
bool rep_gate_is_open(struct rep_gate *g, enum rep_access access);
/* Optional work, as io_queue_run(). -EBUSY: the gate is closed, and fn does not run. */
int rep_gate_run(struct rep_gate *g, io_task_fn fn, const void *data, size_t size);
/* The same for the owner of a replica. fn gets the path of its directory. */
int rep_node_run_on_disk(const struct rep_node *n, io_task_fn fn);
/*
 * The owner says whether a flush of its own in the replica's directory is overdue. Meanwhile the gate
 * tries a flush before each term or vote; otherwise it notices only a frozen file system.
 */
void rep_node_doubt_disk(struct rep_node *n, bool is_in_doubt);
