/*
 * Authentication of messages between the members of a group, for the files of this module.
 *
 * A signed message ends with a nonce, a counter and an HMAC-SHA256 of all bytes before it. A node
 * gives each peer a random nonce and accepts each counter under that nonce once. A request with
 * another nonce or a used counter is answered FAB_KIND_UNKNOWN, which carries the nonce and the
 * highest counter; the caller signs its request again. No clock is involved.
 */
#pragma once

#include "common/vec.h"
#include "fabric/message.h"

#define FAB_REPLAY_WINDOW 16 /* a request may be overtaken by this many */

struct fab_packet;

/* What a node knows about one peer. */
struct fab_session {
	uint64_t send_nonce, send_counter; /* for requests to the peer */
	uint64_t nonce;                    /* for requests from it; 0: none was issued yet */
	uint64_t seen[FAB_REPLAY_WINDOW];  /* the highest counters that were accepted */
};

struct fab_held {
	void  *bytes;
	size_t len;
};

struct fab_auth {
	bool    awaits_key;
	uint8_t key[FAB_KEY_MAX];
	size_t  key_len;           /* 0: this node neither signs nor verifies */
	VEC(struct fab_held) held; /* until the key arrives */
	size_t held_bytes;
};

/* Whether to act on a received message now. If not, it was dropped or is held for the key. */
bool fab_auth_admit(struct fab_node *n, const struct fab_message *m, const void *bytes, size_t len);
/* Whether the sender of an admitted message counts as a member. */
bool fab_auth_is_member(const struct fab_node *n, const struct fab_message *m);
/* Whether a signed request arrives for the first time. Records its counter. */
bool fab_auth_is_fresh(struct fab_node *n, const struct fab_message *m);
/* Fills in the trailer of a packet that is about to be queued. */
int  fab_auth_sign(struct fab_packet *k);
void fab_auth_fini(struct fab_auth *a);
