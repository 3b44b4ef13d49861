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

/* Somebody asked for the status of this replica. A replica's request tells what that one has. */
void srv_db_status_asked(struct srv_db *s, const Replicas__ReplicaStatusReq *req);
/* A raft link of another generation arrived: the replicas are polled soon. */
void srv_db_link_refused(struct srv_db *s);

/* Corrects what the gate knows of the database by what the other replicas have reported. */
void srv_db_restrict(const struct srv_db *s, struct srv_gate_self *self);
