/*
 * Logs and facts of a host in a directory, for support: one step of a collection at a time, the same steps for
 * `dmg support collect-log`, which asks servers for them, and `daos_server support collect-log`.
 *
 * Results go to FOLDER/HOSTNAME/<part>/; directories are made with mode 0700. Everything is BLOCKING. Only commands
 * that are named here are run, whatever a request says, and none through a shell.
 */
#pragma once

#include "common/fault.h"
#include "common/str.h"

struct cfg_server;

/* Numbers are those of CollectLogReq.LogFunction. */
enum sup_step {
	SUP_SERVER_CONFIG  = 0,
	SUP_SYSTEM_COMMAND = 1, /* command: one of sup_system_commands */
	SUP_SERVER_LOG     = 2, /* command: one of sup_server_logs */
	SUP_EXTRA_LOGS     = 3,
	SUP_SERVER_COMMAND = 4,  /* command: one of sup_server_commands */
	SUP_TRANSFER       = 11, /* hands the folder to support_config.file_transfer_exec */
	SUP_ARCHIVE        = 12, /* packs the folder into FOLDER.tar.gz */
};

/* Ended by NULL. */
extern const char *const sup_system_commands[];
extern const char *const sup_server_logs[]; /* EngineLog, ControlLog, HelperLog */
extern const char *const sup_server_commands[];

/* Which part of logs; all NULL or empty: everything. */
struct sup_period {
	const char *start_date, *end_date; /* YYYY-MM-DD, both or none */
	const char *start_time, *end_time; /* HH:MM:SS */
};
/* -EINVAL with a plain fault that names what is wrong. */
int sup_period_check(const struct sup_period *p, struct fault *f);

struct sup_request {
	enum sup_step            step;
	const char              *command;
	const char              *folder;
	const char              *extra_dir;
	const char              *transfer_args;
	struct sup_period        period;
	bool                     stop_on_error; /* also at one log of several engines' */
	const struct cfg_server *cfg; /* whose logs, and what is kept of it */
	const char *config_file;      /* kept as it is; NULL: the configuration as the server understood it */
};
int sup_collect(const struct sup_request *req, struct fault *f);

/* ---- a whole collection ---- */

/* What `collect-log` of any program is told; all may be NULL. */
struct sup_options {
	const char       *folder, *extra_dir, *transfer_args;
	const char       *log_types; /* `admin,control,server`: these logs and nothing else */
	struct sup_period period;
	bool              archive, stop_on_error;
};

struct sup_item {
	enum sup_step step;
	const char   *command;
};
struct sup_plan {
	struct sup_item items[24];
	size_t          n, n_steps; /* items; different steps among them */
	char           *folder;     /* of the options, or /tmp/daos_support_server_logs_<now> */
};
/* Checks options. */
int  sup_plan(const struct sup_options *o, struct sup_plan *ret, struct fault *f);
void sup_plan_fini(struct sup_plan *p);
/* A request for one item. */
struct sup_request sup_request(const struct sup_options *o, const struct sup_plan *p, size_t item);
/* Whether the next item belongs to another step. */
bool sup_step_ends(const struct sup_plan *p, size_t item);

/* Runs this program with options and the words of command after its first; output goes to a file in dir. */
int sup_run_self(char *const *options, const char *command, const char *dir, struct fault *f);
/*
 * Creates the folder and the private directories `below` it ("" for none). Refuses links and
 * directories of another user.
 */
int sup_make_dir(const char *folder, const char *below, struct fault *f);
/*
 * Where a server collects: the folder, or FOLDER.server if another user's dmg on this host has the
 * folder. The caller frees it; NULL without memory.
 */
char *sup_server_folder(const char *folder);
/* FOLDER.server if another user has created it, else NULL. The caller frees it. */
char *sup_find_server_folder(const char *folder);
/* Packs the collections in a folder into FOLDER.tar.gz, mode 0600. Root also packs sup_find_server_folder(). */
int sup_archive(const char *folder, struct fault *f);

/* Shown on stdout: `\r[====…] N/M`. Called after each step, and once more at the end. */
struct sup_progress {
	unsigned done, total;
};
void sup_progress(struct sup_progress *p);
