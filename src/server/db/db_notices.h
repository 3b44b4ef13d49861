/* What the lifecycle reports: log lines, events, and the causes that health shows. */
#pragma once

#include "common/str.h"
#include "server/db/lifecycle.h"

struct sys_conflicts;
struct srv_db;
struct srv_db_job;
struct sys_db;
struct sys_lost_entry;

int  srv_notices_init(struct srv_db *s);
void srv_notices_fini(struct srv_db *s);

/* Call it after each step, before the actions are carried out. `from` is the previous state. */
void srv_notice_step(struct srv_db *s, enum srv_life_state from, const struct srv_life_event *e,
		     const struct srv_life_actions *a);
void srv_notice_job(struct srv_db *s, const struct srv_db_job *job);
void srv_notice_opened(struct srv_db *s);
/* The database has stopped or cannot be opened. A repeated cause is logged once. */
void srv_notice_failure(struct srv_db *s, struct fault *f);
/* A leader contradicts these committed entries. They are reported if the copy is set aside. */
void srv_notice_lost_entries(struct srv_db *s, const struct sys_lost_entry *entries, size_t n);
/* The unsettled conflicts of this copy. Borrowed. */
const struct sys_conflicts *srv_notice_conflicts(const struct srv_db *s);
/* The address of a replica that went down during a conflict with this one, or NULL. Borrowed. */
const char *srv_notice_silent_conflict(const struct srv_db *s);

#define SRV_CONTENT_TEXT_SIZE 160
/* "3 ranks, 2 pools (tank, scratch)". Returns buf. */
char *srv_content_text(const struct sys_db *db, char buf[SRV_CONTENT_TEXT_SIZE]);
