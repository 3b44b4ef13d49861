/* Makes the three configurations, then the certificates, then the bundles. */
#include "bundle/create.h"

#include <inttypes.h>
#include <string.h>

#include "bundle/config_only.h"
#include "bundle/hosts.h"
#include "bundle/previous.h"
#include "bundle/server_config.h"
#include "bundle/settings.h"
#include "common/fs.h"
#include "common/private_file.h"
#include "common/str.h"
#include "common/version.h"
#include "config/qualification.h"
#include "config/volatile.h"
#include "security/authority.h"
#include "security/trust.h"

#define DEFAULT_REPLICAS 3
#define CERTS            BUNDLE_DEFAULT_DIR "/certs/"

struct creation {
	const struct bundle_create_opts *opts;
	struct bundle_previous           previous;
	struct cfg_list                  servers, replicas;
	char                            *server_text; /* folded */
	char                            *cert_dir;
	unsigned                         keeps;
	struct bundle                    bundles[_BUNDLE_ROLE_MAX];
	char                            *paths[_BUNDLE_ROLE_MAX];
	char                            *encoded[_BUNDLE_ROLE_MAX];
	const char                      *actions[_BUNDLE_ROLE_MAX];
};

static void
creation_fini(struct creation *c)
{
	bundle_previous_fini(&c->previous);
	cfg_list_fini(&c->servers);
	cfg_list_fini(&c->replicas);
	free(c->server_text);
	free(c->cert_dir);
	for (size_t i = 0; i < _BUNDLE_ROLE_MAX; i++) {
		bundle_fini(&c->bundles[i]);
		bundle_erasep(&c->encoded[i]);
		free(c->paths[i]);
	}
}

/* ---- hosts ---- */

static int
parse_hosts(const char *option, const char *text, struct cfg_list *list, char **ret_folded,
	    struct fault *f)
{
	int r = bundle_hosts_parse(text, list, ret_folded, f);

	if (r < 0)
		fault_wrap(f, "%s", option);
	return r;
}

/*
 * Other replicas would make a host that is formatted later the first of a second system. Without
 * certificates they are placeholders, which must not look like a change.
 */
static int
keep_replicas(struct creation *c, struct fault *f)
{
	const struct cfg_list *old = &c->previous.server->mgmt_svc_replicas;
	int                    r   = 0;

	for (size_t i = 0; r == 0 && i < old->n; i++) {
		if (!c->opts->config_only && !cfg_list_has(&c->servers, old->v[i])) {
			r = fault_plain(
			    f, -EINVAL,
			    "the replica %s of the existing bundles is not in --servers",
			    old->v[i]);
			fault_resolve(f,
				      "list all servers, not only new ones; if the replicas have "
				      "changed, name them with --replicas");
		}
		r = r ?: cfg_list_add(&c->replicas, old->v[i]);
	}
	return r;
}

static int
choose_hosts(struct creation *c, struct fault *f)
{
	int r = parse_hosts("--servers", c->opts->servers, &c->servers, &c->server_text, f);

	if (r == 0 && c->opts->replicas != NULL)
		r = parse_hosts("--replicas", c->opts->replicas, &c->replicas, NULL, f);
	else if (r == 0 && c->previous.server != NULL)
		r = keep_replicas(c, f);
	else
		while (r == 0 &&
		       c->replicas.n < (c->servers.n < DEFAULT_REPLICAS ? 1 : DEFAULT_REPLICAS))
			r = cfg_list_add(&c->replicas, c->servers.v[c->replicas.n]);
	for (size_t i = 0; r == 0 && c->opts->replicas != NULL && i < c->replicas.n; i++)
		if (!cfg_list_has(&c->servers, c->replicas.v[i]))
			r = fault_plain(f, -EINVAL, "the replica %s is not in --servers",
					c->replicas.v[i]);
	if (r == 0 && c->replicas.n % 2 == 0)
		r = fault_plain(f, -EINVAL, "--replicas needs an odd number of hosts");
	return r;
}

/* ---- configurations ---- */

struct system_name {
	const char *name;
	int64_t     port;
};

/* The three programs have these keys in common. The list comes last, so a line can be appended. */
static char *
print_config(struct system_name system, const char *cert, const char *key, char *const *hosts,
	     size_t n_hosts)
{
	struct strbuf out = STRBUF_INIT;

	strbuf_add(&out, "name: ");
	strbuf_add_json(&out, system.name);
	strbuf_addf(&out,
		    "\nport: %" PRId64 "\ntransport_config:\n  ca_cert: " CERTS "daosCA.crt\n"
		    "  cert: " CERTS "%s.crt\n  key: " CERTS "%s.key\n",
		    system.port, cert, cert);
	if (str_eq(cert, "server"))
		strbuf_add(&out, "  client_cert_dir: " CERTS "clients\n");
	strbuf_addf(&out, "%s:\n", key);
	for (size_t i = 0; i < n_hosts; i++)
		strbuf_addf(&out, "- '%s'\n", hosts[i]);
	return strbuf_take(&out);
}

/* A template that is a copy of a host's file would put the mark into bundles with certificates. */
static int
remove_mark(char **text)
{
	char *plain = bundle_replace(*text, BUNDLE_MARK "\n", "");

	if (plain == NULL)
		return -ENOMEM;
	free(*text);
	*text = plain;
	return 0;
}

static int
load_template(const struct creation *c, struct cfg_server **ret, struct fault *f)
{
	const char         *path     = c->opts->template;
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	int                 r;

	if (path == NULL)
		return cfg_server_new(ret);
	r = bundle_config_fault(&problems, cfg_server_load(path, ret, &problems), f);
	if (r < 0)
		return r;
	if ((*ret)->n_engines == 0)
		return fault_plain(f, -EINVAL,
				   "%s has no engines; " MARK_FIX
				   "leave out --template to generate them on "
				   "each host",
				   path);
	if ((*ret)->transport_config.allow_insecure)
		return fault_plain(f, -EINVAL, "%s: remove allow_insecure; bundles set up TLS",
				   path);
	if (!str_empty((*ret)->control_addr) && c->servers.n > 1)
		return fault_plain(f, -EINVAL,
				   "%s: all servers would have the same control_addr; " MARK_FIX
				   "use "
				   "control_iface",
				   path);
	if (!str_empty((*ret)->fault_path) && c->servers.n > 1) {
		r = fault_plain(
		    f, -EINVAL,
		    "%s: all servers would have the same fault_path, so one failed host "
		    "could take every copy of a value",
		    path);
		fault_resolve(f, "remove it to make each host a fault domain, or use fault_cb");
	}
	return r;
}

/* An option goes first, then the template unless it has the default, then the existing bundles. */
static struct system_name
choose_name(const struct creation *c, const struct cfg_server *base)
{
	const struct cfg_server *old =
	    c->previous.server != NULL && !c->opts->config_only ? c->previous.server : base;

	return (struct system_name){
	    c->opts->name ?: (str_eq(base->name, DAOS_DEFAULT_SYSTEM) ? old : base)->name,
	    c->opts->port ?: (base->port == DAOS_DEFAULT_PORT ? old : base)->port};
}

/* A bundle without certificates leaves to each host what neither an option nor the template gives. */
static unsigned
choose_keeps(const struct bundle_create_opts *o, const struct cfg_server *base)
{
	if (!o->config_only)
		return 0;
	return (o->name == NULL && str_eq(base->name, DAOS_DEFAULT_SYSTEM) ? BUNDLE_KEEPS_NAME
									   : 0) |
	       (o->port == 0 && base->port == DAOS_DEFAULT_PORT ? BUNDLE_KEEPS_PORT : 0) |
	       (o->replicas == NULL ? BUNDLE_KEEPS_REPLICAS : 0);
}

/* Validates it as a host would, with any interface and provider where a host chooses them. */
static int
check_template(const char *name, struct cfg_server *cfg, struct fault *f)
{
	_cleanup_(freep) char *text = NULL;
	int                    r    = bundle_server_set_iface(cfg, "lo", NULL, f);

	if (r == 0 && cfg->n_engines == 0 && str_empty(cfg->fabric.provider)) {
		free(cfg->fabric.provider);
		cfg->fabric.provider = strdup("ofi+tcp");
	}
	if (r == 0)
		r = cfg_server_print(cfg, &text);
	return r < 0 ? r : bundle_server_validate(name, text, NULL, f);
}

/* The template names the file on this host, and the bundle's configuration the installed copy. */
static int
add_qualification(struct bundle *b, struct cfg_server *cfg, struct fault *f)
{
	int r;

	if (str_empty(cfg->engine_qualification))
		return 0;
	r = cfg_qualification_read(cfg, &b->texts[BUNDLE_QUALIFICATION], f);
	if (r < 0) {
		fault_wrap(f, "engine_qualification %s", cfg->engine_qualification);
		fault_resolve(f,
			      "copy the result of daos_qualify there, as root and with mode 0644");
		return r;
	}
	free(cfg->engine_qualification);
	cfg->engine_qualification = strdup(BUNDLE_DEFAULT_DIR "/" BUNDLE_QUALIFICATION_FILE);
	return cfg->engine_qualification != NULL ? 0 : -ENOMEM;
}

/* In any order, and with or without ports. */
static bool
has_these_hosts(const struct cfg_list *addresses, const struct cfg_list *hosts)
{
	for (size_t i = 0; i < addresses->n; i++) {
		_cleanup_(freep) char *host =
		    strndup(addresses->v[i], strcspn(addresses->v[i], ":"));

		if (host == NULL || !cfg_list_has(hosts, host))
			return false;
	}
	return addresses->n == hosts->n;
}

/* Names each key to which the template gives a value of its own that the hosts will not get. */
static int
report_overridden(const struct creation *c, const struct cfg_server *base,
		  const struct cfg_server *system)
{
	_cleanup_(bundle_server_freep) struct cfg_server *plain    = NULL;
	const struct cfg_list                            *replicas = &base->mgmt_svc_replicas;
	const char                                       *path     = c->opts->template;

	if (path == NULL || cfg_server_new(&plain) < 0)
		return path == NULL ? 0 : -ENOMEM;
#define TEXT_KEY(key, field, why)                                                                  \
	{key, why, !str_eq(base->field, plain->field) && !str_eq(base->field, system->field)}
#define PATH_KEY(name)                                                                             \
	TEXT_KEY("transport_config." #name, transport_config.name, "bundles set up TLS")
	const struct {
		const char *key, *why;
		bool        is_overridden;
	} keys[] = {
	    TEXT_KEY("name", name, "--name goes first"),
	    {"port", "--port goes first", base->port != plain->port && base->port != system->port},
	    {"mgmt_svc_replicas", "only --replicas chooses them",
	     replicas->n > 0 && !str_starts(replicas->v[0], "localhost:") &&
		 ((c->keeps & BUNDLE_KEEPS_REPLICAS) != 0 ||
		  !has_these_hosts(replicas, &c->replicas))},
	    PATH_KEY(ca_cert),
	    PATH_KEY(cert),
	    PATH_KEY(key),
	    PATH_KEY(client_cert_dir),
	};

	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		if (keys[i].is_overridden)
			bundle_notify(c->opts->notice, "%s of %s is ignored, because %s",
				      keys[i].key, path, keys[i].why);
	return 0;
}

static int
make_configs(struct creation *c, struct fault *f)
{
	_cleanup_(bundle_server_freep) struct cfg_server *base = NULL, *system = NULL;
	_cleanup_(freep) char                            *text = NULL;
	char **admin  = &c->bundles[BUNDLE_ADMIN].texts[BUNDLE_CONFIG];
	char **client = &c->bundles[BUNDLE_CLIENT].texts[BUNDLE_CONFIG];
	int    r      = load_template(c, &base, f);

	if (r < 0)
		return r;
	c->keeps = choose_keeps(c->opts, base);
	*admin   = print_config(choose_name(c, base), "admin", "hostlist", &c->server_text, 1);
	*client  = print_config(choose_name(c, base), "agent", "access_points", c->replicas.v,
				c->replicas.n);
	text     = print_config(choose_name(c, base), "server", "mgmt_svc_replicas", c->replicas.v,
				c->replicas.n);
	if (*admin == NULL || *client == NULL || text == NULL)
		return -ENOMEM;
	r = bundle_server_parse("daos_server.yml", text, &system, f);
	if (r == 0)
		r = report_overridden(c, base, system) ?: bundle_server_set_system(base, system);
	if (r == 0)
		r = add_qualification(&c->bundles[BUNDLE_SERVER], base, f);
	if (r == 0)
		r = bundle_server_print(base, &c->bundles[BUNDLE_SERVER].texts[BUNDLE_CONFIG]);
	r = r ?: remove_mark(&c->bundles[BUNDLE_SERVER].texts[BUNDLE_CONFIG]);
	return r ?: check_template(c->opts->template ?: "daos_server.yml", base, f);
}

static int
keep_configs(struct creation *c, struct fault *f)
{
	const struct bundle_create_opts *o = c->opts;

	if (o->config_only)
		return fault_plain(f, -EINVAL, "--config-only needs --servers");
	if (o->replicas != NULL || o->template != NULL || o->name != NULL || o->port != 0)
		return fault_plain(f, -EINVAL,
				   "--replicas, --template, --name and --port need --servers");
	for (enum bundle_role i = 0; i < _BUNDLE_ROLE_MAX; i++) {
		char **text = &c->previous.bundles[i].texts[BUNDLE_CONFIG];

		if (*text == NULL)
			return fault_plain(f, -ENOENT,
					   "give --servers: %s has no %s.bundle to take the "
					   "settings from",
					   o->dir, bundle_layout(i)->name);
		c->bundles[i].texts[BUNDLE_CONFIG] = TAKE_PTR(*text);
		c->bundles[i].texts[BUNDLE_QUALIFICATION] =
		    TAKE_PTR(c->previous.bundles[i].texts[BUNDLE_QUALIFICATION]);
	}
	c->server_text = TAKE_PTR(c->previous.servers);
	return 0;
}

/* ---- bundles ---- */

/* 1, 0 or -ENOMEM. */
static int
has_ca(const char *dir)
{
	static const char *const places[] = {"daosCA.crt", "certs/daosCA.crt"};

	for (size_t i = 0; i < ARRAY_SIZE(places); i++) {
		_cleanup_(freep) char *path = fs_join(dir, places[i]);

		if (path == NULL || fs_exists(path))
			return path != NULL ? 1 : -ENOMEM;
	}
	return 0;
}

/* A directory that is offline looks like a new one. */
static int
check_ca_exists(const char *dir, struct fault *f)
{
	int r = has_ca(dir);

	if (r != 0)
		return MIN(r, 0);
	(void)fault_plain(f, -ENOENT, "%s has no daosCA.crt, and --force creates no CA", dir);
	fault_resolve(f, "bring the directory of the system's CA back. " MARK_OR
			 "Only for a new system, leave "
			 "out --force");
	return -ENOENT;
}

/* Both kinds of bundles have the same names, so a directory holds only one kind. */
static int
check_kind(const struct creation *c, struct fault *f)
{
	const struct bundle_create_opts *o        = c->opts;
	int                              is_other = o->config_only ? has_ca(o->dir) : 0;

	for (size_t i = 0; is_other == 0 && i < _BUNDLE_ROLE_MAX; i++)
		is_other = c->previous.bundles[i].texts[BUNDLE_CONFIG] != NULL &&
			   c->previous.bundles[i].config_only != o->config_only;
	if (is_other <= 0)
		return is_other;
	if (o->config_only) {
		(void)fault_plain(f, -EEXIST, "%s has a CA, or bundles with certificates", o->dir);
		fault_resolve(f, "name another directory for --config-only");
	} else {
		(void)fault_plain(f, -EEXIST, "%s has bundles without certificates", o->dir);
		fault_resolve(f, "give --config-only, or name the directory of the system's CA");
	}
	return -EEXIST;
}

static int
make_dir(const char *dir, struct fault *f)
{
	int r = fs_mkdir_all(dir, 0700);

	return r < 0 ? fault_plain(f, r, "cannot create %s: %s", dir, strerror(-r)) : 0;
}

static void
on_certificate(const char *path, const char *action, void *arg)
{
	struct creation *c = arg;

	/* The CA comes first. No bundle needs its key, and a company's CA keeps it. */
	if (c->cert_dir == NULL) {
		c->cert_dir = strndup(path, (size_t)(strrchr(path, '/') - path));
		action      = str_eq(action, "key missing") ? "kept" : action;
	}
	c->opts->cb(path, action, c->opts->arg);
}

/* The CA's directory has the layout of certs/ on a host. */
static int
read_certificates(const struct creation *c, struct bundle *b, struct fault *f)
{
	for (enum bundle_part i = 0; i < BUNDLE_QUALIFICATION; i++) {
		const char            *name = bundle_layout(b->role)->paths[i];
		_cleanup_(freep) char *path = NULL;
		int                    r;

		if (name == NULL)
			continue;
		path = fs_join(c->cert_dir, name + strlen("certs/"));
		if (path == NULL)
			return -ENOMEM;
		r = fs_read_file(path, MIB, &b->texts[i], NULL);
		if (r < 0)
			return fault_plain(f, r, "cannot read %s: %s", path, strerror(-r));
	}
	return 0;
}

/* Without --force, other comments or the layout of another release are no reason to refuse. */
static int
compare_with_previous(struct creation *c, enum bundle_role role)
{
	char **before = &c->previous.bundles[role].texts[BUNDLE_CONFIG];
	char **after  = &c->bundles[role].texts[BUNDLE_CONFIG];

	/* The placeholders of a bundle without certificates are no settings. */
	if (*before == NULL || c->previous.bundles[role].keeps != c->keeps)
		return 0;
	if (c->opts->force || !bundle_same_settings(role, *before, *after))
		return bundle_report_changes(role, c->paths[role], *before, *after, c->opts->notice,
					     NULL);
	free(*after);
	*after = TAKE_PTR(*before);
	return 0;
}

static int
prepare_bundle(struct creation *c, enum bundle_role role, struct fault *f)
{
	_cleanup_(bundle_erasep) char *old = NULL;
	struct bundle                 *b   = &c->bundles[role];
	int                            r;

	c->paths[role] = str_format("%s/%s.bundle", c->opts->dir, bundle_layout(role)->name);
	if (c->paths[role] == NULL || (c->cert_dir == NULL && !b->config_only))
		return -ENOMEM;
	r = b->config_only ? 0 : read_certificates(c, b, f);
	r = r ?: compare_with_previous(c, role);
	r = r ?: bundle_check(b, f);
	r = r ?: bundle_encode(b, &c->encoded[role], f);
	if (r != 0)
		return r;
	r = fs_read_file(c->paths[role], BUNDLE_MAX_BYTES, &old, NULL);
	if (r == -ENOENT) {
		c->actions[role] = "created";
	} else if (r == 0 && str_eq(old, c->encoded[role])) {
		c->actions[role] = "kept";
	} else if (c->opts->force) {
		c->actions[role] = "replaced";
	} else {
		r = fault_plain(f, -EEXIST,
				"%s exists and differs; " MARK_REASON "no bundle was written",
				c->paths[role]);
		fault_resolve(f, "give --force to replace it%s",
			      b->config_only ? "" : ". The CA and the keys stay the same");
		return r;
	}
	return 0;
}

static void
warn_of_root(const struct creation *c)
{
	_cleanup_(freep) char *text = NULL;
	struct sec_cert_info   ca;

	for (size_t i = 0; text == NULL && i < _BUNDLE_ROLE_MAX; i++)
		if (sec_cas_exceed_issuer(c->bundles[i].texts[BUNDLE_CA],
					  c->bundles[i].texts[BUNDLE_CERT], &ca))
			text = str_format("%s/daosCA.crt holds %s, so every CA below that one can "
					  "issue an administrator's certificate; keep only the CA "
					  "that issues DAOS certificates in the file",
					  c->cert_dir, ca.subject);
	if (text != NULL)
		c->opts->notice(text);
}

static void
warn_of_volatile_drives(const struct creation *c, const struct cfg_server *cfg)
{
	const char *text = cfg_volatile_drives_notice(cfg, NULL);

	if (text != NULL)
		bundle_notify(c->opts->notice, "%s", text);
}

static int
summarize(const struct creation *c, struct bundle_summary *ret, struct fault *f)
{
	_cleanup_(bundle_server_freep) struct cfg_server *cfg      = NULL;
	struct strbuf                                     replicas = STRBUF_INIT;
	struct bundle_summary                             s;
	int                                               r = bundle_server_parse("daos_server.yml",
										  c->bundles[BUNDLE_SERVER].texts[BUNDLE_CONFIG], &cfg, f);

	if (r != 0)
		return r;
	warn_of_volatile_drives(c, cfg);
	for (size_t i = 0; i < cfg->mgmt_svc_replicas.n; i++)
		strbuf_addf(&replicas, "%s%s", i > 0 ? "," : "", cfg->mgmt_svc_replicas.v[i]);
	s = (struct bundle_summary){strdup(cfg->name),      (uint32_t)cfg->port,
				    strdup(c->server_text), strbuf_take(&replicas),
				    c->opts->config_only,   c->keeps};
	if (s.name == NULL || s.servers == NULL || s.replicas == NULL) {
		bundle_summary_fini(&s);
		return -ENOMEM;
	}
	*ret = s;
	return 0;
}

void
bundle_summary_fini(struct bundle_summary *s)
{
	free(s->name);
	free(s->servers);
	free(s->replicas);
	*s = (struct bundle_summary){0};
}

int
bundle_create(const struct bundle_create_opts *opts, struct bundle_summary *ret, struct fault *f)
{
	_cleanup_(creation_fini) struct creation c         = {.opts = opts};
	const struct sec_authority_opts          authority = {.dir      = opts->dir,
							      .key_type = opts->key_type,
							      .days     = opts->days,
							      .cb       = on_certificate,
							      .arg      = &c};
	int r = bundle_previous_read(opts->dir, &c.previous, f) ?: check_kind(&c, f);

	if (r == 0 && opts->force && !opts->config_only)
		r = check_ca_exists(opts->dir, f);
	if (r == 0 && opts->servers != NULL)
		r = choose_hosts(&c, f) ?: make_configs(&c, f);
	else if (r == 0)
		r = keep_configs(&c, f);
	if (r == 0) {
		c.bundles[BUNDLE_SERVER].servers =
		    c.server_text != NULL ? strdup(c.server_text) : NULL;
		r = c.bundles[BUNDLE_SERVER].servers != NULL ? 0 : -ENOMEM;
	}
	for (enum bundle_role i = 0; r == 0 && i < _BUNDLE_ROLE_MAX; i++) {
		c.bundles[i].role        = i;
		c.bundles[i].config_only = opts->config_only;
		c.bundles[i].keeps       = c.keeps;
		r                        = bundle_check_config(&c.bundles[i], f);
	}
	if (r == 0)
		r = opts->config_only ? make_dir(opts->dir, f)
				      : sec_authority_create(&authority, f);
	for (enum bundle_role i = 0; r == 0 && i < _BUNDLE_ROLE_MAX; i++)
		r = prepare_bundle(&c, i, f);
	for (enum bundle_role i = 0; r == 0 && i < _BUNDLE_ROLE_MAX; i++) {
		r = private_file_write(c.paths[i], c.encoded[i], strlen(c.encoded[i]), f);
		if (r == 0)
			opts->cb(c.paths[i], c.actions[i], opts->arg);
	}
	if (r == 0 && !opts->config_only)
		warn_of_root(&c);
	return r ?: summarize(&c, ret, f);
}
