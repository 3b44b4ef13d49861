/* What the kernel says of an engine's segment of metrics. */
#pragma once

#include <stdbool.h>
#include <sys/shm.h>

static inline int
segment_of(unsigned instance)
{
	return shmget((key_t)(0x10242048 + instance), 0, 0);
}

/* A reader must still be attached. */
static inline bool
segment_is_removed(int shmid)
{
	struct shmid_ds ds;

	return shmctl(shmid, IPC_STAT, &ds) == 0 && (ds.shm_perm.mode & SHM_DEST) != 0;
}
