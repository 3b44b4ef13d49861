/*
 * A server takes the bundle's configuration, with its own certificate paths and the parts of the
 * system that the bundle leaves open. dmg and the agent have no template, so their files are edited.
 */
#include "bundle/config_only.h"

#include <string.h>

#include "bundle/server_config.h"
#include "bundle/settings.h"
#include "common/address.h"
#include "common/encoding.h"
#include "common/fs.h"
#include "config/agent.h"
#include "config/edit.h"
#include "security/security.h"

struct adaptation {
	struct bundle       *bundle;
	const char          *path;
	char                *host_text;
	struct bundle_config host; /* without a transport if the host has no valid file */
	struct fault         host_fault;
	struct bundle_config given;
};

static void
adaptation_fini(struct adaptation *x)
{
	free(x->host_text);
	bundle_config_fini(&x->host);
	bundle_config_fini(&x->given);
}

static int
load_host(struct adaptation *x, struct fault *f)
{
	int r = fs_read_file(x->path, BUNDLE_MAX_BYTES, &x->host_text, NULL);

	if (r < 0 && r != -ENOENT)
		return fault_plain(f, r, "cannot read %s: %s", x->path, strerror(-r));
	if (r == -ENOENT || !bundle_has_settings(x->host_text)) {
		(void)fault_plain(&x->host_fault, -ENOENT, "%s is missing, or has no settings",
				  x->path);
		return 0;
	}
	r = bundle_config_load(x->bundle->role, x->path, x->host_text, &x->host, &x->host_fault);
	return r == -ENOMEM ? r : 0;
}

static int
check_certificates(const struct adaptation *x, struct fault *f)
{
	const struct bundle_layout *layout = bundle_layout(x->bundle->role);
	const struct cfg_transport *t      = x->host.transport ?: x->given.transport;
	struct sec_tls             *tls    = NULL;
	struct fault                cause  = FAULT_INIT;
	int                         r;

	if (t->allow_insecure)
		r = fault_plain(&cause, -EINVAL, "%s has allow_insecure: true", x->path);
	else
		r = sec_tls_load(t, bundle_sec_role(x->bundle->role), &tls, &cause);
	(void)sec_tls_free(tls);
	if (r == 0)
		return 0;
	(void)fault_plain(f, r,
			  "nothing was installed: neither the bundle nor this host has usable "
			  "certificates. " MARK_REASON "%s",
			  cause.set ? cause.description : strerror(-r));
	/* With former replicas, a server's format could begin a second system. */
	fault_resolve(f,
		      "follow \"Update the CA's bundles\" in docs/configure.md, and first install "
		      "%s.bundle from the directory of the system's CA",
		      layout->name);
	return r;
}

/* The settings that the bundle leaves to the host, among those that its role has. */
static unsigned
kept_settings(const struct bundle *b)
{
	return b->keeps & (b->role == BUNDLE_ADMIN ? ~(unsigned)BUNDLE_KEEPS_REPLICAS : ~0U);
}

static int
refuse_without_file(const struct adaptation *x, struct fault *f)
{
	(void)fault_plain(f, -EINVAL,
			  "nothing was installed: the bundle leaves the system's name, port or "
			  "replicas to this host's configuration. " MARK_REASON "%s",
			  x->host_fault.description);
	fault_resolve(f, "restore or correct the file. " MARK_OR
			 "Create the bundle with --name, --port and --replicas");
	return -EINVAL;
}

/* The bundle's hosts have no ports, so those of a list that it replaces would be lost. */
static int
check_ports(const struct adaptation *x, const struct cfg_list *hosts, int64_t port, struct fault *f)
{
	for (size_t i = 0; (x->bundle->keeps & BUNDLE_KEEPS_PORT) != 0 && i < hosts->n; i++) {
		if (address_port(hosts->v[i]) == 0 || address_port(hosts->v[i]) == port)
			continue;
		(void)fault_plain(f, -EINVAL,
				  "nothing was installed: %s names %s, and the bundle has no port",
				  x->path, hosts->v[i]);
		fault_resolve(f, "create the bundle with --port");
		return -EINVAL;
	}
	return 0;
}

static void
swap_texts(char **a, char **b)
{
	char *text = *a;

	*a = *b;
	*b = text;
}

static void
swap_lists(struct cfg_list *a, struct cfg_list *b)
{
	struct cfg_list list = *a;

	*a = *b;
	*b = list;
}

static int
adapt_server(struct adaptation *x, char **ret, struct fault *f)
{
	struct cfg_server *host = x->host.server, *given = x->given.server;
	unsigned           keeps = x->bundle->keeps;
	int                r     = 0;

	if ((keeps & BUNDLE_KEEPS_REPLICAS) == 0) {
		r = check_ports(x, &host->mgmt_svc_replicas, host->port, f);
		swap_lists(&host->mgmt_svc_replicas, &given->mgmt_svc_replicas);
	}
	if ((keeps & BUNDLE_KEEPS_NAME) == 0)
		swap_texts(&host->name, &given->name);
	if ((keeps & BUNDLE_KEEPS_PORT) == 0)
		host->port = given->port;
	r = r ?: bundle_server_set_system(given, host);
	return r ?: bundle_server_print(given, ret);
}

static int
adapt_admin(struct adaptation *x, char **ret, struct fault *f)
{
	struct cfg_control *host = x->host.control, *given = x->given.control;
	int                 r = check_ports(x, &host->hostlist, host->port, f);

	swap_lists(&host->hostlist, &given->hostlist);
	if ((x->bundle->keeps & BUNDLE_KEEPS_NAME) == 0)
		swap_texts(&host->name, &given->name);
	if ((x->bundle->keeps & BUNDLE_KEEPS_PORT) == 0)
		host->port = given->port;
	return r ?: cfg_control_edit(x->host_text, host, ret);
}

static int
adapt_client(struct adaptation *x, char **ret, struct fault *f)
{
	struct cfg_agent *host = x->host.agent, *given = x->given.agent;
	int               r = 0;

	if ((x->bundle->keeps & BUNDLE_KEEPS_REPLICAS) == 0) {
		r = check_ports(x, &host->access_points, host->port, f);
		swap_lists(&host->access_points, &given->access_points);
	}
	if ((x->bundle->keeps & BUNDLE_KEEPS_NAME) == 0)
		swap_texts(&host->name, &given->name);
	if ((x->bundle->keeps & BUNDLE_KEEPS_PORT) == 0)
		host->port = given->port;
	return r ?: cfg_agent_edit(x->host_text, host, ret);
}

static int
adapt(struct adaptation *x, struct fault *f)
{
	char **config = &x->bundle->texts[BUNDLE_CONFIG];
	char  *text   = NULL;
	int    r      = x->bundle->role == BUNDLE_SERVER  ? adapt_server(x, &text, f)
			: x->bundle->role == BUNDLE_ADMIN ? adapt_admin(x, &text, f)
							  : adapt_client(x, &text, f);

	if (r == -EINVAL && !f->set) {
		(void)fault_plain(f, r, "nothing was installed: cannot edit %s", x->path);
		fault_resolve(f, "write each of its keys on a line of its own, without braces");
	}
	if (r < 0)
		return r;
	free(*config);
	*config = text;
	return 0;
}

int
bundle_config_only_adapt(struct bundle *b, const char *path, struct fault *f)
{
	_cleanup_(adaptation_fini) struct adaptation x = {.bundle = b, .path = path};
	int r = bundle_config_load(b->role, bundle_layout(b->role)->paths[BUNDLE_CONFIG],
				   b->texts[BUNDLE_CONFIG], &x.given, f);

	r = r ?: load_host(&x, f);
	if (r != 0)
		return r;
	/* An invalid file may name other certificates than the usual ones. */
	if (x.host.transport == NULL && x.host_text != NULL && bundle_has_settings(x.host_text) &&
	    kept_settings(b) != 0)
		return refuse_without_file(&x, f);
	r = check_certificates(&x, f);
	if (r != 0)
		return r;
	if (x.host.transport != NULL)
		return adapt(&x, f);
	return kept_settings(b) != 0 ? refuse_without_file(&x, f) : 0;
}

bool
bundle_is_marked(const char *text)
{
	return text != NULL && strstr(text, BUNDLE_MARK) != NULL;
}

int
bundle_mark(enum bundle_role role, const char *old_text, char **text)
{
	size_t skip = encoding_mark_size(*text, strlen(*text));
	char  *marked;

	if (bundle_is_marked(*text) || (old_text != NULL && !bundle_is_marked(old_text) &&
					bundle_same_settings(role, old_text, *text)))
		return 0;
	marked = str_format(BUNDLE_MARK "\n%s", *text + skip);
	if (marked == NULL)
		return -ENOMEM;
	free(*text);
	*text = marked;
	return 0;
}
