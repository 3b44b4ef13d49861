/* The file `metadata.commit`: an entry of the log that is known to be committed. */
#pragma once

#include <stdint.h>

#include "replica/disk_gate.h"

struct rep_commit_hint {
	uint64_t index;
	uint64_t term;
};

/* -ENOENT: there is none. -EBADMSG: it is damaged. */
int rep_commit_hint_read(const char *dir, struct rep_commit_hint *ret);
/* Best effort and not flushed. Returns false if the gate is closed. */
bool rep_commit_hint_write(struct rep_gate *gate, const char *dir, struct rep_commit_hint hint);
