/*
 * First decides what happens to each file, then writes. Files are never changed in place, and links
 * of other users are not followed, because a service's user may own one of the directories.
 */
#include "bundle/install.h"

#include <fcntl.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>

#include "bundle/config_only.h"
#include "bundle/settings.h"
#include "bundle/usable.h"
#include "common/file_replace.h"
#include "common/fs.h"
#include "common/safe_path.h"
#include "common/str.h"

#define BACKUPS_MAX 1000

enum action { KEEP, CREATE, CORRECT, REPLACE };

static const char *const action_names[] = {"kept", "created", "corrected", "replaced"};

/* Below the configuration directory. The service's user must be able to read them. */
static const char *const cert_dirs[] = {"certs", "certs/clients"};

struct owner {
	uid_t uid;
	gid_t gid;
};

struct target {
	char                *path; /* NULL: the role has no such file */
	char                *old;  /* its present text */
	size_t               old_len;
	mode_t               old_mode;
	bool                 old_is_readable; /* by the service's user */
	struct owner         owner;
	bool                 is_placeholder; /* a configuration without settings */
	enum action          action;
	struct bundle_effect effect;
};

struct plan {
	const struct bundle              *bundle;
	const struct bundle_install_opts *opts;
	struct owner                      service;
	enum bundle_ca_change             ca;
	char                             *config; /* the text to install */
	bool                              has_conflicts;
	struct target                     targets[_BUNDLE_PART_MAX];
};

static void
plan_fini(struct plan *p)
{
	for (size_t i = 0; i < _BUNDLE_PART_MAX; i++) {
		free(p->targets[i].path);
		bundle_erasep(&p->targets[i].old);
		cfg_differences_fini(&p->targets[i].effect.differences);
	}
	free(p->config);
}

static const char *
new_text(const struct plan *p, enum bundle_part part)
{
	return part == BUNDLE_CONFIG ? p->config : p->bundle->texts[part];
}

static int
path_fault(struct fault *f, int err, const char *verb, const char *path)
{
	(void)fault_plain(f, err, "cannot %s %s: %s", verb, path, path_strerror(err));
	if (err == -EACCES)
		fault_resolve(f,
			      "run the command as root, or name a directory of yours with --dir");
	return err;
}

/* ---- the plan ---- */

static int
find_owner(struct plan *p, struct fault *f)
{
	const char          *name = p->opts->owner;
	const struct passwd *user;

	p->service = (struct owner){geteuid(), getegid()};
	if (name == NULL && geteuid() == 0)
		name = bundle_layout(p->bundle->role)->user;
	if (name == NULL)
		return 0;
	user = getpwnam(name);
	if (user == NULL) {
		(void)fault_plain(f, -ENOENT, "this host has no user %s to own the key", name);
		fault_resolve(f, "install the package, which creates the user, or give --owner");
		return -ENOENT;
	}
	if (geteuid() != 0 && user->pw_uid != geteuid())
		return fault_plain(f, -EPERM, "only root can give the key to %s", name);
	if (geteuid() == 0)
		p->service = (struct owner){user->pw_uid, user->pw_gid};
	return 0;
}

/* Whether the nearest directory that exists above the path takes new entries. */
static int
check_writable(const char *path, struct fault *f)
{
	_cleanup_(freep) char *dir = strdup(path);
	_cleanup_(closep) int  fd  = -ENOENT;
	char                   via[PATH_OF_FD_MAX];
	struct stat            st;

	if (dir == NULL)
		return -ENOMEM;
	for (char *slash; fd == -ENOENT && (slash = strrchr(dir, '/')) != NULL;) {
		*slash = '\0';
		fd     = path_resolve(dir[0] != '\0' ? dir : "/", PATH_OWN_LINKS);
	}
	if (fd < 0)
		return path_fault(f, fd, "write", path);
	if (fstat(fd, &st) == 0 && !S_ISDIR(st.st_mode))
		return path_fault(f, -ENOTDIR, "write", path);
	if (faccessat(AT_FDCWD, path_of_fd(fd, via), W_OK | X_OK, AT_EACCESS) < 0)
		return path_fault(f, -errno, "write", path);
	return 0;
}

static int
mark_config(struct plan *p, enum bundle_part part, const char *old)
{
	return part == BUNDLE_CONFIG && p->bundle->config_only
		   ? bundle_mark(p->bundle->role, old, &p->config)
		   : 0;
}

static int
choose_action(struct plan *p, enum bundle_part part, struct target *t, struct fault *f)
{
	_cleanup_(closep) int fd = path_open_regular(t->path, PATH_OWN_LINKS);
	char                  via[PATH_OF_FD_MAX];
	struct stat           st;
	int                   r;

	if (fd == -ENOENT && lstat(t->path, &st) < 0) {
		t->action = CREATE;
		return mark_config(p, part, NULL);
	}
	if (fd < 0 || fstat(fd, &st) < 0) {
		r = path_fault(f, fd < 0 ? fd : -errno, "read", t->path);
		if (r != -EACCES)
			fault_resolve(f, "move it away, and repeat the command");
		return r;
	}
	r = fs_read_file(path_of_fd(fd, via), BUNDLE_MAX_BYTES, &t->old, &t->old_len);
	if (r < 0)
		return path_fault(f, r, "read", t->path);
	r = mark_config(p, part, t->old);
	if (r < 0)
		return r;
	t->old_mode        = st.st_mode & 07777;
	t->old_is_readable = bundle_user_can_read(p->service.uid, &st);
	t->is_placeholder  = part == BUNDLE_CONFIG && !bundle_has_settings(t->old);
	if (part == BUNDLE_CONFIG && p->opts->keep_config && !t->is_placeholder)
		t->action = KEEP;
	else if (t->old_len != strlen(new_text(p, part)) || !str_eq(t->old, new_text(p, part)))
		t->action = REPLACE;
	else if (part == BUNDLE_CONFIG
		     ? !t->old_is_readable
		     : st.st_uid != t->owner.uid || t->old_mode != bundle_part_mode(part))
		t->action = CORRECT;
	return 0;
}

/* Every renewal needs --force, so that cannot be what allows another CA. */
static int
check_ca(struct plan *p, struct fault *f)
{
	const struct target *t = &p->targets[BUNDLE_CA];
	int                  r;

	if (p->bundle->config_only)
		return 0;
	r = bundle_compare_cas(p->bundle, t->old, t->old_len, &p->ca);
	if (r < 0 || p->ca == BUNDLE_CA_FIRST || p->ca == BUNDLE_CA_SAME || p->opts->replace_ca)
		return r;
	(void)fault_plain(f, -EEXIST,
			  "nothing was installed: the bundle has another CA than %s, so it may "
			  "belong to another system",
			  t->path);
	fault_resolve(f, "use a bundle from the directory of this system's CA. " MARK_OR
			 "Only if this host is "
			 "to trust other CAs from now on, give --force --replace-ca");
	return -EEXIST;
}

static int
refuse_unreadable(const char *path, mode_t mode, const char *wanted, struct fault *f)
{
	(void)fault_plain(f, -EPERM,
			  "nothing was installed: the owner of the key cannot read %s, whose mode "
			  "is %04o",
			  path, (unsigned)(mode & 07777));
	fault_resolve(f, CMD("chmod " ARG " " ARG), wanted, path);
	return -EPERM;
}

/* The directory and a configuration that stays are the user's own, so they are not corrected. */
static int
check_kept(const struct plan *p, struct fault *f)
{
	const struct target *config = &p->targets[BUNDLE_CONFIG];
	const struct target *cert   = &p->targets[BUNDLE_CERT];
	struct stat          st;

	if (stat(p->opts->dir, &st) == 0 && !bundle_user_can_read(p->service.uid, &st) &&
	    (st.st_mode & S_IXOTH) == 0)
		return refuse_unreadable(p->opts->dir, st.st_mode, "a+rx", f);
	if (config->path == NULL || config->action != KEEP)
		return 0;
	if (!config->old_is_readable)
		return refuse_unreadable(config->path, config->old_mode, "a+r", f);
	if (p->bundle->config_only)
		return 0;
	return bundle_check_kept_config(p->bundle,
					&(struct bundle_kept){.dir      = p->opts->dir,
							      .path     = config->path,
							      .text     = config->old,
							      .system   = p->opts->system,
							      .cert     = cert->old,
							      .cert_len = cert->old_len,
							      .notice   = p->opts->notice},
					f);
}

static bool
overwrites(const struct target *t)
{
	return t->action == REPLACE && !t->is_placeholder;
}

/* Also before a refusal or in a dry run, so that the user knows what --force would do. */
static int
report_changes(const struct plan *p)
{
	const struct target *t = &p->targets[BUNDLE_CONFIG];

	if (!overwrites(t))
		return 0;
	return bundle_report_changes(p->bundle->role, t->path, t->old, p->config, p->opts->notice,
				     p->opts->dropped);
}

/* A configuration that the host did not have, or could not load, needs a start. */
static int
find_config_effect(const struct plan *p, struct target *t)
{
	struct bundle_effect *e = &t->effect;
	int                   r = overwrites(t)
				      ? bundle_list_differences(p->bundle->role, t->old, p->config, &e->differences)
				      : -EINVAL;

	if (r == -EINVAL) {
		e->apply = p->bundle->role != BUNDLE_ADMIN ? CFG_APPLY_RESTART : CFG_APPLY_NONE;
		return 0;
	}
	e->is_text_only = e->differences.list.n == 0;
	vec_foreach (&e->differences.list, d) {
		if (p->opts->changes_role && str_eq(d->key, "mgmt_svc_replicas"))
			d->apply = CFG_APPLY_RESTART;
		e->apply = MAX(e->apply, d->apply);
	}
	return r;
}

static int
find_effect(struct plan *p, enum bundle_part part)
{
	struct target *t = &p->targets[part];

	t->effect.is_changed   = t->action != KEEP;
	t->effect.had_settings = part == BUNDLE_CONFIG && t->old != NULL && !t->is_placeholder;
	if (part == BUNDLE_CONFIG && (t->action == CREATE || t->action == REPLACE))
		return find_config_effect(p, t);
	if (t->action == KEEP || part == BUNDLE_CONFIG || p->bundle->role == BUNDLE_ADMIN)
		t->effect.apply = CFG_APPLY_NONE;
	else if (part == BUNDLE_QUALIFICATION)
		t->effect.apply = t->action != CORRECT ? CFG_APPLY_RESTART_ENGINES : CFG_APPLY_NONE;
	else if (part == BUNDLE_CA && p->ca == BUNDLE_CA_DISJOINT &&
		 p->bundle->role == BUNDLE_SERVER)
		t->effect.apply = CFG_APPLY_RESTART;
	else
		t->effect.apply = CFG_APPLY_RELOAD;
	return 0;
}

/* Every renewal needs --force, so that cannot be what brings earlier settings or replicas back. */
static int
check_not_outdated(const struct plan *p, struct fault *f)
{
	const struct target *t = &p->targets[BUNDLE_CONFIG];

	if (p->bundle->config_only || p->ca != BUNDLE_CA_SAME || !overwrites(t) ||
	    t->effect.differences.list.n == 0 || !bundle_is_marked(t->old))
		return 0;
	(void)fault_plain(
	    f, -EEXIST,
	    "nothing was installed: this bundle's settings may be outdated. " MARK_REASON
	    "They differ from those that a bundle of --config-only has written to %s",
	    t->path);
	fault_resolve(f, "give --keep-config to install only the certificates, and change settings "
			 "with --config-only. " MARK_OR
			 "Only if this bundle is up to date, delete the comment that names "
			 "--config-only from the file");
	return -EEXIST;
}

static int
check_conflicts(struct plan *p, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf list = STRBUF_INIT;

	for (size_t i = 0; !p->opts->force && i < _BUNDLE_PART_MAX; i++)
		if (overwrites(&p->targets[i]))
			strbuf_addf(&list, "%s%s", list.len > 0 ? ", " : "", p->targets[i].path);
	if (list.len == 0)
		return strbuf_error(&list);
	p->has_conflicts = true;
	(void)fault_plain(f, -EEXIST,
			  "nothing was installed, because these files differ from the bundle's: %s",
			  strbuf_str(&list));
	fault_resolve(f, "--force replaces them%s",
		      overwrites(&p->targets[BUNDLE_CONFIG]) && !p->bundle->config_only
			  ? ", and --keep-config leaves the configuration as it is"
			  : "");
	return -EEXIST;
}

static int
make_plan(struct plan *p, struct fault *f)
{
	const struct bundle_install_opts *opts = p->opts;
	int                               r    = find_owner(p, f);

	p->config = strdup(p->bundle->texts[BUNDLE_CONFIG]);
	if (p->config == NULL)
		return -ENOMEM;
	for (enum bundle_part i = 0; r == 0 && i < _BUNDLE_PART_MAX; i++) {
		const char    *name = bundle_layout(p->bundle->role)->paths[i];
		struct target *t    = &p->targets[i];

		if (p->bundle->texts[i] == NULL || (i == BUNDLE_CONFIG && opts->skip_config))
			continue;
		t->owner = i == BUNDLE_KEY ? p->service : (struct owner){geteuid(), getegid()};
		t->path  = fs_join(opts->dir, name);
		r        = t->path != NULL ? choose_action(p, i, t, f) : -ENOMEM;
		if (r == 0 && t->action != KEEP)
			r = check_writable(t->path, f);
	}
	for (size_t i = 0; r == 0 && i < opts->n_data_dirs; i++)
		if (!fs_is_dir(opts->data_dirs[i]))
			r = fs_exists(opts->data_dirs[i])
				? path_fault(f, -ENOTDIR, "use", opts->data_dirs[i])
				: check_writable(opts->data_dirs[i], f);
	r = r ?: check_ca(p, f);
	for (enum bundle_part i = 0; r == 0 && i < _BUNDLE_PART_MAX; i++)
		r = find_effect(p, i);
	r = r ?: report_changes(p);
	r = r ?: check_not_outdated(p, f);
	r = r ?: check_conflicts(p, f);
	r = r ?: check_kept(p, f);
	if (r == 0 && opts->check_host != NULL && p->targets[BUNDLE_CONFIG].action != KEEP)
		r = opts->check_host(opts->arg, f);
	return r;
}

/* ---- writing ---- */

/* For what needs no action of a running program. */
static void
report(const struct plan *p, const char *path, const char *action, bool is_changed)
{
	p->opts->cb(path, action, &(struct bundle_effect){.is_changed = is_changed}, p->opts->arg);
}

static void
report_target(const struct plan *p, struct target *t)
{
	if (t->path != NULL)
		p->opts->cb(t->path, action_names[t->action], &t->effect, p->opts->arg);
}

/* An existing directory stays as it is. owner may be NULL. */
static int
make_dir(const char *path, const struct owner *owner)
{
	const char            *name   = NULL;
	_cleanup_(closep) int  parent = -EBADF, fd = -EBADF;
	_cleanup_(freep) char *above = str_format("%s/..", path);

	if (above == NULL)
		return -ENOMEM;
	if (fs_is_dir(path))
		return 0;
	parent = path_resolve_parent(path, PATH_OWN_LINKS, &name);
	if (parent < 0)
		return parent;
	if (mkdirat(parent, name, 0700) < 0)
		return -errno;
	fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || (owner != NULL && fchown(fd, owner->uid, owner->gid) < 0) ||
	    fchmod(fd, owner != NULL ? 0750 : 0755) < 0 || fsync(fd) < 0)
		return -errno;
	return fs_fsync_dir(above);
}

static int
make_parents(const char *path)
{
	_cleanup_(freep) char *dir = strdup(path);
	int                    r   = dir != NULL ? 0 : -ENOMEM;

	for (char *slash = dir; r == 0 && (slash = strchr(slash + 1, '/')) != NULL;) {
		*slash = '\0';
		r      = make_dir(dir, NULL);
		*slash = '/';
	}
	return r;
}

static int
open_up_dir(const struct plan *p, const char *name, struct fault *f)
{
	_cleanup_(freep) char *path = fs_join(p->opts->dir, name);
	_cleanup_(closep) int  fd   = path != NULL ? path_resolve(path, PATH_OWN_LINKS) : -ENOMEM;
	char                   via[PATH_OF_FD_MAX];
	struct stat            st;

	/* Writing the files reports a directory that is unusable. */
	if (fd < 0 || fstat(fd, &st) < 0 || !S_ISDIR(st.st_mode) ||
	    bundle_user_can_read(p->service.uid, &st))
		return 0;
	if (!p->opts->dry_run && chmod(path_of_fd(fd, via), (st.st_mode & 07777) | 0555) < 0)
		return path_fault(f, -errno, "correct the mode of", path);
	report(p, path, action_names[CORRECT], true);
	return 0;
}

static int
set_owner(int fd, void *arg)
{
	const struct owner *owner = arg;

	return fchown(fd, owner->uid, owner->gid) == 0 ? 0 : -errno;
}

static int
write_file(const char *path, const char *text, size_t len, struct file_replace_opts opts)
{
	const char           *name = NULL;
	int                   r    = make_parents(path);
	_cleanup_(closep) int dir  = r < 0 ? r : path_resolve_parent(path, PATH_OWN_LINKS, &name);

	opts.shared_dir = true;
	return dir < 0 ? dir : file_replace(dir, name, text, len, &opts);
}

/* The name does not end in .crt, so a server accepts no credential for a saved certificate. */
static int
save_file(const struct plan *p, enum bundle_part part, struct fault *f)
{
	const struct target *t = &p->targets[part];
	mode_t mode            = part == BUNDLE_KEY ? bundle_part_mode(part) : t->old_mode & 0666;
	int    r               = -EEXIST;

	for (unsigned i = 1; r == -EEXIST && i <= BACKUPS_MAX; i++) {
		_cleanup_(freep) char *path = str_format("%s.old-%u", t->path, i);

		if (path == NULL)
			return -ENOMEM;
		r = write_file(path, t->old, t->old_len,
			       (struct file_replace_opts){.mode = mode, .keep_existing = true});
		if (r == 0)
			report(p, path, "saved", false);
	}
	return r < 0 ? path_fault(f, r, "save", t->path) : 0;
}

static int
install_part(struct plan *p, enum bundle_part part, struct fault *f)
{
	struct target *t    = &p->targets[part];
	const char    *text = new_text(p, part);
	int            r    = write_file(t->path, text, strlen(text),
					 (struct file_replace_opts){.mode = bundle_part_mode(part),
								    .keep_existing = t->action == CREATE,
								    .prepare = set_owner,
								    .arg     = &t->owner});

	return r < 0 ? path_fault(f, r, "write", t->path) : 0;
}

#define REEXEC CMD("daos_server reexec")

static void
advise_service(const struct plan *p)
{
	const struct bundle_layout *layout   = bundle_layout(p->bundle->role);
	bool                        replaced = false;

	/* The server reads the result of daos_qualify again without being asked. */
	for (size_t i = 0; i < _BUNDLE_PART_MAX; i++)
		replaced |= i != BUNDLE_QUALIFICATION && overwrites(&p->targets[i]);
	if (p->bundle->role == BUNDLE_SERVER && p->ca == BUNDLE_CA_DISJOINT)
		bundle_notify(
		    p->opts->notice,
		    "a running daos_server needs a restart: it refuses a reload or a reexec "
		    "that replaces its CA in one step. A restart stops its engines "
		    "(docs/certificates.md)");
	else if (!replaced || layout->user == NULL)
		return;
	else if (!overwrites(&p->targets[BUNDLE_CONFIG]))
		bundle_notify(
		    p->opts->notice,
		    "if %s runs, load the new certificates: " CMD("systemctl reload " ARG),
		    layout->program, layout->program);
	else if (p->bundle->role == BUNDLE_SERVER)
		bundle_notify(p->opts->notice,
			      "if daos_server runs, apply the new files: " REEXEC
			      ". Its engines keep running. If a changed key needs a restart, "
			      "reexec names the key and changes nothing");
	else
		bundle_notify(p->opts->notice,
			      "if daos_agent runs, reload it to apply access_points and the "
			      "certificates. Other keys need a restart");
}

int
bundle_install(const struct bundle *b, const struct bundle_install_opts *opts, struct fault *f)
{
	_cleanup_(plan_fini) struct plan p           = {.bundle = b, .opts = opts};
	int                              r           = make_plan(&p, f);
	size_t                           n_cert_dirs = b->config_only ? 0
						       : b->role == BUNDLE_SERVER ? ARRAY_SIZE(cert_dirs)
										  : 1;

	for (size_t i = 0; p.has_conflicts && opts->dry_run && i < _BUNDLE_PART_MAX; i++)
		report_target(&p, &p.targets[i]);
	for (size_t i = 0; r == 0 && i < opts->n_data_dirs; i++) {
		const char *dir = opts->data_dirs[i];

		if (fs_is_dir(dir))
			continue;
		r = opts->dry_run ? 0 : make_parents(dir) ?: make_dir(dir, &p.service);
		if (r < 0)
			return path_fault(f, r, "create", dir);
		report(&p, dir, action_names[CREATE], true);
	}
	for (size_t i = 0; r == 0 && i < n_cert_dirs; i++)
		r = open_up_dir(&p, cert_dirs[i], f);
	for (enum bundle_part i = 0; r == 0 && !opts->dry_run && i < _BUNDLE_PART_MAX; i++)
		if (p.targets[i].action == REPLACE)
			r = save_file(&p, i, f);
	for (enum bundle_part i = 0; r == 0 && i < _BUNDLE_PART_MAX; i++) {
		struct target *t = &p.targets[i];

		if (t->action != KEEP && !opts->dry_run)
			r = install_part(&p, i, f);
		if (r == 0)
			report_target(&p, t);
	}
	if (r == 0 && !opts->dry_run)
		advise_service(&p);
	return r;
}
