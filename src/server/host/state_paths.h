/* The paths that hold the state of a host's engines and its database, and what they really are. */
#pragma once

#include "common/fs_memory.h"
#include "config/config.h"

enum srv_state_kind {
	SRV_STATE_DIRECTORY,   /* on a file system of the site */
	SRV_STATE_MOUNT_POINT, /* of a file system that the server mounts */
	SRV_STATE_FILE,
	SRV_STATE_DEVICE,
};

struct srv_state_path {
	const char         *name; /* as an administrator knows the path */
	const char         *key;  /* in full; valid during the callback */
	const char         *path;
	enum srv_state_kind kind;
	unsigned            engines; /* a bit for each that needs it */
	bool                has_database;
	bool                must_persist; /* false: a ramdisk, or drives that are lost with one */
};

typedef void (*srv_state_path_fn)(const struct srv_state_path *p, void *arg);

/* Always in the same order. No I/O. */
void srv_state_paths_each(const struct cfg_server *cfg, srv_state_path_fn fn, void *arg);

/* The paths that must persist, and that a reboot would empty. */
struct srv_state_in_memory {
	char     paths[400]; /* "KEY (PATH), ..."; empty: none */
	unsigned engines;
	bool     has_database;
	bool     host_persists; /* it has control_metadata, or pool storage that is not in memory */
	bool     is_uncertain;  /* all of the paths have FS_BACKING_UNKNOWN */
};

/* The next three block. */
enum fs_backing srv_state_path_backing(const struct srv_state_path *p);
void srv_state_find_in_memory(const struct cfg_server *cfg, struct srv_state_in_memory *ret);
/* What a format tells about them. NULL: there are none, or no memory is left. */
char *srv_state_memory_notice(const struct cfg_server *cfg);
