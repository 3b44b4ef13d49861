/*
 * From the configuration as written to the one that is used: derived values, what the host says,
 * the fault domain and the addresses of this server and its management service.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "common/address.h"
#include "common/fault_domain.h"
#include "common/log.h"
#include "common/str.h"
#include "config/fault_path.h"
#include "hw/net_device.h"
#include "server/host/host.h"
#include "server/host/preflight.h"
#include "server/host/replica_names.h"

/* ---- configuration ---- */

/* Up to the first error, where upstream stops looking. */
static void
log_notices(const struct cfg_problems *p, bool checked)
{
	for (size_t i = 0; i < p->n && p->v[i].severity != CFG_ERROR; i++)
		if (p->v[i].severity == CFG_NOTICE &&
		    !(checked && p->v[i].stage == CFG_STAGE_VALIDATE))
			log_notice("%s", p->v[i].fault.description);
}

static int
problems_to_fault(const struct cfg_problems *p, int r, struct fault *f)
{
	_cleanup_(freep) char *text  = NULL;
	struct fault           first = FAULT_INIT;

	if (p->n_errors > 1)
		for (size_t i = 0; i < p->n; i++)
			if (p->v[i].severity == CFG_ERROR)
				log_error("%s:%u: %s", p->file == NULL ? "configuration" : p->file,
					  p->v[i].line, p->v[i].fault.description);
	text = cfg_problems_summary(p, &first);
	if (text == NULL)
		return fault_plain(f, r, "the configuration cannot be used: %s", strerror(-r));
	fault_plain(f, r, "%s", text);
	if (f != NULL && fault_has_resolution(&first)) {
		char line[600];

		fault_resolve(f, "%s",
			      fault_is_coded(&first)
				  ? fault_format_resolution(&first, line, sizeof(line))
				  : first.resolution);
	}
	return r;
}

static int
set_domains(struct cfg_server *cfg)
{
	for (size_t i = 0; i < cfg->n_engines; i++) {
		struct cfg_engine *e = &cfg->engines[i];
		char               domain[64], text[96];
		int                r;

		if (cfg_env_get(&e->env_vars, "D_DOMAIN") != NULL ||
		    str_empty(e->fabric.fabric_iface) || str_empty(e->fabric.provider))
			continue;
		hw_net_domain(NULL, e->fabric.provider, e->fabric.fabric_iface, domain,
			      sizeof(domain));
		(void)snprintf(text, sizeof(text), "D_DOMAIN=%s", domain);
		r = cfg_list_add(&e->env_vars, text);
		if (r < 0)
			return r;
	}
	return 0;
}

/* The engine would read an alias's colon as the start of a port (DEFECT_ALIAS_COLON), so it gets the address. */
static int
set_alias_addresses(struct cfg_server *cfg, const struct hw_netifs *ifs)
{
	for (size_t i = 0; i < cfg->n_engines; i++) {
		struct cfg_engine     *e    = &cfg->engines[i];
		const char            *name = e->fabric.fabric_iface;
		const struct hw_netif *nif  = str_empty(name) ? NULL : hw_netifs_find(ifs, name);
		char                   address[INET_ADDRSTRLEN], text[64];
		int                    r;

		if (nif == NULL || !hw_net_is_alias(name) ||
		    inet_ntop(AF_INET, &nif->addrs[0], address, sizeof(address)) == NULL)
			continue;
		(void)snprintf(text, sizeof(text), "D_INTERFACE=%s", address);
		r = cfg_list_add(&e->tuned_env, text);
		if (r < 0)
			return r;
	}
	return 0;
}

static int
process(struct cfg_server *cfg, const struct hw_netifs *ifs, struct cfg_problems *p,
	struct fault *f)
{
	int             detected[CFG_MAX_ENGINES];
	struct cfg_host host = {0};
	struct hw_mem   mem  = {0};
	int             r;

	for (size_t i = 0; i < cfg->n_engines && i < ARRAY_SIZE(detected); i++) {
		const struct hw_netif *nif = NULL;

		if (!str_empty(cfg->engines[i].fabric.fabric_iface))
			nif = hw_netifs_find(ifs, cfg->engines[i].fabric.fabric_iface);
		detected[i] = nif == NULL ? -1 : (int)nif->numa_node;
	}
	r = cfg_server_fix_provider(cfg);
	if (r == 0)
		r = cfg_server_derive_affinity(cfg, detected, p);
	if (r == 0)
		r = cfg_server_validate(cfg, p);
	if (r < 0)
		return r;
	if (cfg->n_engines == 0)
		return 0;
	r = hw_mem_read_totals(NULL, &mem, f);
	if (r < 0)
		return r;
	host.hugepage_kib  = mem.hugepage_size_kb;
	host.mem_total_kib = mem.mem_total_kb;
	hw_mem_fini(&mem);
	r = set_domains(cfg);
	if (r == 0)
		r = cfg_server_derive(cfg, &host, p);
	return r < 0 ? r : set_alias_addresses(cfg, ifs);
}

int
srv_prepare_config(struct cfg_server *cfg, const struct hw_netifs *ifs, bool checked,
		   struct fault *f)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct fault        own      = FAULT_INIT;
	int                 r;

	if (!str_empty(cfg->path))
		problems.file = strdup(cfg->path);
	r = process(cfg, ifs, &problems, &own);
	log_notices(&problems, checked);
	if (r < 0 && own.set) {
		if (f != NULL)
			*f = own;
	} else if (r < 0) {
		r = problems_to_fault(&problems, r, f);
	}
	cfg_problems_fini(&problems);
	return r;
}

/* ---- fault domain ---- */

int
srv_prepare_fault_domain(const struct cfg_server *cfg, const char *hostname, char **ret,
			 struct fault *f)
{
	struct fault_domain *d = NULL;
	int                  r = cfg_server_fault_domain(cfg, hostname, &d, f);

	if (r < 0)
		return r;
	*ret = fault_domain_text(d);
	(void)fault_domain_free(d);
	return *ret == NULL ? -ENOMEM : 0;
}

bool
srv_host_has_configured_domain(const struct srv_host *host)
{
	return !str_empty(host->cfg->fault_path) || !str_empty(host->cfg->fault_cb);
}

char *
srv_host_present_domain(const struct srv_host *host)
{
	char  name[sizeof(host->hostname)] = "";
	char *domain                       = NULL;

	if (srv_host_has_configured_domain(host) || gethostname(name, sizeof(name) - 1) < 0)
		return NULL;
	(void)marks_defuse(name);
	(void)srv_prepare_fault_domain(host->cfg, name, &domain, NULL); /* else it stays NULL */
	return domain;
}

/* ---- addresses ---- */

bool
srv_net_is_local(const struct hw_netifs *ifs, const char *ip)
{
	struct in_addr a;

	if (inet_pton(AF_INET, ip, &a) != 1)
		return false;
	return hw_netifs_find_addr(ifs, a) != NULL;
}

static int
add_replica(struct srv_net *net, const struct cfg_server *cfg, const struct hw_netifs *ifs,
	    size_t idx, struct fault *f)
{
	char *addr = NULL;
	int   r    = srv_replica_resolve(cfg, ifs, idx, net, &addr, f);

	if (r < 0)
		return r;
	r = vec_push(&net->configured, addr);
	if (r < 0)
		free(addr);
	return r;
}

static int
copy_configured(struct srv_net *net)
{
	vec_foreach (&net->configured, a)
		if (vec_push_take(&net->replicas, strdup(*a)) < 0)
			return -ENOMEM;
	return 0;
}

/* With control_iface the server binds and advertises that interface's lowest address. */
static int
use_control_iface(const struct cfg_server *cfg, const struct hw_netifs *ifs, struct srv_net *net,
		  struct fault *f)
{
	const struct hw_netif *i = hw_netifs_find(ifs, cfg->control_iface);

	if (i == NULL || !i->up || i->n_addrs == 0)
		return fault_set(f, FAULT_SERVER_CONFIG_BAD_CONTROL_INTERFACE,
				 "control_iface %s cannot be used: %s", cfg->control_iface,
				 i == NULL ? "there is no such interface"
				 : !i->up  ? "it is down"
					   : "it has no IPv4 address");
	if (inet_ntop(AF_INET, &i->addrs[0], net->bind_ip, sizeof(net->bind_ip)) == NULL)
		return -errno;
	if (net->is_replica && !address_has_host(net->replica_addr, net->bind_ip))
		return fault_set(
		    f, FAULT_SERVER_CONFIG_CONTROL_INTERFACE_MISMATCH,
		    "control_iface %s has address %s, but mgmt_svc_replicas names this host as %s",
		    cfg->control_iface, net->bind_ip, net->replica_addr);
	return 0;
}

/*
 * Whether an entry of the replica list is this server, and its address. The entry must have our port,
 * and our control_addr if there is one: servers that share a machine are not each other.
 */
static bool
is_own_entry(const struct cfg_server *cfg, const struct hw_netifs *ifs, const char *entry,
	     char ip[INET_ADDRSTRLEN])
{
	if (address_host_copy(entry, ip, INET_ADDRSTRLEN) < 0 || address_port(entry) != cfg->port)
		return false;
	if (!str_empty(cfg->control_addr))
		return str_eq(ip, cfg->control_addr);
	/* Debian maps the host's name to 127.0.1.1, which is local but on no interface. */
	return srv_net_is_local(ifs, ip) ||
	       (srv_ip_is_loopback(ip) && cfg->mgmt_svc_replicas.n == 1);
}

bool
srv_net_finds_itself(const struct srv_net *net, const struct cfg_server *cfg,
		     const struct hw_netifs *ifs)
{
	char ip[INET_ADDRSTRLEN];

	vec_foreach (&net->configured, entry)
		if (is_own_entry(cfg, ifs, *entry, ip))
			return true;
	return false;
}

/* Context before the code of the fault, as upstream prints it; fault_wrap() would put it into the
 * description. */
static int
replicas_failed(const struct fault *own, int r, struct fault *f)
{
	char text[1200];

	if (!own->set)
		return r;
	fault_plain(f, r,
		    "unable to create database config: unable to retrieve replicas from config: %s",
		    fault_format(own, text, sizeof(text)));
	if (f != NULL)
		fault_resolve(f, "%s", fault_format_resolution(own, text, sizeof(text)));
	return r;
}

int
srv_net_init(struct srv_net *net, const struct cfg_server *cfg, const struct hw_netifs *ifs,
	     struct fault *f)
{
	char ip[INET_ADDRSTRLEN] = "0.0.0.0";
	int  r;

	(void)snprintf(net->bind_ip, sizeof(net->bind_ip), "0.0.0.0");
	for (size_t i = 0; i < cfg->mgmt_svc_replicas.n; i++) {
		struct fault own = FAULT_INIT;

		r = add_replica(net, cfg, ifs, i, &own);
		if (r == 0 && i + 1 == cfg->mgmt_svc_replicas.n)
			r = srv_replicas_check_resolved(cfg, ifs, net->configured.v, &own);
		if (r < 0)
			return replicas_failed(&own, r, f);
	}
	r = copy_configured(net);
	if (r < 0)
		return r;
	for (size_t i = 0; i < net->replicas.n && !net->is_replica; i++) {
		if (!is_own_entry(cfg, ifs, net->replicas.v[i], ip))
			continue;
		net->is_replica   = true;
		net->is_bootstrap = i == 0;
		(void)snprintf(net->replica_addr, sizeof(net->replica_addr), "%s",
			       net->replicas.v[i]);
	}
	if (!net->is_replica)
		(void)snprintf(ip, sizeof(ip), "0.0.0.0");
	if (!str_empty(cfg->control_addr)) {
		(void)snprintf(net->bind_ip, sizeof(net->bind_ip), "%s", cfg->control_addr);
		(void)snprintf(ip, sizeof(ip), "%s", net->bind_ip);
	} else if (!str_empty(cfg->control_iface)) {
		r = use_control_iface(cfg, ifs, net, f);
		if (r < 0)
			return r;
		(void)snprintf(ip, sizeof(ip), "%s", net->bind_ip);
	}
	(void)snprintf(net->control_addr, sizeof(net->control_addr), "%s:%lld", ip,
		       (long long)cfg->port);
	return 0;
}

int
srv_net_learn_replicas(struct srv_net *net, const char *const *replicas, size_t n)
{
	struct srv_net fresh = {0};
	int            r;

	if (n == 0) {
		replicas = (const char *const *)net->configured.v;
		n        = net->configured.n;
	}
	r = vec_reserve(&fresh.replicas, n);
	for (size_t i = 0; r == 0 && i < n; i++) {
		fresh.replicas.v[fresh.replicas.n++] = strdup(replicas[i]);
		r                                    = fresh.replicas.v[i] != NULL ? 0 : -ENOMEM;
	}
	if (r == 0) {
		__typeof__(net->replicas) old = net->replicas;

		net->replicas  = fresh.replicas;
		fresh.replicas = old;
	}
	srv_net_fini(&fresh);
	return r;
}

void
srv_net_fini(struct srv_net *net)
{
	vec_free_all(&net->configured);
	vec_free_all(&net->replicas);
	vec_fini(&net->aliases);
}

/* An offline command does not know the port that `start --port` gives the server. */
static void
accept_any_port(struct srv_net *net, const struct hw_netifs *ifs)
{
	vec_foreach (&net->replicas, entry) {
		char ip[INET_ADDRSTRLEN];

		(void)address_host_copy(*entry, ip, sizeof(ip)); /* the list is resolved */
		if (str_empty(net->replica_addr) && srv_net_is_local(ifs, ip))
			(void)snprintf(net->replica_addr, sizeof(net->replica_addr), "%s", *entry);
	}
}

int
srv_replica_addresses(const struct cfg_server *cfg, char **ret_local, char **ret_peers,
		      struct fault *f)
{
	struct srv_net   net   = {0};
	struct hw_netifs ifs   = {0};
	struct strbuf    peers = STRBUF_INIT;
	int              r;

	r = hw_netifs_read(NULL, &ifs);
	if (r == 0)
		r = srv_net_init(&net, cfg, &ifs, f);
	if (r == 0 && str_empty(cfg->control_addr))
		accept_any_port(&net, &ifs);
	for (size_t i = 0; r == 0 && i < net.replicas.n; i++)
		if (!str_eq(net.replicas.v[i], net.replica_addr))
			strbuf_addf(&peers, "%s%s", peers.len == 0 ? "" : ",", net.replicas.v[i]);
	if (r == 0) {
		strbuf_add(&peers, "");
		*ret_local = strdup(net.replica_addr);
		*ret_peers = peers.s == NULL ? strdup("") : strbuf_take(&peers);
		r          = *ret_local == NULL || *ret_peers == NULL ? -ENOMEM : 0;
	}
	strbuf_fini(&peers);
	srv_net_fini(&net);
	hw_netifs_fini(&ifs);
	return r;
}
