/* The db module across daos_server reexec. */
#pragma once

#include "handover/handover.pb-c.h"
#include "server/db/db.h"

/* Whether the database is open and current, and either leads or knows the leader. */
bool srv_db_is_serving(const struct srv_db *s);
/* Why the database cannot be closed and opened again now, as a clause; NULL when it can. */
const char *srv_db_activity(const struct srv_db *s, bool needs_leader);
/* Fails if the database is open, but its file system is too full to open it again. */
int srv_db_check_reopen(const struct srv_db *s, struct fault *f);
/* Whether this replica knows a leader, but has not heard from it in the last `ms`. */
bool srv_db_leader_is_silent(const struct srv_db *s, uint64_t ms);
/*
 * Starts to transfer leadership, if possible to a host with a joined engine. Returns false if this
 * replica does not lead, or no other voter answers.
 */
bool srv_db_transfer_leadership(struct srv_db *s);
/* Call it before srv_db_close(). */
void srv_db_save(const struct srv_db *s, Handover__Database *ret);
/*
 * Opens the database if it was open. After an error the module keeps trying, as it does for a
 * database that stopped.
 */
int srv_db_restore(struct srv_db *s, const Handover__Database *saved, struct fault *f);
/* Undoes srv_db_close() when there was no exec. */
void srv_db_reopen(struct srv_db *s, const Handover__Database *saved);
