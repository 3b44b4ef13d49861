/*
 * A round takes one update to many hosts. A pass asks them in batches, and later passes ask
 * only those that failed. A host may need several requests in a pass, which are numbered steps.
 */
#pragma once

#include "control/fanout.h"

#define CTL_ROUND_BATCH_MAX    2048U
#define CTL_ROUND_ADDRESS_SIZE 64

struct ctl_round;

enum ctl_round_state {
	CTL_ROUND_PENDING,
	CTL_ROUND_FAILED,
	CTL_ROUND_DONE,
	CTL_ROUND_REFUSED, /* a repetition would not help */
};

struct ctl_round_host {
	char                 address[CTL_ROUND_ADDRESS_SIZE];
	enum ctl_round_state state;
	unsigned             step; /* 0 at the start of each pass */
};

struct ctl_round_opts {
	struct loop       *loop;
	struct ctl_client *client;
	uint64_t           pause_ms; /* between batches */
	uint64_t repeat_max_ms;      /* the pause before a later pass doubles from 1 s to this */
	uint32_t offset;             /* of the first host in the sorted list, modulo its length */
	/* Before each pass. It calls ctl_round_add(). A later pass drops the hosts that it leaves out. */
	void (*list_hosts)(bool is_first_pass, void *arg);
	/*
	 * Before each batch. It sets the method, the request and the time limits, and returns how many
	 * hosts the batch may have; 0 ends the pass. Higher steps go first.
	 */
	size_t (*prepare)(unsigned step, struct ctl_fanout_opts *batch, void *arg);
	/* The host counts as failed, unless this sets another state, or PENDING with a higher step. */
	void (*on_result)(struct ctl_round_host *host, const struct rpc_status *status,
			  const ProtobufCMessage *resp, void *arg);
	/* After each pass, counted from 1. Returns whether failed hosts are to be asked again. */
	bool (*on_pass_end)(unsigned passes, void *arg);
	void *arg;
};

int               ctl_round_new(const struct ctl_round_opts *opts, struct ctl_round **ret);
struct ctl_round *ctl_round_free(struct ctl_round *r);
/*
 * Starts a new round after that time, or earlier if one is due by then. The running round sends no
 * further batch and reports no end. Callbacks may call it.
 */
void ctl_round_start(struct ctl_round *r, uint64_t delay_ms);
/* Ends the round at once and forgets its hosts. Not for callbacks. NULL is allowed. */
void ctl_round_stop(struct ctl_round *r);
/* For list_hosts. An address may be repeated. */
void   ctl_round_add(struct ctl_round *r, const char *address);
size_t ctl_round_count(const struct ctl_round *r, enum ctl_round_state state);
/* Host idx in the order of their addresses; NULL after the last. */
const struct ctl_round_host *ctl_round_host(const struct ctl_round *r, size_t idx);
