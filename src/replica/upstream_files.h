/*
 * Upstream's daos_server keeps its database in the same directory. It starts an empty one when its
 * log file is missing, so this server puts a stop file under that name, which upstream cannot open.
 */
#pragma once

#include "common/fault.h"

#define REP_UPSTREAM_LOG       "daos_system.db"
#define REP_UPSTREAM_SNAPSHOTS "snapshots"
#define REP_UPSTREAM_BACKUP    "upstream" /* suffix of the directory that a takeover keeps */
#define REP_EXPORT_BACKUP      "exported" /* likewise, of the database that was exported */

/* Whether dir holds a log or a snapshot of upstream's server. */
bool rep_dir_has_upstream_files(const char *dir);
bool rep_dir_has_stop_file(const char *dir);
/* Atomic and durable. It replaces a log of upstream's server. */
int rep_dir_write_stop_file(const char *dir, struct fault *f);
/* Writes the stop file unless a file of that name exists. */
int rep_dir_ensure_stop_file(const char *dir, struct fault *f);
