/*
 * What the checker keeps in the system database, as attributes: findings by number, and policies. Each is a
 * packed message in hexadecimal digits, so replicas and snapshots treat it as any attribute.
 */
#pragma once

#include "common/vec.h"
#include "server/checker/finding.h"
#include "system/system.h"

/* Larger reports of engines are refused (-E2BIG). */
#define SRV_FINDING_MAX (64 * KIB)

struct srv_findings {
	VEC(Chk__CheckReport *) list; /* by number */
};
/* The findings with these numbers, all when n is 0. -ENOENT with f, -ENOMEM; *ret is to be freed anyway. */
int  srv_findings_load(const struct sys_db *db, const uint64_t *seqs, size_t n,
		       struct srv_findings *ret, struct fault *f);
void srv_findings_fini(struct srv_findings *l);

/* Attributes to be written together. */
struct srv_checker_change {
	VEC(struct sys_attr) attrs; /* owned texts */
};
int  srv_checker_put(struct srv_checker_change *c, const Chk__CheckReport *r);
int  srv_checker_remove(struct srv_checker_change *c, uint64_t seq);
int  srv_checker_put_policies(struct srv_checker_change *c, const char *key,
			      const struct srv_policies *p);
void srv_checker_change_fini(struct srv_checker_change *c);

/* Those stored under that key over the defaults; false when none are. */
bool srv_policies_load(const struct sys_db *db, const char *key, struct srv_policies *p);
