/*
 * The system database of upstream's daos_server 2.6 and 2.8: reading it, taking it over, and writing
 * one that it starts from. `dir` is always a control_raft directory. All functions block.
 */
#pragma once

#include "common/str.h"
#include "migrate/election.h"
#include "system/image.h"
#include "system/ms_status.h"

enum mig_dir {
	MIG_DIR_OWN, /* no files of upstream's server; perhaps no database at all */
	MIG_DIR_UPSTREAM,
	MIG_DIR_MIXED, /* a database of each server; that of this server counts */
};
enum mig_dir mig_dir_kind(const char *dir);
/* Whether a takeover or an export left a backup beside dir. */
bool mig_dir_has_backup(const char *dir);
/* -EBUSY when upstream's server has a database in dir open. */
int mig_check_idle(const char *dir, struct fault *f);

struct mig_db {
	struct sys_image     image; /* with the whole log applied */
	struct mig_position  position;
	struct sys_ms_status status;
	struct strbuf        warnings; /* damage that was worked around */
	int                  lock;     /* keeps upstream's server from opening the database */
};

/* Changes nothing. -EBUSY: upstream's server has it open. -EPROTO: damaged. f names the file. */
int mig_db_read(const char *dir, struct mig_db **ret, struct fault *f);
/* Whether path is upstream's: a control_raft directory, a snapshot directory or a file of either. */
bool mig_is_backup(const char *path);
/* Reads such a path. */
int            mig_backup_read(const char *path, struct mig_db **ret, struct fault *f);
struct mig_db *mig_db_free(struct mig_db *db);
void           mig_db_freep(struct mig_db **db);

#define MIG_SUMMARY_SIZE 256
/* "3 ranks, 2 pools, ..." with the counters. Returns buf. */
const char *mig_summary(const struct sys_image *img, char buf[MIG_SUMMARY_SIZE]);
/* Appends what a start would do with upstream's files, if there are any. Fails as the start would. */
int mig_preview(const char *dir, size_t n_replicas, struct strbuf *out, struct fault *f);

/* The following functions keep what they replace at ret->path. They can be repeated after a crash. */

/* Replaces upstream's files, which db was read from, by a new generation with one voter. */
int mig_take_over(const struct mig_db *db, const char *dir, const char *address,
		  struct sys_ms_backup *ret, struct fault *f);
/* Replaces upstream's files by a directory that can receive the database from a leader. */
int mig_make_blank(const char *dir, struct sys_ms_backup *ret, struct fault *f);
/* Moves upstream's files out of a mixed directory. */
int mig_separate(const char *dir, struct sys_ms_backup *ret, struct fault *f);

struct mig_export {
	const char *dir;
	const char *to;     /* a new directory; NULL: dir is replaced */
	const char *voters; /* "ip:port" of all replicas, separated by commas */
};

struct mig_exported {
	struct sys_ms_backup  backup;
	struct sys_generation generation;
	struct mig_position   position; /* the export with the highest term and index counts */
	char                  summary[MIG_SUMMARY_SIZE];
	uint64_t              checksum; /* equal on replicas with the same content */
};
/* Writes this server's database in upstream's format. -EALREADY: dir is in that format. */
int mig_export(const struct mig_export *req, struct mig_exported *ret, struct fault *f);

/* What the superblocks of this host show. */
struct mig_storage {
	bool               is_formatted;
	bool               has_joined; /* under this server */
	const struct uuid *engines;    /* those with a rank */
	size_t             n_engines;
};
/*
 * Fails if this server has run a system on this replica, and dir is not a current export of it, or
 * what upstream's server has made of one. A system that was formatted since passes.
 */
int mig_check_exported(const char *dir, const struct mig_storage *storage, struct fault *f);
