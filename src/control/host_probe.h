/*
 * Asks one host for its health facts. A replica without FactsSvc is asked ReplicaStatus and, failing
 * that, LeaderQuery, so that the quorum can be judged with servers of any release. LeaderQuery also
 * stands in for HostStatus.
 */
#pragma once

#include "control/client.h"
#include "health/facts.pb-c.h"
#include "health/health.pb-c.h"

struct ctl_host_probe;

/* Valid during the callback. */
struct ctl_host_reply {
	const Health__Host           *host;   /* without a role */
	const Health__HostStatusResp *status; /* CTL_ASK_STATUS; NULL if the host did not give it */
	bool                          has_responded; /* with anything, also a refusal */
	/* From ReplicaStatus or LeaderQuery only. */
	const char  *leader; /* "": not known */
	char *const *voters;
	size_t       n_voters;
};

/* The probe is gone when it is called. */
typedef void (*ctl_host_probe_cb)(const struct ctl_host_reply *reply, void *arg);

enum ctl_host_question {
	CTL_ASK_FACTS,
	CTL_ASK_FACTS_OR_DATABASE, /* the database's state if the host has no FactsSvc */
	CTL_ASK_DATABASE,          /* answered from memory; contact is UNSUPPORTED on success */
	CTL_ASK_STATUS,            /* likewise, with the causes of failures */
};

struct ctl_host_probe_opts {
	const char            *address; /* copied */
	enum ctl_host_question question;
	bool                   unlisted; /* as in HostFactsReq */
	uint64_t               limit_ms; /* for each request */
	uint64_t               keep_ms;  /* of the connection */
	ctl_host_probe_cb      cb;
	void                  *arg;
};

int ctl_host_probe_start(struct ctl_client *c, const struct ctl_host_probe_opts *opts,
			 struct ctl_host_probe **ret);
/* Ends it without the callback. Accepts NULL and returns NULL. */
struct ctl_host_probe *ctl_host_probe_cancel(struct ctl_host_probe *p);
/* Marks a host as unreachable for the reason in status. host->error points into text. */
void ctl_host_set_failure(Health__Host *host, const struct rpc_status *status, char *text,
			  size_t size);
