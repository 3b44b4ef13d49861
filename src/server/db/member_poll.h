/*
 * Asks a sample of the members' hosts which database they follow. The request names no sender. Otherwise
 * a host that is a replica of another database would take this copy for a possible successor.
 */
#pragma once

#include "loop/loop.h"
#include "server/db/split_brain.h"
#include "system/superseded.h"

#define SRV_SAMPLE_HOSTS SYS_SUPERSEDED_HOSTS

struct srv_db;
struct srv_member_poll;

/* The sample changes only with the members, so that the verdict is stable. */
struct srv_member_sample {
	size_t n;
	char   hosts[SRV_SAMPLE_HOSTS][SYS_ADDR_SIZE];
};

void srv_member_sample_pick(struct sys_members members, struct srv_member_sample *ret);

/* done runs at the end of each poll. */
int srv_member_poll_new(struct srv_db *s, loop_fn done, void *arg, struct srv_member_poll **ret);
struct srv_member_poll *srv_member_poll_free(struct srv_member_poll *p);
/* Call it before the database is opened. The stored answers count until there are newer ones. */
void srv_member_poll_set_sample(struct srv_member_poll *p, const struct srv_member_sample *sample,
				const struct sys_superseded *stored);
/* Stores the answers if the open database is superseded, else removes them. It blocks if they have changed. */
void srv_member_poll_store(struct srv_member_poll *p);
/* Does nothing if a poll runs or there is nobody to ask. The database must be open. */
void srv_member_poll_start(struct srv_member_poll *p);
bool srv_member_poll_is_running(const struct srv_member_poll *p);
/* Whether an answer has changed since the last result. */
bool srv_member_poll_has_changed(const struct srv_member_poll *p);
/* Reports on this host, the other replicas and the sample. A silent member counts with its last answer. */
const struct srv_member_report *srv_member_poll_result(struct srv_member_poll *p, size_t *ret_n);
