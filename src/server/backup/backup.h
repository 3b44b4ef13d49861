/* Backups of the system database, on request and periodically. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct rpc_server;
struct srv_backup;
struct srv_db;
struct srv_eventlog;
struct srv_host;

/* host, database and eventlog are borrowed. */
int srv_backup_new(const struct srv_host *host, struct srv_db *database,
		   struct srv_eventlog *eventlog, struct srv_backup **ret);
int srv_backup_register(struct srv_backup *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_backup_free() after. Both accept NULL. */
void               srv_backup_detach(struct srv_backup *s);
struct srv_backup *srv_backup_free(struct srv_backup *s);
/* Whether a client has read part of a backup and may ask for the rest. */
bool srv_backup_is_being_read(const struct srv_backup *s);
/* Why the latest periodic backup failed; empty if it did not. */
const char *srv_backup_error(const struct srv_backup *s);
/* Wall time of the last periodic backup that this process saved; 0: none. */
uint64_t srv_backup_saved_ms(const struct srv_backup *s);
