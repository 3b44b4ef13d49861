/* State of the admission module. */
#pragma once

#include "server/admission/admission.h"
#include "server/db/db.h"
#include "server/host/host.h"
#include "server/request/call.h"
#include "server/request/names.h"

/* Calls that wait before their handler, hold.c. */
struct srv_holds {
	VEC(struct rpc_call *) waiting; /* for leadership to be confirmed */
	bool               confirming;
	struct loop_timer *limit;
};

struct srv_admission {
	/* Borrowed. */
	struct loop           *loop;
	struct srv_names      *names;
	struct srv_db         *database;
	struct srv_discovery  *discovery;
	struct srv_revocation *revocation;

	struct srv_holds holds;
};

/* ---- hold.c ---- */
int  srv_holds_init(struct srv_admission *s);
void srv_holds_fini(struct srv_admission *s);
/*
 * Whether a call, past all checks of the gate, has to wait: for the names in its host list (may be NULL), or
 * for leadership to be confirmed. It has been deferred then.
 */
bool srv_hold(struct srv_admission *s, struct rpc_call *call, const char *hosts, bool needs_leader);
