/*
 * Defects and sudden deaths for tests/fault. They exist only with the meson option `faults`; in every other build the
 * compiler drops them all.
 *
 * DAOS_FAULT_DEFECT is the number of a defect that the process shall have. DAOS_FAULT_STEP is the path of a file that
 * names a step: whoever comes to that step first removes the file and is killed there.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum sys_defect {
	SYS_DEFECT_NONE,
	SYS_DEFECT_ANSWER_EARLY, /* a change is answered before a majority has it */
	SYS_DEFECT_LOST_IS_DONE, /* a leader that is replaced answers what was under way as done */
	SYS_DEFECT_DELETE_IS_LOST,  /* deleting an attribute is answered and not stored */
	SYS_DEFECT_ENTRY_SKIPPED,   /* a follower passes over an entry now and then */
	SYS_DEFECT_RANK_TWICE,      /* a number that is taken is given out */
	SYS_DEFECT_MAP_STARTS_ANEW, /* a new leader counts map versions from an older one */
	SYS_DEFECT_UUID_TWICE,      /* a join from another address takes a member over */
	SYS_DEFECT_LABEL_UNRESERVED, /* concurrent renames all pass the check of their label */
	SYS_DEFECT_RECORD_UNCHECKED, /* the leader does not compare pool records with the engines */
	_SYS_DEFECT_MAX
};

#ifdef SYS_FAULTS
enum sys_defect sys_defect(void);
bool            sys_defect_skips_entry(uint64_t index);
/* A step is two words for people: where it is, and in what ("logged", "join members"). */
void sys_step(const char *where, const char *what);
#define SYS_HAS_DEFECT(name) (sys_defect() == SYS_DEFECT_##name)
#else
#define SYS_HAS_DEFECT(name)          false
#define sys_defect_skips_entry(index) false
#define sys_step(where, what)         ((void)0)
#endif
