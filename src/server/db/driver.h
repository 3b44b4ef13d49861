/* The driver of the state machine in lifecycle.h. It turns what happens into events, and carries out the actions. */
#pragma once

#include "common/fault.h"
#include "replicas/replicas.pb-c.h"
#include "server/db/lifecycle.h"

struct srv_db;

int  srv_driver_init(struct srv_db *s);
void srv_driver_fini(struct srv_db *s);
/* Sends an event that has no data. */
void srv_driver_send(struct srv_db *s, enum srv_life_event_type type);
/*
 * The storage of engine 0 is mounted. Returns the error of opening the database, or -EINPROGRESS:
 * the engine then gets the result by har_instance_storage_checked().
 */
int srv_driver_mounted(struct srv_db *s, struct fault *f);
/*
 * Opens the database after a reexec, before the loop runs; it blocks. After an error the replica
 * keeps trying.
 */
int srv_driver_restore(struct srv_db *s, struct srv_life_memory memory, struct fault *f);
/* Undoes srv_db_close(). */
void srv_driver_resume(struct srv_db *s, enum srv_life_resume how, struct srv_life_memory memory);
/* Call it for each status request. That of another replica also says which database it has. */
void srv_driver_asked(struct srv_db *s, const Replicas__ReplicaStatusReq *req);
