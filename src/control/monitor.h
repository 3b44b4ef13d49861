/* Watches a synchronous request to the management service, and finds out why it is delayed. */
#pragma once

#include "control/absence.h"
#include "control/control_private.h"
#include "control/diagnosis.h"

struct ctl_monitor {
	/* Set by the caller; the rest starts as zero. */
	struct daosctl     *context;
	const char         *method;
	struct ctl_ms_call *call; /* is redirected to working replicas; may be NULL */
	/* The wait ends without a quorum, unless the caller keeps setting `progressed`. */
	bool needs_quorum, progressed;

	bool                 retried;
	bool                 reached_service; /* the service itself asked for the latest retry */
	bool                 pool_is_busy;    /* which a missing rank explains */
	enum ctl_need        need;
	char                 host[272];     /* the latest that answered */
	char                 leader[272];   /* to which it pointed, if it did */
	char                 trouble[1024]; /* the failure that is waited out */
	char                 disk[CTL_DISK_TEXT_SIZE];
	struct ctl_diagnosis diagnosis;
	struct ctl_absence   absence;
};

/* To be called from the request's retry callback. */
void ctl_monitor_retry(struct ctl_monitor *m, const struct rpc_status *status, const char *host);
/*
 * Runs the loop until *done and returns true. On a permanent cause it returns false and sets
 * *ret_cause, with which the caller aborts the request.
 */
bool ctl_monitor_wait(struct ctl_monitor *m, const bool *done, struct rpc_status *ret_cause);
/* Puts the cause that was found into the error of a request that timed out. */
void ctl_monitor_explain_timeout(const struct ctl_monitor *m, struct daosctl_error *e);
/* Surveys the service, starting with the host `first`, which may be NULL. Runs the loop. */
void ctl_diagnose_service(struct daosctl *c, const char *first, enum ctl_need need,
			  struct ctl_diagnosis *ret);
/* After a successful request: calls the stale-answer callback if that applies. */
void ctl_check_stale(struct daosctl *c, const struct ctl_sync_opts *request, bool unconfirmed);
/* For requests that servers answer without a database: fails if it cannot be opened, warns without a quorum. */
int ctl_check_database(struct daosctl *c, struct daosctl_error *e);
/* After a refusal: names the dead engine, if the request failed for lack of ranks. */
void ctl_explain_refusal(struct daosctl *c, struct daosctl_error *e);
/* After a request that is not retried: adds why the service has no leader, if it has none. */
void ctl_explain_unavailable(struct daosctl *c, struct daosctl_error *e);
/* An engine with an unreadable superblock does not know its rank; its host is asked why. */
void ctl_explain_missing_ranks(struct daosctl *c, struct daosctl_rank_results *results);
