/* The children that this process has from before its latest exec(). Main thread only. */
#pragma once

#include <sys/types.h>

#include "common/fault.h"

#define SRV_CHILDREN_MAX 256

/* The children of the main thread, including those of threads that an exec() has ended. */
size_t srv_list_children(pid_t ret[SRV_CHILDREN_MAX]);
/* -EBUSY while a privileged helper or mkfs runs that a crashed server has left behind. */
int srv_check_orphaned_helpers(struct fault *f);
