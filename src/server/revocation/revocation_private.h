/* State of the revocation module, and what its files offer each other. */
#pragma once

#include "admin/revocation.pb-c.h"
#include "common/uuid.h"
#include "control/fanout.h"
#include "drpc/drpc.h"
#include "harness/harness.h"
#include "security/revocation.h"
#include "server/db/db.h"
#include "server/host/host.h"
#include "server/revocation/revocation.h"

struct srv_copies {
	char       *state_path;
	char       *storage_path; /* NULL: the host has no storage */
	struct uuid storage;      /* of engine 0 when its file was read; empty: not mounted */
	uint64_t    saved;        /* the number of changes that the files hold */
	bool        busy;
};

struct srv_stored_list {
	char   stamp[24]; /* of the last write that was made or read here */
	bool   dirty;     /* the database may lack something */
	bool   busy;
	bool   commanded; /* by an administrator, whose request is in the history */
	size_t n_written; /* since it was last complete */
};

enum srv_peer_state {
	SRV_PEER_PENDING,
	SRV_PEER_NEEDS_LIST,
	SRV_PEER_CURRENT,
	SRV_PEER_FAILED,
	SRV_PEER_UNSUPPORTED,
};

struct srv_peer {
	char                address[SYS_ADDR_SIZE];
	enum srv_peer_state state;
	bool                is_replica;
	char serial[SEC_SERIAL_SIZE]; /* of its certificate; empty without an answer */
	char key_id[SEC_KEY_ID_SIZE];
};

struct srv_spread {
	VEC(struct srv_peer) peers;
	struct sec_revocations news;   /* for the next round */
	struct strbuf          recent; /* the news of this round */
	bool                   wanted;
	bool                   settled; /* each peer was asked since the last request for a round */
	unsigned               repeats;
	struct loop_timer     *timer;

	/* The running batch. */
	struct ctl_fanout *batch;
	VEC(size_t) asked;           /* indexes of peers */
	struct strbuf         whole; /* empty unless the batch sends the whole list */
	Admin__SyncRevokedReq req;
};

struct srv_waiting_call;

struct srv_revocation {
	struct srv_revocation_deps deps;
	struct loop               *loop;
	struct loop_timer         *advance;
	bool                       detached;
	bool                       had_rank;

	struct sec_revocations list;
	uint64_t               digest;
	uint64_t               changes; /* counts the merges that changed the list */

	struct srv_copies      copies;
	struct srv_stored_list stored;
	struct srv_spread      spread;
	VEC(struct srv_waiting_call *) waiting;
};

/* ---- module.c ---- */

/* Runs the advance functions below from the loop. */
void srv_revocation_wake(void *revocation);
/* Merges entries into the list and puts them in force. 0, -E2BIG or -ENOMEM. */
int srv_revocation_merge(struct srv_revocation *s, const struct sec_revocations *from);
/* The same for a text. Problems are logged with the name of the source. */
void srv_revocation_merge_text(struct srv_revocation *s, const void *text, size_t len,
			       const char *source);
/* Whether this host is the leader and its database is open. */
bool srv_revocation_leads(const struct srv_revocation *s);

/* ---- copies.c ---- */

int  srv_copies_init(struct srv_revocation *s);
void srv_copies_advance(struct srv_revocation *s);
void srv_copies_fini(struct srv_revocation *s);

/* ---- database.c ---- */

/* Merges the database's entries if they have changed. */
void srv_stored_list_read(struct srv_revocation *s);
void srv_stored_list_advance(struct srv_revocation *s);

/* ---- spread.c ---- */

int srv_spread_init(struct srv_revocation *s);
/* Starts a new round after that time, instead of the one that runs. */
void srv_spread_request(struct srv_revocation *s, uint64_t delay_ms);
void srv_spread_fini(struct srv_revocation *s);

/* ---- requests.c ---- */

int  srv_requests_register(struct srv_revocation *s, struct rpc_server *rpc,
			   struct drpc_server *drpc);
void srv_requests_advance(struct srv_revocation *s);
/* Fails the changes that wait for the database. */
void srv_requests_fail_changes(struct srv_revocation *s, int err, const struct fault *f);
void srv_requests_fini(struct srv_revocation *s);
