/* Polls the other replicas for their status, and keeps their answers. One poll runs at a time. */
#pragma once

#include "common/str.h"
#include "loop/loop.h"
#include "server/db/poll_result.h"

struct rep_info;
struct srv_db;

struct srv_poll {
	struct srv_peer    peers[SRV_PEERS_MAX];
	size_t             n;
	struct strbuf      summary;               /* of the answers, for the log */
	char               leader[SYS_ADDR_SIZE]; /* as the others last reported; may be empty */
	struct ctl_fanout *running;
	Replicas__ReplicaStatusReq req;
	Replicas__History          history;
	struct srv_copy            own; /* history borrows from it */
	loop_fn                    done;
	void                      *arg;

	char   learned[SRV_GROUP_MAX][SYS_ADDR_SIZE]; /* see srv_db_set_learned_replicas() */
	size_t n_learned;

	struct srv_poll_memory result;
};

/*
 * Starts a poll of the replicas that s knows of and those of group. p->done runs at its end.
 * Returns false without a callback if the poll is over already, for example with nobody to ask.
 */
bool srv_poll_start(struct srv_poll *p, struct srv_db *s, const struct rep_info *group);
/* The last answers, together with this replica's copy. The result is valid until the next poll starts. */
const struct srv_poll_result *srv_poll_get_result(struct srv_poll *p, const struct srv_db *s);
/* Cancels the running poll without its callback. */
void srv_poll_cancel(struct srv_poll *p);
/* Cancels the poll and forgets all answers. p can be used again. */
void srv_poll_reset(struct srv_poll *p);
/* NULL when that address is not polled. */
const struct srv_peer *srv_poll_find(const struct srv_poll *p, const char *address);
/* Whether a text from a request is a numeric "ip:port" other than this replica's. */
bool srv_poll_is_other_replica(const struct srv_db *s, const char *address);

/* The copy of this server, whose database must be open. */
void srv_copy_of_server(const struct srv_db *s, struct srv_copy *ret);
