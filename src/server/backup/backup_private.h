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
	struct loop_timer     *periodic; /* NULL: not configured, or detached */
	uint64_t               saved_ms;
	char                   error[512];
};

/* ---- transfer.c ---- */
void srv_backup_read(struct rpc_call *call, const ProtobufCMessage *msg, void *arg);
void srv_transfer_fini(struct srv_transfer *t);

/* ---- periodic.c ---- */
int srv_backup_start_periodic(struct srv_backup *s);
