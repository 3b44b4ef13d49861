/*
 * On the leader: ranks that were reported dead and are not excluded yet. A report may be of any
 * age, so it only starts a poll of the hosts. system/evidence.h decides from their answers.
 */
#pragma once

#include "server/events/event.h"
#include "system/system.h"

struct srv_mgmt;
struct srv_suspects;

int srv_suspects_new(struct srv_mgmt *s, struct srv_suspects **ret);
/* Call it before the loop is freed, and srv_suspects_free() after. Both accept NULL. */
void                 srv_suspects_detach(struct srv_suspects *x);
struct srv_suspects *srv_suspects_free(struct srv_suspects *x);

/* Takes a swim_rank_dead event. legacy_ip: its sender, if that server cannot be polled; else NULL. */
int srv_suspects_report(struct srv_suspects *x, const struct srv_event *e, const char *legacy_ip);
/* Suspects these ranks. cb runs later, when one poll has ended and its exclusions are committed. */
int srv_suspects_examine(struct srv_suspects *x, const uint32_t *ranks, size_t n, sys_done_cb cb,
			 void *arg);
