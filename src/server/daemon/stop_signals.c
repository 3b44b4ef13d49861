#include "server/daemon/stop_signals.h"

#include <sys/signalfd.h>
#include <sys/stat.h>

#include "common/signal_mask.h"
#include "common/util.h"

static const int signals[] = {SIGINT, SIGQUIT, SIGTERM};

void
srv_stop_signals(sigset_t *ret)
{
	sigemptyset(ret);
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		sigaddset(ret, signals[i]);
}

int
srv_stop_signals_hold(void)
{
	sigset_t set;
	int      fd;

	for (size_t i = 0; i < ARRAY_SIZE(signals); i++) {
		signal_set_blocked(signals[i], true);
		(void)signal(signals[i],
			     SIG_DFL); /* a shell ignores two of them in the background */
	}
	srv_stop_signals(&set);
	fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	return fd < 0 ? -errno : fd;
}

void
srv_stop_signals_pass_to(const char *program)
{
	struct stat file, self;

	if (stat(program, &file) == 0 && stat("/proc/self/exe", &self) == 0 &&
	    file.st_dev == self.st_dev && file.st_ino == self.st_ino)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		signal_set_blocked(signals[i], false);
}

bool
srv_stop_signal_is_pending(void)
{
	sigset_t pending;

	(void)sigpending(&pending); /* the argument is valid */
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		if (sigismember(&pending, signals[i]) == 1)
			return true;
	return false;
}
