/*
 * Which copy of the system database counts when replicas disagree. Pure functions over what the
 * replicas report; docs/replicas.md explains the rules.
 */
#pragma once

#include "system/generation.h"
#include "system/member.h"

/* What one replica reports about its copy. */
struct srv_copy {
	char                  address[SYS_ADDR_SIZE];
	struct sys_generation generation;
	uint64_t              admin_ns; /* see sys_db_admin_ns() */
	uint64_t              applied_index;
	uint64_t              data_version;
	uint32_t              checksum;
	uint32_t              checksum_kind; /* 0: it reports no checksum */
	size_t                n_voters;      /* in its raft group */
	size_t                n_replicas;    /* configured or added by command */
	bool                  has_leader;
	bool                  names_us; /* it counts this host among its replicas */
};

/* The copy of another generation that replaces copies[index], or NULL. */
const struct srv_copy *srv_history_winner(const struct srv_copy *copies, size_t n, size_t index);

enum srv_content {
	SRV_CONTENT_GOOD,     /* nobody contradicts it, or a majority has the same */
	SRV_CONTENT_OUTVOTED, /* a majority has the same other content */
	SRV_CONTENT_DISPUTED, /* the copies differ, and an administrator has to choose */
};
/* Compares copies[0] with the copies of its generation that have applied the same log entries. */
enum srv_content srv_history_content(const struct srv_copy *copies, size_t n);
