/*
 * Finds out whether root assigned a directory or a device to DAOS: by using one of the conventional
 * locations, or by naming it in a server configuration that no other user can have written.
 */
#include <fnmatch.h>
#include <linux/magic.h>
#include <sys/statfs.h>

#include "common/safe_path.h"
#include "common/str.h"
#include "config/config.h"
#include "guard_private.h"
#include "path.h"

/* The kernel headers of EL9 lack it. */
#ifndef FUSE_SUPER_MAGIC
#define FUSE_SUPER_MAGIC 0x65735546
#endif

static bool
is_conventional(const char *dir)
{
	static const char *const roots[] = {"/mnt/daos", "/mnt/daos[0-9]", "/mnt/daos[0-9][0-9]",
					    "/var/daos", "/var/lib/daos"};

	for (size_t i = 0; i < ARRAY_SIZE(roots); i++)
		if (fnmatch(roots[i], dir, FNM_PATHNAME | FNM_LEADING_DIR) == 0)
			return true;
	return false;
}

/* In /proc and on FUSE a user can choose the contents of a file that appears to be root's. */
static bool
written_by_root(int fd)
{
	struct stat   st;
	struct statfs fs;

	return fstat(fd, &st) == 0 && st.st_uid == 0 && !(st.st_mode & S_IWOTH) &&
	       (st.st_gid == 0 || !(st.st_mode & S_IWGRP)) && fstatfs(fd, &fs) == 0 &&
	       fs.f_type != PROC_SUPER_MAGIC && fs.f_type != FUSE_SUPER_MAGIC;
}

static void
match(struct stor_guard *g, const char *dir, const char *device)
{
	_cleanup_(freep) char *node = str_empty(device) ? NULL : realpath(device, NULL);
	char                   real[PATH_MAX];

	/* A relative path would start at a directory that the caller chooses. */
	if (str_empty(dir) || dir[0] != '/' ||
	    !str_eq(stor_path_resolve_trusted(dir, real), g->dir))
		return;
	g->dir_assigned = true;
	if (node != NULL && str_eq(node, g->device))
		g->device_assigned = true;
}

static void
match_config(struct stor_guard *g, const char *path)
{
	_cleanup_(closep) int fd       = path_open_regular(path, PATH_OWN_LINKS);
	struct cfg_problems   problems = {0};
	struct cfg_server    *cfg      = NULL;
	char                  name[PATH_OF_FD_MAX];

	if (fd < 0 || !written_by_root(fd))
		return;
	if (cfg_server_load(path_of_fd(fd, name), &cfg, &problems) == 0) {
		match(g, cfg->control_metadata.path, cfg->control_metadata.device);
		for (size_t i = 0; i < cfg->n_engines; i++) {
			const struct cfg_tier *scm = cfg_engine_scm(&cfg->engines[i]);

			if (scm != NULL)
				match(g, scm->scm_mount,
				      scm->scm_list.n ? scm->scm_list.v[0] : NULL);
		}
	}
	(void)cfg_server_free(cfg);
	cfg_problems_fini(&problems);
}

void
stor_guard_find_assignment(struct stor_guard *g)
{
	_cleanup_(freep) char *standard = NULL;

	g->dir_assigned = is_conventional(g->dir);
	match_config(g, g->user->config);
	if (cfg_server_find(NULL, &standard, NULL) == 0)
		match_config(g, standard);
}
