/* Asking other engines about their part of a pool. Inside the room. */
#pragma once

#include "common/ranks.h"
#include "engine/engine.pb-c.h"
#include "engine/engine_private.h"

/* What one rank said. */
struct eng_answer {
	uint32_t        rank;
	int32_t         status; /* DAOS: of the answer, or why there is none */
	Eng__ShardResp *resp;   /* NULL when there is no answer */
};

/* All of them, in the order of the ranks; valid during the call. */
typedef void (*eng_answers_cb)(const struct eng_answer *answers, size_t n, void *arg);

/*
 * Asks ranks at once and waits for all, at most timeout_ms. A rank outside the group is -DER_OOG, one that is dead or dies
 * -DER_UNREACH. cb runs exactly once, later, unless the engine ends. 0 or -ENOMEM.
 */
int eng_ask_ranks(struct engine *e, const uint32_t *ranks, size_t n, const Eng__ShardReq *req,
		  uint64_t timeout_ms, eng_answers_cb cb, void *arg);
/* Ends questions that wait for a rank to get the group's map. */
void eng_questions_cancel(struct engine *e);
/* The first status that is not 0. */
int32_t eng_answers_status(const struct eng_answer *answers, size_t n);
/*
 * Whether a request comes from a rank of the group: 0; -DER_GRPVER when the map here may be too old to tell, which is worth
 * asking again; -DER_NO_PERM. Clients are on the same fabric, and what ranks ask each other is not for them.
 */
int32_t eng_check_asker(const struct engine *e, const struct fab_request *req);
/* How a call on the fabric failed, as a DAOS status. */
int32_t eng_status_of_call(int err);

/* Answers a request that came over the fabric. */
void eng_reply(struct fab_request *req, const ProtobufCMessage *resp);
