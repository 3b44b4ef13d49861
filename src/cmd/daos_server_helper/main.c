/*
 * daos_server_helper: does one request of daos_server that needs root, and ends. It is installed as
 * root's with the set-user-id bit, so everything that comes from the caller but the request is put
 * aside first: environment, umask, limits of time.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fd_io.h"
#include "common/fs.h"
#include "common/log.h"
#include "common/str.h"
#include "common/user_file.h"
#include "methods.h"
#include "pbin/progress.h"
#include "pbin/user.h"

#define PATH                  "/usr/sbin:/usr/bin:/sbin:/bin"
#define LOG_FILE_ENV          "DAOS_HELPER_LOG_FILE"
#define FIRMWARE_LOG_FILE_ENV "DAOS_FIRMWARE_LOG_FILE"
/* A server that cannot kill us has given up by then. A firmware update cancels it. */
#define TIME_LIMIT_S 900

/* The log belongs to the user who asks for it: it is opened with that user's rights. */
static void
open_log(const char *path)
{
	struct log_opts opts = {.level = LOG_LEVEL_ERROR}; /* nothing but the answer on stdout */
	uid_t           root = geteuid();

	(void)log_configure(&opts); /* cannot fail without a file */
	if (str_empty(path) || user_file_is_stdout(path) || seteuid(getuid()) != 0)
		return;
	opts = (struct log_opts){.level = LOG_LEVEL_DEBUG, .file = path};
	(void)log_configure(&opts); /* without a log the request is done all the same */
	if (seteuid(root) != 0)
		exit(1); /* cannot happen: it is the saved user id */
}

/* The caller chooses argv[0], so the firmware name counts only if it is really installed. */
static bool
firmware_is_enabled(void)
{
	_cleanup_(freep) char *path = fs_beside_us(PBIN_FIRMWARE_HELPER);
	struct stat            link, self;

	return path != NULL && lstat(path, &link) == 0 && stat("/proc/self/exe", &self) == 0 &&
	       (link.st_uid == 0 || link.st_uid == self.st_uid);
}

/* Unlike SIG_IGN, a handler is not inherited by the programs that the helper runs. */
static void
ignore_signal(int number)
{
}

int
main(int argc, char **argv)
{
	const char            *slash = argc > 0 ? strrchr(argv[0], '/') : NULL;
	const char            *name  = slash ? slash + 1 : argc > 0 ? argv[0] : PBIN_HELPER;
	_cleanup_(freep) char *log   = NULL;
	const char            *log_file;
	const char            *config_file = getenv(PBIN_CONFIG_ENV);
	_cleanup_(freep) char *config      = config_file ? strdup(config_file) : NULL;
	struct pbin_user       user        = {.uid = getuid(), .gid = getgid(), .config = config};
	char                   caller[64] = "";
	struct pbin_serve_opts opts       = {
		  .name        = name,
		  .methods     = helper_methods,
		  .n_methods   = helper_n_methods,
		  .arg         = &user,
		  .in          = STDIN_FILENO,
		  .out         = STDOUT_FILENO,
		  .caller      = caller,
		  .kernel_nvme = true,
        };

	fd_open_standard();
	marks_enable(getenv(PBIN_MARKS_ENV) != NULL);
	pbin_progress_enable(getenv(PBIN_PROGRESS_ENV) != NULL);
	if (str_eq(name, PBIN_FIRMWARE_HELPER)) {
		if (!firmware_is_enabled()) {
			(void)fprintf(stderr, "ERROR: root has not installed %s beside %s\n", name,
				      PBIN_HELPER);
			return 1;
		}
		opts.methods   = helper_firmware_methods;
		opts.n_methods = helper_n_firmware_methods;
	}
	log_file =
	    getenv(str_eq(name, PBIN_FIRMWARE_HELPER) ? FIRMWARE_LOG_FILE_ENV : LOG_FILE_ENV);
	if (log_file != NULL)
		log = strdup(log_file);
	(void)pbin_caller(caller, sizeof(caller)); /* "" is nobody who may ask */
	opts.privileged = geteuid() == 0;
	open_log(log);
	if (clearenv() != 0 || setenv("PATH", PATH, 1) != 0 || setenv("LC_ALL", "C", 1) != 0)
		return 1;
	/* What a library prints must not get into the answer. */
	opts.out = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	if (opts.out < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
		return 1;
	/* If the server has died, a line of progress must not end the work halfway. */
	(void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = ignore_signal}, NULL);
	(void)umask(022);
	(void)alarm(TIME_LIMIT_S);
	/* programs such as ipmctl look at the real user */
	if (opts.privileged && (setgid(0) != 0 || setuid(0) != 0)) {
		(void)fprintf(stderr, "ERROR: %s: cannot become root\n", name);
		return 1;
	}
	return pbin_serve(&opts);
}
