/*
 * dmg console: starts the console's web server, prints links to it, and runs until a signal.
 */
#include "console.h"

#include <daos_control/identity.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/hostlist.h"
#include "console/access.h"
#include "console/console.h"
#include "console_sources.h"
#include "control/hostlist_names.h"

const struct cli_option dmg_console_options[] = {
    {'p', "port", CLI_U32, offsetof(struct dmg_console_args, port),
     .help = "Listen on this port of 127.0.0.1 instead of a free one"},
    CLI_OPTIONS_END,
};

struct command {
	struct cli_call        *call;
	struct loop            *loop;
	struct console         *console;
	char                   *system;
	struct daosctl_identity user;
};

static void
write_link(struct cli_json *j, const void *url)
{
	cli_json_object(j);
	cli_json_set_string(j, "url", url);
	cli_json_object_end(j);
}

/* cli_print() is avoided: it would copy the token to the log file. */
static void
print_link(void *arg)
{
	struct command                      *c   = arg;
	_cleanup_(strbuf_fini) struct strbuf url = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	int                                  r   = console_new_link(c->console, &url);

	if (r != 0)
		strbuf_addf(&out, "unable to create a link: %s", strerror(-r));
	else if (c->call->json)
		cli_json_envelope(write_link, url.s, NULL, &out);
	else
		strbuf_addf(
		    &out,
		    "Paste this link into a browser. It works once, within %u minutes.\n\n"
		    "    %s\n\n"
		    "For a new link, press Enter or run `kill -USR1 %d`. To stop, press Ctrl-C.\n",
		    (unsigned)(CONSOLE_TOKEN_MS / 60000), url.s, (int)getpid());
	if (r != 0)
		cli_print_error(strbuf_str(&out));
	else if (fputs(strbuf_str(&out), stdout) < 0 || fflush(stdout) != 0)
		loop_stop(c->loop); /* nobody can get a link; cli_main() reports the error */
	c->call->wrote_json = true;
}

static void
on_sign_in(void *arg)
{
	cli_print_notice("A browser has used the link. If it was not yours, stop the console.");
}

static void
on_signal(int signum, void *arg)
{
	struct command *c = arg;

	if (signum == SIGUSR1)
		print_link(c);
	else
		loop_stop(c->loop);
}

/* A thread, because polling would make the terminal non-blocking for other programs too. */
static void *
wait_for_enter(void *arg)
{
	struct command *c = arg;
	char            input[256];
	ssize_t         n;

	while ((n = read(STDIN_FILENO, input, sizeof(input))) != 0) {
		if (n < 0)
			(void)sleep(
			    1); /* a background job may not read, until it is brought back */
		else if (memchr(input, '\n', (size_t)n) != NULL)
			(void)loop_post(c->loop, print_link, c); /* the user will press again */
	}
	return NULL;
}

static int
watch_input(struct command *c)
{
	static const int signals[] = {SIGINT, SIGTERM, SIGUSR1};
	struct stat      input;
	pthread_t        thread;

	for (size_t i = 0; i < ARRAY_SIZE(signals); i++) {
		struct loop_signal *watcher;
		int r = loop_signal_new(c->loop, signals[i], on_signal, c, &watcher);

		if (r != 0)
			return r;
	}
	/* Under ssh without a terminal, the input is a pipe or a socket. */
	if (!isatty(STDIN_FILENO) && (fstat(STDIN_FILENO, &input) != 0 ||
				      !(S_ISFIFO(input.st_mode) || S_ISSOCK(input.st_mode))))
		return 0;
	(void)signal(SIGTTIN, SIG_IGN);
	return -pthread_create(&thread, NULL, wait_for_enter, c);
}

/* The configured hosts, folded. Unlike the system's name, they tell two systems apart. */
static char *
name_system(const struct daosctl *control)
{
	struct hostset *hosts = NULL;
	char           *name  = NULL;
	int             r     = hostset_new(&hosts);

	for (size_t i = 0; r == 0 && i < daosctl_host_count(control); i++)
		r = hostset_insert(hosts, daosctl_host(control, i), NULL);
	if (r == 0)
		name = hostset_text(hosts);
	(void)hostset_free(hosts);
	return name;
}

/* Nothing is freed: dmg exits right after this, and must not wait for a request to a hung host. */
int
dmg_console(struct cli_call *call, void *args, struct cli_error *e)
{
	static struct command             c; /* threads use it until the process ends */
	static struct dmg_console_sources sources;
	const struct dmg_console_args    *a = args;
	const struct dmg_globals         *g = call->globals;
	struct fault                      f = FAULT_INIT;
	struct daosctl_error              error;
	int                               r;

	if (a->port > UINT16_MAX)
		return cli_error_set(e, -EINVAL, "invalid port %u: the highest is 65535", a->port);
	r = daosctl_load_hosts(dmg_control(call), &error);
	if (r == 0)
		r = daosctl_own_identity(dmg_control(call), &c.user, &error);
	if (r != 0)
		return dmg_error(e, r, &error);
	ctl_use_host_names(dmg_control(call)); /* --json concerns only the links */
	dmg_console_sources_init(&sources, &(struct daosctl_options){.config_path = g->config_path,
								     .insecure    = g->insecure});
	c.call   = call;
	c.system = name_system(dmg_control(call));
	r        = c.system != NULL ? loop_new(&c.loop) : -ENOMEM;
	if (r == 0)
		r = console_new(c.loop,
				&(struct console_opts){.port       = (uint16_t)a->port,
						       .system     = c.system,
						       .role       = c.user.role,
						       .person     = c.user.name,
						       .sources    = sources.v,
						       .n_sources  = ARRAY_SIZE(sources.v),
						       .on_sign_in = on_sign_in},
				&c.console, &f);
	if (r == 0)
		r = watch_input(&c);
	if (r != 0)
		return cli_error_set(e, r, "unable to start the console: %s%s",
				     f.set ? f.description : strerror(-r),
				     r == -EADDRINUSE ? "; " MARK_FIX "choose another --port" : "");
	if (loop_post(c.loop, print_link, &c) != 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	loop_run(c.loop);
	return 0;
}
