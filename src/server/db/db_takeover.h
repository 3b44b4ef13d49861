/*
 * A replica whose directory holds a database of upstream's server, until that has been converted or
 * set aside. The rules are in migrate/election.h.
 */
#pragma once

#include "common/fault.h"
#include "replicas/replicas.pb-c.h"

struct srv_poll;
struct srv_takeover;

/* Set in a converted database until a majority of the replicas holds it. */
#define SRV_ATTR_TAKEOVER_PENDING "mgmt.takeover_pending"

/* Reads upstream's database. *ret is NULL when there is none to take over. The texts are borrowed. */
int srv_takeover_new(const char *dir, const char *address, struct srv_takeover **ret,
		     struct fault *f);
struct srv_takeover *srv_takeover_free(struct srv_takeover *t);

/*
 * Acts on a round of answers. replicas lists all n configured ones. Returns 0 when the directory has
 * been replaced, the milliseconds until the next round, or a negative errno.
 */
int srv_takeover_step(struct srv_takeover *t, const struct srv_poll *poll, char *const *replicas,
		      size_t n, uint64_t now_ms, struct fault *f);
/* What this replica reports to the others. */
void srv_takeover_report(const struct srv_takeover *t, Replicas__Takeover *ret);
/* What it waits for; borrowed. */
const char *srv_takeover_status(const struct srv_takeover *t);
