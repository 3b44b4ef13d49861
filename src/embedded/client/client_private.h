/*
 * Inside the client room: where addresses and credentials come from, and calls that wait.
 */
#pragma once

#include <daos_embedded/kv.h>

#include "common/der.h"
#include "common/fault.h"
#include "common/uuid.h"
#include "common/vec.h"
#include "engine/engine.pb-c.h"
#include "engine/io.pb-c.h"
#include "fabric/fabric.h"
#include "loop/loop.h"
#include "mgmt/svc.pb-c.h"

/* ---- error.c ---- */

/* A plain error; returns err. */
int dae_error(struct daos_kv_error *e, int err, const char *fmt, ...) _printf_(3, 4);
/* An answer's status after a text that says what was asked; returns the errno for it. */
int dae_refused(struct daos_kv_error *e, int32_t status, const char *fmt, ...) _printf_(3, 4);

/* ---- source.c: addresses and credentials ---- */

struct dae_rank {
	uint32_t rank;
	char    *uri;
};

/* What a system tells who wants to use it. */
struct dae_attach {
	char *system; /* its name, the group on the fabric */
	VEC(struct dae_rank) ranks;
	VEC(uint32_t) ms_ranks; /* on hosts of the management service */
};
void dae_attach_fini(struct dae_attach *a);

struct dae_source; /* an agent, or the servers themselves */

int dae_source_open(struct loop *l, const struct daos_kv_options *o, struct dae_source **ret,
		    struct daos_kv_error *e);
struct dae_source *dae_source_close(struct dae_source *s);
int dae_source_attach(struct dae_source *s, uint64_t timeout_ms, struct dae_attach *ret,
		      struct daos_kv_error *e);
/* A packed auth.Credential of this process's user, in fresh memory. */
int dae_source_credential(struct dae_source *s, uint64_t timeout_ms, void **ret, size_t *ret_len,
			  struct daos_kv_error *e);
/* Tells the agent, if there is one, of a pool handle: it evicts the handle if this process dies. */
void dae_source_notify(struct dae_source *s, const struct uuid *pool, const struct uuid *handle,
		       bool connected);

/* ---- agent.c and own.c: the two kinds ---- */

int dae_agent_attach(struct loop *l, const char *socket, uint64_t timeout_ms,
		     struct dae_attach *ret, struct daos_kv_error *e);
int dae_agent_credential(struct loop *l, const char *socket, uint64_t timeout_ms, void **ret,
			 size_t *ret_len, struct daos_kv_error *e);
void dae_agent_notify(struct loop *l, const char *socket, const struct uuid *pool,
		      const struct uuid *handle, bool connected);

struct dae_own; /* a configuration with an agent's certificate */

int             dae_own_open(struct loop *l, const char *config_path, struct dae_own **ret,
			     struct daos_kv_error *e);
struct dae_own *dae_own_close(struct dae_own *o);
int             dae_own_attach(struct dae_own *o, uint64_t timeout_ms, struct dae_attach *ret,
			       struct daos_kv_error *e);
int dae_own_credential(struct dae_own *o, void **ret, size_t *ret_len, struct daos_kv_error *e);

/* From the wire's answer, whoever gave it. */
int dae_attach_take(const Mgmt__GetAttachInfoResp *m, struct dae_attach *ret,
		    struct daos_kv_error *e);

/* ---- call.c ---- */

struct daos_kv_system {
	struct loop       *loop;
	struct dae_source *source;
	struct dae_attach  attach;
	struct fab_node   *node;
	uint64_t           timeout_ms;
	uint64_t           search_ms; /* how long a pool service may have no leader */
	uint64_t           refresh_due_ms; /* the earliest next fetch of the ranks */
	void (*on_slow_rank)(uint32_t rank); /* may be NULL */
};

/* An answer that is waited for, or no more. */
struct dae_answer {
	bool    done, abandoned;
	int     err;
	int32_t status;
	void   *data;
	size_t  len;
};

/* Sends a message to a rank. -ENXIO: the rank is not known; errors of fab_call(). */
int dae_start(struct daos_kv_system *s, uint32_t rank, uint16_t opcode, const ProtobufCMessage *msg,
	      uint64_t timeout_ms, struct dae_answer **ret);
/* Runs the loop until it is there. */
void dae_wait(struct daos_kv_system *s, const struct dae_answer *a);
/* Done or not. NULL is fine; returns NULL. */
struct dae_answer *dae_answer_free(struct dae_answer *a);
/* Fetches the addresses again if this rank has none: it may have joined since. Runs the loop. */
void               dae_look_up_rank(struct daos_kv_system *s, uint32_t rank);
void               dae_pause(struct daos_kv_system *s, uint64_t ms);

/* ---- pool.c ---- */

struct daos_kv_pool {
	struct daos_kv_system *system;
	struct uuid            uuid, handle;
	VEC(uint32_t) svc_ranks;
	bool     leader_known;
	uint32_t leader;
};

/*
 * Has the leader of the pool's service answer: *ret is of type d, for
 * protobuf_c_message_free_unpacked(); its status is the caller's to look at.
 */
int dae_ask_pool(struct daos_kv_pool *p, Eng__PoolMethod method, const ProtobufCMessage *msg,
		 const ProtobufCMessageDescriptor *d, ProtobufCMessage **ret,
		 struct daos_kv_error *e);

/* ---- cont.c ---- */

struct daos_kv_cont {
	struct daos_kv_pool *pool;
	struct uuid          handle;
	Eng__ContOpenResp   *opened; /* has the targets */
};

/* The place of a key's target in a container's list of n. Never to be changed: values are found by it. */
size_t dae_place(const void *key, size_t len, size_t n);

/* ---- value.c ---- */

/* Has the target at a place answer; *ret is for eng__io_resp__free_unpacked(). */
int dae_ask_target(struct daos_kv_cont *c, size_t place, Eng__IoReq *req, Eng__IoResp **ret,
		   struct daos_kv_error *e);
