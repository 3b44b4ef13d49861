/* Starts a program from a thread that may block signals. */
#pragma once

#include <signal.h>
#include <spawn.h>

/* posix_spawnp() with no signal blocked in the child. Returns 0 or a negative errno. */
static inline int
spawn_unblocked(pid_t *ret, const char *program, const posix_spawn_file_actions_t *actions,
		char *const *argv, char *const *envp)
{
	posix_spawnattr_t attr;
	sigset_t          none;
	int               r = posix_spawnattr_init(&attr);

	if (r != 0)
		return -r;
	sigemptyset(&none);
	r = posix_spawnattr_setsigmask(&attr, &none);
	if (r == 0)
		r = posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
	if (r == 0)
		r = posix_spawnp(ret, program, actions, &attr, argv, envp);
	(void)posix_spawnattr_destroy(&attr); /* cannot fail after a successful init */
	return -r;
}
