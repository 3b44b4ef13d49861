/* Runs the new program as a child that checks the state and the configuration, then exits. */
#pragma once

#include <sys/stat.h>

#include "common/str.h"
#include "loop/loop.h"

struct srv_reexec_check {
	struct loop_child *child; /* NULL: not running */
	struct stat        file;  /* of the program, before it ran */
	bool               passed;
	struct strbuf      errors;
	struct fault       fault; /* the outcome, once child is NULL; not set: all is well */
};

/* Executes `program` with the arguments of argv and the check option. state_fd is borrowed. */
int srv_reexec_check_start(struct srv_reexec_check *run, struct loop *l, const char *program,
			   char *const *argv, int state_fd, struct fault *f);
/* Whether the program on disk is still the one that was checked. */
bool srv_reexec_check_is_current(const struct srv_reexec_check *run, const char *program);
/* Kills the child if it still runs. */
void srv_reexec_check_fini(struct srv_reexec_check *run);
