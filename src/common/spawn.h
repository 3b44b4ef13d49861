/* Starts a program from any thread, for a caller that waits for it. The loop has its own children. */
#pragma once

#include <sys/types.h>

struct spawn_opts {
	const char  *program; /* without a slash, it is looked up in this process's PATH */
	char *const *argv;
	char *const *envp;
	int          fds[3]; /* its standard input, output and error; negative: /dev/null */
	const int   *dir_fd; /* its working directory; NULL: that of this process */
};

/*
 * The child has default signal handling and the ordinary OOM score. Returns 0 once the program runs,
 * or a negative errno.
 */
int spawn_program(const struct spawn_opts *opts, pid_t *ret);
