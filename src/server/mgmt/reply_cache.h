/*
 * Encoded answers to the requests whose cost grows with the system. All calls between two changes of
 * the database share one copy. A copy that nobody asks for is freed.
 */
#pragma once

#include "rpc/encoded.h"

struct srv_reply_cache;
struct sys_db;

enum srv_reply_kind {
	SRV_REPLY_MEMBERS,    /* SystemQuery without a filter */
	SRV_REPLY_STATES,     /* the same, with ranks and states only */
	SRV_REPLY_ATTACH_ALL, /* GetAttachInfo with all ranks */
	SRV_REPLY_ATTACH_MS,  /* GetAttachInfo with the ranks of the replicas */
	_SRV_REPLY_KIND_MAX
};

/* Everything that an answer depends on and that can change. */
struct srv_reply_version {
	uint64_t generation;
	uint64_t data_version;
	uint32_t replicas_crc;
};

struct srv_reply_version srv_reply_version(const struct sys_db *db, char *const *replicas,
					   size_t n_replicas);

int srv_reply_cache_new(struct loop *loop, struct srv_reply_cache **ret);
/* Accepts NULL and returns NULL. */
struct srv_reply_cache *srv_reply_cache_free(struct srv_reply_cache *c);
/* Answers the call and returns true if the answer of this version is cached. */
bool srv_reply_from_cache(struct srv_reply_cache *c, enum srv_reply_kind kind,
			  const struct srv_reply_version *version, struct rpc_call *call);
/* Answers the call and keeps the answer. -ENOMEM: the call is not answered. */
int srv_reply_and_cache(struct srv_reply_cache *c, enum srv_reply_kind kind,
			const struct srv_reply_version *version, struct rpc_call *call,
			const ProtobufCMessage *resp);
