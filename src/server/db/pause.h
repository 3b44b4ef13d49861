/*
 * The pause of pool changes. Planned work that would interrupt them, such as a transfer of
 * leadership, a stop of ranks or a reexec, begins a pause and waits for the changes that run.
 * Meanwhile, new changes get an error on which every client retries. The pause is not stored.
 */
#pragma once

#include "loop/loop.h"
#include "rpc/rpc.h"

struct srv_db;

/* Pauses can overlap. Each needs one srv_pause_end(). */
void srv_pause_begin(struct srv_db *s);
void srv_pause_end(struct srv_db *s);
/* fn runs when a pause begins. It must end the changes that are only queued. */
int srv_pause_subscribe(struct srv_db *s, loop_fn fn, void *arg);

/* Whether every admitted change has been answered. */
bool srv_pause_has_drained(const struct srv_db *s);
/* Also true once the pause has lasted 20 s, because a pool that hangs must not block the work. */
bool srv_pause_may_proceed(const struct srv_db *s);

bool srv_pause_is_active(const struct srv_db *s);
/* The error for a change that the pause keeps from starting. */
void srv_pause_status(const struct srv_db *s, struct rpc_status *ret);
/* Counts a call that changes pools until it is answered. In a pause it fails the call instead. */
bool srv_pause_admit(struct srv_db *s, struct rpc_call *call);
