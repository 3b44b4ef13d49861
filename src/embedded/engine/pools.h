/*
 * This rank's part of pools: replicas of their services, and their shards. Inside the room; everything on the loop's thread.
 */
#pragma once

#include "engine/engine.pb-c.h"
#include "engine/engine_private.h"
#include "poolsvc/poolsvc.h"
#include "security/auth.pb-c.h"

#define ENG_POOL_DIR "pool_services" /* below the SCM mount: a directory for each replica */

struct eng_replica {
	struct engine       *e;
	struct uuid          pool;
	char                *dir;
	struct ps_svc       *svc; /* NULL: being closed */
	struct rep_transport transport;
	struct eng_founding *founding;     /* this replica is the first of a pool being created */
	struct loop_timer   *report_timer; /* tells the server who the replicas are */
	struct loop_timer   *heal_timer;   /* asks whether dead ranks are to be excluded */
	bool                 filling_up;   /* see pool_members.c */
	bool                 settling;     /* see pool_settle.c */
	uint64_t             growing_ms;   /* the request to grow that is under way; 0: none */
};

struct eng_known_handle {
	struct uuid pool;
	struct uuid handle;
	struct uuid cont;
	bool        may_write;
	bool        values_lost;
};

/*
 * What was last made and destroyed of a pool here, so that requests of a creation that was given up, and arrive late, do nothing.
 */
struct eng_pool_mark {
	struct uuid pool;
	uint64_t    made_ms;      /* when the creation began that made it */
	uint64_t    destroyed_ms; /* what began before is void */
};

struct eng_line; /* see pool_links.c */

struct eng_pools {
	struct rep_host *host;
	VEC(struct eng_replica *) replicas;
	size_t closing;  /* replicas that still have files open */
	char **starting; /* UUIDs found on the storage, not opened yet; NULL behind the last */
	size_t n_starting;
	VEC(struct eng_line *) lines; /* to and from other ranks */
	struct loop_timer *line_timer;
	uint64_t           next_line;
	struct search     *searches;     /* see pool_forward.c */
	struct eng_asked  *paused;       /* see ranks.c */
	VEC(struct eng_pool_mark) marks; /* the newest last */
	VEC(struct eng_known_handle) handles;
	uint64_t revocations; /* so many times handles were forgotten */
};

/* ---- pools.c ---- */

/* Serves requests of other engines about pools. */
int eng_pools_open(struct engine *e, struct fault *f);
/* The rank is known: brings back, one after another, the replicas that are on the storage. */
void eng_pools_start(struct engine *e);
/* Closes all replicas; runs the loop until that is done. */
void eng_pools_close(struct engine *e);
/* After the fabric has been closed: calls that end with it look at pools. */
void eng_pools_free(struct engine *e);

struct eng_replica *eng_replica_find(struct engine *e, const char *pool);
/* The same when it leads its service. */
struct eng_replica *eng_replica_leading(struct engine *e, const char *pool);
/* Opens what is in its directory; an empty or new one waits to be added by a leader. */
int eng_replica_open(struct engine *e, const char *pool, struct eng_replica **ret, struct fault *f);
/* Closes it and removes its files, whether open or not; absent is fine. done may be NULL. */
void eng_replica_destroy(struct engine *e, const char *pool, loop_fn done, void *arg);
/* Ranks of the service's voters, ascending; at most PS_REPLICAS_MAX. Returns their number. */
size_t eng_replica_ranks(const struct eng_replica *r, uint32_t *ret);
/* Tells the server soon who the replicas are; repeated until it has taken it. */
void eng_replica_report(struct eng_replica *r);

/* Address of a replica in its group: its rank. */
#define ENG_ADDRESS_MAX 16
char *eng_replica_address(uint32_t rank, char buf[ENG_ADDRESS_MAX]);

/*
 * Not in the group, or held dead by failure detection. An engine that has just started and is not in its own
 * map of the group yet knows of nobody.
 */
static inline bool
eng_rank_is_dead(const struct engine *e, uint32_t rank)
{
	struct swim_update u;

	if (rank == e->group.rank || eng_group_uri(&e->group, e->group.rank) == NULL)
		return false;
	return eng_group_uri(&e->group, rank) == NULL ||
	       (swim_lookup(e->swim, rank, &u) == 0 && u.state == SWIM_DEAD);
}

/* ---- pool_heal.c ---- */

/*
 * For a leader, soon: removes what broken off requests have left, and has ranks that are dead taken out of the pool's map, as far as
 * its property self_heal and the system's policy allow.
 */
void eng_replica_heal(struct eng_replica *r);
/* The same, when the caller knows that the system's policy allows it. */
void eng_replica_exclude_dead(struct eng_replica *r);
void eng_replica_heal_now(struct loop_timer *t, void *replica);
/* Failure detection holds a rank dead, or the group is another one. */
void eng_pools_rank_died(struct engine *e);

/* ---- pool_settle.c ---- */

/* For a leader: ends what requests that were broken off have left. */
void eng_replica_settle(struct eng_replica *r);

/* ---- pool_members.c ---- */

/* For a leader: replaces replicas on dead ranks, and adds those that are missing, one after another. */
void eng_replica_fill_up(struct eng_replica *r);

/* ---- pool_found.c ---- */

/* Founds the service of a pool with the replicas and the state in the request, and answers it. */
void eng_found_service(struct engine *e, struct fab_request *req, const Eng__ShardReq *msg);
/* This replica leads, or is being closed. */
void eng_founding_goes_on(struct eng_replica *r);
void eng_founding_cancel(struct eng_replica *r);

/* ---- pool_links.c ---- */

int eng_links_serve(struct engine *e);
/* A rep_transport's send(); arg is an eng_replica. */
void eng_links_send(void *replica, uint64_t id, const char *address, const void *data, size_t len);
/* When no call is under way any more. */
void eng_links_free(struct engine *e);

/* ---- pool_shards.c ---- */

int eng_shards_serve(struct engine *e);
bool eng_has_shards(struct engine *e, const struct uuid *pool);
/* Answers a request about shards. */
void eng_shard_reply(struct fab_request *req, int32_t status);

/* ---- pool_serve.c ---- */

int eng_pool_calls_serve(struct engine *e);

/* ---- pool_forward.c ---- */

/* status 0: the method's packed response, valid during the call. */
typedef void (*eng_pool_answer_cb)(int32_t status, const void *body, size_t len, void *arg);

struct eng_pool_request {
	const char     *pool; /* UUID */
	const uint32_t *svc_ranks;
	size_t          n_svc_ranks;
	uint32_t        method; /* of dRPC, or eng.PoolMethod */
	const void     *body;
	size_t          len;
	uint64_t        time_ms; /* for the leader to answer; 0: 30 s */
};
/*
 * Has the leader of a pool's service answer, wherever it is among svc_ranks. cb runs exactly once, later, unless the engine
 * ends: -DER_NOTREPLICA when none of them has a replica, -DER_NO_SERVICE when nobody leads for ENG_SEARCH_MS. All else is copied.
 * -EINVAL: no ranks; -ENOMEM.
 */
#define ENG_SEARCH_MS 15000
int eng_ask_pool(struct engine *e, const struct eng_pool_request *q, eng_pool_answer_cb cb,
		 void *arg);

/* Answers all with -DER_SHUTDOWN. */
void eng_searches_cancel(struct engine *e);

/* ---- pool_handles.c ---- */

/* What an opened container allows. */
struct eng_grant {
	struct uuid cont;
	bool        may_write;
	bool        values_lost; /* this rank has lost values of the container */
};
typedef void (*eng_grant_cb)(int32_t status, const struct eng_grant *g, void *arg);
/*
 * Whether a container handle is good: known here, or asked of the pool's service. -DER_NO_HDL: closed or evicted. cb may
 * run from inside this call.
 */
void eng_handle_check(struct engine *e, const char *pool, const char *handle,
		      const uint32_t *svc_ranks, size_t n_svc_ranks, eng_grant_cb cb, void *arg);
/* All of a pool; those that are good are asked for again. */
void eng_handles_forget(struct engine *e, const char *pool);

/* ---- pool_drpc.c and pool_create.c: methods of the management module ---- */

void eng_handle_pool_create(struct drpc_call *call, void *arg);
void eng_handle_pool_destroy(struct drpc_call *call, void *arg);
/* All others: the pool's leader answers. */
void eng_handle_pool_forwarded(struct drpc_call *call, void *arg);

/* ---- credential.c ---- */

/* status 0: who (for auth__sys__free_unpacked()) is what the credential says and the server vouches for. */
typedef void (*eng_identity_cb)(int32_t status, Auth__Sys *who, void *arg);
/* Asks the server whether a packed auth.Credential is genuine. cb runs once, later, unless the loop ends first. */
int eng_validate_credential(struct engine *e, const void *credential, size_t len,
			    eng_identity_cb cb, void *arg);
