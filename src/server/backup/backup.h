/* Backups of the system database, on request, periodically and before it is destroyed. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "common/fs_memory.h"

struct fault;
struct rpc_server;
struct srv_backup;
struct srv_db;
struct srv_eventlog;
struct srv_host;
struct stor_host;

/* host, database and eventlog are borrowed. */
int srv_backup_new(const struct srv_host *host, struct srv_db *database,
		   struct srv_eventlog *eventlog, struct srv_backup **ret);
int srv_backup_register(struct srv_backup *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_backup_free() after. Both accept NULL. */
void               srv_backup_detach(struct srv_backup *s);
struct srv_backup *srv_backup_free(struct srv_backup *s);
/* Whether a client has read part of a backup and may ask for the rest. */
bool srv_backup_is_being_read(const struct srv_backup *s);
/* Why the latest periodic backup failed, or that it is overdue; empty if neither. */
const char *srv_backup_error(const struct srv_backup *s);
/* Whether this replica saves none for lack of a directory, although they are not turned off. */
bool srv_backup_lacks_directory(const struct srv_backup *s);
/* Whether a reboot would erase them, as of the start or the latest backup. */
enum fs_backing srv_backup_backing(const struct srv_backup *s);
/* Wall time of the last periodic backup that this process saved; 0: none. */
uint64_t srv_backup_saved_ms(const struct srv_backup *s);
/* Seconds between periodic backups; 0: this server saves none. */
uint64_t srv_backup_interval_s(const struct srv_backup *s);

/*
 * Saves every copy of the database on this host outside its storage, and logs the outcome. The
 * database must be closed. It blocks, and may run on any thread.
 * Returns a sentence that says where they are, or why not; the caller frees it. NULL: there was none.
 * It sets *unsaved if the caller must not destroy the database.
 */
char *srv_backup_save_copies(const struct srv_host *host, const struct stor_host *storage,
			     struct fault *unsaved);
/* Fails if that is to be expected. It changes nothing, blocks, and may run on any thread. */
int srv_backup_check_places(const struct srv_host *host, const struct stor_host *storage,
			    struct fault *f);
