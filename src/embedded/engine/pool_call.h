/* A request to a pool's service, at its leader. Inside the room. */
#pragma once

#include "common/der.h"
#include "engine/pool_notes.h"
#include "engine/pools.h"
#include "engine/ranks.h"
#include "mgmt/pool.pb-c.h"
#include "poolsvc/placement.h"

/* How long ranks are waited for; a rank that does not answer costs that. */
#define ENG_RANKS_MS 3000
/* The same for removing data. */
#define ENG_REMOVE_MS 20000

struct eng_pool_call;

/*
 * A method. Those that change something have a rule, whose argument is the call; done() then answers, or nobody: the status is the
 * answer. Others have serve(), which answers now or later.
 */
struct eng_pool_method {
	uint32_t                          number;
	const ProtobufCMessageDescriptor *type;
	void (*serve)(struct eng_pool_call *c);
	ps_judge_fn judge;
	void (*done)(struct eng_pool_call *c); /* after status 0 */
	uint64_t time_ms;                      /* how long it may take; 0: 30 s */
};

struct eng_pool_call {
	struct engine                *e;
	struct uuid                   pool;
	struct fab_request           *req;
	const struct eng_pool_method *method;
	ProtobufCMessage             *msg; /* of the method's type */
	/* What a rule or a step before has to tell. */
	uint32_t    count;
	struct uuid cont;
	void       *extra; /* with free_extra */
	void (*free_extra)(void *extra);
	struct eng_notes notes; /* sent with the response */
};

/* The request, of a call or of a rule's argument. */
#define MSG(c, type) ((const type *)((struct eng_pool_call *)(c))->msg)

/*
 * The replica when it still leads; NULL: the call has been answered, the asker looks for the new leader. After every wait.
 */
struct eng_replica *eng_pool_leader(struct eng_pool_call *c);
/* Each answers and frees the call, and any extension of the response. */
void eng_pool_reply(struct eng_pool_call *c, ProtobufCMessage *resp);
void eng_pool_reply_status(struct eng_pool_call *c, int32_t status);
/* This cannot be done yet: the asker repeats it, for ENG_SEARCH_MS at most. */
void eng_pool_ask_again(struct eng_pool_call *c);
/* Has the rule judge, and answers as the method says. */
void eng_pool_change(struct eng_pool_call *c, ps_judge_fn judge,
		     void (*done)(struct eng_pool_call *c));
/* Has all ranks of the pool forget which openings are good, as far as they can be reached, and goes on with done(). */
void eng_pool_revoke(struct eng_pool_call *c, void (*done)(struct eng_pool_call *c));
/* Has the ranks of a container remove its data; no handle lets anybody write to it afterwards. As eng_ask_ranks(). */
int eng_remove_cont(struct eng_replica *r, const struct uuid *cont, eng_answers_cb cb, void *arg);
/* With memory beside the storage (mem_ratio), tier 0 is as large as its part in memory. */
void eng_pool_memory(uint64_t bytes[PS_TIERS], float mem_ratio);
/* Values of a request, borrowed, into n places. -EINVAL: one has none. */
int eng_prop_values(Mgmt__PoolProperty *const *from, size_t n, struct ps_prop_value *to);
/* Ranks of the pool, as an array in fresh memory; NULL without memory. */
uint32_t *eng_pool_ranks(const struct ps_state *s, size_t *ret_n);

/* Ended by a number of 0. */
extern const struct eng_pool_method eng_pool_admin_methods[];
extern const struct eng_pool_method eng_pool_grow_methods[];
extern const struct eng_pool_method eng_pool_query_methods[];
extern const struct eng_pool_method eng_pool_client_methods[];
