/*
 * dmg support collect-log: each server keeps its own logs and facts in a directory of its host; what dmg itself can ask
 * for is kept here.
 */
#include "support.h"

#include <daos_control/support.h>
#include <string.h>
#include <sys/stat.h>

#include "common/user_file.h"
#include "common/vec.h"

static const char *const system_commands[] = {
    "dmg system get-prop",     "dmg system query",    "dmg system list-pools",
    "dmg system leader-query", "dmg system get-attr", "dmg network scan",
    "dmg storage scan",        "dmg storage scan -n", "dmg storage query list-pools -v",
    "dmg storage query usage"};
static const char *const device_commands[] = {"dmg storage query list-devices",
					      "dmg storage query list-devices -b"};

struct failed_step {
	char       *hosts, *error;
	const char *command;
};

/* One collection. */
struct collection {
	struct cli_call               *call;
	const struct dmg_collect_args *args;
	struct sup_plan                plan;
	struct sup_progress            progress;
	char                          *dir;    /* for the output of this program's commands */
	struct strbuf                  failed; /* tables of hosts */
	bool                           got_any; /* a server has carried out a step */
	VEC(struct failed_step) failed_steps;   /* the same as `failed`, for JSON */
};

static void
progress(struct collection *c)
{
	if (!c->call->json)
		sup_progress(&c->progress);
}

/* ---- this program's own commands ---- */

static int
run(struct collection *c, const char *command, struct cli_error *e)
{
	const struct dmg_globals *g          = c->call->globals;
	char                     *options[5] = {NULL};
	size_t                    n          = 0;
	struct fault              f          = FAULT_INIT;
	int                       r;

	if (!str_empty(g->config_path)) {
		options[n++] = (char *)"-o";
		options[n++] = (char *)(uintptr_t)g->config_path;
	}
	if (g->insecure)
		options[n++] = (char *)"-i";
	if (c->call->json)
		options[n] = (char *)"-j";
	r = sup_run_self(options, command, c->dir, &f);
	return r < 0 ? cli_error_set(e, r, "%s", f.set ? f.description : strerror(-r)) : 0;
}

static int
run_all(struct collection *c, const char *const *commands, size_t n, struct cli_error *e)
{
	for (size_t i = 0; i < n; i++) {
		struct cli_error error = {0};
		int              r     = run(c, commands[i], &error);

		if (r == 0)
			continue;
		if (c->args->support.stop_on_error) {
			*e = error;
			return r;
		}
		cli_error_fini(&error); /* its file has the reason */
	}
	progress(c);
	return 0;
}

/* ---- what servers do ---- */

static void
add_failed(struct collection *c, const char *name, const struct daosctl_host_errors *errors)
{
	static const char *const                     titles[] = {"Hosts", "Command", "Error"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	for (size_t i = 0; t != NULL && i < errors->n; i++) {
		_cleanup_(freep) char *hosts = show_without_ports(errors->v[i].hosts);

		cli_table_row(t);
		cli_table_cell(t, 0, "%s", hosts ? hosts : errors->v[i].hosts);
		cli_table_cell(t, 1, "%s", name);
		cli_table_error(t, 2, errors->v[i].brief);
	}
	if (t == NULL || cli_table_print(t, 0, &c->failed) != 0)
		c->failed.error = -ENOMEM;
}

static int
record_failed(struct collection *c, const char *command, const struct daosctl_host_errors *errors)
{
	for (size_t i = 0; i < errors->n; i++) {
		struct failed_step step = {strdup(errors->v[i].hosts), strdup(errors->v[i].brief),
					   command};

		if (step.hosts == NULL || step.error == NULL ||
		    vec_push(&c->failed_steps, step) < 0) {
			free(step.hosts);
			free(step.error);
			return -ENOMEM;
		}
	}
	return 0;
}

static void
write_failed(struct cli_json *j, const void *data)
{
	const struct collection *c = data;

	cli_json_object(j);
	cli_json_key(j, "failed_steps");
	cli_json_array(j);
	vec_foreach (&c->failed_steps, step) {
		cli_json_object(j);
		cli_json_set_string(j, "hosts", step->hosts);
		cli_json_set_string(j, "command", step->command);
		cli_json_set_string(j, "error", step->error);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_object_end(j);
}

static int
ask(struct collection *c, const struct daosctl_collect_req *req, const char *name,
    struct cli_error *e)
{
	struct daosctl_collect_resp resp;
	struct daosctl_error        error;
	int r = daosctl_collect_log(dmg_control(c->call), req, &resp, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	if (req->step != SUP_ARCHIVE &&
	    resp.errors.n_hosts < daosctl_host_count(dmg_control(c->call)))
		c->got_any = true;
	if (resp.errors.n > 0)
		add_failed(c, name, &resp.errors);
	r = record_failed(c, req->step == SUP_TRANSFER ? "transfer" : name, &resp.errors);
	if (r == 0 && c->args->support.stop_on_error)
		r = dmg_host_errors(e, &resp.errors);
	daosctl_collect_resp_fini(&resp);
	return r;
}

static int
ask_all(struct collection *c, struct cli_error *e)
{
	const struct sup_options *o = &c->args->support;
	/* The servers have another working directory. */
	_cleanup_(freep) char    *extra_dir =
	    str_empty(o->extra_dir) ? strdup("") : user_file_absolute(o->extra_dir);
	int r = extra_dir != NULL ? 0 : -errno;

	for (size_t i = 0; r == 0 && i < c->plan.n; i++) {
		const struct sup_item     *item = &c->plan.items[i];
		struct daosctl_collect_req req  = {.step          = (int)item->step,
						   .command       = item->command,
						   .folder        = c->plan.folder,
						   .extra_dir     = extra_dir,
						   .transfer_args = o->transfer_args,
						   .start_date    = o->period.start_date,
						   .end_date      = o->period.end_date,
						   .start_time    = o->period.start_time,
						   .end_time      = o->period.end_time,
						   .stop_on_error = o->stop_on_error};

		r = ask(c, &req, item->command, e);
		if (r == 0 && sup_step_ends(&c->plan, i))
			progress(c);
	}
	return r;
}

static int
archive(struct collection *c, struct cli_error *e)
{
	struct daosctl_collect_req req = {.step = SUP_ARCHIVE, .folder = c->plan.folder};
	struct fault               f   = FAULT_INIT;
	int                        r   = sup_archive(c->plan.folder, &f);

	if (r < 0)
		return cli_error_set(e, r, "%s", f.set ? f.description : strerror(-r));
	r = ask(c, &req, "archive", e);
	if (r == 0)
		progress(c);
	return r;
}

static int
print_summary(struct collection *c, struct cli_error *e)
{
	_cleanup_(freep) char *server = sup_find_server_folder(c->plan.folder);
	_cleanup_(freep) char *line =
	    server ? str_format("The server on this host collects in %s", server) : NULL;

	if (line != NULL)
		cli_print(c->call, line);
	if (c->failed.len == 0 && strbuf_error(&c->failed) == 0) {
		cli_print(c->call, "Summary : All Commands Successfully Executed");
		return 0;
	}
	cli_print(c->call, "Summary :");
	return dmg_print_text(c->call, &c->failed, e);
}

static int
collect(struct collection *c, struct cli_error *e)
{
	const struct sup_options *o    = &c->args->support;
	bool                      full = str_empty(o->log_types);
	int                       r    = run(c, "dmg system query", e);

	c->progress.total = (unsigned)c->plan.n_steps + (full ? 2 : 0) + (o->archive ? 1 : 0);
	if (r == 0)
		r = ask_all(c, e);
	if (r == 0 && full)
		r = run_all(c, system_commands, ARRAY_SIZE(system_commands), e);
	if (r == 0 && full)
		r = run_all(c, device_commands, ARRAY_SIZE(device_commands), e);
	if (r == 0 && o->archive)
		r = archive(c, e);
	if (r != 0)
		return r;
	progress(c);
	r = print_summary(c, e);
	if (r == 0 && !c->got_any)
		return cli_error_set(e, -ENODATA, "no server collected anything: every step failed");
	if (r == 0 && c->failed_steps.n > 0)
		cli_print_envelope(c->call, write_failed, c, NULL);
	return r;
}

/* The folder is new, or the user's own. */
static int
make_folder(struct collection *c, struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	int          r;

	c->dir = str_format("%s/DmgSystemLogs", c->plan.folder);
	if (c->dir == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	r = sup_make_dir(c->plan.folder, "DmgSystemLogs", &f);
	return r < 0 ? cli_error_set(e, r, "%s", f.set ? f.description : strerror(-r)) : 0;
}

static bool
can_be_read_again(const char *path)
{
	struct stat st;

	return !user_file_is_stdin(path) && stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

int
dmg_support_collect_log(struct cli_call *call, void *args, struct cli_error *e)
{
	struct collection      c    = {.call = call, .args = args, .failed = STRBUF_INIT};
	_cleanup_(freep) char *line = NULL;
	struct fault           f    = FAULT_INIT;
	const char            *file = ((const struct dmg_globals *)call->globals)->config_path;
	int                    r;

	if (!str_empty(file) && !can_be_read_again(file))
		return cli_error_set(e, -EINVAL,
				     "collect-log runs dmg several times, so -o must name a regular file");
	r = sup_plan(&c.args->support, &c.plan, &f);
	if (r < 0)
		return cli_error_set(e, r, "%s", f.set ? f.description : strerror(-r));
	line = str_format("Support logs will be copied to %s", c.plan.folder);
	cli_print(call, line ? line : c.plan.folder);
	r = make_folder(&c, e);
	if (r == 0)
		r = collect(&c, e);
	vec_foreach (&c.failed_steps, step) {
		free(step->hosts);
		free(step->error);
	}
	vec_fini(&c.failed_steps);
	free(c.dir);
	strbuf_fini(&c.failed);
	sup_plan_fini(&c.plan);
	return r;
}
