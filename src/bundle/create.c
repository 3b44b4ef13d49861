/* Makes the three configurations, then the certificates, then the bundles. */
#include "bundle/create.h"

#include <inttypes.h>
#include <string.h>

#include "bundle/server_config.h"
#include "common/fs.h"
#include "common/hostlist.h"
#include "common/private_file.h"
#include "common/str.h"
#include "security/authority.h"

#define DEFAULT_REPLICAS 3
#define CERTS            BUNDLE_DEFAULT_DIR "/certs/"

struct creation {
	const struct bundle_create_opts *opts;
	struct cfg_list                  servers, replicas;
	char                            *server_text; /* folded */
	char                            *cert_dir;
	struct bundle                    bundles[_BUNDLE_ROLE_MAX];
	char                            *paths[_BUNDLE_ROLE_MAX];
	char                            *encoded[_BUNDLE_ROLE_MAX];
	const char                      *actions[_BUNDLE_ROLE_MAX];
};

static void
creation_fini(struct creation *c)
{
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
add_host(const char *host, void *arg)
{
	static const char allowed[] =
	    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

	return host[strspn(host, allowed)] == '\0' ? cfg_list_add(arg, host) : -EINVAL;
}

static int
parse_hosts(const char *option, const char *text, struct cfg_list *list, char **ret_folded,
	    struct fault *f)
{
	struct hostset *set = NULL;
	int             r   = hostset_parse(text, &set, f);

	if (r == 0)
		r = hostset_each(set, add_host, list);
	if (r == -EINVAL && set != NULL)
		(void)fault_plain(f, r,
				  "give host names or IPv4 addresses; set the port with --port");
	if (r == 0 && list->n == 0)
		r = fault_plain(f, -EINVAL, "the list is empty");
	if (r == 0 && ret_folded != NULL) {
		*ret_folded = hostset_text(set);
		r           = *ret_folded != NULL ? 0 : -ENOMEM;
	}
	(void)hostset_free(set);
	if (r < 0)
		fault_wrap(f, "%s", option);
	return r;
}

static int
choose_hosts(struct creation *c, struct fault *f)
{
	int r = parse_hosts("--servers", c->opts->servers, &c->servers, &c->server_text, f);

	if (r == 0 && c->opts->replicas != NULL)
		r = parse_hosts("--replicas", c->opts->replicas, &c->replicas, NULL, f);
	while (r == 0 && c->opts->replicas == NULL &&
	       c->replicas.n < (c->servers.n < DEFAULT_REPLICAS ? 1 : DEFAULT_REPLICAS))
		r = cfg_list_add(&c->replicas, c->servers.v[c->replicas.n]);
	for (size_t i = 0; r == 0 && i < c->replicas.n; i++)
		if (!cfg_list_has(&c->servers, c->replicas.v[i]))
			r = fault_plain(f, -EINVAL, "the replica %s is not in --servers",
					c->replicas.v[i]);
	if (r == 0 && c->replicas.n % 2 == 0)
		r = fault_plain(f, -EINVAL, "--replicas needs an odd number of hosts");
	return r;
}

/* ---- configurations ---- */

/* The three programs have these keys in common. The list comes last, so a line can be appended. */
static char *
print_config(const struct bundle_create_opts *opts, const struct cfg_server *base, const char *cert,
	     const char *key, char *const *hosts, size_t n_hosts)
{
	struct strbuf out = STRBUF_INIT;

	strbuf_add(&out, "name: ");
	strbuf_add_json(&out, opts->name != NULL ? opts->name : base->name);
	strbuf_addf(&out,
		    "\nport: %" PRId64 "\ntransport_config:\n  ca_cert: " CERTS "daosCA.crt\n"
		    "  cert: " CERTS "%s.crt\n  key: " CERTS "%s.key\n",
		    opts->port != 0 ? opts->port : base->port, cert, cert);
	if (str_eq(cert, "server"))
		strbuf_add(&out, "  client_cert_dir: " CERTS "clients\n");
	strbuf_addf(&out, "%s:\n", key);
	for (size_t i = 0; i < n_hosts; i++)
		strbuf_addf(&out, "- '%s'\n", hosts[i]);
	return strbuf_take(&out);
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
				   "%s has no engines; leave out --template to generate them on "
				   "each host",
				   path);
	if ((*ret)->transport_config.allow_insecure)
		return fault_plain(f, -EINVAL, "%s: remove allow_insecure; bundles set up TLS",
				   path);
	if (!str_empty((*ret)->control_addr) && c->servers.n > 1)
		return fault_plain(f, -EINVAL,
				   "%s: all servers would have the same control_addr; use "
				   "control_iface",
				   path);
	return 0;
}

/* Validates it as a host would, with any interface and provider where a host chooses them. */
static int
check_template(const char *name, struct cfg_server *cfg, struct fault *f)
{
	_cleanup_(freep) char *text = NULL;
	int                    r    = bundle_server_set_iface(cfg, "lo", f);

	if (r == 0 && cfg->n_engines == 0 && str_empty(cfg->fabric.provider)) {
		free(cfg->fabric.provider);
		cfg->fabric.provider = strdup("ofi+tcp");
	}
	if (r == 0)
		r = cfg_server_print(cfg, &text);
	return r < 0 ? r : bundle_server_validate(name, text, NULL, f);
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
	*admin = print_config(c->opts, base, "admin", "hostlist", &c->server_text, 1);
	*client =
	    print_config(c->opts, base, "agent", "access_points", c->replicas.v, c->replicas.n);
	text = print_config(c->opts, base, "server", "mgmt_svc_replicas", c->replicas.v,
			    c->replicas.n);
	if (*admin == NULL || *client == NULL || text == NULL)
		return -ENOMEM;
	r = bundle_server_parse("daos_server.yml", text, &system, f);
	if (r == 0)
		r = bundle_server_set_system(base, system);
	if (r == 0)
		r = bundle_server_default_to_sync_commits(base);
	if (r == 0)
		r = bundle_server_print(base, &c->bundles[BUNDLE_SERVER].texts[BUNDLE_CONFIG]);
	return r ?: check_template(c->opts->template ?: "daos_server.yml", base, f);
}

/* ---- bundles ---- */

static void
on_certificate(const char *path, const char *action, void *arg)
{
	struct creation *c = arg;

	if (c->cert_dir == NULL)
		c->cert_dir = strndup(path, (size_t)(strrchr(path, '/') - path));
	c->opts->cb(path, action, c->opts->arg);
}

/* The CA's directory has the layout of certs/ on a host. */
static int
read_certificates(const struct creation *c, struct bundle *b, struct fault *f)
{
	for (enum bundle_part i = 0; i < BUNDLE_CONFIG; i++) {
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

static int
prepare_bundle(struct creation *c, enum bundle_role role, struct fault *f)
{
	_cleanup_(bundle_erasep) char *old = NULL;
	struct bundle                 *b   = &c->bundles[role];
	int                            r;

	c->paths[role] = str_format("%s/%s.bundle", c->opts->dir, bundle_layout(role)->name);
	if (c->paths[role] == NULL || c->cert_dir == NULL)
		return -ENOMEM;
	r = read_certificates(c, b, f);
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
		r = fault_plain(f, -EEXIST, "%s exists and differs; no bundle was written",
				c->paths[role]);
		fault_resolve(f, "give --force to replace it. The CA and the keys stay the same");
		return r;
	}
	return 0;
}

int
bundle_create(const struct bundle_create_opts *opts, struct fault *f)
{
	_cleanup_(creation_fini) struct creation c         = {.opts = opts};
	const struct sec_authority_opts          authority = {.dir      = opts->dir,
							      .key_type = opts->key_type,
							      .days     = opts->days,
							      .cb       = on_certificate,
							      .arg      = &c};
	int                                      r         = choose_hosts(&c, f);

	r = r ?: make_configs(&c, f);
	for (enum bundle_role i = 0; r == 0 && i < _BUNDLE_ROLE_MAX; i++) {
		c.bundles[i].role = i;
		r                 = bundle_check_config(&c.bundles[i], f);
	}
	r = r ?: sec_authority_create(&authority, f);
	for (enum bundle_role i = 0; r == 0 && i < _BUNDLE_ROLE_MAX; i++)
		r = prepare_bundle(&c, i, f);
	for (enum bundle_role i = 0; r == 0 && i < _BUNDLE_ROLE_MAX; i++) {
		r = private_file_write(c.paths[i], c.encoded[i], strlen(c.encoded[i]), f);
		if (r == 0)
			opts->cb(c.paths[i], c.actions[i], opts->arg);
	}
	return r;
}
