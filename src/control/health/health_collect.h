/* Gets the health facts of a system for a synchronous context. Private to this module. */
#pragma once

#include "control/control_private.h"
#include "control/health/host_selection.h"
#include "health/facts.pb-c.h"

struct ctl_collection {
	struct daosctl   *context;
	struct ctl_arena *memory;  /* holds the facts */
	bool              refresh; /* see SystemFactsReq */
	bool              patient; /* a slow server gets as much time as for a refresh */
	bool              brief;   /* only what one server sends; -ENOTSUP if it has no FactsSvc */
	bool              hosts_only;  /* see SystemFactsReq */
	bool              at_once;     /* likewise */
	bool              is_repeated; /* for health_settle.c, which needs only the pools */
	const struct rank_set *ranks;  /* likewise; may be NULL */
	uint64_t               end_ms; /* on the loop's clock */
};

/*
 * Runs the loop until it has facts or the time is up; then the facts say no_answer. Fails only for
 * lack of memory. Sets x->end_ms, unless the collection is repeated. The time is extended while pools
 * keep answering.
 */
int ctl_collect_facts(struct ctl_collection *x, Health__SystemFacts **ret);
/* At least 1. */
uint64_t ctl_collection_left_ms(const struct ctl_collection *x);
/* A copy in x->memory; NULL without memory. */
void *ctl_collection_copy(struct ctl_collection *x, const ProtobufCMessage *message);

/* ---- health_report.c ---- */

/* -EINVAL if a list with commas has a word that is not the id of a check. */
int ctl_check_health_ids(const char *list, struct daosctl_error *e);

struct daosctl_health_report;
struct health_conditions;
struct health_report;
/* The public form of a report, without the ids in `ignore` (commas; may be NULL). -ENOMEM. */
int ctl_export_report(const struct health_report *report, const char *ignore,
		      struct daosctl_health_report *ret);
/* The report of daosctl_system_health() for these facts. ret_conditions may be NULL. */
int ctl_judge_facts(struct daosctl *c, const Health__SystemFacts *facts, const char *ignore,
		    struct daosctl_health_report *ret, struct health_conditions *ret_conditions,
		    struct daosctl_error *e);

/* ---- health_settle.c: both replace or remove pools of the facts, and fail only without memory ---- */

/* For facts without reports_progress: follows their unfinished pools for the rest of x's time. */
int ctl_settle_unreported(struct ctl_collection *x, Health__SystemFacts *facts);
/* Waits for the pools in progress that may have ranks of these hosts, but not for later ones. */
int ctl_settle_creations(struct daosctl *c, struct ctl_arena *memory, Health__SystemFacts *facts,
			 const bool *hosts);

/* ---- health_hostlist.c ---- */

/* Sets facts->unknown_hosts, within 1.3 seconds. Fails only for lack of memory. */
int ctl_collect_unknown_hosts(struct ctl_collection *x, Health__SystemFacts *facts);

/* ---- health_fallback.c ---- */

/* Collects the facts with the requests of DAOS 2.8. source is the server to read the database from. */
int ctl_collect_without_service(struct ctl_collection *x, const char *source,
				const char *const *voters, size_t n_voters,
				Health__SystemFacts **ret);
