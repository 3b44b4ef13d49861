/*
 * Failure detection among the ranks of a group (SWIM): each rank probes one other a period, directly
 * and then by way of others; who does not answer is suspected, and dead when it does not object in
 * time. What ranks believe of each other travels with these messages.
 *
 * Pure: time and messages go in, messages to send and changes to report come out. No clock, no
 * socket, no thread. The caller steps the machine at the time it asked for; when the caller itself
 * was held up, that time does not count against others.
 */
#pragma once

#include "common/util.h"
#include "common/vec.h"

#define SWIM_UPDATES_MAX 8 /* a message */

struct swim;

struct swim_params {
	uint32_t period_ms;          /* between the starts of two probes */
	uint32_t ping_timeout_ms;    /* of a direct probe, and again of the indirect one after it */
	uint32_t suspect_timeout_ms; /* from suspicion to death */
	uint32_t subgroup_size;      /* ranks asked to probe in this one's place */
};

enum swim_state { SWIM_ALIVE, SWIM_SUSPECT, SWIM_DEAD, _SWIM_STATE_MAX };

/* What is believed of a rank. Of two beliefs the one with the higher incarnation counts, then the worse. */
struct swim_update {
	uint32_t        rank;
	uint64_t        incarnation;
	enum swim_state state;
};

enum swim_kind {
	SWIM_PING = 1, /* answer with SWIM_ACK */
	SWIM_ACK,      /* `subject` is there */
	SWIM_ASK,      /* ping `subject` for me and pass its answer on */
	_SWIM_KIND_MAX
};

struct swim_message {
	enum swim_kind     kind;
	uint32_t           from, to;
	uint32_t           subject;
	uint64_t           sequence; /* an answer repeats that of the question */
	unsigned           n_updates;
	struct swim_update updates[SWIM_UPDATES_MAX]; /* the first is the sender's own */
};

struct swim_change {
	struct swim_update now;
	enum swim_state    before;
};

/* Filled by the functions below, emptied by the caller. */
struct swim_output {
	VEC(struct swim_message) messages;
	VEC(struct swim_change) changes; /* of the state of others */
};

/* The seed decides the order of probes. -EINVAL: a time is 0; -ENOMEM. */
int          swim_new(const struct swim_params *p, uint64_t seed, struct swim **ret);
struct swim *swim_free(struct swim *s);
/* Before this, only pings are answered. */
void swim_set_self(struct swim *s, uint32_t rank, uint64_t incarnation);
/*
 * Replaces the group; each rank once, in any order, this one may be among them. A rank that stays
 * keeps what is believed of it unless its incarnation is a newer one. -ENOMEM: nothing changed.
 */
int swim_set_members(struct swim *s, const struct swim_update *members, size_t n);

/* Does what is due; returns when to call again. Never goes back in time. */
uint64_t swim_step(struct swim *s, uint64_t now_ms, struct swim_output *out);
/* A message has arrived. */
void swim_receive(struct swim *s, uint64_t now_ms, const struct swim_message *m,
		  struct swim_output *out);

/* -ENOENT: not a member. */
int swim_lookup(const struct swim *s, uint32_t rank, struct swim_update *ret);
/* Ranks that are dead, ascending; returns how many there are, of which at most `max` are written. */
size_t swim_dead(const struct swim *s, uint32_t *ranks, size_t max);
/* Whether more than half of the group, with this rank, is neither suspected nor dead. */
bool swim_has_majority(const struct swim *s);

void swim_output_fini(struct swim_output *out);

/* ---- bytes ---- */

#define SWIM_MESSAGE_BYTES (32 + 16 * SWIM_UPDATES_MAX)

/* Writes at most SWIM_MESSAGE_BYTES; returns how many. */
size_t swim_message_pack(const struct swim_message *m, void *buf);
/* -EBADMSG */
int swim_message_unpack(const void *buf, size_t len, struct swim_message *ret);
