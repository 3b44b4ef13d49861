/* The file `metadata.commit`: an entry of the log that is known to be committed. */
#pragma once

#include <stdint.h>

struct rep_commit_hint {
	uint64_t index;
	uint64_t term;
};

/* -ENOENT: there is none. -EBADMSG: it is damaged. */
int rep_commit_hint_read(const char *dir, struct rep_commit_hint *ret);
/* Best effort and not flushed. *fd starts negative and keeps the file open; the caller closes it. */
void rep_commit_hint_write(const char *dir, int *fd, struct rep_commit_hint hint);
