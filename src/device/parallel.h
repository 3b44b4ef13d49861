/* Works on many devices at once, so that the slowest decides how long a request takes. */
#pragma once

#include <stddef.h>

typedef void (*dev_parallel_fn)(size_t index, void *arg);
/* The address of a device. It is called from any thread while the work runs. */
typedef const char *(*dev_parallel_name_fn)(size_t index, void *arg);

/*
 * Calls fn for each index below n, each on a thread of its own, and returns when all have ended.
 * Without threads or memory, the calls run one after another. `what` names the work in the
 * request's progress: "erasing". The progress also names the last few devices that are not done.
 */
void dev_parallel(const char *what, size_t n, dev_parallel_fn fn, dev_parallel_name_fn name,
		  void *arg);
