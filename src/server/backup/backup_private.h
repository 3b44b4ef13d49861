/* State of the backup module. */
#pragma once

#include "admin/backup.pb-c.h"
#include "server/backup/backup.h"
#include "server/db/db.h"
#include "server/host/host.h"

#define SRV_TRANSFERS_MAX 8

/* A backup that a client is reading. */
struct srv_transfer {
	uint8_t              *data;    /* NULL: the slot is free */
	Admin__BackupReadResp summary; /* the fields that every chunk carries */
	struct loop_timer    *expiry;
};

struct srv_backup {
	const struct srv_host *host;
	struct srv_db         *database;
	struct srv_eventlog   *eventlog;
	struct srv_transfer    transfers[SRV_TRANSFERS_MAX];
	struct loop_timer     *periodic; /* NULL: turned off, or detached */
	struct srv_backup_job *job;      /* the periodic backup that is being saved, or NULL */
	char                  *dir;      /* of the periodic backups */
	bool                   lacks_dir;
	enum fs_backing        backing;
	uint64_t               saved_ms;
	uint64_t               fresh_ms; /* loop time at which no backup was missing */
	char                   error[512];
};

/* ---- transfer.c ---- */
void srv_backup_read(struct rpc_call *call, const ProtobufCMessage *msg, void *arg);
void srv_transfer_fini(struct srv_transfer *t);

/* ---- series.c; these functions block ---- */

/* The files DIR/PREFIXnNUMBER-TIME.backup, and the directories that end in .damaged instead. */
struct srv_series {
	const char *dir;
	char        prefix[320];
};

/* The default directory, below the state directory or else fallback. NULL: there is none. */
char *srv_series_default_dir(const char *fallback);
/* Creates the directory, and returns the path for the next backup. tag follows its time. */
int srv_series_next(const struct srv_series *s, const char *tag, bool is_damaged, char **ret);
/* Removes all but the newest. */
int srv_series_prune(const struct srv_series *s, int64_t keep, struct fault *f);

/* ---- periodic.c ---- */
int srv_backup_start_periodic(struct srv_backup *s);
/* Waits a moment for a backup that is being saved. One that hangs is left behind. */
void srv_backup_stop_periodic(struct srv_backup *s);
