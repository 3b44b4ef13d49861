/* The event history: collects this host's events and keeps a replica of the system's history. */
#pragma once

#include "server/events/event.h"

struct ctl_client;
struct rpc_server;
struct srv_db;
struct srv_engines;
struct srv_eventlog;
struct srv_events;
struct srv_host;
struct stor_host;

/* All borrowed. */
struct srv_eventlog_deps {
	const struct srv_host  *host;
	const struct stor_host *storage;
	struct ctl_client      *client;
	struct srv_events      *events;
	struct srv_engines     *engines;
	struct srv_db          *database;
};

/* Also when it fails, *ret may be set, and must then be detached and freed. */
int srv_eventlog_new(const struct srv_eventlog_deps *deps, struct srv_eventlog **ret);
int srv_eventlog_register(struct srv_eventlog *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_eventlog_free() after. Both accept NULL. */
void                 srv_eventlog_detach(struct srv_eventlog *s);
struct srv_eventlog *srv_eventlog_free(struct srv_eventlog *s);

/* Records an event of kind "system" about this host. It waits in memory until a leader takes it. */
void srv_eventlog_note(struct srv_eventlog *s, const char *id, enum srv_event_severity severity,
		       const char *fmt, ...) _printf_(4, 5);
/* By which `dmg system events` finds an event. Each may be NULL. */
struct srv_event_subject {
	const uint32_t *rank;
	const char     *address; /* of the rank's host; without it, the event names this host */
	const char     *pool_uuid, *pool_label;
};
/* The same for an event about a rank or a pool. */
void srv_eventlog_note_about(struct srv_eventlog *s, const char *id,
			     enum srv_event_severity severity, struct srv_event_subject subject,
			     const char *message);
/* Whether no event of this host waits for a leader. */
bool srv_eventlog_is_idle(const struct srv_eventlog *s);
/* Removes the history that belongs to a database directory. It blocks; any thread may call it. */
int srv_eventlog_remove(const char *raft_dir);
