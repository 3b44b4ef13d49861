/* Tells the stop file from a database of upstream's daos_server. src/migrate reads the latter. */
#include "replica/upstream_files.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/dir.h"
#include "common/fs.h"
#include "common/str.h"
#include "replica/replica.h"

#define STOP_MAGIC "DAOS-STOP-FILE\n"

static const char stop_text[] =
    STOP_MAGIC "The system database in this directory was written by the DAOS control plane in C.\n"
	       "This file keeps upstream's daos_server from starting with an empty database.\n"
	       "Do not remove it. To go back to upstream's server, run: daos_server ms export\n";

static const char *
path_of(const char *dir, const char *name, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/%s", dir, name);
	return path;
}

bool
rep_dir_has_stop_file(const char *dir)
{
	char                  path[PATH_MAX];
	char                  start[sizeof(STOP_MAGIC)] = "";
	_cleanup_(closep) int fd =
	    open(path_of(dir, REP_UPSTREAM_LOG, path), O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	return fd >= 0 && read(fd, start, sizeof(start) - 1) > 0 && str_eq(start, STOP_MAGIC);
}

/* Upstream's server creates the empty directory before it fails on the stop file. */
static bool
has_snapshots(const char *dir)
{
	char path[PATH_MAX];

	dir_foreach (path_of(dir, REP_UPSTREAM_SNAPSHOTS, path), e)
		if (e.name[0] != '.')
			return true;
	return false;
}

bool
rep_dir_has_upstream_files(const char *dir)
{
	char path[PATH_MAX];

	return has_snapshots(dir) ||
	       (fs_exists(path_of(dir, REP_UPSTREAM_LOG, path)) && !rep_dir_has_stop_file(dir));
}

int
rep_dir_write_stop_file(const char *dir, struct fault *f)
{
	char path[PATH_MAX];
	int  r = fs_write_atomic(path_of(dir, REP_UPSTREAM_LOG, path), stop_text, strlen(stop_text),
				 REP_FILE_MODE);

	return r < 0 ? fault_plain(f, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}

int
rep_dir_ensure_stop_file(const char *dir, struct fault *f)
{
	char path[PATH_MAX];

	return fs_exists(path_of(dir, REP_UPSTREAM_LOG, path)) ? 0
							       : rep_dir_write_stop_file(dir, f);
}
