/* State of the engines module. */
#pragma once

#include <sys/queue.h>

#include "ctl/smd.pb-c.h"
#include "drpc/drpc.h"
#include "harness/harness.h"
#include "hw/net_address.h"
#include "server/engines/blocked.h"
#include "server/engines/drive_record.h"
#include "server/engines/engines.h"
#include "server/engines/list_age.h"
#include "server/engines/pace.h"
#include "server/engines/sockets.h"
#include "server/events/events.h"
#include "server/host/cause.h"
#include "server/host/host.h"
#include "server/host/subscribers.h"

/* Restarts of one engine that ended itself, restart.c. */
struct srv_restart {
	struct srv_engines *s;
	unsigned            idx;
	bool                was_ready; /* since the start of the server */
	bool                early;     /* it ended itself before all engines had been ready */
	bool                restarted;
	bool                ordered; /* the leader has made it end itself */
	uint64_t            last_ms;
	struct loop_timer  *timer; /* of a restart that waits */
};

struct srv_address_wait {
	enum hw_address wanted; /* the next better one than at the launch; NONE: it had the best */
	bool            is_waiting; /* that start has failed */
};

struct srv_crash_series {
	uint32_t count;
	uint64_t last_ms;
};

struct srv_keepalive {
	bool is_running; /* a pass over the engine's sockets */
	int  error;      /* of the latest */

	uint64_t death_s; /* the engine's time of the latest death that was noted; 0: none */

	struct srv_pace     pace;
	struct srv_sockets  sockets;
	struct srv_blocked  blocked;
	char               *uris;  /* see srv_blocked_opts */
	struct ctl_ms_call *query; /* for them */
};

/* The drives of one engine since its latest start; see drives.h. */
struct srv_drives {
	struct srv_engines *s;
	unsigned            idx;
	Ctl__SmdDevResp    *list; /* NULL: none yet */
	struct srv_list_age age;
	/* The drive that an event or a command has named after that list. Empty: none. */
	char failed[UUID_TEXT_LEN + 1];
	bool is_unplugged, start_failed;

	bool                    saw_start; /* false for an engine that was taken over */
	bool                    is_loaded, is_embedded, is_writing;
	struct srv_drive_record record;
	char                   *stored; /* the text of its file; NULL: none */
};

struct srv_engines {
	/* Borrowed. */
	struct loop             *loop;
	const struct cfg_server *cfg;
	const struct srv_host   *host;
	struct ctl_client       *client;
	struct sec_tls          *tls;
	struct srv_events       *events;
	struct stor_host        *storage;

	struct har_harness   *harness;
	struct srv_join_sent *joins_sent[HAR_INSTANCES_MAX];
	struct srv_restart    restarts[HAR_INSTANCES_MAX];
	struct srv_cause      causes[HAR_INSTANCES_MAX];
	struct srv_cause start_errors[HAR_INSTANCES_MAX]; /* the first event of that severity */
	bool             failed_by_event[HAR_INSTANCES_MAX];
	bool has_foreign_rank[HAR_INSTANCES_MAX]; /* by the last answer to a join of this start */
	struct srv_drives       drives[HAR_INSTANCES_MAX];
	struct srv_keepalive    keepalive[HAR_INSTANCES_MAX];
	struct loop_timer      *watch_timer;
	struct srv_address_wait address_waits[HAR_INSTANCES_MAX];
	struct srv_crash_series crashes[HAR_INSTANCES_MAX];
	struct srv_subscribers  on_ready;
	srv_storage_cb          on_storage;
	void                   *storage_arg;
	bool                    refused[HAR_INSTANCES_MAX];
	bool                    wants_new_rank[HAR_INSTANCES_MAX];
	srv_join_cb             on_join;
	void                   *join_arg;

	STAILQ_HEAD(, srv_validation) validations; /* credentials that wait for a worker */
	unsigned n_verifying;
};

/* ---- engines.c: what the harness asks of us ---- */
void srv_engines_callbacks(struct srv_engines *s, struct har_callbacks *cb);
/* Sends the join of an engine that is joining. */
void srv_engines_join(struct srv_engines *s, struct har_instance *i);
/* Logs what the engines go through. */
int srv_engines_watch(struct srv_engines *s);

/* An event of one of this host's engines. */
void srv_engines_note_event(struct srv_engines *s, const struct srv_event *e);

/* ---- address_wait.c ---- */
/* For the harness: fails a start that certainly needs an address which is not there. */
int  srv_address_wait_on_launch(struct har_instance *i, struct fault *f, void *arg);
void srv_address_wait_on_failed_start(struct srv_engines *s, unsigned idx);
void srv_address_wait_cancel(struct srv_engines *s, unsigned idx);

/* ---- drives.c ---- */
/* Before each start of the engine. */
void srv_drives_reset(struct srv_engines *s, unsigned idx);
void srv_drives_on_failed_start(struct srv_engines *s, unsigned idx);
void srv_drives_fini(struct srv_drives *d);
/* Asks a ready engine for its list. */
void srv_drives_list(struct srv_engines *s, unsigned idx);
void srv_drives_on_event(struct srv_engines *s, unsigned idx, const struct srv_event *e);

/* ---- keepalive.c ---- */
int  srv_keepalive_init(struct srv_engines *s);
void srv_keepalive_fini(struct srv_engines *s);
/* Starts the passes over the engine's sockets that the event calls for. Does not wait. */
void srv_keepalive_note(struct srv_engines *s, unsigned idx, enum srv_pace_event event);
/* After the engine's exit. */
void srv_keepalive_forget(struct srv_engines *s, unsigned idx);

/* ---- upcall_security.c ---- */
void srv_validate_credentials(struct drpc_call *call, void *arg);

/* ---- restart.c ---- */
enum srv_restart_verdict { SRV_RESTART_NOW, SRV_RESTART_LATER, SRV_RESTART_DROP };
/*
 * What to do about an engine that ended itself: at once when it was not restarted within the window,
 * else at the window's end (in *ret_wait_ms), unless one waits for that already.
 */
enum srv_restart_verdict srv_restart_decide(bool restarted, uint64_t since_ms, uint64_t window_ms,
					    bool waiting, uint64_t *ret_wait_ms);
int                      srv_restart_init(struct srv_engines *s);
void                     srv_restart_fini(struct srv_engines *s);
void                     srv_restart_engine_ready(struct srv_engines *s, unsigned idx);
/* An engine of this host said it ends itself; by its index, or by its rank. */
void srv_restart_engine_ended(struct srv_engines *s, unsigned idx);
void srv_restart_self_terminated(struct srv_engines *s, uint32_t rank);
/* Starts the timer of a restart that was pending before a reexec. */
void srv_restart_resume(struct srv_restart *r);
