/* Decides whether an engine starts with the library of src/corrections, and prepares its report. */
#include "harness/corrections.h"

#include <fcntl.h>
#include <string.h>

#include "common/corrections_report.h"
#include "common/engine_program.h"
#include "common/fs.h"
#include "common/log.h"
#include "common/str.h"
#include "config/config.h"
#include "config/qualification.h"
#include "harness/harness_private.h"

int
har_corrections_find_library(char **ret, struct fault *f)
{
	_cleanup_(freep) char *beside = fs_beside_us(CORRECTIONS_LIBRARY); /* as in a build */
	const char            *path   = CORRECTIONS_DIR "/" CORRECTIONS_LIBRARY;

	if (beside != NULL && fs_exists(beside))
		path = beside;
	if (access(path, R_OK) != 0)
		return fault_plain(f, -ENOENT, "%s cannot be read: %s", path, strerror(errno));
	if (strpbrk(path, " :") != NULL)
		return fault_plain(f, -EINVAL,
				   "LD_PRELOAD cannot name %s, which has a space or a colon", path);
	*ret = strdup(path);
	return *ret != NULL ? 0 : fault_plain(f, -ENOMEM, "out of memory");
}

/* Absolute, because a wrapper script may change its directory. */
char *
har_corrections_report_path(const struct har_instance *i)
{
	_cleanup_(freep) char *dir = realpath(i->h->opts.cfg->socket_dir, NULL);

	return dir != NULL ? str_format("%s/.daos_engine%u.corrections", dir, i->idx) : NULL;
}

/* Behind a script, only the library can tell which engine runs. */
static bool
may_be_upstream(const char *binary)
{
	struct engine_program program = engine_program_read(binary);

	return program.is_script || program.is_upstream;
}

/* The library decides whether the result is for its engine. har_faults_examine() logs a bad file. */
static int
write_request(const struct cfg_server *cfg, int fd)
{
	struct cfg_qualification q;

	if (str_empty(cfg->engine_qualification) || cfg_qualification_load(cfg, &q, NULL) < 0)
		return corrections_request_write(fd, NULL, NULL);
	return corrections_request_write(fd, &q.verdicts, &q.identity);
}

void
har_corrections_prepare(const struct har_instance *i, char **ret_library, char **ret_report)
{
	_cleanup_(freep) char *report  = har_corrections_report_path(i);
	_cleanup_(freep) char *library = NULL;
	_cleanup_(closep) int  fd      = -EBADF;
	int                    r;

	if (report == NULL)
		return;
	(void)unlink(report); /* of the last process, if any */
	if (i->h->opts.cfg->disable_engine_corrections || !may_be_upstream(i->binary) ||
	    har_corrections_find_library(&library, NULL) < 0)
		return; /* har_faults_examine() says why, once it knows that it matters */
	fd = open(report, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	r  = fd < 0 ? -errno : write_request(i->h->opts.cfg, fd);
	if (r < 0) {
		log_error("engine %u starts without corrections: %s cannot be created: %s", i->idx,
			  report, strerror(-r));
		return;
	}
	*ret_library = TAKE_PTR(library);
	*ret_report  = TAKE_PTR(report);
}
