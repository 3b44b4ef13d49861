/*
 * The system database of this replica from the start of the server to its end: when it is opened,
 * served, closed and set aside.
 */
#pragma once

#include "common/fault.h"
#include "loop/loop.h"
#include "replicas/replicas.pb-c.h"
#include "server/request/gate.h"

struct srv_db;

int  srv_begin_init(struct srv_db *s);
void srv_begin_fini(struct srv_db *s);
/* The storage is mounted. A database on it is opened now; without one the other replicas are asked. */
int srv_begin(struct srv_db *s, struct fault *f);
/*
 * Opens the database again after it was closed for a reexec. `served`: it had passed the comparison
 * with the other replicas. Reads are served from applied_index on. After an error it keeps trying.
 */
int srv_begin_resume(struct srv_db *s, bool served, uint64_t applied_index, struct fault *f);
/* Whether the directory has been examined, or is to be examined again after a failure. */
bool srv_begin_is_mounted(const struct srv_db *s);

/* Somebody asked for the status of this replica. A replica's request tells what that one has. */
void srv_db_status_asked(struct srv_db *s, const Replicas__ReplicaStatusReq *req);
/* A raft link of another generation arrived: the replicas are polled soon. */
void srv_db_link_refused(struct srv_db *s);

/* Corrects what the gate knows of the database by what the other replicas have reported. */
void srv_db_restrict(const struct srv_db *s, struct srv_gate_self *self);
