/*
 * Decides whether a rank that was reported dead is excluded, from what the hosts say now. Pure.
 *
 * A host has one vote, because its engines usually share their network. It votes "dead" if all its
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
struct sys_engine_view {
	uint32_t        rank;
	bool            answered;
	struct rank_set dead;       /* according to its failure detector */
	bool            has_writes; /* the next two were asked for, and its metrics could be read */
	uint64_t        uncommitted;
	VEC(struct sys_partial_updates) partial_updates; /* only pools that had some */
	uint32_t absent_faults;                          /* a mask of enum engine_fault */
};

enum sys_host_reply {
	SYS_REPLY_PENDING,   /* the answer may still come */
	SYS_REPLY_SILENT,    /* none came in time */
	SYS_REPLY_NO_SERVER, /* the host refused the connection */
	SYS_REPLY_LEGACY,    /* its server cannot be asked; it only forwards reports */
	SYS_REPLY_ANSWERED,
};

/* A host. */
struct sys_host_view {
	char                addr[SYS_ADDR_SIZE];
	enum sys_host_reply state;
	VEC(struct sys_engine_view) engines;
};

struct sys_death_report {
	uint32_t rank;
	uint64_t incarnation;
	size_t   legacy_reports; /* from different servers that cannot be asked */
	bool     overdue; /* the others have had time to confirm it, or to report its source */
};

enum sys_finding {
	SYS_FINDING_DEAD,
	SYS_FINDING_UNCONFIRMED,
	SYS_FINDING_WITHDRAWN, /* no engine holds the rank dead any more */
	SYS_FINDING_OBSOLETE,  /* the rank is excluded, or has started again */
};

struct sys_tally {
	enum sys_finding finding;
	/* Numbers of hosts. */
	size_t dead_votes;
	size_t alive_votes;
	size_t unknown;
};

struct sys_evidence;

/* Whether the engine of this member has a vote. */
bool sys_member_may_vote(const struct sys_member *m);
/* Counts the votes. The hosts are sorted by address. Borrows both tables. -ENOMEM. */
int sys_evidence_new(const struct sys_members *ms, const struct sys_host_view *hosts, size_t n,
		     struct sys_evidence **ret);
struct sys_evidence *sys_evidence_free(struct sys_evidence *e);
struct sys_tally sys_evidence_judge(const struct sys_evidence *e, const struct sys_death_report *a);

void sys_host_view_fini(struct sys_host_view *w);
