/*
 * Shared by the files of the guard. The checks run as root and leave their reason in g->refusal.
 */
#pragma once

#include "storage/guard.h"

#define STOR_GUARD_META_DIR "daos_control"

/* guard.c */

/* Records why `path` is refused and returns -EACCES. */
int stor_guard_refuse(struct stor_guard *g, const char *path, const char *why);
/* Whether root may create g->dir for the user. */
bool stor_guard_may_create(const struct stor_guard *g);
/* An O_PATH descriptor of g->dir if mounts may be changed there. -ENOENT is not a refusal. */
int stor_guard_open_mount_point(struct stor_guard *g);

struct stor_guard_contents {
	bool metadata; /* control metadata */
	bool engine;   /* a file that only an engine's storage has */
	bool other;    /* anything but control metadata and lost+found; also when unreadable */
};
struct stor_guard_contents stor_guard_list(int dir_fd);
/* Whether this is the name of the control metadata directory, or one of its temporary names. */
bool stor_guard_is_metadata(const char *name);

/* guard_config.c: sets dir_assigned and device_assigned. */
void stor_guard_find_assignment(struct stor_guard *g);

/* guard_device.c */

/* Sets g->device. A missing device is left for the providers to report. */
int stor_guard_resolve_device(struct stor_guard *g, const char *device);
int stor_guard_check_device(struct stor_guard *g);

/* guard_ops.c */
void stor_guard_ops_init(struct stor_ops *ops);
