/*
 * Inside the harness room: the structures shared by its files.
 */
#pragma once

#include <sys/stat.h>

#include "common/engine_identity.h"
#include "common/vec.h"
#include "harness/embedded.h"
#include "harness/faults.h"
#include "harness/harness.h"
#include "harness/nvme_conf.h"
#include "harness/settings.h"
#include "harness/superblock.h"
#include "loop/adopt.h"

struct har_work;

/* The owned counterpart of har_notify. */
struct notify {
	bool              set;
	struct har_notify n; /* points into what follows */
	char             *uri;
	char             *drpc_path;
	char            **secondary_uris;
	uint32_t         *secondary_nctxs;
};

/* The last lines an engine printed, oldest first. */
struct output_ring {
	char    *lines[HAR_OUTPUT_LINES];
	unsigned next; /* slot of the next line */
};

/* The files that tell an engine's faults. See faults.c. */
struct har_sources {
	int                    report; /* -EBADF: the process has none */
	off_t                  report_size;
	char                  *program; /* what the wrapper script has run, or NULL */
	struct stat            program_state;
	struct engine_program  next_program; /* as read at program_state */
	char                  *report_text;
	struct engine_identity loaded; /* points into report_text */
	uint64_t               failed; /* the defects whose correction was tried in vain */
	uint64_t               unset;  /* those that it has for lack of a variable */
	struct har_next_start  next;
};

struct har_instance {
	struct har_harness *h;
	unsigned            idx;
	enum har_state      state;
	char               *superblock_path;

	/* One operation at a time touches the engine's storage. */
	struct har_work *work;

	bool                  has_superblock;
	struct har_superblock sb;

	/* Wishes that cannot be met at once. */
	bool want_start;      /* start when stopped and no worker is busy */
	bool want_check_mode; /* of that start */
	bool format_done;     /* a format was reported before the instance asked */
	bool is_held;         /* in PREPARING, until har_harness_release_starts() */
	bool give_up;         /* a stop came while a worker was busy for the start */

	bool replace;      /* for the join */
	bool was_replaced; /* the same, but the join does not clear it */
	bool check_mode;   /* of the running process */
	bool expected;     /* the end of the process was asked for */
	bool was_ready;    /* this process has been ready */
	bool join_retried; /* see har_instance_join_retried() */
	bool given_up;     /* the other engines take this process for dead */
	bool start_failed; /* the latest start did, and no stop was asked for since */

	bool was_given_commits; /* this program launched the process with their variable */

	/* settings.c. Both are NULL unless the latest process has older settings. */
	struct cfg_server *launch_config;
	char              *outdated_keys;

	struct loop_child     *child;
	char                  *binary;
	struct loop_timer     *limit; /* of STARTING */
	struct notify          notify;
	struct output_ring     output;
	struct har_set_up     *set_up;      /* of this process, set_up.c */
	struct rank_key        rank_key;    /* see har_embedded_set_key() */
	uint64_t               last_start;  /* see har_embedded_set_last_start() */
	bool                   is_embedded; /* while it is ready: har_embedded_owns_storage() */
	struct start_history   starts;
	struct har_nvme_conf   nvme_conf;
	struct har_join_result joined;
	struct har_faults      faults;
	struct har_sources     sources; /* of `faults` */
	char                   last_error[1024];

	har_done_cb reset_cb;
	void       *reset_arg;

	/* dRPC, call.c */
	VEC(struct har_call *) calls;   /* waiting */
	VEC(struct har_call *) running; /* sent, not answered */
};

struct har_watch {
	struct har_harness *h;
	har_watch_cb        cb;
	void               *arg;
	bool                removed;
	struct har_watch   *next;
};

struct har_harness {
	struct loop              *loop;
	struct har_opts           opts;
	char                     *server_path;
	char                     *fault_domain;
	struct har_instance      *instances;
	size_t                    n;
	struct loop_child_memory *memory; /* one for each instance; it outlives a crash */
	int                       memory_fd;
	bool                      started;
	bool                      stopping;
	bool                      holds_starts;
	loop_fn                   stop_done;
	void                     *stop_arg;
	struct har_watch         *watches;
	unsigned      notifying; /* depth of watch calls; removed watches are freed at 0 */
	struct db_ref followed;  /* counts while the superblocks name followed_system */
	uint64_t      followed_system;
};

/* corrections.c */
char *har_corrections_report_path(const struct har_instance *i);
/* Before the launch of i->binary. Leaves both results NULL if it is to run without the library. */
void har_corrections_prepare(const struct har_instance *i, char **ret_library, char **ret_report);

/* faults.c */
/* Sets i->faults to those of the configured program, without corrections. */
void har_faults_init(struct har_instance *i);
/* Sets i->faults to those of the process that sent i->notify, and logs them. */
void har_faults_examine(struct har_instance *i);
void har_faults_fini(struct har_instance *i);

/* process.c */
/* From the name of its socket; 0 until it has reported ready. */
pid_t har_process_engine_pid(const struct har_instance *i);
/* Signals the engine, or while that is unknown i->child and all its descendants. */
int har_process_signal(struct har_instance *i, int signum);

/* identity.c */
/* Writes what the host follows into the superblock of a ready engine, unless it has that. */
void har_instance_record_database(struct har_instance *i);
bool har_instance_records_followed(const struct har_instance *i);

/* instance.c */
int  har_instance_init(struct har_harness *h, unsigned idx, struct har_instance *i);
void har_instance_fini(struct har_instance *i);
/* After work that began while the engine ran: completes a stop that has waited for it. */
void har_instance_work_ended(struct har_instance *i);
/* Continues a start that was held, or ends it if it is no longer wanted. */
void har_instance_release_start(struct har_instance *i);
/* Kills the process, gives up waits; a worker that is busy ends later. */
void har_instance_shut(struct har_instance *i);
/* Watches a process that the previous program started. Takes its pipes, also on failure. n may be NULL. */
int har_instance_adopt_take(struct har_instance *i, const struct loop_child_state *child,
			    const struct har_notify *n);
/* Kills the process and reports the failure to the owner. */
void har_instance_fail_start(struct har_instance *i, const struct fault *f);
/* No process, no worker. */
bool har_instance_is_idle(const struct har_instance *i);

/* instance_work.c: what blocks, run on workers */
enum work_kind {
	WORK_CHECK,      /* what does the storage need? */
	WORK_PREPARE,    /* mount, memory, superblock */
	WORK_START,      /* record a start in superblock.starts, and write the superblock */
	WORK_SUPERBLOCK, /* write the superblock */
	WORK_RESET,      /* remove the superblock */
	WORK_AFTER_EXIT, /* clean up, unmount what does not outlive an engine */
};

struct har_work {
	struct har_instance    *i; /* NULL: nobody is interested any more */
	enum work_kind          kind;
	const struct stor_host *storage;
	unsigned                idx;
	char                   *superblock_path;
	char                   *system;
	char                   *socket_dir;
	char                   *fault_domain;
	struct har_superblock   sb; /* in and out */
	bool                    has_superblock;
	bool                    need_format;
	bool                    need_scm;
	enum stor_range_form    range_form; /* of daos_nvme.conf: first the wanted one, then its own */
	char                   *log_path;   /* of the engine */
	struct stat             log;
	bool                    replace; /* a format with --replace is pending */
	int                     err;
	struct fault            f;
	void (*done)(struct har_instance *i, struct har_work *w);
};
/* Takes a copy of the instance's superblock. The instance must have no work. 0 or a negative errno.
 */
int har_work_start(struct har_instance *i, enum work_kind kind,
		   void (*done)(struct har_instance *i, struct har_work *w));

/* engine_report.c */
struct strbuf;
void har_output_add(struct output_ring *o, const char *line);
void har_output_clear(struct output_ring *o);
/* The last three lines as one text, for a fault's description. */
void har_output_summary(const struct output_ring *o, struct strbuf *b);
void har_notify_clear(struct notify *n);
/* 0 or -ENOMEM; `to` is unchanged on failure. */
int har_notify_copy(const struct har_notify *from, struct notify *to);

/* harness.c */
void har_harness_state_changed(struct har_instance *i, enum har_state from, enum har_state to);
void har_harness_check_stopped(struct har_harness *h);

/* handover.c */
/* Maps the memory that a crashed program left, or new memory. */
int  har_memory_open(struct har_harness *h);
void har_memory_close(struct har_harness *h);

/* settings.c */
/* For Process.config_text. It points into the instance. */
ProtobufCBinaryData har_settings_save(const struct har_instance *i);
/* From now on the engine has the server's settings. */
void har_settings_forget(struct har_instance *i);
void har_settings_fini(struct har_instance *i);

/* set_up.c */
/* The process ended: the next one is set up anew. */
void har_set_up_forget(struct har_instance *i);

/* call.c */
/* Like har_instance_call(), but for an engine that is not ready yet. */
int har_instance_setup_call(struct har_instance *i, enum drpc_mgmt_method method,
			    const ProtobufCMessage *body, uint64_t timeout_ms, har_reply_cb cb,
			    void *arg);
/* Whether a caller waits for a change, or for a request about drives that the engine is working on. */
bool har_calls_must_finish(const struct har_instance *i);
/* Ends all calls of an instance with -ECANCELED. */
void har_calls_drop(struct har_instance *i);
