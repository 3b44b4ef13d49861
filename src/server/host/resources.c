/* Predicts whether the server and its engines can open their files and directories. */
#include <libgen.h>
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/fs_memory.h"
#include "common/user_file.h"
#include "server/host/directory.h"
#include "server/host/preflight.h"
#include "server/host/state_paths.h"
#include "server/host/steps.h"

struct check {
	const struct cfg_server *cfg;
	struct cfg_problems     *problems;
	enum cfg_severity        severity; /* of what stops the server or an engine */
	int                      error;
};

static void
report(struct check *c, enum cfg_severity severity, const char *key, const struct fault *f)
{
	if (cfg_problems_add_at(c->problems, c->cfg->source, key, severity, f) < 0)
		c->error = -ENOMEM;
}

static void
check_log(struct check *c, enum cfg_severity severity, const char *key, const char *path)
{
	struct fault f = FAULT_INIT;
	int          r = str_empty(path) ? 0 : user_file_check_writable(path);

	if (r == 0)
		return;
	(void)fault_plain(&f, r, "%s cannot be written on this host: %s", path, strerror(-r));
	fault_resolve(&f, "name a file in a directory that the user of daos_server can write");
	report(c, severity, key, &f);
}

static void
check_socket_dir(struct check *c)
{
	const char  *dir = c->cfg->socket_dir;
	struct fault f   = FAULT_INIT;
	int          r   = fs_exists(dir) && !fs_is_dir(dir) ? -ENOTDIR : 0;

	if (r == 0 && eaccess(dir, W_OK | X_OK) != 0)
		r = -errno;
	if (r == 0)
		return;
	if (r == -ENOENT && str_eq(dir, CFG_SOCKET_DIR)) {
		(void)fault_plain(
		    &f, r, "%s does not exist; systemd creates it, but a start by hand fails", dir);
		if (c->severity == CFG_ERROR)
			report(c, CFG_NOTICE, "socket_dir", &f);
		return;
	}
	(void)fault_plain(&f, r, "%s cannot be used on this host: %s", dir, strerror(-r));
	fault_resolve(&f, "create the directory for the user of daos_server");
	report(c, c->severity, "socket_dir", &f);
}

/* The helper may create the files, so the caller's rights do not count. */
static void
check_device_files(struct check *c, size_t engine, size_t index)
{
	const struct cfg_tier *tier = &c->cfg->engines[engine].storage[index];
	char                   key[64];

	if (tier->class != CFG_CLASS_FILE || c->cfg->disable_hugepages)
		return;
	(void)snprintf(key, sizeof(key), "engines[%zu].storage[%zu].bdev_list", engine, index);
	vec_foreach (&tier->bdev_list, path) {
		_cleanup_(freep) char *copy = strdup(*path);
		struct fault           f    = FAULT_INIT;

		if (copy == NULL || (copy[0] == '/' && !fs_is_dir(copy) &&
				     (access(dirname(copy), F_OK) == 0 || errno == EACCES)))
			continue;
		(void)fault_plain(&f, -EINVAL, "%s cannot be a device file on this host", *path);
		fault_resolve(&f, "give the absolute path of a file in a directory that exists");
		report(c, c->severity, key, &f);
	}
}

/* The caller's rights do not count for what the helper may create: a mount point, or daos_control. */
static void
check_storage_dir(struct check *c, const char *key, const char *path, bool by_helper)
{
	struct fault f = FAULT_INIT;
	int          r;

	if (str_empty(path) || (by_helper && fs_is_dir(path)))
		return;
	r = srv_dir_check_writable(path);
	if (r == 0 || (by_helper && r == -EACCES))
		return;
	if (r == -ENOTDIR)
		(void)fault_plain(&f, r, "%s is not a directory on this host", path);
	else
		(void)fault_plain(&f, r, "%s cannot be %s on this host: %s", path,
				  fs_is_dir(path) ? "written" : "created", strerror(-r));
	fault_resolve(&f, "make it a directory that the user of daos_server can write");
	report(c, c->severity, key, &f);
}

static void
check_engine(struct check *c, size_t index)
{
	const struct cfg_engine *e   = &c->cfg->engines[index];
	const struct cfg_tier   *scm = cfg_engine_scm(e);
	char                     key[64];

	(void)snprintf(key, sizeof(key), "engines[%zu].log_file", index);
	check_log(c, c->severity, key, e->log_file);
	for (size_t i = 0; i < e->n_storage; i++)
		check_device_files(c, index, i);
	(void)snprintf(key, sizeof(key), "engines[%zu].storage[0].scm_mount", index);
	if (scm != NULL)
		check_storage_dir(c, key, scm->scm_mount, scm->class != CFG_CLASS_DIR);
}

static void
check_metadata(struct check *c)
{
	static const char      key[] = "control_metadata.path";
	const char            *path  = c->cfg->control_metadata.path;
	_cleanup_(freep) char *dir   = NULL;

	if (str_empty(path))
		return;
	if (!str_empty(c->cfg->control_metadata.device)) {
		check_storage_dir(c, key, path, true);
		return;
	}
	dir = fs_join(path, "daos_control");
	if (dir == NULL)
		c->error = -ENOMEM;
	else
		check_storage_dir(c, key, dir, access(dir, F_OK) != 0 && errno == ENOENT);
}

static bool
is_inside(const char *path, const char *real_dir)
{
	_cleanup_(freep) char *copy = strdup(path);
	_cleanup_(freep) char *real = realpath(path, NULL);

	if (real == NULL && copy != NULL)
		real = realpath(dirname(copy), NULL);
	return real != NULL && str_starts(real, real_dir) &&
	       (real[strlen(real_dir)] == '/' || real[strlen(real_dir)] == '\0');
}

/* The server creates these files before a format, which refuses a directory that holds any. */
static void
check_outside_storage(struct check *c, const char *key, const char *path)
{
	for (size_t i = 0; !str_empty(path) && i < c->cfg->n_engines; i++) {
		const struct cfg_tier *scm   = cfg_engine_scm(&c->cfg->engines[i]);
		_cleanup_(freep) char *mount = scm != NULL ? realpath(scm->scm_mount, NULL) : NULL;
		_cleanup_(freep) char *superblock = mount ? fs_join(mount, "superblock") : NULL;
		struct fault           f          = FAULT_INIT;

		if (superblock == NULL || !is_inside(path, mount))
			continue;
		(void)fault_plain(&f, -ENOTEMPTY,
				  "%s is inside the scm_mount of engine %zu on this host; a format "
				  "needs that directory for itself",
				  path, i);
		fault_resolve(&f, "set %s to a path outside %s", key, scm->scm_mount);
		report(c, fs_exists(superblock) ? CFG_NOTICE : c->severity, key, &f);
	}
}

static void
report_in_memory(struct check *c, const char *key, const char *path, enum fs_backing backing,
		 const char *loss)
{
	struct fault f = FAULT_INIT;

	if (backing == FS_BACKING_DISK)
		return;
	if (backing == FS_BACKING_UNKNOWN)
		(void)fault_plain(&f, -EINVAL,
				  "cannot tell whether %s persists: it is " FS_BACKING_UNKNOWN_TEXT
				  ", so a reboot may erase %s",
				  path, loss);
	else
		(void)fault_plain(
		    &f, -EINVAL, "%s is in memory on this host, so a reboot erases %s", path, loss);
	fault_resolve(&f, "put it on a disk");
	report(c, CFG_NOTICE, key, &f);
}

static void
check_persists(const struct srv_state_path *p, void *arg)
{
	report_in_memory(arg, p->key, p->path, srv_state_path_backing(p), "the host's pools");
}

int
srv_check_resources(const struct cfg_server *cfg, bool this_host, struct cfg_problems *problems)
{
	struct check c = {
	    .cfg = cfg, .problems = problems, .severity = this_host ? CFG_ERROR : CFG_NOTICE};
	struct fault f = FAULT_INIT;

	check_log(&c, c.severity, "control_log_file", cfg->control_log_file);
	check_log(&c, CFG_NOTICE, "helper_log_file", cfg->helper_log_file);
	check_log(&c, CFG_NOTICE, "firmware_helper_log_file", cfg->firmware_helper_log_file);
	check_socket_dir(&c);
	check_outside_storage(&c, "control_log_file", cfg->control_log_file);
	check_outside_storage(&c, "helper_log_file", cfg->helper_log_file);
	check_outside_storage(&c, "socket_dir", cfg->socket_dir);
	check_outside_storage(&c, "ms_backup_dir", cfg->ms_backup_dir);
	for (size_t i = 0; i < cfg->n_engines; i++)
		check_engine(&c, i);
	check_metadata(&c);
	if (srv_check_backup_dir(cfg, &f) < 0)
		report(&c, c.severity, "ms_backup_dir", &f);
	srv_state_paths_each(cfg, check_persists, &c);
	if (!cfg->disable_ms_backup && !str_empty(cfg->ms_backup_dir))
		report_in_memory(&c, "ms_backup_dir", cfg->ms_backup_dir,
				 fs_backing_of(cfg->ms_backup_dir), "the backups");
	return c.error;
}
