/* What table.c offers the checks. */
#pragma once

#include "health/releases.h"
#include "server/operation/operation.h"
#include "server/releases/releases.h"

struct srv_release_entry {
	uint32_t                     rank;
	uint64_t                     incarnation;
	uint64_t                     asked_ms;
	bool                         was_silent; /* when it was last asked */
	bool                         is_known;   /* `engine` is, for this incarnation */
	struct health_engine_release engine;
};

struct srv_releases {
	struct srv_releases_deps deps;
	VEC(struct srv_release_entry) entries; /* by rank */
	VEC(struct srv_op *) waiting;          /* for the poll that runs; empty: none does */
};

/* False for the embedded engine. */
bool srv_releases_matter(const struct srv_releases *s);
/* The time since which answers serve a routine request. */
uint64_t srv_releases_routine_ms(const struct srv_releases *s);
/* `host` may be NULL. */
struct health_engine_release srv_release_of_rank(const Health__HostStatusResp *host, uint32_t rank);

/* The `start` and `done` of a step that needs the leader. It ends when all hosts were asked since then. */
int srv_releases_step_ask(struct srv_releases *s, struct srv_op *op, uint64_t since_ms);
int srv_releases_step_ask_done(void *arg, const struct srv_outcome *outcome);
/* Adds the members that are not excluded. -ENOMEM. */
int srv_releases_list(const struct srv_releases *s, const struct sys_db *db,
		      struct health_releases *out);
