/* The steps of a collection on a client host. No server runs them: they have no sup_step. */
#include "support/agent.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "support/target.h"
#include "support_private.h"

struct collection {
	struct sup_request req;
	struct sup_target  target;
	const char        *log_file;
	struct fault      *fault;
	int                error; /* of the step that stopped the collection */
};

static void
note_result(struct collection *c, int r, const struct fault *f)
{
	if (r == 0)
		return;
	(void)fflush(stdout); /* the log does not use the stream */
	log_info("%s", f->set ? f->description : strerror(-r));
	if (c->req.stop_on_error)
		c->error = fault_plain(c->fault, r, "%s", f->set ? f->description : strerror(-r));
}

static void
copy_config(struct collection *c)
{
	struct fault f = FAULT_INIT;

	if (c->req.config_file != NULL) /* else the agent uses its defaults */
		note_result(c, sup_write_config(&c->req, "AgentConfig", &f), &f);
}

static void
copy_log(struct collection *c, const char *part, const char *file)
{
	_cleanup_(freep) char *dir = NULL;
	struct fault           f   = FAULT_INIT;
	int                    r   = sup_make_part(&c->req, part, &dir, &f);

	note_result(c, r < 0 ? r : sup_copy_log(file, dir, &c->req.period, &f), &f);
}

static void
copy_agent_log(struct collection *c)
{
	if (!str_empty(c->log_file))
		copy_log(c, "AgentLogs", c->log_file);
}

/* libdaos appends a pid or ".old" to D_LOG_FILE. */
static void
copy_client_logs(struct collection *c)
{
	const char            *file    = getenv("D_LOG_FILE");
	_cleanup_(freep) char *pattern = str_empty(file) ? NULL : str_format("%s*", file);
	glob_t                 found   = {0};

	if (pattern == NULL || glob(pattern, 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; c->error == 0 && i < found.gl_pathc; i++)
		copy_log(c, "ClientLogs", found.gl_pathv[i]);
	globfree(&found);
}

static void
run_agent_commands(struct collection *c)
{
	static const char *const commands[] = {"daos_agent version", "daos_agent net-scan",
					       "daos_agent dump-topology"};

	for (size_t i = 0; c->error == 0 && i < ARRAY_SIZE(commands); i++) {
		_cleanup_(freep) char *dir = NULL;
		struct fault           f   = FAULT_INIT;
		int                    r   = sup_make_part(&c->req, "DaosAgentCmdInfo", &dir, &f);

		note_result(c, r < 0 ? r : sup_run_self(NULL, commands[i], dir, &f), &f);
	}
}

static void
run_shared_step(struct collection *c, enum sup_step step, const char *command)
{
	struct fault f = FAULT_INIT;

	c->req.step    = step;
	c->req.command = command;
	note_result(c, sup_collect(&c->req, &f), &f);
}

static void
run_system_commands(struct collection *c)
{
	for (size_t i = 0; c->error == 0 && sup_system_commands[i] != NULL; i++)
		run_shared_step(c, SUP_SYSTEM_COMMAND, sup_system_commands[i]);
}

static void
copy_extra_logs(struct collection *c)
{
	run_shared_step(c, SUP_EXTRA_LOGS, "");
}

static int
run_steps(struct collection *c, bool archive)
{
	static void (*const steps[])(struct collection *) = {
	    copy_config,        copy_agent_log,      copy_client_logs,
	    run_agent_commands, run_system_commands, copy_extra_logs};
	unsigned            n        = ARRAY_SIZE(steps) - (str_empty(c->req.extra_dir) ? 1 : 0);
	struct sup_progress progress = {.total = n + (archive ? 1 : 0)};

	for (unsigned i = 0; i < n; i++) {
		steps[i](c);
		if (c->error < 0)
			return c->error;
		sup_progress(&progress);
	}
	if (archive) {
		int r = sup_target_archive(&c->target, c->fault);

		if (r < 0)
			return r;
		sup_progress(&progress);
	}
	sup_progress(&progress);
	return 0;
}

int
sup_collect_agent(const struct sup_options *o, const char *config_file, const char *log_file,
		  struct fault *f)
{
	_cleanup_(freep) char *folder = NULL;
	struct collection      c      = {.req      = {.extra_dir     = o->extra_dir,
						      .period        = o->period,
						      .stop_on_error = o->stop_on_error,
						      .config_file   = config_file},
					 .log_file = log_file,
					 .fault    = f};
	int                    r      = sup_period_check(&o->period, f);

	if (r == 0)
		r = sup_target_path(o, "client", &folder, f);
	if (r == 0)
		r = sup_target_create(folder, &c.target, f);
	if (r < 0)
		return r;
	if (!str_empty(o->transfer_args))
		log_notice("--transfer-args has no effect: only servers transfer logs");
	c.req.folder = folder;
	log_info("Support Logs will be copied to %s", folder);
	return run_steps(&c, o->archive);
}
