/*
 * Decides whether a rank that was reported dead is excluded, from what the hosts say now. Pure.
 *
 * A host has one vote, because its engines usually share their network. It accuses a rank if all its
 * other engines that answer hold that rank dead. Engines of excluded and stopped ranks do not count.
 */
#pragma once

#include "common/ranks.h"
#include "common/vec.h"
#include "system/member.h"

/* Of erasure-coded stripes, since the engine started. */
struct sys_partial_updates {
	struct uuid pool;
	uint64_t    count;
};

/* A running engine. */
struct sys_testimony {
	uint32_t        rank;
	bool            answered;
	struct rank_set dead;       /* according to its failure detector */
	bool            has_writes; /* the next two were asked for, and its metrics could be read */
	uint64_t        uncommitted;
	VEC(struct sys_partial_updates) partial_updates; /* only pools that had some */
};

enum sys_witness_state {
	SYS_WITNESS_PENDING,   /* the answer may still come */
	SYS_WITNESS_SILENT,    /* none came in time */
	SYS_WITNESS_NO_SERVER, /* the host refused the connection */
	SYS_WITNESS_LEGACY,    /* its server cannot be asked; it only forwards reports */
	SYS_WITNESS_ANSWERED,
};

/* A host. */
struct sys_witness {
	char                   addr[SYS_ADDR_SIZE];
	enum sys_witness_state state;
	VEC(struct sys_testimony) engines;
};

struct sys_accusation {
	uint32_t rank;
	uint64_t incarnation;
	size_t   legacy_reports; /* from different servers that cannot be asked */
	bool     overdue; /* the others have had time to confirm it, or to accuse its source */
};

enum sys_finding {
	SYS_FINDING_DEAD,
	SYS_FINDING_UNCONFIRMED,
	SYS_FINDING_WITHDRAWN, /* nobody accuses the rank any more */
	SYS_FINDING_OBSOLETE,  /* the rank is excluded, or has started again */
};

struct sys_ruling {
	enum sys_finding finding;
	/* Numbers of hosts. */
	size_t accusing;
	size_t objecting;
	size_t unknown;
};

struct sys_evidence;

/* Whether the engine of this member may accuse others. */
bool sys_member_may_testify(const struct sys_member *m);
/* Counts the votes. The witnesses are sorted by address. Borrows both tables. -ENOMEM. */
int sys_evidence_new(const struct sys_members *ms, const struct sys_witness *hosts, size_t n,
		     struct sys_evidence **ret);
struct sys_evidence *sys_evidence_free(struct sys_evidence *e);
struct sys_ruling sys_evidence_judge(const struct sys_evidence *e, const struct sys_accusation *a);

void sys_witness_fini(struct sys_witness *w);
