/* Logs when the file system of the SCM mount is full, and keeps the reserve filled. */
#pragma once

#include "loop/loop.h"

struct eng_space_watch;

/* `state_dir` holds daos_sys/sys_db and the reserve. Both paths must outlive the watch. */
int eng_space_watch_new(struct loop *l, const char *storage, const char *state_dir,
			struct eng_space_watch **ret);
struct eng_space_watch *eng_space_watch_free(struct eng_space_watch *w);
