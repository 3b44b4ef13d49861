/* Inside of struct loop, for the files of this room. */
#pragma once

#include <pthread.h>
#include <uv.h>

#include "loop/loop.h"

struct loop_post_item;

struct loop {
	uv_loop_t	       uv;
	uv_async_t	       async;
	uv_check_t	       check;
	uint64_t	       polled_ms; /* when the latest poll returned */
	pthread_mutex_t	       lock; /* guards the list of posts */
	struct loop_post_item *posts_head, **posts_tail;
	bool		       closing;
	struct loop_job	      *jobs; /* running and waiting, see job.c */
	size_t		       n_work; /* of loop_work_submit(), not completed yet */
};

/* Like loop_job_submit(), for short work. It does not count for loop_has_jobs(). */
int loop_work_on_own_thread(struct loop *l, loop_fn work, loop_fn done, void *arg);
