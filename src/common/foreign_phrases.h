/*
 * The phrases of other programs that a decision here depends on, because those programs give
 * nothing else to tell the cases apart. Each stands under its origin. Where our server answers in
 * the place of such a program, it sends the same phrase, so none of them may be reworded.
 *
 * The summaries in mutes of earlier releases stand beside their kinds, in health/finding_kinds.h.
 * Our own phrases that give an error its cause for scripts are in error_cause.h.
 * No decision depends on any other wording: use a fault code, a field or an errno instead.
 */
#pragma once

/* DAOS 2.8, src/control/system/errors.go: plain gRPC errors that its clients also match. */
#define FOREIGN_RAFT_UNAVAILABLE "raft service unavailable (not started yet?)"
#define FOREIGN_STEP_UP          "leader step-up in progress (try again)"
#define FOREIGN_UNINITIALIZED    "system is uninitialized (storage format required?)"
#define FOREIGN_EMPTY_GROUP      "empty group map (all ranks excluded?)"

/* hashicorp/raft, which DAOS 2.8 passes on: the leader has changed during a request. */
#define FOREIGN_LEADERSHIP_LOST "leadership lost while committing log"

/* DAOS 2.8, src/control/system/errors.go: the texts of a pool that is not found, which the library passes on without a code. */
#define FOREIGN_NO_SUCH_LABEL "unable to find pool service with label "
#define FOREIGN_NO_SUCH_UUID  "unable to find pool service with uuid "

/* The same file: the refusal of a join, which a host keeps only as text. */
#define FOREIGN_ADMIN_EXCLUDED "has been administratively excluded"

/* DAOS 2.8, src/control/server/mgmt_pool.go: refusals without a fault code. */
#define FOREIGN_NO_TARGET_RANKS  "pool request contains zero target ranks"
#define FOREIGN_NO_SERVICE_RANKS "unable to find any available service ranks"

/* DAOS 2.8, src/control/server/mgmt_system.go: refusals without a fault code. */
#define FOREIGN_ALL_EXCLUDED  "all requested ranks are administratively excluded"
#define FOREIGN_NO_POOL_RANKS "no pool-ranks found to operate on with request params"

/* DAOS 2.8, src/control/server/interceptors.go: a certificate of the wrong role. */
#define FOREIGN_NO_PERMISSION "does not have permission to call"
#define FOREIGN_ROLE_MISMATCH "component mismatch ("

/* DAOS 2.8, src/control/server/faults.go: fault 603, where only its text is passed on. */
#define FOREIGN_WRONG_SYSTEM "request system does not match"

/* The same file, from DAOS 2.2 on: in faults 616 and 617, the server's version follows these. */
#define FOREIGN_SERVER_COMPONENT  "components server:"
#define FOREIGN_INSECURE_VERSIONS "versions "

/* The same file in DAOS 2.0: in fault 603, this follows the name that the request gave. */
#define FOREIGN_NAMES_DIFFER " != "

/* DAOS 2.8, src/control/lib/daos/pool_property.go: self_heal without a value, as dmg prints it. */
#define FOREIGN_PROP_NOT_SET "not set"

/* DAOS 2.8, src/control/pbin/app.go: its helper refuses the calling program. */
#define FOREIGN_HELPER_CALLER "may only be invoked by"

/* DAOS 2.8, src/include/daos_errno.h: a pool's result of a system command has only a text. */
#define FOREIGN_DER_NONEXIST "DER_NONEXIST"
#define FOREIGN_DER_BUSY     "DER_BUSY"

/* DAOS 2.8, src/bio: the engine's events about a drive begin with this and the drive's UUID. */
#define FOREIGN_DRIVE_EVENT "Device: "

/* DAOS 2.8, src/engine/drpc_ras.c, and the embedded engine: events about other ranks. */
#define FOREIGN_SWIM_DEAD  "SWIM marked rank as dead."
#define FOREIGN_SWIM_ALIVE "SWIM marked rank as alive."

/* This project: the result of a rank has no field for these facts. */
#define FOREIGN_RANK_UNCHANGED "unchanged: it is not administratively excluded"
#define FOREIGN_NO_RESULT      "the host gave no result for this rank"

/* Earlier releases: the message of a stored system_set_attr event that only deletes. */
#define FOREIGN_ATTR_DELETE "delete="
#define FOREIGN_ATTR_SET    " set="

/* libraft: the beginnings of its last error after a write to its log. */
#define FOREIGN_RAFT_WRITE_FAILED "write failed"
#define FOREIGN_RAFT_SHORT_WRITE  "short write"

/* libyaml: the beginnings of problems, and the ends of contexts. */
#define FOREIGN_YAML_CONTROL       "control characters"
#define FOREIGN_YAML_UNEXPECTED    "found unexpected"
#define FOREIGN_YAML_FLOW_SEQUENCE "flow sequence"
#define FOREIGN_YAML_FLOW_MAPPING  "flow mapping"
#define FOREIGN_YAML_SIMPLE_KEY    "simple key"
#define FOREIGN_YAML_QUOTED        "quoted scalar"

/* OpenSSL 3: the peer refuses this program's certificate. */
#define FOREIGN_TLS_OWN_REVOKED "alert certificate revoked"
