/*
 * The engines of this host: owns the harness, joins engines to the system, reports their exits and
 * restarts them.
 */
#pragma once

#include "admin/discovery.pb-c.h"
#include "common/fault.h"
#include "loop/loop.h"

struct ctl_client;
struct drpc_server;
struct sec_tls;
struct srv_engines;
struct srv_events;
struct srv_host;
struct stor_host;

/* All borrowed. */
struct srv_engines_deps {
	const struct srv_host *host;
	struct stor_host      *storage;
	struct ctl_client     *client;
	struct sec_tls        *tls; /* NULL: plaintext */
	struct srv_events     *events;
	const char            *executable; /* this program's file, absolute */
};

int srv_engines_new(const struct srv_engines_deps *deps, struct srv_engines **ret, struct fault *f);
int srv_engines_register(struct srv_engines *s, struct drpc_server *drpc);
/* Call it before the loop is freed, and srv_engines_free() after. Both accept NULL. */
void                srv_engines_detach(struct srv_engines *s);
struct srv_engines *srv_engines_free(struct srv_engines *s);

/* An error fails the start of the engine. */
typedef int (*srv_storage_cb)(struct fault *f, void *arg);

/* Valid until srv_engines_detach(). */
struct har_harness *srv_engines_harness(const struct srv_engines *s);
/* fn runs each time an engine becomes ready. */
int srv_engines_subscribe_ready(struct srv_engines *s, loop_fn fn, void *arg);
/* Sets the one callback that runs when the storage of engine 0 is mounted. */
void srv_engines_on_storage(struct srv_engines *s, srv_storage_cb cb, void *arg);
/* Sets the one callback for answers to joins. info is NULL after a refusal, and from upstream's leader. */
typedef void (*srv_join_cb)(const Admin__SystemInfo *info, void *arg);
void srv_engines_on_join(struct srv_engines *s, srv_join_cb cb, void *arg);
/* Whether the engine's latest format had --new-rank. A restart of the server forgets it. */
void srv_engines_want_new_rank(struct srv_engines *s, unsigned idx, bool is_wanted);
/* Whether the management service refused the engine's latest join. */
bool srv_engines_is_refused(const struct srv_engines *s, unsigned idx);
/* The latest failure of an engine; empty when there is none. */
const char *srv_engines_cause(const struct srv_engines *s, unsigned idx);
/* The error event of an engine whose process then ended before it was ready. Otherwise NULL. */
const char *srv_engines_start_error(const struct srv_engines *s, unsigned idx);
/* How often a ready engine has exited unexpectedly. An hour without such an exit resets the count. */
uint32_t srv_engines_crashes(const struct srv_engines *s, unsigned idx);
/* Whether an automatic restart waits for its delay. */
bool srv_engines_restart_pending(const struct srv_engines *s, unsigned idx);
/* Whether every engine has been ready since the server started. */
bool srv_engines_all_were_ready(const struct srv_engines *s);
/* Whether any engine has. */
bool srv_engines_any_was_ready(const struct srv_engines *s);
/* Starts the engines whose fabric address has arrived. */
void srv_engines_addresses_changed(struct srv_engines *s);
/* Somebody stopped or started the engine by hand: earlier restarts do not count any more. */
void srv_restart_forget(struct srv_engines *s, unsigned idx);
/* The leader makes the engine end itself. That restart does not delay the next one. */
void srv_restart_ordered(struct srv_engines *s, unsigned idx);
/* Gives up the joins on their way. */
void srv_joins_cancel(struct srv_engines *s);
