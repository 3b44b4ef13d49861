/* The options and the output of `bundle install`, and the start of the service. */
#include "bundle_command.h"

#include <spawn.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "bundle/config_only.h"
#include "cli/warnings.h"
#include "common/escape.h"
#include "common/fs.h"
#include "common/user_file.h"
#include "config/agent.h"
#include "config/control_file.h"

const struct cli_word bundle_command_words[] = {
    {.name     = "FILE",
     .offset   = offsetof(struct bundle_args, file),
     .required = true,
     .help     = "The bundle, or - for standard input"},
    {0},
};
const struct cli_option bundle_admin_options[]  = {BUNDLE_INSTALL_OPTIONS, CLI_OPTIONS_END};
const struct cli_option bundle_client_options[] = {BUNDLE_INSTALL_OPTIONS, BUNDLE_START_OPTION,
						   CLI_OPTIONS_END};

int
bundle_command_fail(struct cli_error *e, int err, const struct fault *f)
{
	(void)cli_error_set(e, err, "%s", f->set ? f->description : strerror(-err));
	if (f->set && fault_has_resolution(f)) {
		free(e->resolution);
		e->resolution = strdup(f->resolution);
	}
	return err;
}

/* ---- output ---- */

static void
add_file(const char *path, const char *action, struct bundle_effect *effect, void *listing)
{
	struct bundle_listing *l    = listing;
	struct bundle_file     file = {strdup(path), action, *effect};

	if (file.path == NULL || vec_push(&l->files, file) < 0) {
		free(file.path);
		l->error = -ENOMEM;
	} else {
		effect->differences = (struct cfg_differences){0};
	}
}

void
bundle_listing_add(const char *path, const char *action, void *listing)
{
	add_file(path, action, &(struct bundle_effect){0}, listing);
}

static void
write_value(struct cli_json *j, const char *key, const char *value)
{
	if (value != NULL)
		cli_json_set_data(j, key, value);
	else
		cli_json_set_null(j, key);
}

static void
write_effect(struct cli_json *j, const struct bundle_effect *effect)
{
	cli_json_set_bool(j, "changed", effect->is_changed);
	cli_json_set_bool(j, "text_only", effect->is_text_only);
	cli_json_set_string(j, "apply", cfg_apply_name(effect->apply));
	cli_json_key(j, "changes");
	cli_json_array(j);
	vec_foreach (&effect->differences.list, d) {
		cli_json_object(j);
		cli_json_set_string(j, "key", d->key);
		write_value(j, "old", d->before);
		write_value(j, "new", d->after);
		cli_json_set_string(j, "apply", cfg_apply_name(d->apply));
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
}

static void
write_total(struct cli_json *j, const struct bundle_listing *l)
{
	bool           is_changed = false, had_settings = false;
	enum cfg_apply apply = CFG_APPLY_NONE;

	vec_foreach (&l->files, file) {
		is_changed |= file->effect.is_changed;
		had_settings |= file->effect.had_settings;
		apply = MAX(apply, file->effect.apply);
	}
	cli_json_set_bool(j, "changed", is_changed);
	cli_json_set_bool(j, "had_settings", had_settings);
	cli_json_set_string(j, "apply", cfg_apply_name(apply));
}

static void
write_summary(struct cli_json *j, const struct bundle_summary *s)
{
	cli_json_set_string(j, "name", (s->keeps & BUNDLE_KEEPS_NAME) == 0 ? s->name : NULL);
	if ((s->keeps & BUNDLE_KEEPS_PORT) == 0)
		cli_json_set_u64(j, "port", s->port);
	else
		cli_json_set_null(j, "port");
	cli_json_set_string(j, "servers", s->servers);
	cli_json_set_string(j, "replicas",
			    (s->keeps & BUNDLE_KEEPS_REPLICAS) == 0 ? s->replicas : NULL);
	cli_json_set_bool(j, "config_only", s->config_only);
}

static void
add_summary(struct strbuf *out, const struct bundle_summary *s)
{
	static const char kept[] = "as on each host";
	char              port[16];

	(void)snprintf(port, sizeof(port), "%u", s->port);
	escape_addf(out, "System %s, port %s\nServers: %s\nReplicas: %s\n",
		    (s->keeps & BUNDLE_KEEPS_NAME) == 0 ? s->name : kept,
		    (s->keeps & BUNDLE_KEEPS_PORT) == 0 ? port : kept, s->servers,
		    (s->keeps & BUNDLE_KEEPS_REPLICAS) == 0 ? s->replicas : kept);
}

static void
write_listing(struct cli_json *j, const void *data)
{
	const struct bundle_listing *l = data;

	cli_json_object(j);
	cli_json_set_bool(j, "dry_run", l->dry_run);
	if (l->is_installation)
		write_total(j, l);
	cli_json_key(j, "files");
	cli_json_array(j);
	vec_foreach (&l->files, file) {
		cli_json_object(j);
		cli_json_set_string(j, "path", file->path);
		cli_json_set_string(j, "action", file->action);
		if (l->is_installation)
			write_effect(j, &file->effect);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	if (l->dropped.len > 0)
		cli_json_set_string(j, "dropped", strbuf_str(&l->dropped));
	if (l->summary != NULL)
		write_summary(j, l->summary);
	cli_json_object_end(j);
}

int
bundle_listing_finish(struct bundle_listing *l, struct cli_call *call, int err,
		      const struct fault *f, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	int                                  r   = err < 0 ? err : l->error;

	if (r < 0)
		(void)bundle_command_fail(e, r, f);
	vec_foreach (&l->files, file)
		escape_addf(&out, "%s%s %s\n", l->dry_run ? "would be " : "", file->action,
			    file->path);
	if (l->dropped.len > 0)
		escape_addf(&out, "%sdropped %s\n", l->dry_run ? "would be " : "",
			    strbuf_str(&l->dropped));
	if (l->summary != NULL)
		add_summary(&out, l->summary);
	if (l->files.n > 0) {
		/* A dry run that is refused would do none of this. Its JSON shows the differences. */
		if (!l->dry_run || r == 0)
			cli_print(call, strbuf_str(&out));
		cli_print_envelope(call, write_listing, l, r < 0 ? e : NULL);
	}
	vec_foreach (&l->files, file) {
		free(file->path);
		cfg_differences_fini(&file->effect.differences);
	}
	vec_fini(&l->files);
	strbuf_fini(&l->dropped);
	return r;
}

/* ---- installing ---- */

/* The configuration names the certificates by their full paths. */
static int
resolve_dir(struct bundle_args *a, struct fault *f)
{
	const char            *given = a->opts.dir != NULL ? a->opts.dir : BUNDLE_DEFAULT_DIR;
	_cleanup_(freep) char *path  = given[0] != '\0' ? user_file_absolute(given) : NULL;

	if (path == NULL || strlen(path) >= sizeof(a->absolute_dir))
		return fault_plain(f, -EINVAL, "--dir is empty, or its full path is unusable");
	(void)snprintf(a->absolute_dir, sizeof(a->absolute_dir), "%s", path);
	a->opts.dir = a->absolute_dir;
	return 0;
}

static int
adapt_config_only(const struct bundle_args *a, struct bundle *b, struct fault *f)
{
	_cleanup_(freep) char *path =
	    fs_join(a->opts.dir, bundle_layout(b->role)->paths[BUNDLE_CONFIG]);

	if (a->opts.keep_config || a->opts.replace_ca) {
		(void)fault_plain(f, -EINVAL,
				  "this bundle has no certificates, so %s does not apply",
				  a->opts.keep_config ? "--keep-config" : "--replace-ca");
		fault_resolve(f,
			      "to install certificates, give the bundle from the CA's directory");
		return -EINVAL;
	}
	return path != NULL ? bundle_config_only_adapt(b, path, f) : -ENOMEM;
}

int
bundle_command_load(struct bundle_args *a, enum bundle_role role, struct bundle *ret,
		    struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	struct stat  st;
	int          r;

	if (a->start && a->opts.dir != NULL)
		return cli_error_set(
		    e, -EINVAL, "the service does not read --dir; " MARK_FIX "leave out --start");
	r = resolve_dir(a, &f) ?: bundle_read(a->file, ret, &f);
	if (r == 0 && ret->role != role)
		return cli_error_set(e, -EINVAL,
				     "this is the %s bundle, which %s installs; " MARK_FIX
				     "give %s.bundle",
				     bundle_layout(ret->role)->name,
				     bundle_layout(ret->role)->program, bundle_layout(role)->name);
	r = r ?: bundle_relocate(ret, a->opts.dir, &f);
	r = r ?: bundle_check(ret, &f);
	if (r == 0 && ret->config_only)
		r = adapt_config_only(a, ret, &f);
	if (r != 0)
		return bundle_command_fail(e, r, &f);
	if (!ret->config_only && stat(a->file, &st) == 0 && S_ISREG(st.st_mode) &&
	    (st.st_mode & S_IROTH) != 0)
		bundle_notify(
		    cli_print_notice,
		    "%s holds a private key and has mode %04o; delete it after the installation",
		    a->file, (unsigned)(st.st_mode & 07777));
	return 0;
}

/* The configuration that the program reads without -o; NULL: none, or an invalid one. */
static char *
find_config(enum bundle_role role)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct cfg_control *control  = NULL;
	const char         *variable = getenv(CFG_CONTROL_VARIABLE);
	char               *path     = NULL;

	if (role == BUNDLE_SERVER)
		(void)cfg_server_find(NULL, &path, NULL);
	else if (role == BUNDLE_CLIENT)
		(void)cfg_agent_find(NULL, &path, NULL);
	else if (!str_empty(variable))
		path = strdup(variable);
	else if (cfg_control_load(NULL, getenv("HOME"), &control, &problems) == 0)
		path = TAKE_PTR(control->path);
	(void)cfg_control_free(control);
	cfg_problems_fini(&problems);
	return path;
}

static void
advise(const char *dir, enum bundle_role role)
{
	const struct bundle_layout *layout = bundle_layout(role);
	_cleanup_(freep) char      *ours   = fs_join(dir, layout->paths[BUNDLE_CONFIG]);
	_cleanup_(freep) char      *found  = find_config(role);

	if (ours != NULL && !str_eq(found, ours))
		bundle_notify(cli_print_notice, "%s reads %s only with -o%s%s", layout->program,
			      ours, found != NULL ? "; otherwise it reads " : "",
			      found != NULL ? found : "");
}

/* Another configuration may have other certificates, or none. */
static int
check_service_config(const char *dir, enum bundle_role role, struct fault *f)
{
	_cleanup_(freep) char *ours  = fs_join(dir, bundle_layout(role)->paths[BUNDLE_CONFIG]);
	_cleanup_(freep) char *found = find_config(role);

	if (ours == NULL || found == NULL || str_eq(found, ours))
		return 0;
	(void)fault_plain(
	    f, -EEXIST,
	    "the files are installed, but the service was not started: it would read %s", found);
	fault_resolve(f, "move that file away, and repeat the command");
	return -EEXIST;
}

static void
pass_on_output(int fd)
{
	char    text[4096];
	ssize_t n = pread(fd, text, sizeof(text) - 1, 0);

	text[MAX(n, 0)] = '\0';
	cli_put_stderr(marks_defuse(text));
}

/* What systemctl prints goes to standard error, and is held back with it, so that JSON stays valid. */
static int
start_service(const char *unit, struct fault *f)
{
	const char *const          argv[] = {"systemctl", "enable", "--now", unit, NULL};
	posix_spawn_file_actions_t actions;
	pid_t                      pid    = 0;
	int                        status = 0;
	_cleanup_(closep) int      held =
            cli_holds_stderr() ? memfd_create("systemctl", MFD_CLOEXEC) : -1;
	int r = -posix_spawn_file_actions_init(&actions);

	if (r == 0) {
		if (held >= 0)
			r = -posix_spawn_file_actions_adddup2(&actions, held, STDERR_FILENO);
		r = r ?: -posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
		r = r ?: -posix_spawnp(&pid, argv[0], &actions, NULL, (char *const *)argv, environ);
		(void)posix_spawn_file_actions_destroy(&actions);
	}
	if (r == 0 && waitpid(pid, &status, 0) < 0)
		r = -errno;
	if (held >= 0)
		pass_on_output(held);
	if (r == 0 && status == 0)
		return 0;
	r = fault_plain(
	    f, r ?: -EIO,
	    "the files are installed, but " CMD_NAME("systemctl enable --now " ARG) " failed%s%s",
	    unit, r < 0 ? ": " : "", r < 0 ? strerror(-r) : "");
	fault_resolve(f, "read its log: " CMD("journalctl -u " OPT_ARG), unit);
	return r;
}

int
bundle_command_install(struct cli_call *call, struct bundle_args *a, const struct bundle *b,
		       void *context, struct cli_error *e)
{
	struct bundle_listing l = {
	    .dry_run = a->opts.dry_run, .is_installation = true, .context = context};
	struct bundle_install_opts opts = a->opts;
	struct fault               f    = FAULT_INIT;
	int                        r;

	opts.cb      = add_file;
	opts.arg     = &l;
	opts.notice  = cli_print_notice;
	opts.dropped = &l.dropped;
	r            = bundle_install(b, &opts, &f);
	if (r == 0 && !opts.dry_run)
		advise(opts.dir, b->role);
	if (r == 0 && !opts.dry_run && a->start)
		r = check_service_config(opts.dir, b->role, &f)
			?: start_service(bundle_layout(b->role)->user, &f);
	return bundle_listing_finish(&l, call, r, &f, e);
}

static int
install_role(struct cli_call *call, struct bundle_args *a, enum bundle_role role,
	     struct cli_error *e)
{
	_cleanup_(bundle_fini) struct bundle b = {0};
	int                                  r = cli_refuse_extra(call, e);

	r = r ?: bundle_command_load(a, role, &b, e);
	return r ?: bundle_command_install(call, a, &b, NULL, e);
}

int
bundle_admin_install(struct cli_call *call, void *args, struct cli_error *e)
{
	return install_role(call, args, BUNDLE_ADMIN, e);
}

int
bundle_client_install(struct cli_call *call, void *args, struct cli_error *e)
{
	return install_role(call, args, BUNDLE_CLIENT, e);
}
