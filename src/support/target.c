/*
 * The folder may be one that the user also keeps other files in. Those are neither packed, because
 * the archive goes to somebody else, nor removed.
 */
#include "support/target.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/log.h"
#include "common/user_file.h"
#include "common/vec.h"
#include "support/archive_file.h"
#include "support_private.h"

struct words {
	char **v;
	size_t n, cap;
};

int
sup_target_path(const struct sup_options *o, const char *kind, char **ret, struct fault *f)
{
	_cleanup_(freep) char   *name = NULL;
	const struct sup_period *p    = &o->period;

	if (str_eq(o->folder, "-"))
		return fault_plain(f, -EINVAL,
				   "--target-folder names a directory, not standard output");
	if (str_empty(p->start_date) && (!str_empty(p->start_time) || !str_empty(p->end_time)))
		log_notice("times have no effect without --start-date and --end-date");
	name = str_empty(o->folder) ? sup_default_folder(kind) : strdup(o->folder);
	if (name == NULL)
		return -ENOMEM;
	*ret = user_file_absolute(name);
	return *ret != NULL ? 0 : fault_plain(f, -errno, "%s: %s", name, strerror(errno));
}

static char *
host_dir(const char *folder)
{
	char host[HOST_NAME_MAX + 1] = "";

	return gethostname(host, sizeof(host)) == 0 ? fs_join(folder, host) : NULL;
}

int
sup_target_create(const char *folder, struct sup_target *ret, struct fault *f)
{
	_cleanup_(freep) char *top = fs_join("", folder), *host = host_dir(folder);

	if (top == NULL || host == NULL)
		return -ENOMEM;
	*ret = (struct sup_target){
	    .folder = folder, .new_folder = !fs_exists(top), .new_host_dir = !fs_exists(host)};
	return sup_make_dir(folder, "", f);
}

int
sup_target_archive(const struct sup_target *t, struct fault *f)
{
	_cleanup_(freep) char *host = host_dir(t->folder);
	int                    r    = sup_archive(t->folder, f);

	/* What cannot be removed stays; the archive is complete either way. */
	if (r == 0 && t->new_host_dir && host != NULL)
		(void)fs_remove_tree(host);
	if (r == 0 && t->new_folder)
		(void)rmdir(t->folder);
	return r;
}

/* ---- the archive ---- */

static void
words_fini(struct words *w)
{
	vec_free_all(w);
}

/* Whether an entry of the folder is dmg's, or that of a host. Hosts may share the folder. */
static bool
is_collected(int dir, const char *name)
{
	static const char *const parts[] = {"GenSystemInfo", "DmgNodeLogs",     "DaosServerConfig",
					    "EngineLogs",    "ControlLogs",     "AdminLogs",
					    "ExtraLogs",     "AgentConfig",     "AgentLogs",
					    "ClientLogs",    "DaosAgentCmdInfo"};
	char                     path[NAME_MAX + 32];

	if (str_eq(name, ".") || str_eq(name, ".."))
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		(void)snprintf(path, sizeof(path), "%s/%s", name, parts[i]);
		if (faccessat(dir, path, F_OK, AT_EACCESS) == 0)
			return true;
	}
	return str_eq(name, "DmgSystemLogs");
}

/* -ENOENT if the folder holds no collection. */
static int
add_members(struct words *argv, int dir, const char *folder_name)
{
	struct dirent **entries = NULL;
	size_t          before  = argv->n;
	int             n       = scandirat(dir, ".", &entries, NULL, alphasort);
	int             r       = n < 0 ? -errno : 0;

	for (int i = 0; i < n; i++) {
		if (r == 0 && is_collected(dir, entries[i]->d_name))
			r = vec_push_take(argv,
					  str_format("%s/%s", folder_name, entries[i]->d_name));
		free(entries[i]);
	}
	free(entries);
	return r == 0 && argv->n == before ? -ENOENT : r;
}

static int
make_tar_command(struct words *argv, int dir, const char *path)
{
	static const char *const start[] = {
	    "tar", "--directory=..", "--mode=go=", "--no-unquote", "-czf", "-", "--"};
	_cleanup_(freep) char *server = geteuid() == 0 ? sup_find_server_folder(path) : NULL;
	int                    r      = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(start); i++)
		r = vec_push_take(argv, strdup(start[i]));
	if (r == 0)
		r = add_members(argv, dir, basename(path));
	if (r == 0 && server != NULL)
		r = vec_push_take(argv, strdup(basename(server)));
	return r < 0 ? r : vec_push(argv, NULL);
}

struct packing {
	char *const *argv;
	int          dir;
};

static int
run_tar(int fd, void *arg, struct fault *f)
{
	const struct packing *p = arg;

	return sup_run_with("tar", p->argv, (struct sup_run_fds){fd, p->dir}, NULL, f);
}

int
sup_archive(const char *folder, struct fault *f)
{
	_cleanup_(words_fini) struct words argv = {0};
	_cleanup_(freep) char *path = fs_join("", folder != NULL ? folder : ""), *file = NULL;
	_cleanup_(closep) int  dir = -EBADF;
	int                    r;

	if (path == NULL || path[0] != '/' || path[1] == '\0' || !fs_is_dir(path))
		return fault_plain(f, -ENOTDIR, "%s is no directory", folder != NULL ? folder : "");
	file = str_format("%s.tar.gz", path);
	dir  = file != NULL ? sup_open_dir(path, SUP_DIR_EXISTING_FOLDER, f) : -ENOMEM;
	if (dir < 0)
		return dir;
	r = make_tar_command(&argv, dir, path);
	if (r < 0)
		return fault_plain(f, r, "cannot pack %s: %s", path,
				   r == -ENOENT ? "nothing was collected there" : strerror(-r));
	return sup_archive_file_write(file, run_tar, &(struct packing){argv.v, dir}, f);
}
