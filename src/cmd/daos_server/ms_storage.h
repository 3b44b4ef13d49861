/* The storage around the database of a stopped server: its superblocks, and a place for the database. */
#pragma once

#include "common/uuid.h"
#include "ms.h"
#include "storage/storage.h"

#define DS_MS_UNDO_ERASE                                                                           \
	"This host was erased, and a format destroys its pools. To keep them, rename each "        \
	"superblock.erased to superblock, on every host, before you start the servers."

/* What the superblocks record. They identify the system even when its database is lost. */
struct ds_ms_storage {
	bool        is_blank;  /* engine 0 has no superblock */
	bool        is_erased; /* because of an erase; its pools are still there */
	uint64_t    identity;  /* 0: none */
	uint32_t    followed_number;
	struct uuid engines[STOR_MAX_ENGINES]; /* those with a rank */
	size_t      n_engines;
	uint32_t    highest_rank;
};

/*
 * For every command that reads or changes a stopped server's superblocks or database: mounts the devices
 * that hold them. The caller frees *ret, also after a failure.
 */
int  ds_open_storage(const struct cfg_server *cfg, struct stor_host **ret, struct fault *f);
void ds_ms_read_storage(const struct ds_ms *ms, struct ds_ms_storage *ret);
/* Refuses blank storage on which only a format can make a file system. */
int ds_ms_check_storage(const struct ds_ms *ms, struct fault *f);
/* On blank storage, creates or mounts the directory above the database. The format keeps it. */
int ds_ms_prepare_storage(const struct ds_ms *ms, struct fault *f);
/* Records the identity in the superblocks. */
int ds_ms_set_identity(const struct ds_ms *ms, uint64_t identity, struct fault *f);
/* Removes rank and identity from the superblocks, so that the engines join as new ones. */
int ds_ms_reset_engines(const struct ds_ms *ms, struct fault *f);
