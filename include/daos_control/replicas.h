/*
 * Replicas of the management service: what each knows, and which servers are ones. Only servers of this
 * control plane answer these requests; others say Unimplemented.
 */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

enum daosctl_replica_role {
	DAOSCTL_REPLICA_ABSENT, /* configured, and not in the group */
	DAOSCTL_REPLICA_JOINING, /* gets the database and does not vote yet */
	DAOSCTL_REPLICA_VOTER,
	DAOSCTL_REPLICA_LEADER,
};
/* `leader` */
const char *daosctl_replica_role_name(enum daosctl_replica_role r);

/* Age of what a replica knows when it has heard of no leader since its start. */
#define DAOSCTL_AGE_NEVER UINT64_MAX

struct daosctl_replica {
	const char               *address; /* ip:port */
	enum daosctl_replica_role role;
	const char               *state;        /* `running`; `no answer`, and the rest means nothing */
	bool                      answers;
	uint64_t                  data_version; /* rises with every change of the database */
	uint64_t                  age_ms;       /* since it heard from the leader; 0 for the leader */
	const char *checksum; /* of the database: equal where data_version is; "": the replica tells none */
};

struct daosctl_replica_list_resp {
	const struct daosctl_replica *replicas;
	size_t                        n_replicas;
	void                         *memory;
};
/* Asks the service for its replicas, then each for itself; one that is silent is told as such. */
int  daosctl_replica_list(struct daosctl *c, struct daosctl_replica_list_resp *ret,
			  struct daosctl_error *e);
void daosctl_replica_list_resp_fini(struct daosctl_replica_list_resp *r);
/*
 * The generation of the database of r->replicas[index], valid as long as r. Data versions and checksums can
 * be compared only within a generation. "": the replica does not answer or has no database.
 */
const char *daosctl_replica_generation(const struct daosctl_replica_list_resp *r, size_t index);

struct daosctl_replica_change_resp {
	const char *const *voters; /* afterwards */
	size_t             n_voters;
	void              *memory;
};
/*
 * Makes a server a replica, or a replica none, while the system runs. host: `host:port` or `host`. Returns when
 * the replica votes, or no longer does. Repeating either is harmless.
 */
int  daosctl_replica_add(struct daosctl *c, const char *host, struct daosctl_replica_change_resp *ret,
			 struct daosctl_error *e);
int  daosctl_replica_remove(struct daosctl *c, const char *host, struct daosctl_replica_change_resp *ret,
			    struct daosctl_error *e);
/* Makes a voter the leader, and returns when it leads. ret->voters has its address alone. */
int  daosctl_replica_transfer(struct daosctl *c, const char *host, struct daosctl_replica_change_resp *ret,
			      struct daosctl_error *e);
/*
 * Settles a conflict between replicas: the database of `host` is kept, and the replicas that hold another one
 * set theirs aside. ret->voters lists those. It fails if that host knows of no conflict.
 */
int  daosctl_replica_choose(struct daosctl *c, const char *host, struct daosctl_replica_change_resp *ret,
			    struct daosctl_error *e);
void daosctl_replica_change_resp_fini(struct daosctl_replica_change_resp *r);

#ifdef __cplusplus
}
#endif
