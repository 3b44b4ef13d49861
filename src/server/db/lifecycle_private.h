/* What lifecycle.c and lifecycle_polls.c share. */
#pragma once

#include "server/db/lifecycle.h"

/* The time between two polls. */
#define SRV_LIFE_QUICK_MS   200  /* while something is about to change */
#define SRV_LIFE_WAITING_MS 1000 /* while something is missing or wrong */
#define SRV_LIFE_ROUTINE_MS 5000

/* One call of srv_life_step(). */
struct srv_life_turn {
	struct srv_life             *l;
	const struct srv_life_event *e;
	struct srv_life_actions      actions;
};

/* The only function that changes the state. It asserts that the move is allowed. */
void srv_life_enter(struct srv_life_turn *t, enum srv_life_state to);
/* Closes the database, then enters `next`. */
void srv_life_close(struct srv_life_turn *t, enum srv_life_state next);
/* Makes the next poll start in `ms` at the latest. */
void srv_life_wake_in(struct srv_life_turn *t, uint64_t ms);

/* lifecycle_polls.c */
void srv_life_on_polled(struct srv_life_turn *t);
/* NULL if the table of peers is full. */
struct srv_life_peer *srv_life_find_or_add(struct srv_life *l, uint64_t host, const char *address);
