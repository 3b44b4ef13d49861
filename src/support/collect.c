/*
 * The steps of a collection.
 */
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/log.h"
#include "common/user_file.h"
#include "common/zombie.h"
#include "config/changed_keys.h"
#include "config/compare.h"
#include "config/config.h"
#include "support_private.h"

#define TRANSFER_ARGS_MAX 64

const char *const sup_server_logs[] = {"EngineLog", "ControlLog", "HelperLog", NULL};

int
sup_make_part(const struct sup_request *req, const char *part, char **ret, struct fault *f)
{
	char host[256] = "";

	if (str_empty(req->folder) || req->folder[0] != '/')
		return fault_plain(f, -EINVAL, "the target folder must be an absolute path");
	if (gethostname(host, sizeof(host) - 1) < 0)
		return -errno;
	*ret = str_format("%s/%s/%s", req->folder, host, part);
	return *ret ? sup_make_dir(req->folder, *ret + strlen(req->folder) + 1, f) : -ENOMEM;
}

/* ---- steps ---- */

static int
write_text(const char *file, const char *text)
{
	_cleanup_(closep) int fd = sup_create_file(file, NULL);

	return fd < 0 ? fd : dprintf(fd, "%s", text) < 0 ? -errno : 0;
}

/* The configuration of an engine that was launched with older settings, or NULL. */
static struct cfg_server *
load_launched(const struct cfg_server *cfg, size_t index)
{
	_cleanup_(freep) char *path     = cfg_launched_path(cfg, index);
	struct cfg_problems    problems = CFG_PROBLEMS_INIT;
	struct cfg_server     *launched = NULL;

	if (path != NULL && cfg_server_load(path, &launched, &problems) == 0 &&
	    launched->n_engines <= index)
		launched = cfg_server_free(launched);
	cfg_problems_fini(&problems);
	return launched;
}

static int
write_launched(const struct cfg_server *cfg, const char *dir)
{
	int r = 0;

	for (size_t i = 0; r == 0 && cfg != NULL && i < cfg->n_engines; i++) {
		struct cfg_server     *launched = load_launched(cfg, i);
		_cleanup_(freep) char *file = str_format("%s/daos_engine%zu.launched.yml", dir, i);

		if (launched != NULL)
			r = file == NULL ? -ENOMEM
					 : write_text(file, cfg_server_text(launched, &(size_t){0}));
		(void)cfg_server_free(launched); /* always NULL */
	}
	return r;
}

int
sup_write_config(const struct sup_request *req, const char *part, struct fault *f)
{
	_cleanup_(freep) char *dir = NULL, *text = NULL, *file = NULL;
	const char            *name = "daos_server.active.yml";
	int                    r    = sup_make_part(req, part, &dir, f);

	if (r < 0)
		return r;
	if (req->config_file != NULL)
		name = basename(req->config_file);
	if (req->config_file == NULL) {
		r = cfg_server_print(req->cfg, &text);
	} else if (req->cfg != NULL) { /* a pipe cannot be read twice */
		text = strdup(cfg_server_text(req->cfg, &(size_t){0}));
		r    = text != NULL ? 0 : -ENOMEM;
	} else {
		r = user_file_read(req->config_file, CFG_MAX_BYTES, &text, NULL);
	}
	if (r == 0 && str_empty(text))
		return fault_plain(f, -ENODATA, "%s is empty or a pipe, so it is not collected",
				   req->config_file);
	file = str_format("%s/%s", dir, name);
	if (r == 0)
		r = file == NULL ? -ENOMEM : write_text(file, text) ?: write_launched(req->cfg, dir);
	return r < 0 ? fault_plain(f, r, "cannot write %s: %s", file ? file : "", strerror(-r)) : 0;
}

static bool
is_one_of(const char *command, const char *const *list)
{
	for (; *list != NULL; list++)
		if (str_eq(*list, command))
			return true;
	return false;
}

static int
system_command(const struct sup_request *req, struct fault *f)
{
	_cleanup_(freep) char *dir = NULL;
	int                    r;

	if (!is_one_of(req->command, sup_system_commands))
		return fault_plain(f, -EPERM,
				   "\"%s\" is not one of the commands that collect-log runs",
				   req->command ? req->command : "");
	r = sup_make_part(req, "GenSystemInfo", &dir, f);
	return r < 0 ? r : sup_run_command(req->command, dir, f);
}

static bool
engine_runs(void)
{
	glob_t found = {0};
	bool   any   = false;

	if (glob("/proc/[0-9]*", GLOB_NOSORT, NULL, &found) != 0)
		return false;
	for (size_t i = 0; !any && i < found.gl_pathc; i++) {
		_cleanup_(freep) char *path = str_format("%s/comm", found.gl_pathv[i]);
		_cleanup_(freep) char *name = NULL;

		any = path != NULL && fs_read_file(path, 64, &name, NULL) == 0 &&
		      str_eq(name, "daos_engine\n") &&
		      !process_is_zombie(found.gl_pathv[i]);
	}
	globfree(&found);
	return any;
}

/* An engine without metrics is no reason to stop a collection. */
static int
metrics(const struct sup_request *req, const char *dir, struct fault *f)
{
	if (!engine_runs())
		return fault_plain(f, -ESRCH, "daos_engine is not running on this host");
	for (size_t i = 0; i < req->cfg->n_engines; i++) {
		struct fault own = FAULT_INIT;
		char         command[40];

		(void)snprintf(command, sizeof(command), "daos_metrics -S %zu", i);
		if (sup_run_command(command, dir, &own) < 0)
			log_error("metrics of engine %zu are not collected: %s", i,
				  own.description);
	}
	return 0;
}

static int
server_command(const struct sup_request *req, struct fault *f)
{
	_cleanup_(freep) char *dir = NULL;
	int                    r;

	if (!is_one_of(req->command, sup_server_commands))
		return fault_plain(f, -EPERM,
				   "\"%s\" is not one of the commands that collect-log runs",
				   req->command ? req->command : "");
	r = sup_make_part(req, "DmgNodeLogs", &dir, f);
	if (r < 0)
		return r;
	if (str_eq(req->command, "daos_metrics"))
		return metrics(req, dir, f);
	return str_eq(req->command, "dump-topology")
		   ? sup_run_self(NULL, "daos_server dump-topology", dir, f)
		   : sup_run_self(NULL, req->command, dir, f);
}

/* 0 when the others are to be copied although this one failed. */
static int
copy_engine_log(const struct sup_request *req, const char *file, const char *dir, struct fault *f)
{
	struct fault own = FAULT_INIT;
	int          r   = sup_copy_log(file, dir, &req->period, &own);

	if (r == 0)
		return 0;
	if (req->stop_on_error) {
		if (f != NULL)
			*f = own;
		return r;
	}
	log_notice("%s", own.description);
	return 0;
}

/* Every file that begins with the name: earlier logs are kept beside it. */
static int
copy_logs_named(const struct sup_request *req, const char *name, const char *dir, struct fault *f)
{
	_cleanup_(freep) char *pattern = str_empty(name) ? NULL : str_format("%s*", name);
	glob_t                 found   = {0};
	int                    r       = 0;

	if (pattern == NULL || glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return 0; /* an engine that never ran has none */
	for (size_t k = 0; r == 0 && k < found.gl_pathc; k++)
		r = copy_engine_log(req, found.gl_pathv[k], dir, f);
	globfree(&found);
	return r;
}

static int
copy_engine_logs(const struct sup_request *req, const char *dir, struct fault *f)
{
	int r = 0;

	if (req->cfg->n_engines == 0)
		return fault_plain(f, -ENOENT, "the configuration has no engines");
	for (size_t i = 0; r == 0 && i < req->cfg->n_engines; i++) {
		const char        *name     = req->cfg->engines[i].log_file;
		struct cfg_server *launched = load_launched(req->cfg, i);

		r = copy_logs_named(req, name, dir, f);
		if (r == 0 && launched != NULL &&
		    !str_eq(launched->engines[i].log_file ?: "", name ?: ""))
			r = copy_logs_named(req, launched->engines[i].log_file, dir, f);
		(void)cfg_server_free(launched); /* always NULL */
	}
	return r;
}

static int
server_log(const struct sup_request *req, struct fault *f)
{
	static const char *const parts[] = {"EngineLogs", "ControlLogs", "AdminLogs"};
	_cleanup_(freep) char   *dir     = NULL;
	const char              *file;
	size_t                   kind = 0;
	int                      r;

	while (sup_server_logs[kind] != NULL && !str_eq(sup_server_logs[kind], req->command))
		kind++;
	if (sup_server_logs[kind] == NULL)
		return fault_plain(f, -EINVAL, "there is no log \"%s\"",
				   req->command ? req->command : "");
	r = sup_make_part(req, parts[kind], &dir, f);
	if (r < 0)
		return r;
	if (kind == 0)
		return copy_engine_logs(req, dir, f);
	file = kind == 1 ? req->cfg->control_log_file : req->cfg->helper_log_file;
	if (str_empty(file))
		return fault_plain(f, -ENOENT, "the configuration has no %s",
				   kind == 1 ? "control_log_file" : "helper_log_file");
	return sup_copy_log(file, dir, &req->period, f);
}

static int
extra_logs(const struct sup_request *req, struct fault *f)
{
	_cleanup_(freep) char *dir = NULL, *log = NULL, *from = NULL;
	int                    r = sup_make_part(req, "ExtraLogs", &dir, f);
	_cleanup_(freep) char *source = NULL;
	_cleanup_(closep) int  to     = -EBADF;
	/* Links are copied as links, and those of an earlier collection are not written through. */
	char *argv[] = {(char *)"cp", (char *)"-rP", (char *)"--remove-destination", NULL,
			(char *)".",  NULL};

	if (r < 0)
		return r;
	source = realpath(req->extra_dir, NULL);
	if (source == NULL || !fs_is_dir(source))
		return fault_plain(f, -ENOTDIR, "%s is no directory",
				   req->extra_dir ? req->extra_dir : "");
	from = str_format("%s/.", source);
	log  = str_format("%s.errors", dir);
	if (from == NULL || log == NULL)
		return -ENOMEM;
	argv[3] = from;
	to      = sup_open_dir(dir, SUP_DIR_PRIVATE, f);
	r = to < 0 ? to : sup_run_with(argv[0], argv, (struct sup_run_fds){-EBADF, to}, log, f);
	if (r == 0)
		(void)unlink(log); /* it is empty */
	return r;
}

/* The configured program gets the folder and what the caller adds, word by word. */
static int
transfer(const struct sup_request *req, struct fault *f)
{
	const char *program         = req->cfg ? req->cfg->support_config.file_transfer_exec : NULL;
	_cleanup_(freep) char *args = strdup(req->transfer_args ? req->transfer_args : "");
	char                  *argv[TRANSFER_ARGS_MAX + 3] = {NULL};
	char                  *save     = args;
	size_t                 n        = 0;
	int                    r;

	if (str_empty(program) && !str_empty(req->transfer_args))
		return fault_plain(f, -ENOENT,
				   "nothing was transferred: the server's configuration has no "
				   "support_config.file_transfer_exec");
	if (str_empty(program))
		return 0;
	if (args == NULL)
		return -ENOMEM;
	argv[n++] = (char *)(uintptr_t)program;
	argv[n++] = (char *)(uintptr_t)req->folder;
	for (char *word; (word = strsep(&save, " ")) != NULL;) {
		if (*word == '\0')
			continue;
		if (n == ARRAY_SIZE(argv) - 1)
			return fault_plain(f, -E2BIG, "a transfer takes at most %d arguments",
					   TRANSFER_ARGS_MAX);
		argv[n++] = word;
	}
	r = sup_make_dir(req->folder, "", f);
	return r < 0 ? r : sup_run(argv, NULL, f);
}

int
sup_collect(const struct sup_request *req, struct fault *f)
{
	switch (req->step) {
	case SUP_SERVER_CONFIG:
		return sup_write_config(req, "DaosServerConfig", f);
	case SUP_SYSTEM_COMMAND:
		return system_command(req, f);
	case SUP_SERVER_LOG:
		return server_log(req, f);
	case SUP_EXTRA_LOGS:
		return extra_logs(req, f);
	case SUP_SERVER_COMMAND:
		return server_command(req, f);
	case SUP_TRANSFER:
		return transfer(req, f);
	case SUP_ARCHIVE:
		return sup_archive(req->folder, f);
	}
	return fault_plain(f, -EOPNOTSUPP, "a server cannot run step %d of a log collection",
			   (int)req->step);
}
