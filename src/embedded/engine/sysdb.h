/*
 * What an engine keeps over restarts: its recent incarnations and the UUIDs of its block devices. One
 * small file, `daos_sys/sys_db` (engine-process.md §6), replaced as a whole by each change.
 *
 * Format: 32-byte header (magic "DAOSCENG", version, length, CRC32C of the rest, zeroes), then
 * JSON. Blocking.
 */
#pragma once

#include "common/fault.h"
#include "common/uuid.h"
#include "common/vec.h"
#include "drpc/last_start.h"

/* A rollback is noticed unless so many starts fail to join after it. */
#define ENG_SYSDB_EARLIER_MAX 64

struct eng_sysdb_device {
	char       *name; /* as daos_nvme.conf calls it */
	char       *path;
	struct uuid uuid;
	bool        labelled; /* false: recorded by format 1, or the label is about to be written */
};

struct eng_sysdb {
	char    *path;
	uint64_t incarnation;                    /* of the last start; 0: never started */
	uint64_t earlier[ENG_SYSDB_EARLIER_MAX]; /* of the starts before it, oldest first */
	size_t   n_earlier;
	bool     existed; /* the file, when it was opened */
	VEC(struct eng_sysdb_device) devices;
};

/*
 * Reads `<dir>/daos_sys/sys_db`, or makes an empty one in memory and the directory for it. -EBADMSG
 * with a plain fault when the file is not ours or damaged; -ENOTSUP when a newer version wrote it:
 * it is left as it is.
 */
int  eng_sysdb_open(const char *dir, struct eng_sysdb *ret, struct fault *f);
int  eng_sysdb_save(const struct eng_sysdb *db, struct fault *f);
void eng_sysdb_close(struct eng_sysdb *db);
/* Records a start, whose incarnation is above the last one. */
void                 eng_sysdb_add_start(struct eng_sysdb *db, uint64_t incarnation);
struct start_history eng_sysdb_starts(const struct eng_sysdb *db);
/* Whether the rank once started with this incarnation, later than this storage, but not on it. */
bool eng_sysdb_missed_start(const struct eng_sysdb *db, uint64_t incarnation);
/* Appends the record of a new device, with a fresh UUID. -ENOMEM. */
int eng_sysdb_add_device(struct eng_sysdb *db, const char *name, const char *path,
			 struct uuid *ret);

/* Contents of a file into an empty db whose path is set, with the errors of eng_sysdb_open(). */
int eng_sysdb_decode(struct eng_sysdb *db, const void *data, size_t len, struct fault *f);
