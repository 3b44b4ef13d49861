/*
 * Finds and resets the TCP connections that a new engine has stopped reading.
 *
 * A peer's late reply to an earlier engine on the same address matches no request of the new one.
 * libfabric then reads nothing more from that connection until the engine sends to that peer, which
 * it may never do. docs/engine-faults.md describes the defect. See DEFECT_PAUSED_CONNECTIONS.
 *
 * An engine that is short of receive buffers pauses connections in the same way. So a paused
 * connection is a suspect only if it is nearly unused and comes from an engine's address. Any other
 * paused connection shows that its epoll set, which has its own buffers, is merely busy.
 */
#pragma once

#include <sys/types.h>

#include "common/vec.h"

#define SRV_BLOCKED_LIMIT_MS 10000
/* libfabric sets late replies aside once the engine has handled a request of that peer. */
#define SRV_BLOCKED_READ_MAX (256 * KIB)

struct srv_suspect {
	ino_t    inode;
	int      number; /* of the engine's descriptor */
	uint64_t read_bytes;
	uint64_t since_ms; /* of the first check that saw it paused at read_bytes */
};

/* What one check leaves for the next. Starts as zeros. */
struct srv_blocked {
	VEC(struct srv_suspect) suspects; /* by inode */
};

struct srv_blocked_opts {
	pid_t      pid;
	const int *epolls; /* descriptors of that process */
	size_t     n_epolls;
	/* The fabric URIs of all ranks. NULL: not known yet, so nothing is reset. Empty: any address. */
	const char *uris;
	uint64_t    now_ms;
};

/*
 * Resets each suspect that the process has neither polled for input nor read from for the limit.
 * A process that is merely slow or stopped still polls its connections, and loses none.
 * Returns the number of resets, or a negative errno. It blocks.
 */
int  srv_blocked_reset(struct srv_blocked *b, const struct srv_blocked_opts *opts);
void srv_blocked_fini(struct srv_blocked *b);
