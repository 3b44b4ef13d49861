/* A probe for every path that a server uses. One thread at a time may use a set. */
#pragma once

#include "common/str.h"

struct srv_disk_set;
struct srv_host;
struct stor_host;

/* Which paths may get a new probe. */
enum srv_disk_scope {
	SRV_DISKS_NONE,
	SRV_DISKS_BESIDE_FORMAT, /* those that a format does not unmount */
	SRV_DISKS_ALL,
};

/* What a path holds up when it hangs, the least first. */
enum srv_disk_weight {
	SRV_DISK_HOLDS_NOTHING,  /* nothing waits for it without a time limit */
	SRV_DISK_HOLDS_ACCESSES, /* the state loop or a worker, if it happens to use the path */
	SRV_DISK_HOLDS_STORAGE,  /* also engines, the database and a format */
};

/* engine_logs has the log_file of each engine. NULL stands for those of the configuration. */
int                  srv_disk_set_new(const struct srv_host *host, const struct stor_host *storage,
				      const char *const *engine_logs, struct srv_disk_set **ret);
struct srv_disk_set *srv_disk_set_free(struct srv_disk_set *d);

/* Call it once a second. Returns whether a result has changed. */
bool srv_disk_set_tick(struct srv_disk_set *d, enum srv_disk_scope scope);
/* Appends the paths that hang or fail, if any. */
void srv_disk_set_describe(const struct srv_disk_set *d, struct strbuf *text);
/* The greatest weight of the paths that hang. */
enum srv_disk_weight srv_disk_set_hang_weight(const struct srv_disk_set *d);
/* 0, -EIO, or -ETIMEDOUT while the file system hangs. */
int srv_disk_set_database_error(const struct srv_disk_set *d);
/* Whether any path that the engine needs hangs. */
bool srv_disk_set_blocks_engine(const struct srv_disk_set *d, unsigned index);
/* Whether the probe of the database has run for a second or more. */
bool srv_disk_set_database_is_slow(const struct srv_disk_set *d);
/* A path whose probe has run for a second or more, or NULL. */
const char *srv_disk_set_slow_path(const struct srv_disk_set *d);
