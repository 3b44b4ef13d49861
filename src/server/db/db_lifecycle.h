/*
 * The system database of this replica from the start of the server to its end: when it is opened,
 * served, closed and set aside.
 */
#pragma once

#include "common/fault.h"
#include "loop/loop.h"
#include "replicas/replicas.pb-c.h"
#include "server/gate.h"

struct srv_server;

int  srv_begin_init(struct srv_server *s);
void srv_begin_fini(struct srv_server *s);
/* The storage is mounted. A database on it is opened now; without one the other replicas are asked. */
int srv_begin(struct srv_server *s, struct fault *f);
/* The database stopped by itself: it is reopened after a pause, until that succeeds. */
void srv_begin_failed(struct srv_server *s);

/*
 * Closes the database and keeps it closed until srv_db_resume(). done(arg) runs when no file is open
 * any more, which may be inside this call.
 */
void srv_db_close(struct srv_server *s, loop_fn done, void *arg);

enum srv_db_format {
	SRV_DB_FORMAT_NONE, /* the format failed */
	SRV_DB_FORMAT_PLAIN,
	SRV_DB_FORMAT_FORCED,
	SRV_DB_FORMAT_REPLACE,
};
/* After a format: reopens the database if it is still there. */
void srv_db_resume(struct srv_server *s, enum srv_db_format format);

/* Somebody asked for the status of this replica. A replica's request tells what that one has. */
void srv_db_status_asked(struct srv_server *s, const Replicas__ReplicaStatusReq *req);
/* A raft link of another generation arrived: the replicas are polled soon. */
void srv_db_link_refused(struct srv_server *s);

/* Whether the storage is mounted and holds no database. */
bool srv_db_is_blank(const struct srv_server *s);
/* Whether a replica has adopted the generation of the open database. */
bool srv_db_peer_waits(const struct srv_server *s, const char *address);
/* Whether a replica gave no answer in the last round. Adding it would hold up the others. */
bool srv_db_peer_is_down(const struct srv_server *s, const char *address);
/* Corrects what the gate knows of the database by what the other replicas have reported. */
void srv_db_restrict(const struct srv_server *s, struct srv_gate_self *self);
