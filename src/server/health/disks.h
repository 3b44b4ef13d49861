/* Watches every file system that this server uses, and reports SRV_FAILURE_DISK. */
#pragma once

#include "server/health/health.h"

struct srv_disks;

/* deps is borrowed. */
int               srv_disks_new(const struct srv_health_deps *deps, struct srv_disks **ret);
struct srv_disks *srv_disks_free(struct srv_disks *d);

/* 0, -EIO, or -ETIMEDOUT while the file system hangs. */
int srv_disks_database_error(const struct srv_disks *d);
/* The same for the storage of an engine. */
int srv_disks_engine_error(const struct srv_disks *d, unsigned index);
/* A path whose probe has run for a second or more, or NULL. */
const char *srv_disks_slow_path(const struct srv_disks *d);
