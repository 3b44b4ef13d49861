/* The loop copies the output while the program runs, because a terminal holds only a few kilobytes. */
#include "pseudo_terminal.h"

#include <fcntl.h>
#include <pty.h>
#include <termios.h>

struct pseudo_terminal {
	int             master, slave, file;
	struct loop_fd *watch;
};

/* Until nothing is waiting, or until the other side is closed and empty. */
static void
copy_output(const struct pseudo_terminal *t)
{
	char    bytes[4096];
	ssize_t n;

	while ((n = read(t->master, bytes, sizeof(bytes))) > 0 &&
	       write(t->file, bytes, (size_t)n) == n)
		continue;
}

static void
on_readable(struct loop_fd *w, int fd, int events, int error, void *arg)
{
	copy_output(arg);
}

int
pseudo_terminal_new(struct loop *loop, const char *path, struct pseudo_terminal **ret)
{
	const struct winsize    size = {.ws_row = 24, .ws_col = 80};
	struct pseudo_terminal *t    = calloc(1, sizeof(*t));
	struct termios          raw  = {.c_cflag = CREAD};
	int                     r    = 0;

	if (t == NULL)
		return -ENOMEM;
	t->master = t->slave = -EBADF;
	t->file              = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	cfmakeraw(&raw); /* no carriage returns are added */
	if (t->file < 0 || openpty(&t->master, &t->slave, NULL, &raw, &size) != 0 ||
	    fcntl(t->master, F_SETFL, O_NONBLOCK) != 0)
		r = -errno;
	r = r ?: loop_fd_new(loop, t->master, on_readable, t, &t->watch);
	r = r ?: loop_fd_want(t->watch, LOOP_READABLE);
	if (r == 0)
		*ret = t;
	else
		(void)pseudo_terminal_free(t);
	return r;
}

int
pseudo_terminal_fd(const struct pseudo_terminal *t)
{
	return t->slave;
}

struct pseudo_terminal *
pseudo_terminal_free(struct pseudo_terminal *t)
{
	if (t == NULL)
		return NULL;
	(void)loop_fd_free(t->watch);
	closep(&t->slave);
	copy_output(t);
	closep(&t->master);
	closep(&t->file);
	free(t);
	return NULL;
}
