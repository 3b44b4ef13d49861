/* Creates bundles, and completes the configuration of the server's for this host. */
#include "bundle.h"

#include <stdio.h>

#include "bundle/hosts.h"
#include "bundle/server_config.h"
#include "bundle/settings.h"
#include "common/fs.h"
#include "security/authority.h"
#include "security/trust.h"
#include "server/host/preflight.h"
#include "server/revocation/local.h"

#define CREATE_OPTION(name, type, member, ...)                                                     \
	{0, name, type, offsetof(struct ds_bundle_create_args, member), __VA_ARGS__}

const struct cli_option ds_bundle_create_options[] = {
    CREATE_OPTION(
	"servers", CLI_STRING, opts.servers, .value_name = "HOSTS",
	.help = "All servers, as in node[1-100] (default: keep all settings of DIR's bundles)"),
    CREATE_OPTION(
	"replicas", CLI_STRING, opts.replicas, .value_name = "HOSTS",
	.help = "Replicas of the management service (default: as before, or the first three)"),
    CREATE_OPTION("template", CLI_STRING, opts.template, .value_name = "PATH",
		  .help = "Configuration for all servers (default: each generates its own)"),
    CREATE_OPTION("name", CLI_STRING, opts.name, .value_name = "NAME",
		  .help = "Name of the system (default: the template's, or daos_server)"),
    CREATE_OPTION("port", CLI_U32, opts.port, .value_name = "N",
		  .help = "Control port (default: the template's, or 10001)"),
    CREATE_OPTION("config-only", CLI_BOOL, opts.config_only,
		  .help = "No CA and no certificates; each host keeps what is not given"),
    CREATE_OPTION("force", CLI_BOOL, opts.force,
		  .help =
		      "Replace bundles that differ; without --config-only, DIR must have its CA"),
    CREATE_OPTION("key", CLI_STRING, cert.key_type, .value_name = "TYPE",
		  .help = "Type of new keys, as for cert create"),
    CREATE_OPTION("days", CLI_CUSTOM, cert.days, .value_name = "N", .kind = "number",
		  .parse = ds_cert_parse_days,
		  .help  = "Validity of new certificates, as for cert create"),
    CLI_OPTIONS_END,
};

const struct cli_option ds_bundle_install_options[] = {
    BUNDLE_INSTALL_OPTIONS,
    BUNDLE_START_OPTION,
    {0, "skip-host-check", CLI_BOOL, offsetof(struct ds_bundle_install_args, skip_host_check),
     .help = "Install although this host lacks what the configuration names"},
    GENERATE_HARDWARE_OPTIONS(struct ds_bundle_install_args, scan.generate),
    {0, "skip-prep", CLI_BOOL, offsetof(struct ds_bundle_install_args, scan.nvme.skip_prep),
     .help = "Do not prepare drives before the scan and reset them after it"},
    CLI_OPTIONS_END,
};

int
ds_bundle_create(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_bundle_create_args                  *a       = args;
	struct bundle_create_opts                            opts    = a->opts;
	struct bundle_listing                                l       = {0};
	struct fault                                         f       = FAULT_INIT;
	_cleanup_(bundle_summary_fini) struct bundle_summary summary = {0};
	int                                                  r;

	opts.dir      = a->cert.path;
	opts.key_type = a->cert.key_type != NULL ? a->cert.key_type : SEC_AUTHORITY_DEFAULT_KEY;
	opts.days     = a->cert.days != 0 ? a->cert.days : SEC_AUTHORITY_DEFAULT_DAYS;
	opts.cb       = bundle_listing_add;
	opts.arg      = &l;
	opts.notice   = cli_print_notice;
	if (str_empty(opts.dir))
		return cli_error_set(e, -EINVAL, "the directory's name is empty");
	if (opts.config_only && (a->cert.key_type != NULL || a->cert.days != 0))
		return cli_error_set(e, -EINVAL,
				     "--config-only makes no certificates; " MARK_FIX
				     "leave out --key and --days");
	r = cli_refuse_extra(call, e);
	if (r < 0)
		return r;
	r         = bundle_create(&opts, &summary, &f);
	l.summary = r == 0 ? &summary : NULL;
	return bundle_listing_finish(&l, call, r, &f, e);
}

/* ---- install ---- */

struct installation {
	struct ds_bundle_install_args *args;
	struct bundle                  bundle;
	char                          *path;      /* of the host's configuration */
	char                          *host_text; /* NULL: it has none, or one without settings */
	struct cfg_server             *system;    /* from the bundle */
	struct cfg_server             *engines;   /* the host's own or generated ones, if needed */
	bool                           generated;
	struct cfg_server             *result; /* validated */
	struct cfg_list                data_dirs;
};

static void
installation_fini(struct installation *x)
{
	bundle_fini(&x->bundle);
	free(x->path);
	free(x->host_text);
	bundle_server_freep(&x->system);
	bundle_server_freep(&x->engines);
	bundle_server_freep(&x->result);
	cfg_list_fini(&x->data_dirs);
}

static bool
has_scan_option(const struct ds_generate_args *a)
{
	const struct daosctl_generate_req *req = &a->generate.req;

	return a->generate.net_class != NULL || a->nvme.skip_prep || req->engines != 0 ||
	       req->scm_only || req->provider != NULL || req->tmpfs_scm ||
	       req->metadata_path != NULL || req->fabric_ports != NULL;
}

static void
ignore_file(const char *path, const char *action, struct bundle_effect *effect, void *arg)
{
}

/* What could refuse the installation is checked before the drives are touched. */
static int
check_other_files(const struct installation *x, struct cli_error *e)
{
	struct bundle_install_opts opts = x->args->bundle.opts;
	struct fault               f    = FAULT_INIT;
	int                        r;

	opts.dry_run = opts.skip_config = true;
	opts.cb                         = ignore_file;
	r                               = bundle_install(&x->bundle, &opts, &f);
	return r < 0 ? bundle_command_fail(e, r, &f) : 0;
}

static int
generate_engines(struct installation *x, struct cli_error *e)
{
	_cleanup_(bundle_server_freep) struct cfg_server *found = NULL;
	struct ds_generate_args                          *scan  = &x->args->scan;
	_cleanup_(freep) char                            *text  = NULL;
	struct fault                                      f     = FAULT_INIT;
	int                                               r;

	if (x->args->bundle.opts.dry_run && !scan->nvme.skip_prep)
		return cli_error_set(e, -EINVAL,
				     "the scan for engines prepares and resets drives; " MARK_FIX
				     "add "
				     "--skip-prep to --dry-run");
	r = ds_generate(scan, &found, e);
	if (r < 0) {
		cli_error_wrap(e, "the bundle has no template, and config generate failed");
		return r;
	}
	for (size_t i = 0; i < found->n_engines; i++)
		bundle_notify(cli_print_notice,
			      "chose fabric_iface: %s and provider: %s for engine %zu",
			      found->engines[i].fabric.fabric_iface, found->fabric.provider, i);
	/* The host gets the text that config generate prints. */
	r = cfg_server_print(found, &text);
	if (r < 0)
		return cli_error_set(e, r, "out of memory");
	bundle_server_freep(&x->engines);
	x->generated = true;
	r            = bundle_server_parse(x->path, text, &x->engines, &f);
	return r < 0 ? bundle_command_fail(e, r, &f) : 0;
}

/* A scan resets drives, so a host that has engines is never scanned again. */
static int
find_engines(struct installation *x, struct cli_error *e)
{
	const struct bundle_install_opts *opts = &x->args->bundle.opts;
	struct fault                      f    = FAULT_INIT;
	int                               r    = 0;

	if (x->host_text != NULL)
		r = bundle_server_parse(x->path, x->host_text, &x->engines, &f);
	if (r < 0) {
		fault_resolve(&f, "correct the file, or move it away");
		return bundle_command_fail(e, r, &f);
	}
	if (x->engines != NULL && (x->engines->n_engines > 0 || x->bundle.config_only))
		return 0;
	if (x->host_text != NULL && !opts->force)
		return cli_error_set(e, -EEXIST,
				     "nothing was installed: %s exists and has no engines; --force "
				     "replaces it",
				     x->path);
	return check_other_files(x, e) ?: generate_engines(x, e);
}

static int
print_config(struct installation *x, char **ret, struct fault *f)
{
	struct cfg_server *cfg = x->engines != NULL ? x->engines : x->system;
	int                r   = cfg != x->system ? bundle_server_set_system(cfg, x->system) : 0;

	r = r ?: bundle_server_set_iface(cfg, NULL, cli_print_notice, f);
	return r ?: bundle_server_print(cfg, ret);
}

/* Puts the configuration of this host into the bundle. */
static int
complete_config(struct installation *x, struct cli_error *e)
{
	char       **text = &x->bundle.texts[BUNDLE_CONFIG];
	struct fault f    = FAULT_INIT;
	bool         keep = x->host_text != NULL && x->args->bundle.opts.keep_config;
	int          r    = bundle_server_parse("daos_server.yml", *text, &x->system, &f);

	if (r != 0)
		return bundle_command_fail(e, r, &f);
	if (x->system->n_engines > 0 && has_scan_option(&x->args->scan))
		return cli_error_set(e, -EINVAL,
				     "the bundle has a template; " MARK_FIX
				     "leave out the options of config "
				     "generate");
	if (!keep && x->system->n_engines == 0) {
		r = find_engines(x, e);
		if (r < 0)
			return r;
		keep = !x->generated && bundle_server_same_system(x->engines, x->system);
	}
	free(TAKE_PTR(*text));
	if (!keep)
		r = print_config(x, text, &f);
	/* Without --force, other comments or the layout of another release are no reason to refuse. */
	if (r == 0 && !keep && x->host_text != NULL && !x->args->bundle.opts.force)
		keep = bundle_same_settings(BUNDLE_SERVER, x->host_text, *text);
	if (keep) {
		free(*text);
		*text = TAKE_PTR(x->host_text);
	}
	r = r ?: bundle_server_validate(x->path, *text, &x->result, &f);
	return r != 0 ? bundle_command_fail(e, r, &f) : 0;
}

static int
add_data_dir(struct installation *x, const char *path)
{
	_cleanup_(freep) char *clean = path[0] == '/' ? fs_join(path, ".") : NULL;

	return clean != NULL ? cfg_list_add(&x->data_dirs, clean) : 0;
}

/* The server's user could not create these. */
static int
list_data_dirs(struct installation *x)
{
	const struct cfg_server *cfg = x->result;
	int                      r =
            str_empty(cfg->control_metadata.path) ? 0 : add_data_dir(x, cfg->control_metadata.path);

	for (size_t i = 0; r == 0 && i < cfg->n_engines; i++)
		if (cfg_engine_scm(&cfg->engines[i])->class == CFG_CLASS_DIR)
			r = add_data_dir(x, cfg_engine_scm(&cfg->engines[i])->scm_mount);
	return r;
}

/* What of this server only its own machine can reach; NULL: nothing. */
static const char *
find_loopback(const struct cfg_server *cfg)
{
	_cleanup_(freep) char *local = NULL, *peers = NULL;

	if (srv_replica_addresses(cfg, &local, &peers, NULL) == 0 &&
	    (str_starts(local, "127.") || str_starts(peers, "127.")))
		return "a replica has a loopback address on this host";
	for (size_t i = 0; i < cfg->n_engines; i++)
		if (str_eq(cfg->engines[i].fabric.fabric_iface, "lo"))
			return "an engine has fabric_iface: lo";
	return NULL;
}

static int
check_reachable(const struct installation *x, struct fault *f)
{
	_cleanup_(cfg_list_fini) struct cfg_list servers  = {0};
	const struct cfg_list                   *hosts    = &x->system->mgmt_svc_replicas;
	const char                              *loopback = find_loopback(x->result);
	int                                      r;

	if (x->bundle.servers != NULL &&
	    bundle_hosts_parse(x->bundle.servers, &servers, NULL, NULL) == 0)
		hosts = &servers;
	if (loopback == NULL || hosts->n < 2 || bundle_server_all_loopback(hosts))
		return 0;
	r = fault_plain(f, -ENETUNREACH,
			"nothing was installed: %s, which servers on other machines cannot reach",
			loopback);
	fault_resolve(f, "give the replicas' names their network addresses in /etc/hosts, in place "
			 "of Debian's 127.0.1.1, and leave lo out of the template");
	return r;
}

static int
check_host(void *listing, struct fault *f)
{
	struct installation                 *x   = ((struct bundle_listing *)listing)->context;
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	size_t                               n   = 0;
	int                                  r   = srv_check_hardware(x->result, &out, &n);

	if (r < 0)
		return fault_plain(f, r, "cannot look at this host: %s", strerror(-r));
	if (n == 0)
		return check_reachable(x, f);
	(void)marks_fputs(strbuf_str(&out), stderr);
	r = fault_plain(f, -ENODEV, "nothing was installed: a server would not start on this host");
	fault_resolve(f, "correct the errors above, or give --skip-host-check");
	return r;
}

/* A reload would refuse the key, but the next start would take it. */
static int
check_not_revoked(const struct installation *x, struct cli_error *e)
{
	static const enum bundle_part parts[] = {BUNDLE_CERT, BUNDLE_AGENT_CERT};
	_cleanup_(sec_revocations_fini) struct sec_revocations revoked = {0};
	int                                                    r       = 0;

	if (x->bundle.config_only)
		return 0;
	srv_revocation_read_copies(x->result, &revoked);
	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(parts); i++) {
		const char           *text  = x->bundle.texts[parts[i]];
		struct sec_identities chain = {0};

		r = sec_identities_of_text(text, strlen(text), &chain);
		vec_foreach (&chain.list, id)
			if (r == 0 && sec_revocations_cover(&revoked, id->serial, id->key_id))
				r = cli_error_set(
				    e, -EKEYREVOKED,
				    "nothing was installed: the bundle's %s is revoked "
				    "(serial %s); " MARK_FIX "use a bundle with the key that "
				    "replaced it",
				    bundle_layout(BUNDLE_SERVER)->paths[parts[i]], id->serial);
		vec_fini(&chain.list);
	}
	return r;
}

/* A reexec refuses this, although it accepts other changes of mgmt_svc_replicas. */
static bool
changes_role(const char *host_text, const struct cfg_server *after)
{
	_cleanup_(bundle_server_freep) struct cfg_server *before = NULL;
	_cleanup_(freep) char *was = NULL, *is = NULL, *peers_before = NULL, *peers_after = NULL;
	struct fault           f = FAULT_INIT;

	return host_text != NULL && bundle_server_validate("", host_text, &before, &f) == 0 &&
	       !bundle_server_same_system(before, after) &&
	       srv_replica_addresses(before, &was, &peers_before, NULL) == 0 &&
	       srv_replica_addresses(after, &is, &peers_after, NULL) == 0 && !str_eq(was, is);
}

int
ds_bundle_install(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(installation_fini) struct installation x = {.args = args};
	struct bundle_args                              *a = &x.args->bundle;
	int r = bundle_command_load(a, BUNDLE_SERVER, &x.bundle, e);

	if (r < 0)
		return r;
	x.path = fs_join(a->opts.dir, bundle_layout(BUNDLE_SERVER)->paths[BUNDLE_CONFIG]);
	r      = x.path != NULL ? fs_read_file(x.path, (size_t)CFG_MAX_BYTES, &x.host_text, NULL)
				: -ENOMEM;
	if (r < 0 && r != -ENOENT)
		return cli_error_set(e, r, "cannot read %s: %s", x.path, strerror(-r));
	if (x.host_text != NULL && !bundle_has_settings(x.host_text))
		free(TAKE_PTR(x.host_text));
	r = complete_config(&x, e) ?: check_not_revoked(&x, e) ?: list_data_dirs(&x);
	if (r != 0)
		return r;
	x.result->path       = TAKE_PTR(x.path); /* fault_cb must be in its directory */
	a->opts.system       = x.system;
	a->opts.changes_role = changes_role(x.host_text, x.result);
	a->opts.data_dirs    = x.data_dirs.v;
	a->opts.n_data_dirs  = x.data_dirs.n;
	a->opts.check_host   = x.args->skip_host_check ? NULL : check_host;
	return bundle_command_install(call, a, &x.bundle, &x, e);
}
