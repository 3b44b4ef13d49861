/* A prediction takes the steps of launch() in instance.c, and adds what makes the engine exit at once. */
#include "harness/launch_check.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/user_file.h"
#include "config/cores.h"
#include "harness/embedded.h"
#include "harness/engine_version.h"
#include "harness/launch.h"
#include "harness/write_times.h"

int
har_launch_check_program(unsigned idx, const char *binary, bool is_embedded_storage,
			 struct fault *f)
{
	int r = is_embedded_storage ? har_embedded_check_program(idx, binary, f) : 0;

	return r ?: har_engine_version_check(binary, f);
}

/* A program that runs has passed its check, which reads the whole file. */
static bool
is_running(const char *binary, pid_t pid)
{
	struct stat file, running;
	char        exe[32];

	(void)snprintf(exe, sizeof(exe), "/proc/%d/exe", (int)pid);
	return stat(binary, &file) == 0 && stat(exe, &running) == 0 &&
	       file.st_dev == running.st_dev && file.st_ino == running.st_ino;
}

static int
check_environment(const struct cfg_server *cfg, unsigned idx, struct fault *f)
{
	struct har_launch launch = {.server = cfg, .engine = &cfg->engines[idx], .idx = idx};
	struct har_list   env    = {0};
	struct fault      quoted = FAULT_INIT;
	int               r = har_launch_env(&launch, (const char *const *)environ, &env, &quoted);

	har_list_fini(&env);
	return quoted.set ? fault_plain(f, r, "its log_mask or env_vars have errors") : r;
}

static int
check_log_file(const char *path, struct fault *f)
{
	int r = str_empty(path) ? 0 : user_file_check_writable(path);

	return r < 0 ? fault_plain(f, r, "log_file %s cannot be written: %s", path, strerror(-r))
		     : 0;
}

int
har_launch_predict(const struct cfg_server *cfg, struct har_present_engine engine,
		   const char *server_path, struct fault *f)
{
	const struct cfg_engine *e      = &cfg->engines[engine.idx];
	_cleanup_(freep) char   *binary = NULL;
	int r = har_launch_find_binary(cfg, e, server_path, getenv("PATH"), &binary, f);

	if (r == 0 && !is_running(binary, engine.pid))
		r = har_launch_check_program(engine.idx, binary, engine.is_embedded_storage, f);
	if (r == 0 && engine.has_write_times)
		r = har_write_times_predict(cfg, binary, f);
	return r ?: check_environment(cfg, engine.idx, f) ?: check_log_file(e->log_file, f);
}

int
har_launch_predict_cores(const struct cfg_server *cfg, unsigned idx, const char *server_path,
			 const struct numa_layout *layout, struct fault *f)
{
	const struct cfg_engine *e      = &cfg->engines[idx];
	_cleanup_(freep) char   *binary = NULL;
	struct fault             doubt  = FAULT_INIT;

	if (har_launch_find_binary(cfg, e, server_path, getenv("PATH"), &binary, NULL) < 0 ||
	    har_engine_version_of_file(binary, &doubt) != HAR_ENGINE_VERSION_SUPPORTED ||
	    !har_launch_uses_spdk(binary))
		return 0;
	return cfg_cores_check(e, layout, sysconf(_SC_NPROCESSORS_CONF), f);
}
