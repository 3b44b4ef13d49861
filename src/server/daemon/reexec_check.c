/* A program passes only if it says so. An exit status of 0 could come from any program. */
#include "server/daemon/reexec_check.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/vec.h"
#include "server/daemon/resume.h"

#define ERRORS_MAX_BYTES 800

static void
on_line(struct loop_child *c, bool is_stderr, const char *line, void *arg)
{
	struct srv_reexec_check *run = arg;

	if (!is_stderr) {
		run->passed = run->passed || str_eq(line, SRV_REEXEC_CHECK_PASSED);
		return;
	}
	if (str_starts(line, "NOTICE") || str_starts(line, "DEBUG") || str_starts(line, "TRACE") ||
	    run->errors.len >= ERRORS_MAX_BYTES)
		return;
	if (str_starts(line, "ERROR: "))
		line += strlen("ERROR: ");
	/* The lines of a fix (common/diagnostic.h) become one sentence again. */
	if (run->errors.len > 0)
		strbuf_add(&run->errors, str_ends(strbuf_str(&run->errors), ":") ? " " : "; ");
	line += strspn(line, " ");
	if (str_starts(line, "Fix: "))
		line += strlen("Fix: ");
	strbuf_addf(&run->errors, "%.*s", ERRORS_MAX_BYTES, line);
}

static void
on_exited(struct loop_child *c, const struct loop_exit *e, void *arg)
{
	struct srv_reexec_check *run    = arg;
	const char              *errors = strbuf_str(&run->errors);
	char                     status[128];

	if (!run->passed && (e->code == 0 || strstr(errors, SRV_REEXEC_CHECK_OPTION) != NULL)) {
		(void)fault_plain(&run->fault, -ENOTSUP, "the new program does not support reexec");
		fault_resolve(&run->fault, "to go back to an older release, restart daos_server in "
					   "maintenance (docs/maintenance.md)");
	} else if (e->code != 0) {
		(void)fault_plain(&run->fault, -EINVAL, "the check of the new program failed: %s",
				  str_empty(errors) ? loop_exit_format(e, status, sizeof(status))
						    : errors);
	}
	run->child = loop_child_free(c);
}

static int
spawn(struct srv_reexec_check *run, struct loop *l, const char *program, char *const *argv,
      int state_fd)
{
	struct loop_child_opts opts = {.path            = program,
				       .envp            = environ,
				       .die_with_parent = true,
				       .on_line         = on_line,
				       .on_exit         = on_exited,
				       .arg             = run};
	VEC(char *) args            = {0};
	char option[64];
	int  r = 0;

	(void)snprintf(option, sizeof(option), "--" SRV_REEXEC_CHECK_OPTION "=%d", state_fd);
	for (size_t i = 0; r == 0 && argv[i] != NULL; i++)
		if (!str_eq(argv[i], "--")) /* the option would be taken for a word */
			r = vec_push(&args, argv[i]);
	if (r == 0)
		r = vec_push(&args, option);
	if (r == 0)
		r = vec_push(&args, NULL);
	if (r == 0 && fcntl(state_fd, F_SETFD, 0) != 0)
		r = -errno;
	opts.argv = args.v;
	if (r == 0)
		r = loop_child_start(l, &opts, &run->child);
	vec_fini(&args);
	return r;
}

int
srv_reexec_check_start(struct srv_reexec_check *run, struct loop *l, const char *program,
		       char *const *argv, int state_fd, struct fault *f)
{
	int r;

	srv_reexec_check_fini(run);
	r = stat(program, &run->file) == 0 ? spawn(run, l, program, argv, state_fd) : -errno;
	if (r == 0)
		return 0;
	(void)fault_plain(f, r, "%s cannot be executed: %s", program, strerror(-r));
	fault_resolve(f, "install daos_server at that path");
	return r;
}

bool
srv_reexec_check_is_current(const struct srv_reexec_check *run, const char *program)
{
	struct stat now;

	return stat(program, &now) == 0 && now.st_dev == run->file.st_dev &&
	       now.st_ino == run->file.st_ino && now.st_ctim.tv_sec == run->file.st_ctim.tv_sec &&
	       now.st_ctim.tv_nsec == run->file.st_ctim.tv_nsec;
}

void
srv_reexec_check_fini(struct srv_reexec_check *run)
{
	(void)loop_child_free(run->child); /* always NULL */
	strbuf_fini(&run->errors);
	*run = (struct srv_reexec_check){0};
}
