/* The former fault domains of the ranks, as a part of the system's facts. */
#pragma once

#include "health/facts.pb-c.h"
#include "system/former_domains.h"

struct srv_domain_facts {
	struct sys_former_domains table;
	VEC(void *) blocks; /* what the ranks' facts point to */
};

/* facts has the ranks and pools of db. Its ranks borrow from *memory, which must be zeroed. */
int  srv_domain_facts_add(struct srv_domain_facts *memory, const struct sys_db *db,
			  const Health__SystemFacts *facts);
void srv_domain_facts_fini(struct srv_domain_facts *memory);
