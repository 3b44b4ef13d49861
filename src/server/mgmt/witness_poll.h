/* One round of GetDeadRanks from the leader to every host of the engines' group. */
#pragma once

#include "system/evidence.h"

/* How long a server waits for its engines. The leader waits somewhat longer for the server. */
#define SRV_POLL_ENGINE_MS 700

struct ctl_client;
struct srv_witnesses;

/* Runs after each answer, and a last time when the poll is complete. Only that call may free it. */
typedef void (*srv_witnesses_cb)(void *arg);

/* -EDESTADDRREQ: there is no host to ask. */
int srv_witnesses_poll(struct ctl_client *client, const struct sys_members *ms, srv_witnesses_cb cb,
		       void *arg, struct srv_witnesses **ret);
/* The same, but an engine whose group map has another version counts as not answering. */
int srv_witnesses_poll_version(struct ctl_client *client, const struct sys_members *ms,
			       uint32_t map_version, srv_witnesses_cb cb, void *arg,
			       struct srv_witnesses **ret);
/* Like srv_witnesses_poll(), and each testimony also has the engine's recent writes. */
int  srv_witnesses_poll_writes(struct ctl_client *client, const struct sys_members *ms,
			       srv_witnesses_cb cb, void *arg, struct srv_witnesses **ret);
bool srv_witnesses_complete(const struct srv_witnesses *p);
/* Sorted by address, with the answers so far. */
const struct sys_witness *srv_witnesses_get(const struct srv_witnesses *p, size_t *ret_n);
/* Cancels what is still outstanding. */
struct srv_witnesses *srv_witnesses_free(struct srv_witnesses *p);
