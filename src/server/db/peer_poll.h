/*
 * Asks the other replicas for their status, one round at a time, and collects the answers.
 */
#pragma once

#include "common/str.h"
#include "loop/loop.h"
#include "replicas/replicas.pb-c.h"
#include "server/db/history.h"

#define SRV_PEERS_MAX 32

struct rep_info;
struct srv_db;

struct srv_peer {
	char                         address[SYS_ADDR_SIZE];
	Replicas__ReplicaStatusResp *status;     /* NULL: it did not answer */
	char                         error[200]; /* why not */
	bool had_data; /* when it last could tell, in this round or earlier */
};

struct srv_poll {
	struct srv_peer            peers[SRV_PEERS_MAX];
	size_t                     n;
	struct strbuf              summary; /* of the answers, for the log */
	struct ctl_fanout         *running;
	Replicas__ReplicaStatusReq req;
	Replicas__History          history;
	loop_fn                    done;
	void                      *arg;
};

/*
 * Starts a round with the replicas that s knows of and those of group. p->done runs at its end.
 * Returns 1 without a callback when there is nobody to ask. routine: see ReplicaStatusReq.
 */
int srv_poll_start(struct srv_poll *p, struct srv_db *s, const struct rep_info *group,
		   bool routine);
/* Cancels the running round without its callback. */
void srv_poll_cancel(struct srv_poll *p);
/* Cancels the round and forgets all answers. p can be used again. */
void srv_poll_reset(struct srv_poll *p);
/* NULL when that address is not polled. */
const struct srv_peer *srv_poll_find(const struct srv_poll *p, const char *address);

/* The copy of this server, whose database must be open. */
void srv_copy_of_server(const struct srv_db *s, struct srv_copy *ret);
/* Returns false when the peer has no running database. */
bool srv_copy_of_peer(const struct srv_peer *peer, const char *own_address, struct srv_copy *ret);
void srv_copy_to_wire(const struct srv_copy *c, Replicas__History *ret);
/* Sets the fields that srv_copy_to_wire() sends. */
void srv_copy_from_wire(const Replicas__History *h, struct srv_copy *c);
