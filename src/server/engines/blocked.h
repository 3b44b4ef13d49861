/*
 * Finds and resets the TCP connections that an engine has stopped reading.
 *
 * A peer's late reply to an earlier engine on the same address matches no request of the new one.
 * libfabric then reads nothing more from that connection until the engine sends to that peer, which
 * it may never do. docs/engine-faults.md describes the defect.
 */
#pragma once

#include <sys/types.h>

#include "common/vec.h"

/* A busy engine pauses connections too, but only until it has a free buffer. */
#define SRV_BLOCKED_LIMIT_MS 10000

struct srv_paused_connection {
	ino_t    inode;
	uint64_t read_bytes;
	uint64_t since_ms; /* of the first check that saw it paused at read_bytes */
};

/* What one check leaves for the next. Starts as zeros. */
struct srv_blocked {
	VEC(struct srv_paused_connection) paused;
};

/*
 * Resets each connection that the process has neither polled for input nor read from for the limit.
 * A process that is merely slow or stopped still polls its connections, and loses none.
 * Returns the number of resets, or a negative errno. It blocks.
 */
int  srv_blocked_reset(struct srv_blocked *b, pid_t pid, uint64_t now_ms);
void srv_blocked_fini(struct srv_blocked *b);
