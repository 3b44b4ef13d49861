/*
 * The changes of a database that an administrator has caused. Each has a stamp: the leader's time, but
 * always above the stamp before. Within one history, a higher stamp therefore means a later change.
 *
 * A rollback or a clone gives a generation a second history. So that their stamps can be told apart, a leader
 * rounds the stamps of a run of changes up until they leave the same remainder as its first one.
 */
#pragma once

#include "common/util.h"
#include "sysdb/sysdb.pb-c.h"

#define SYS_ADMIN_GAPS 32

/*
 * For the latest leaders, the stamp before their first change and that of this change. A replica that holds
 * a stamp between the two has a change that the others have lost.
 */
struct sys_admin_gaps {
	size_t   n; /* twice the number of gaps */
	uint64_t bounds[2 * SYS_ADMIN_GAPS];
};

struct sys_state;

/* The stamp of a change after the one at last_ns. */
uint64_t sys_stamp_next(uint64_t last_ns, uint64_t now_ns, bool is_first_of_leader);
/* Whether the run of changes with that first and last stamp may have this one. first_ns 0: any run. */
bool sys_stamp_is_in_run(uint64_t stamp_ns, uint64_t first_ns, uint64_t last_ns);
/* For the first change of a leader. The oldest gap makes room. */
void sys_admin_gaps_add(struct sys_admin_gaps *g, uint64_t last_ns, uint64_t stamp_ns);

/* Leader: stamps a command for the state s if an administrator caused it, and returns whether so. */
bool sys_command_stamp(Sysdb__Command *cmd, const struct sys_state *s, bool is_first_of_leader);
/* The stamp of a command; 0 for one that servers issue by themselves. */
uint64_t sys_command_admin_ns(const Sysdb__Command *cmd);
/* To be called for each command that is applied to s. */
void sys_state_note_command(struct sys_state *s, const Sysdb__Command *cmd);
/* Whether s is known to come from a history without the change that has this stamp. */
bool sys_state_lacks_change(const struct sys_state *s, uint64_t admin_ns);
