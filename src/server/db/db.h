/*
 * This host's replica of the system database: opening and closing it, leadership and the replica
 * set. Other modules read and change the content through srv_db_get().
 */
#pragma once

#include "common/sysprop.h"
#include "replica/replica.h"
#include "server/request/gate.h"
#include "system/system.h"

struct ctl_client;
struct har_harness;
struct rpc_io;
struct rpc_server;
struct sec_tls;
struct srv_db;
struct srv_engines;
struct srv_events;
struct srv_host;
struct srv_names;
struct stor_host;

/* All borrowed. */
struct srv_db_deps {
	struct srv_host    *host; /* this module maintains its list of replicas */
	struct stor_host   *storage;
	struct ctl_client  *client;
	struct sec_tls     *tls; /* NULL: plaintext */
	struct rpc_io      *io;
	struct srv_names   *names;
	struct srv_events  *events;
	struct srv_engines *engines;
	struct har_harness *harness;
};

int srv_db_new(const struct srv_db_deps *deps, struct srv_db **ret);
int srv_db_register(struct srv_db *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_db_free() after. Both accept NULL. */
void           srv_db_detach(struct srv_db *s);
struct srv_db *srv_db_free(struct srv_db *s);

enum srv_db_topic {
	SRV_DB_CHANGED,      /* a change was applied, on the leader or a follower */
	SRV_DB_STEPPED_UP,   /* this replica now leads; for work that must come first */
	SRV_DB_LEADING,      /* follows STEPPED_UP, once the update of the voters has started */
	SRV_DB_STEPPED_DOWN, /* it lost leadership, or the database is about to be closed */
	_SRV_DB_TOPIC_MAX
};

int srv_db_subscribe(struct srv_db *s, enum srv_db_topic topic, loop_fn fn, void *arg);
/* Sets the one receiver of events for the history. is_loss: changes may have been discarded. */
typedef void (*srv_db_event_cb)(const char *id, bool is_loss, const char *message, void *arg);
void srv_db_on_event(struct srv_db *s, srv_db_event_cb cb, void *arg);
/* Takes a raft link that another replica has opened, and its fd. */
void srv_db_accept_link(struct srv_db *s, int fd, uint64_t id, const char *address,
			const char *peer_ip);
/*
 * The only replica opens the database on its mounted storage, although its first engine has not come that
 * far. Does nothing on other hosts, and after an erase.
 */
void srv_db_open_without_engine(struct srv_db *s);
/* From now on all requests are refused and the database is not reopened. */
void srv_db_begin_erase(struct srv_db *s);

/* ---- closing ---- */

/*
 * Closes the database and keeps it closed until srv_db_resume(). done(arg) runs when no file is open
 * any more, which may be inside this call.
 */
void srv_db_close(struct srv_db *s, loop_fn done, void *arg);

enum srv_db_format {
	SRV_DB_FORMAT_NONE, /* the format failed */
	SRV_DB_FORMAT_PLAIN,
	SRV_DB_FORMAT_FORCED,
};

/* After a format: reopens the database if it is still there. */
void srv_db_resume(struct srv_db *s, enum srv_db_format format);
/* --auto-format has formatted all engines, so this host may begin a system. */
void srv_db_note_auto_format(struct srv_db *s);

/* ---- state ---- */

/* Whether the database of this replica runs, exists but does not run, or is absent. */
enum srv_db_state srv_db_state(const struct srv_db *s);
/* NULL while the database is closed. Do not keep the pointer across a callback. */
struct sys_db *srv_db_get(const struct srv_db *s);
/* The open database; zero while it is closed. */
struct db_ref srv_db_ref(const struct srv_db *s);
/* Whether raft has elected this replica. The step-up may still be running. */
bool srv_db_is_elected(const struct srv_db *s);
/* Whether this replica is the leader and has completed its step-up. Its database is then open. */
bool srv_db_is_leading(const struct srv_db *s);
/* The database while this replica leads and the server is not stopping; else NULL. As srv_db_get(). */
struct sys_db *srv_db_if_leading(const struct srv_db *s);
/* Whether this host is configured as a replica and was not removed by command. */
bool srv_db_is_replica(const struct srv_db *s);
bool srv_db_is_closing(const struct srv_db *s);
bool srv_db_is_erasing(const struct srv_db *s);
/* Whether it has stopped by itself, or could not be reopened. */
bool srv_db_has_failed(const struct srv_db *s);
/* The latest failure; empty when there is none. */
const char *srv_db_cause(const struct srv_db *s);
/* What each group of a conflict has, for people; empty when there is none. */
const char *srv_db_conflict(const struct srv_db *s);
/* Whether it is served under a leader, and no replica or member is known to contradict it. */
bool srv_db_is_uncontested(const struct srv_db *s);
/* Whether a leader lacks changes that were committed here, and that is not settled yet. */
bool srv_db_is_contradicted(const struct srv_db *s);
/* Why it accepts no requests if its members follow another database; else empty. */
const char *srv_db_superseded_cause(const struct srv_db *s);
/* What to do if this blank replica waits for a silent host to start a new system; else empty. */
const char *srv_db_bootstrap_cause(const struct srv_db *s);
/* What the takeover of upstream's database waits for; NULL when none is pending. */
const char *srv_db_takeover_status(const struct srv_db *s);
/* What the gate needs to know about this server. Its strings are borrowed. */
struct srv_gate_self srv_db_describe(const struct srv_db *s);
/* Whether the storage is mounted and has no database. */
bool srv_db_is_blank(const struct srv_db *s);
bool srv_is_voter(const struct rep_info *info, const char *address);

/*
 * Hands the leadership to that voter, after the changes of pools that run (pause.h). NULL stands for
 * any voter that has a joined engine and is not reserved. If it returns 0, cb runs once, possibly
 * inside this call: with -EAGAIN when this server no longer leads.
 */
int srv_db_transfer(struct srv_db *s, const char *address, sys_done_cb cb, void *arg);

/*
 * ReplicaRemove for the leader's own modules. If it returns 0, cb runs once, possibly inside this
 * call. If the leader itself is removed, it transfers leadership and cb gets -ECANCELED.
 * The next leader must then repeat the removal.
 */
int srv_db_remove_replica(struct srv_db *s, const char *address, sys_done_cb cb, void *arg,
			  struct fault *f);
/*
 * The replicas that a leader has named to this host, also under an earlier configuration. They are
 * polled while this replica has no copy, so it finds the leader if its list names only new replicas.
 */
void srv_db_set_learned_replicas(struct srv_db *s, const char (*replicas)[SYS_ADDR_SIZE], size_t n);
/* Fills ret with up to max replicas that failed their latest poll, borrowed. Returns how many. */
size_t srv_db_silent_replicas(const struct srv_db *s, const char **ret, size_t max);
/* Whether the raft group, *ret, was changed by command or has a host that is not configured. */
bool srv_db_group_overrides_config(const struct srv_db *s, struct rep_info *ret);
/*
 * On a follower, defers a read until the leader's completed writes are applied here. Returns true if
 * the caller must defer the call. It is later resumed, or redirected to the leader.
 */
bool srv_db_defer_read(struct srv_db *s, struct rpc_call *call);
typedef void (*srv_caught_up_fn)(bool is_behind, void *arg);
/* The same for other readers. If it returns true, fn runs later, also if the follower stays behind. */
bool srv_db_catch_up(struct srv_db *s, srv_caught_up_fn fn, void *arg);

/* ---- failed changes ---- */

/* The error of a database change that did not happen, as a client receives it. */
void srv_db_status(const struct srv_db *s, int err, const struct fault *f, struct rpc_status *ret);
/*
 * Ends a call whose change the system database did not make. If leadership was lost, the client repeats
 * the call on the next leader, so changes must be idempotent.
 */
void srv_call_fail_db(const struct srv_db *s, struct rpc_call *call, int err,
		      const struct fault *f);

/* ---- settings; the database must be open ---- */

/* The release of this host's engines, as clients are told it. DAOS_VERSION if they have none. Borrowed. */
const char *srv_daos_version(const struct srv_db *s);
/* The value of a property in force, borrowed. */
const char *srv_system_property(const struct srv_db *s, const struct sysprop *p);
/* The self_heal property in force, borrowed. */
const char *srv_self_heal_policy(const struct srv_db *s);
bool        srv_checker_is_enabled(const struct srv_db *s);
