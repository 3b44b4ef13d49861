/* Asks the management service whether a format may remove data that has no other proof. */
#pragma once

#include "common/advice.h"
#include "server/ctl/emptying.h"
#include "storage/storage.h"

struct rpc_call;
struct rpc_status;
struct srv_ctl;

#define SRV_RELEASE_REASON_SIZE 640

struct srv_release_answer {
	enum stor_release release;
	bool              has_silent_pool;
	char              reason[SRV_RELEASE_REASON_SIZE];
	char              notice[SRV_NOTICE_SIZE]; /* of a consent */
};
/* Gives the answer to a request, which borrows its reason. */
void srv_release_apply(const struct srv_release_answer *answer, struct stor_format_req *req);

typedef void (*srv_release_cb)(const struct srv_release_answer *answer, void *arg);

/* How long replicas that do not answer are awaited. */
enum srv_release_wait {
	SRV_RELEASE_BRIEFLY,
	SRV_RELEASE_WITH_CALLER, /* until shortly before the caller gives up */
	/* Until the server stops. The engines are started first, since one may belong to the leader. */
	SRV_RELEASE_FOR_EVER,
};

/*
 * Nobody is asked unless the format needs the answer. If this returns 0, cb runs once, possibly
 * before the return. A shutdown ends the inquiry as silence does.
 * call is needed only for SRV_RELEASE_WITH_CALLER, and must stay open until then.
 */
int srv_release_ask(struct srv_ctl *s, const struct stor_format_req *req,
		    enum srv_release_wait wait, const struct rpc_call *call, srv_release_cb cb,
		    void *arg);

/* About a refusal: its text, and whether the first step of its advice is this action. */
const char *srv_status_text(const struct rpc_status *status);
bool        srv_advises(const struct fault *f, enum advice_action action);
