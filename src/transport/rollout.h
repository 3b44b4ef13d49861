/*
 * A rollout takes one update to many hosts. A pass asks them in batches, and later passes ask
 * only those that failed. A host may need several requests in a pass, which are numbered steps.
 */
#pragma once

#include "transport/fanout.h"

#define CTL_ROLLOUT_BATCH_MAX    2048U
#define CTL_ROLLOUT_ADDRESS_SIZE 64

struct ctl_rollout;

enum ctl_rollout_state {
	CTL_ROLLOUT_PENDING,
	CTL_ROLLOUT_FAILED,
	CTL_ROLLOUT_DONE,
	CTL_ROLLOUT_REFUSED, /* a repetition would not help */
};

struct ctl_rollout_host {
	char                   address[CTL_ROLLOUT_ADDRESS_SIZE];
	enum ctl_rollout_state state;
	unsigned               step; /* 0 at the start of each pass */
};

struct ctl_rollout_opts {
	struct loop       *loop;
	struct ctl_client *client;
	uint64_t           pause_ms; /* between batches */
	uint64_t repeat_max_ms;      /* the pause before a later pass doubles from 1 s to this */
	uint32_t offset;             /* of the first host in the sorted list, modulo its length */
	/* Before each pass. It calls ctl_rollout_add(). A later pass drops the hosts that it leaves out. */
	void (*list_hosts)(bool is_first_pass, void *arg);
	/*
	 * Before each batch. It sets the method, the request and the time limits, and returns how many
	 * hosts the batch may have; 0 ends the pass. Higher steps go first.
	 */
	size_t (*prepare)(unsigned step, struct ctl_fanout_opts *batch, void *arg);
	/* The host counts as failed, unless this sets another state, or PENDING with a higher step. */
	void (*on_result)(struct ctl_rollout_host *host, const struct rpc_status *status,
			  const ProtobufCMessage *resp, void *arg);
	/* After each pass, counted from 1. Returns whether failed hosts are to be asked again. */
	bool (*on_pass_end)(unsigned passes, void *arg);
	void *arg;
};

int                 ctl_rollout_new(const struct ctl_rollout_opts *opts, struct ctl_rollout **ret);
struct ctl_rollout *ctl_rollout_free(struct ctl_rollout *r);
/*
 * Starts a new rollout after that time, or earlier if one is due by then. The running rollout sends no
 * further batch and reports no end. Callbacks may call it.
 */
void ctl_rollout_start(struct ctl_rollout *r, uint64_t delay_ms);
/* Ends the rollout at once and forgets its hosts. Not for callbacks. NULL is allowed. */
void ctl_rollout_stop(struct ctl_rollout *r);
/* For list_hosts. An address may be repeated. */
void   ctl_rollout_add(struct ctl_rollout *r, const char *address);
size_t ctl_rollout_count(const struct ctl_rollout *r, enum ctl_rollout_state state);
/* Host idx in the order of their addresses; NULL after the last. */
const struct ctl_rollout_host *ctl_rollout_host(const struct ctl_rollout *r, size_t idx);
