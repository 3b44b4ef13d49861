/* State shared by reexec.c, which serves the command, and reexec_steps.c, which carries it out. */
#pragma once

#include "server/daemon/contact.h"
#include "server/daemon/handover.h"
#include "server/daemon/reexec.h"
#include "server/daemon/reexec_check.h"
#include "server/daemon/warmup.h"

/* From DRAINING to CLOSING, new connections wait in the backlog. */
enum srv_reexec_phase {
	SRV_REEXEC_IDLE,
	SRV_REEXEC_READING,      /* a command has connected */
	SRV_REEXEC_CHECKING,     /* the new program checks state and configuration */
	SRV_REEXEC_WAITING,      /* for an idle moment; the server works as usual */
	SRV_REEXEC_DRAINING,     /* gRPC calls finish */
	SRV_REEXEC_QUIESCING,    /* upcalls finish */
	SRV_REEXEC_TRANSFERRING, /* leadership */
	SRV_REEXEC_CLOSING,      /* the database; then the exec */
	SRV_REEXEC_REOPENING,    /* the database, because there was no exec */
	SRV_REEXEC_RESUMING,     /* after the exec, until the management service answers */
};

struct srv_reexec {
	struct srv_reexec_deps deps;
	struct loop           *loop;
	enum srv_reexec_phase  phase;
	uint64_t               phase_ms; /* when it began */
	struct loop_timer     *tick;

	int             listen_fd;
	struct loop_fd *listen_watch;
	int             requester_fd; /* negative while IDLE */
	uint32_t        timeout_s;
	uint64_t        deadline_ms;

	struct srv_reexec_check check;
	uint64_t                checked_ms;
	uint64_t                paused_ms;        /* when the last attempt began */
	bool                    awaits_files;     /* a file operation has ended that attempt */
	uint64_t                only_requests_ms; /* when nothing else was last in its way */
	uint64_t                resigned_ms;      /* when it last offered the leadership early */
	char                    obstacle[160];    /* what the request last waited for */
	Handover__Database      database;         /* as it was before it was closed */
	bool                    database_closed;
	bool                    pauses_changes; /* of pools */
	struct fault            exec_fault;
	struct srv_warmup       warmup;
	struct srv_contact      contact;

	bool     found_no_leader; /* after the exec that started this program */
	uint64_t resumed_index;   /* what the previous program had applied */
};

/* ---- reexec.c ---- */
void srv_reexec_set_phase(struct srv_reexec *x, enum srv_reexec_phase phase);
/* Reports that the server was not replaced, and ends the request. */
void srv_reexec_refuse(struct srv_reexec *x, const struct fault *cause);
/* Whether the command has closed its connection, for example after Ctrl-C. */
bool srv_reexec_is_abandoned(const struct srv_reexec *x);

/* ---- reexec_steps.c ---- */
void srv_reexec_start_check(struct srv_reexec *x);
/* Begins or ends this request's pause of pool changes, unless that is so already. */
void srv_reexec_pause_changes(struct srv_reexec *x, bool pauses);
/* Advances the phases from CHECKING to REOPENING. */
void srv_reexec_step(struct srv_reexec *x);

/* ---- reexec_exec.c ---- */
/* Returns only on failure, with nothing changed. */
int srv_reexec_exec(struct srv_reexec *x, struct fault *f);
