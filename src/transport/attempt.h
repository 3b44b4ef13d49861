/*
 * One attempt of a request to the management service. It asks one host, follows redirections, and
 * turns to the other hosts when that one fails or is silent.
 */
#pragma once

#include "transport/change.h"
#include "transport/client.h"

/* A host that has not responded for so long no longer delays the others. */
#define CTL_HEDGE_MS 100

struct ctl_attempt;

/* Everything is borrowed until the callback returns. */
struct ctl_attempt_result {
	const struct rpc_status *status; /* the most informative answer */
	const ProtobufCMessage  *resp;   /* NULL unless it is a success */
	const char              *host;
	const char *const       *unreachable;
	size_t                   n_unreachable;
	bool                     must_stop;     /* another attempt could apply the change twice */
	bool                     has_undecided; /* some host may answer otherwise next time */
	bool                     all_down;      /* the search of all hosts found no server either */
};

struct ctl_attempt_opts {
	const ProtobufCServiceDescriptor *service;
	const char                       *method; /* borrowed until the end, like req */
	const ProtobufCMessage           *req;
	struct ctl_change                *change; /* of req; unused for a read */
	const char                       *first;  /* the host to begin with; may be NULL */
	const char *const                *hosts;
	size_t                            n_hosts;
	const char *const                *spares; /* asked only when a host is silent */
	size_t                            n_spares;
	uint64_t                          limit_ms;
	/* If none of these hosts answers, all hosts of the client are searched. */
	bool searches;
	bool impatient; /* CTL_RETRY_NOT_UNAVAILABLE */
	/* A host is silent, and the others are asked again. Must not cancel the attempt. */
	void (*on_repeat)(const struct rpc_status *best, const char *host, void *arg);
	/* Runs once. It must not cancel the attempt, which is gone afterwards. */
	void (*on_done)(const struct ctl_attempt_result *result, void *arg);
	void *arg;
};

int ctl_attempt_start(struct ctl_client *c, const struct ctl_attempt_opts *opts,
		      struct ctl_attempt **ret);
/* Ends it without a callback. NULL is allowed; returns NULL. */
struct ctl_attempt *ctl_attempt_cancel(struct ctl_attempt *a);
/* The most informative answer so far, or NULL. */
const struct rpc_status *ctl_attempt_best(const struct ctl_attempt *a);
