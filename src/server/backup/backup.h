/* Backups of the system database, on request and periodically. */
#pragma once

#include <stdbool.h>

struct rpc_server;
struct srv_backup;
struct srv_db;
struct srv_host;

/* host and database are borrowed. */
int srv_backup_new(const struct srv_host *host, struct srv_db *database, struct srv_backup **ret);
int srv_backup_register(struct srv_backup *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_backup_free() after. Both accept NULL. */
void               srv_backup_detach(struct srv_backup *s);
struct srv_backup *srv_backup_free(struct srv_backup *s);
/* Whether a client has read part of a backup and may ask for the rest. */
bool srv_backup_is_being_read(const struct srv_backup *s);
