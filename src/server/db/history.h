/*
 * Decides which copy of the system database counts when the replicas disagree. These are pure functions
 * of what the replicas report; they use neither a clock nor the configuration. README.md has the rules.
 *
 * In an array of copies, copies[0] is that of the replica that decides.
 */
#pragma once

#include "system/generation.h"

#define SRV_GROUP_MAX 16

/* What one replica reports about its copy. Hosts are named by their raft IDs. */
struct srv_copy {
	uint64_t host;
	uint64_t leader; /* the leader that it has heard from lately, or itself; 0: none */
	uint64_t applied_index;
	uint64_t data_version;
	uint64_t admin_ns; /* see sys_db_admin_ns() */
	uint32_t checksum;
	uint32_t checksum_kind; /* 0: it reports no checksum */
	bool     names_us;      /* It and the deciding host list each other as replicas. */
	bool     is_superseded; /* Its own host follows a later database. */
	bool     chosen; /* An administrator is running `dmg system replica choose` for it. */
	size_t   n_voters;
	uint64_t voters[SRV_GROUP_MAX];
	struct sys_generation generation;
};

bool srv_copy_has_voter(const struct srv_copy *c, uint64_t host);

/* Why a replica discards its copy. */
enum srv_discard_reason {
	SRV_DISCARD_NONE,
	/* Another group replaces this one. */
	SRV_DISCARD_SUCCESSOR,
	SRV_DISCARD_CHOICE,
	/* The group goes on, and only this replica's copy is wrong or no longer needed. */
	SRV_DISCARD_CONTENT,
	SRV_DISCARD_LOG,
	SRV_DISCARD_EXPELLED,
	SRV_DISCARD_REMOVED,
	/* The copy is a database of upstream's server. */
	SRV_DISCARD_TAKEOVER,
	_SRV_DISCARD_MAX
};

/* The reason as a clause for the log. */
const char *srv_discard_reason_text(enum srv_discard_reason reason);

struct srv_discard {
	enum srv_discard_reason reason;
	const struct srv_copy  *winner; /* NULL with SRV_DISCARD_NONE */
	/* Why the copy is kept although another group was reported, for the log; else NULL. */
	const char *keep_reason;
};

/*
 * Whether copies[index] must be discarded in favour of another group's copy. For any set of reports,
 * at least one copy is kept.
 */
struct srv_discard srv_history_must_discard(const struct srv_copy *copies, size_t n, size_t index);
/* Whether two identities can be those of one system. 0, for none, matches any. */
bool srv_history_same_system(uint64_t a, uint64_t b);
/*
 * Whether b is a voter, but the voters of a include neither b nor half of b's voters. That happens if a
 * host is rolled back to a time before replicas were added.
 */
bool srv_history_leaves_out(const struct srv_copy *a, const struct srv_copy *b);
/* Whether a host of that system, which follows that database, will never change to generation g. */
bool srv_history_is_superseded(const struct sys_generation *g, uint64_t system_id,
			       struct db_ref follows);
/*
 * Whether two copies belong to one raft group: they have the same generation, and neither has a leader
 * of its own that leaves the other out.
 */
bool srv_history_same_group(const struct srv_copy *a, const struct srv_copy *b);
/* Whether copies[0] and copies[index] disagree, and only an administrator can settle it. */
bool srv_history_conflict(const struct srv_copy *copies, size_t n, size_t index);
/*
 * Whether copies[0] may accept changes in spite of its conflicts. n_replicas counts all known replicas,
 * including those that reported no copy.
 */
bool srv_history_may_serve(const struct srv_copy *copies, size_t n, size_t n_replicas);

enum srv_content {
	SRV_CONTENT_GOOD,     /* No copy differs from it, or a majority has the same content. */
	SRV_CONTENT_OUTVOTED, /* A majority agrees on other content. */
	SRV_CONTENT_DISPUTED, /* The copies differ, and an administrator has to choose. */
};
/* Compares the checksum of copies[0] with those of its group that have applied the same log entries. */
enum srv_content srv_history_content(const struct srv_copy *copies, size_t n);
