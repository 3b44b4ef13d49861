/* The facts of a synthetic system. Host i has the ranks from i * ranks_per_host on. */
#pragma once

#include "maintenance/steps.h"

enum placement {
	PLACE_SPREAD, /* the replicas of a service are in different racks */
	PLACE_RANDOM,
	PLACE_FIRST, /* on the lowest ranks, so in one rack */
};

struct shape {
	unsigned       hosts, racks, ranks_per_host, voters, pools;
	bool           racks_are_domains; /* fault_path is /rack0, and not /rack0/host1 */
	unsigned       pool_hosts;        /* at random; 0: all */
	unsigned       rd_fac, full_percent;
	enum placement placement;
	bool           varies; /* each pool has its own size, rd_fac and use, up to those above */
	bool is_only_timed;    /* the check of each step would take far longer than the plan */
	bool has_faults;       /* a few hosts and pools are in trouble */
};

struct site {
	Health__SystemFacts facts;
	struct shape        shape;
	uint64_t            random;
	VEC(void *) memory;
};

void site_init(struct site *s, struct shape shape, uint64_t seed);
void site_fini(struct site *s);
/* Below n. */
unsigned draw(uint64_t *random, unsigned n);
unsigned site_rack_of(const struct site *s, size_t host);

/* The simulator does not handle a lack of memory. */
static inline void
must(bool ok)
{
	if (!ok)
		abort();
}
