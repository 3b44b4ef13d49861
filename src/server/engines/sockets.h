/*
 * Passes over the TCP sockets of another process. They block.
 *
 * A survey visits every descriptor. A follow-up visits a connection only when its peer can have been
 * silent for the limit, and forgets it if the peer has answered. So only those to dead hosts remain.
 */
#pragma once

#include <sys/types.h>

#include "common/vec.h"

/*
 * A reset ends a stale connection, so silence need not. It takes 15 minutes of it, as long as TCP
 * retransmits data, and a shorter outage closes nothing. The peer's kernel answers the probes.
 */
#define SRV_KEEPALIVE_IDLE_S     30
#define SRV_KEEPALIVE_INTERVAL_S 10
#define SRV_KEEPALIVE_PROBES     90

struct srv_followed {
	int      number; /* of the process's descriptor */
	uint64_t due_ms;
};

/* What the latest survey has found. Starts as zeros. */
struct srv_sockets {
	pid_t pid;
	bool  has_listener;
	VEC(int) epolls;
	VEC(struct srv_followed) followed;
};

/*
 * Both reset the connections that have been unanswered for limit_ms, unless that is 0. They return the
 * number of resets, or a negative errno. The survey also turns keep-alive on.
 */
int  srv_sockets_survey(struct srv_sockets *s, pid_t pid, uint32_t limit_ms, uint64_t now_ms);
int  srv_sockets_follow_up(struct srv_sockets *s, uint32_t limit_ms, uint64_t now_ms);
void srv_sockets_fini(struct srv_sockets *s);
