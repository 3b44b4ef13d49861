/* The event history of a system. A DAOS 2.8 server does not have one. */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

#define DAOSCTL_EVENTS_CURSOR_SIZE 80

/* Texts are never NULL and "" when they do not apply. Escape them before you display them. */
struct daosctl_event {
	uint64_t    seq;      /* position in the history; equal on all replicas */
	uint64_t    time_ms;  /* since 1970, by the clock of the host that saw it */
	const char *kind;     /* "ras", "admin" or "system" */
	const char *id;       /* "engine_died", "pool_create", "leader_elected" */
	const char *severity; /* "error", "warning" or "notice" */
	const char *message;  /* of a change: its arguments */
	const char *host;     /* where it happened; a host set in a summary */
	const char *address;  /* the control address of that host */
	const char *ranks;    /* "0-3,7" */
	const char *pool_uuid;
	const char *pool_label;
	uint64_t    count; /* above 1: a summary of so many similar events */
	/* Administrative changes only. */
	const char *caller; /* IP address */
	const char *role;   /* of the caller's certificate; "insecure" without one */
	const char *result; /* "ok" or "failed" */
	const char *error;
};

/* Zero or NULL: no condition. An event must meet all conditions. */
struct daosctl_events_req {
	uint64_t    since_ms;
	uint64_t    until_ms;
	const char *severity; /* this or worse */
	const char *kinds;    /* comma separated */
	const char *ids;      /* comma separated; shell patterns such as pool_* */
	const char *ranks;    /* "0-3,7" */
	const char *hosts;    /* a host set of names or addresses */
	const char *pool;     /* label or UUID */
	/* The cursor of an earlier response: only later events are returned. */
	const char *after;
	/* At most so many: the newest, or with `after` the next ones. */
	uint32_t count;
	/* With `after`: waits so long for a first event. */
	uint32_t wait_ms;
};

struct daosctl_events {
	const struct daosctl_event *v; /* oldest first */
	size_t                      n;
	char                        cursor[DAOSCTL_EVENTS_CURSOR_SIZE]; /* printable */
	/* With `after`: so many later events, matching or not, are no longer in the history. */
	uint64_t missed;
	/* With `after`: an erase or a recovery replaced the history; events may be missing. */
	bool reset;
	/* No leader answered. The events are from one replica, which may lack the newest. */
	bool stale;
	/* The leader cannot write its history, for example on a full disk. The newest events wait. */
	bool        stalled;
	const char *replica; /* that answered */
	void       *memory;
};

/*
 * Reads the history. Passing each cursor to the next call returns every event once, also across a
 * leader change. Without a leader a call takes about 3 s. -EINVAL: a bad filter or cursor;
 * -EOPNOTSUPP: the servers keep no history; -EREMOTEIO: no replica answered.
 */
int  daosctl_system_events(struct daosctl *c, const struct daosctl_events_req *req,
			   struct daosctl_events *ret, struct daosctl_error *e);
void daosctl_events_fini(struct daosctl_events *events);

/* From the certificate of whoever made a change; "" without one. */
struct daosctl_event_author {
	const char *name;
	const char *serial; /* in hexadecimal digits */
};

/* Of events->v[index], as daosctl_system_events() has returned it. The texts belong to `events`. */
struct daosctl_event_author daosctl_events_author(const struct daosctl_events *events,
						  size_t                       index);

/* Where the history begins. Before that it keeps only some events, such as changes of the system. */
struct daosctl_events_extent {
	/* The query has reached events that are no longer kept. They may have matched it. */
	bool truncated;
	/*
	 * The oldest event from which on none is missing; seq is 1 if none was ever dropped. Zeros for an
	 * empty history.
	 */
	uint64_t complete_seq;
	uint64_t complete_time_ms;
};

/* Of a response of daosctl_system_events(). */
struct daosctl_events_extent daosctl_events_get_extent(const struct daosctl_events *events);

#ifdef __cplusplus
}
#endif
