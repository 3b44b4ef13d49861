/*
 * Whether a forced format of a named host leaves all other hosts as they are. dmg checks that first, also
 * for a dry run. The server checks it again after it has begun to report that it is being wiped, so that of
 * two such formats at least one sees the other.
 */
#pragma once

#include "common/fault.h"
#include "replicas/replicas.pb-c.h"

#define CTL_WIPE_VOTERS_MAX 16
#define CTL_WIPE_LIMIT_MS   5000

struct daosctl;
struct daosctl_error;

struct ctl_wipe {
	bool is_needed; /* other hosts depend on its database */
	bool is_old;    /* its server does not check */
	bool
	    is_closed; /* it has not opened its copy, so only its list or its stored group is known */
	bool     is_fenced; /* its copy is in a conflict */
	uint64_t generation;
	uint64_t system_id; /* in its superblocks; 0: none */
	size_t   n_voters, n_reserved;
	size_t   n_others; /* the voters to ask */
	char     others[CTL_WIPE_VOTERS_MAX][64];
	size_t   n_holders; /* those of them that keep the database */
};

/* These three are pure. own is the status of the host to wipe, and m that of others[index]. */
void ctl_wipe_init(struct ctl_wipe *w, const Replicas__ReplicaStatusResp *own);
void ctl_wipe_count(struct ctl_wipe *w, size_t index, const Replicas__ReplicaStatusResp *m);
/* Fault 509: other hosts would lose their database or its quorum. */
int ctl_wipe_decide(const struct ctl_wipe *w, const char *host, struct fault *f);

/*
 * For each host of the context. -ENOTSUP, without an error: none of them tells.
 * *ret_may_check is false only if all hosts are known to lack the check.
 */
int ctl_check_wipe(struct daosctl *c, bool *ret_may_check, struct daosctl_error *e);

/*
 * Marks a StorageFormatReq as one for named hosts, by a field that DAOS 2.8 does not declare. The request
 * must have no other such field.
 */
void ctl_wipe_mark_request(ProtobufCMessage *req);
bool ctl_wipe_is_marked(const ProtobufCMessage *req);
