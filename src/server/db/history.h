/*
 * Which copy of the system database counts when replicas disagree. Pure functions over what the
 * replicas report; docs/recovery.md explains the rule. No clock and no configuration decides.
 */
#pragma once

#include "system/generation.h"

#define SRV_GROUP_MAX 16

/* What one replica reports about its copy. Hosts are named by their raft ids. */
struct srv_copy {
	uint64_t host;
	uint64_t leader; /* the one that it has heard from lately, or itself; 0: none */
	uint64_t applied_index;
	uint64_t data_version;
	uint64_t admin_ns; /* see sys_db_admin_ns() */
	uint32_t checksum;
	uint32_t checksum_kind; /* 0: it reports no checksum */
	bool     names_us;      /* it and the asking host count each other as replicas */
	bool     is_superseded; /* its own host follows a later database */
	bool     chosen;        /* an administrator is running `dmg system replica choose` for it */
	size_t   n_voters;
	uint64_t voters[SRV_GROUP_MAX]; /* its raft group */
	struct sys_generation generation;
};

bool srv_copy_has_voter(const struct srv_copy *c, uint64_t host);

enum srv_discard_reason {
	SRV_DISCARD_NONE,
	SRV_DISCARD_SUCCESSOR, /* a recovery or restore that saw all its changes replaces it */
	SRV_DISCARD_CHOICE,    /* an administrator chose another copy */
	/* Within one generation: */
	SRV_DISCARD_CONTENT,  /* a majority of its group has other content at the same index */
	SRV_DISCARD_LOG,      /* the leader's log contradicts entries that were committed here */
	SRV_DISCARD_EXPELLED, /* its group has gone on without it */
	SRV_DISCARD_REMOVED,  /* an administrator removed the replica */
	/* Upstream's files: */
	SRV_DISCARD_TAKEOVER, /* another replica has converted the database */
	_SRV_DISCARD_MAX
};

struct srv_discard {
	enum srv_discard_reason reason;
	const struct srv_copy  *winner; /* NULL with SRV_YIELD_NONE */
};

/* Whether copies[index] is to be given up, and to which. No set of reports makes all yield. */
struct srv_discard srv_history_must_discard(const struct srv_copy *copies, size_t n, size_t index);
/* Whether neither system has an identity that contradicts the other's. */
bool srv_history_same_system(uint64_t a, uint64_t b);
/*
 * Whether the group of a has neither b nor half of b's group, as that of a directory from before a growth.
 * If a has a leader, the two are different sides.
 */
bool srv_history_leaves_out(const struct srv_copy *a, const struct srv_copy *b);
/* Whether the copy is superseded for a host of that system, which follows that database. */
bool srv_history_is_superseded(const struct sys_generation *g, uint64_t system_id,
			       struct db_ref follows);
/* Whether two copies are of one generation and one raft group. */
bool srv_history_same_group(const struct srv_copy *a, const struct srv_copy *b);
/* Whether copies[0] and copies[index] disagree, and only an administrator can settle it. */
bool srv_history_conflict(const struct srv_copy *copies, size_t n, size_t index);
/*
 * Whether copies[0] may accept changes in spite of its conflicts. n_replicas counts the holders of
 * the copies and all other replicas that are known.
 */
bool srv_history_may_serve(const struct srv_copy *copies, size_t n, size_t n_replicas);

enum srv_content {
	SRV_CONTENT_GOOD,     /* nobody contradicts it, or a majority has the same */
	SRV_CONTENT_OUTVOTED, /* a majority has the same other content */
	SRV_CONTENT_DISPUTED, /* the copies differ, and an administrator has to choose */
};
/* Compares copies[0] with the copies of its generation that have applied the same log entries. */
enum srv_content srv_history_content(const struct srv_copy *copies, size_t n);
