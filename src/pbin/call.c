/*
 * The server's side: start the helper, feed it, collect its answer and its words, all within one
 * deadline.
 */
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "common/clock.h"
#include "common/foreign_phrases.h"
#include "common/fs.h"
#include "common/log.h"
#include "common/spawn.h"
#include "common/str.h"
#include "common/version.h"
#include "envelope.h"
#include "pbin/messages.h"
#include "pbin/pbin.h"
#include "pbin/progress.h"
#include "pbin/user.h"

#define REPORT_MS 10000

extern char **environ;

/* One run of the helper. */
struct run {
	const char   *program;
	pid_t         pid;
	int           to;    /* its standard input, a socket: writing to a dead peer is an error */
	int           from;  /* its standard output */
	int           err;   /* its standard error */
	int           pidfd; /* readable when it has ended */
	const char   *left;  /* of the request */
	struct strbuf out;
	struct strbuf words;
	const char   *method;
	char          progress[PBIN_PROGRESS_MAX]; /* the helper's latest */
	uint64_t      begin_ms;
	uint64_t      limit_ms;
};

/* ---- finding it ---- */

static int
not_available(const char *name, struct fault *f)
{
	int r = fault_set(f, FAULT_PRIVILEGED_HELPER_NOT_AVAILABLE,
			  "the privileged helper (%s) was not found or is not executable", name);

	fault_resolve(
	    f,
	    "install %s beside daos_server, owned by root, with mode 4750 and the group of "
	    "daos_server's user",
	    name);
	return r;
}

char *
pbin_find_in_libexec(const char *name)
{
	_cleanup_(freep) char *dir  = fs_beside_us("../libexec");
	char                  *path = dir ? str_format("%s/%s", dir, name) : NULL;

	if (path != NULL && access(path, X_OK) == 0)
		return path;
	free(path);
	return NULL;
}

int
pbin_find(const char *name, char **ret, struct fault *f)
{
	char *path = fs_find_program(name);

	if (path == NULL)
		path = pbin_find_in_libexec(name);
	if (path == NULL)
		return not_available(name, f);
	*ret = path;
	return 0;
}

/* ---- running it ---- */

/* The caller frees only the array. NULL without memory. */
static char **
helper_environment(void)
{
	static char marks[] = PBIN_MARKS_ENV "=1";
	static char progress[] = PBIN_PROGRESS_ENV "=1";
	size_t      n       = 0;
	char      **env;

	while (environ != NULL && environ[n] != NULL)
		n++;
	env = calloc(n + 3, sizeof(*env));
	if (env == NULL)
		return NULL;
	for (size_t i = 0; i < n; i++)
		env[i] = environ[i];
	env[n]     = progress;
	env[n + 1] = marks_enabled() ? marks : NULL;
	return env;
}

static int
spawn(const char *program, const int fds[3], pid_t *ret)
{
	char                   *argv[] = {(char *)(uintptr_t)program, NULL};
	_cleanup_(freep) char **env    = helper_environment();
	struct spawn_opts       opts   = {program, argv, env, {fds[0], fds[1], fds[2]}};

	return env != NULL ? spawn_program(&opts, ret) : -ENOMEM;
}

static int
start(struct run *run)
{
	int in[2] = {-EBADF, -EBADF}, out[2] = {-EBADF, -EBADF}, err[2] = {-EBADF, -EBADF}, r = 0;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, in) != 0 ||
	    pipe2(out, O_CLOEXEC) != 0 || pipe2(err, O_CLOEXEC) != 0)
		r = -errno;
	if (r == 0)
		r = spawn(run->program, (int[]){in[1], out[1], err[1]}, &run->pid);
	closep(&in[1]);
	closep(&out[1]);
	closep(&err[1]);
	run->to   = in[0];
	run->from = out[0];
	run->err  = err[0];
	if (r < 0)
		return r;
	run->pidfd = (int)syscall(SYS_pidfd_open, run->pid, 0);
	return run->pidfd < 0 ? -errno : 0;
}

static void *
reap(void *arg)
{
	(void)waitpid((pid_t)(intptr_t)arg, NULL,
		      0); /* it was given up: how it ends is no matter */
	return NULL;
}

/*
 * Ends a run. A helper that took too long is killed; when it runs as root and we do not, that is
 * refused, and a thread waits for its end.
 */
static int
finish(struct run *run, bool ended, int *ret_status)
{
	pthread_t t;
	int       r = 0;

	closep(&run->to);
	closep(&run->from);
	closep(&run->err);
	closep(&run->pidfd);
	if (run->pid <= 0)
		return 0;
	if (ended || kill(run->pid, SIGKILL) == 0) {
		while (waitpid(run->pid, ret_status, 0) < 0) {
			if (errno != EINTR)
				return -errno;
		}
	} else {
		r = -pthread_create(&t, NULL, reap, (void *)(intptr_t)run->pid);
		if (r == 0)
			(void)pthread_detach(t); /* a thread just made can be detached */
	}
	return r;
}

/* Reads what there is; false at the end of the stream. */
static bool
take(int fd, struct strbuf *b)
{
	char    buf[4096];
	ssize_t n = read(fd, buf, sizeof(buf));

	if (n > 0 && b->len < PBIN_MESSAGE_MAX)
		strbuf_add_len(b, buf, (size_t)n);
	return n > 0 || (n < 0 && errno == EINTR);
}

/* false when there is nothing more to write. */
static bool
give(struct run *run)
{
	ssize_t n =
	    send(run->to, run->left, MIN(strlen(run->left), 65536), MSG_NOSIGNAL | MSG_DONTWAIT);

	if (n < 0)
		return errno == EINTR || errno == EAGAIN;
	run->left += n;
	return run->left[0] != '\0';
}

/* Until both outputs are at their end and the process is gone. */
static int
exchange(struct run *run)
{
	struct pollfd p[] = {{run->to, POLLOUT, 0},
			     {run->from, POLLIN, 0},
			     {run->err, POLLIN, 0},
			     {run->pidfd, POLLIN, 0}};
	uint64_t      report_ms = REPORT_MS;

	while (p[1].fd >= 0 || p[2].fd >= 0 || p[3].fd >= 0) {
		uint64_t spent_ms = clock_ms(CLOCK_MONOTONIC) - run->begin_ms;
		int      n;

		if (spent_ms >= run->limit_ms)
			return -ETIMEDOUT;
		if (spent_ms >= report_ms) {
			log_info("the helper has worked on %s for %u s%s%s", run->method,
				 (unsigned)(spent_ms / 1000), run->progress[0] ? ": " : "",
				 run->progress);
			report_ms = spent_ms + REPORT_MS;
		}
		n = poll(p, ARRAY_SIZE(p), (int)(MIN(run->limit_ms, report_ms) - spent_ms));
		if (n < 0 && errno != EINTR)
			return -errno;
		if (n <= 0)
			continue;
		if (p[0].revents != 0 && !give(run)) {
			(void)shutdown(
			    run->to, SHUT_WR); /* the end of the request; a dead peer needs none */
			p[0].fd = -1;
		}
		if (p[1].revents != 0 && !take(run->from, &run->out))
			p[1].fd = -1;
		if (p[2].revents != 0 && !take(run->err, &run->words))
			p[2].fd = -1;
		pbin_progress_take(&run->words, run->progress);
		if (p[3].revents != 0)
			p[3].fd = -1;
	}
	return strbuf_error(&run->out);
}

/* ---- a call ---- */

static int
failed(const struct run *run, const char *method, const char *what, struct fault *f)
{
	const char *words = str_trim(run->words.s ? run->words.s : (char[]){""});
	int r = fault_set(f, FAULT_PRIVILEGED_HELPER_REQUEST_FAILED, "%s of %s %s%s%.400s%s%s",
			  method, basename(run->program), what, *words ? ": " : "", words,
			  run->progress[0] ? "; its last step: " : "", run->progress);

	fault_resolve(f, "run %s again with DAOS_HELPER_LOG_FILE set to a file to see what it did",
		      basename(run->program));
	return r;
}

/* Upstream's helper checks the name of its caller's file, which the kernel marks once it is replaced. */
static bool
refuses_replaced_caller(const struct run *run)
{
	char    self[PATH_MAX] = "";
	ssize_t n              = readlink("/proc/self/exe", self, sizeof(self) - 1);

	return n > 0 && str_ends(self, " (deleted)") &&
	       strstr(strbuf_str(&run->words), FOREIGN_HELPER_CALLER) != NULL;
}

static int
replaced_caller(const struct run *run, const char *method, struct fault *f)
{
	/* The cure is in the description too: the result for a drive has no resolution. */
	int r = fault_set(f, FAULT_PRIVILEGED_HELPER_REQUEST_FAILED,
			  "%s refuses %s because the program file of the running daos_server was "
			  "replaced; it needs a " CMD_NAME("daos_server reexec"),
			  run->program, method);

	fault_resolve(f, "on that host, run: " CMD("daos_server reexec"));
	return r;
}

static int
judge(struct run *run, const char *method, int err, int status, const struct pbin_message *type,
      void *resp, struct fault *f)
{
	char what[96];
	int  r;

	if (err == -ETIMEDOUT) {
		(void)failed(run, method, "gave no answer in time", f);
		return err; /* unlike after other failures, the helper may still run */
	}
	if (err < 0)
		return fault_plain(f, err, "cannot run %s: %s", run->program, strerror(-err));
	if (refuses_replaced_caller(run))
		return replaced_caller(run, method, f);
	if (run->out.len == 0) {
		if (WIFSIGNALED(status))
			(void)snprintf(what, sizeof(what), "was ended by signal %d",
				       WTERMSIG(status));
		else
			(void)snprintf(what, sizeof(what),
				       "ended without an answer, exit status %d",
				       WEXITSTATUS(status));
		return failed(run, method, what, f);
	}
	r = pbin_read_response(run->out.s, run->out.len, type, resp, f);
	if (r == -EBADMSG)
		r = failed(run, method, "gave an answer that is not understood", f);
	return r;
}

int
pbin_call(const struct pbin_opts *o, const char *method, const struct pbin_message *req_type,
	  const void *req, const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	static const struct pbin_opts defaults = {0};
	const char                   *name     = o && o->name ? o->name : PBIN_HELPER;
	_cleanup_(freep) char        *found    = NULL;
	_cleanup_(freep) char        *text     = NULL;
	struct run run    = {.to = -EBADF, .from = -EBADF, .err = -EBADF, .pidfd = -EBADF};
	int        status = 0, r = 0, end;
	bool       started;

	o = o ? o : &defaults;
	memset(resp, 0, resp_type->size);
	run.program = o->program;
	if (run.program == NULL) {
		r           = pbin_find(name, &found, f);
		run.program = found;
	}
	if (r == 0)
		r = pbin_write_request(method, req_type, req, &text);
	if (r < 0)
		return r;
	run.left        = text;
	run.method      = method;
	run.begin_ms    = clock_ms(CLOCK_MONOTONIC);
	run.limit_ms    = o->timeout_ms ? o->timeout_ms : PBIN_TIMEOUT_MS;
	r               = start(&run);
	started         = run.pid > 0;
	r               = r < 0 ? r : exchange(&run);
	end             = finish(&run, r == 0, &status);
	if (!started && (r == -ENOENT || r == -EACCES || r == -EPERM))
		r = not_available(run.program, f);
	else
		r = judge(&run, method, r < 0 ? r : end, status, resp_type, resp, f);
	strbuf_fini(&run.out);
	strbuf_fini(&run.words);
	return r;
}

/* Upstream's helper comes from another package, so its patch level can differ from ours. */
static bool
is_our_release(const char *version)
{
	char release[16];

	(void)snprintf(release, sizeof(release), "%d.%d.", DAOS_VERSION_MAJOR, DAOS_VERSION_MINOR);
	return version != NULL && str_starts(version, release);
}

int
pbin_check(const struct pbin_opts *o, struct pbin_ping_resp *ret, struct fault *f)
{
	struct pbin_nothing   none = {0};
	struct pbin_ping_resp resp;
	int r = pbin_call(o, PBIN_PING, &PBIN_NOTHING, &none, &PBIN_PING_RESP, &resp, f);

	if (r < 0)
		return r;
	if (!is_our_release(resp.version)) {
		r = fault_plain(f, -EPROTONOSUPPORT, "version mismatch (server: %s; %s: %s)",
				DAOS_VERSION, o && o->name ? o->name : PBIN_HELPER,
				resp.version ? resp.version : "");
		pbin_fini(&PBIN_PING_RESP, &resp);
		return r;
	}
	if (ret != NULL)
		*ret = resp;
	else
		pbin_fini(&PBIN_PING_RESP, &resp);
	return 0;
}
