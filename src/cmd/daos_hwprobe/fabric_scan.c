/*
 * libfabric's list of fi_info, and the providers that sysfs shows, turned into rows of provider and network interface.
 *
 * Order and priorities are those of the engine's network layer: it takes reliable-datagram endpoints of the providers
 * it knows, each pair of provider and domain once, from the end of libfabric's list to its beginning, and numbers
 * providers as they come up. Loopback and shared memory take part in the numbering and are left out afterwards.
 */
#include "fabric_scan.h"

#include <rdma/fabric.h>
#include <rdma/fi_domain.h>
#include <rdma/fi_endpoint.h>
#include <rdma/fi_errno.h>
#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "common/vec.h"
#include "hw/net_device.h"
#include "sysfs_providers.h"
#include "topology.h"

#define OFI_PREFIX          "ofi+"
#define DOMAIN_SIZE         80
#define PRIORITY_NO_ADDRESS 100 /* added; more than any provider has */

/* Providers the engine's network layer knows: libfabric's name, and another one it may be asked for by. */
static const struct {
	const char *name, *alias;
	uint32_t    addr_format;
} known[] = {
    {"shm", "sm", FI_ADDR_STR},
    {"sockets", NULL, FI_SOCKADDR_IN},
    {"tcp", NULL, FI_SOCKADDR_IN},
    {"tcp;ofi_rxm", "tcp_rxm", FI_SOCKADDR_IN},
    {"psm2", NULL, FI_ADDR_PSMX2},
    {"opx", NULL, FI_FORMAT_UNSPEC},
    {"verbs;ofi_rxm", "verbs", FI_SOCKADDR_IN},
    {"gni", NULL, FI_ADDR_GNI},
    {"cxi", NULL, FI_FORMAT_UNSPEC},
};

struct pair {
	const char *provider; /* as in `known` */
	const char *domain;   /* borrowed from the fi_info list */
	unsigned    priority;
};

/* A provider on an interface: one entry of the result. */
struct row {
	char                   provider[32];
	char                   domain[DOMAIN_SIZE];
	const struct hw_netif *nif;
	unsigned               priority;
};

struct scan {
	const struct scan_opts *opts;
	struct hw_netifs        netifs;
	VEC(const char *) providers; /* in the order of their numbers */
	VEC(struct pair) pairs;
	VEC(struct row) rows;
};

/* The name in `known` of what libfabric offers, NULL when the engine cannot use it. */
static const char *
provider_of(const struct fi_info *info)
{
	const char *name = info->fabric_attr->prov_name;

	/* libfabric 1.17 calls the tcp that has reliable datagrams so; from 1.18 on it is `tcp` */
	if (str_eq(name, "net") && FI_VERSION_LT(fi_version(), FI_VERSION(1, 18)))
		name = "tcp";
	for (size_t i = 0; i < ARRAY_SIZE(known); i++)
		if (str_eq(known[i].name, name) && (known[i].addr_format == FI_FORMAT_UNSPEC ||
						    known[i].addr_format == info->addr_format))
			return known[i].name;
	return NULL;
}

/* The name in `known` of a provider asked for, len characters long. */
static const char *
known_provider(const char *want, size_t len)
{
	if (str_starts(want, OFI_PREFIX) && len > strlen(OFI_PREFIX)) {
		want += strlen(OFI_PREFIX);
		len -= strlen(OFI_PREFIX);
	}
	for (size_t i = 0; i < ARRAY_SIZE(known); i++)
		for (int alias = 0; alias < 2; alias++) {
			const char *name = alias ? known[i].alias : known[i].name;

			if (name != NULL && strlen(name) == len && strncmp(name, want, len) == 0)
				return known[i].name;
		}
	return NULL;
}

/* "tcp" and "tcp;ofi_rxm" have the same core provider. */
static bool
have_same_core(const char *a, const char *b)
{
	size_t len = strcspn(a, ";");

	return strcspn(b, ";") == len && strncmp(a, b, len) == 0;
}

/* Whether the comma-separated list asks for the provider; no list asks for all. */
static bool
is_wanted(const struct scan_opts *opts, const char *provider)
{
	const char *list = opts->provider;

	if (list == NULL)
		return true;
	if (opts->any_layer && str_starts(list, OFI_PREFIX) &&
	    have_same_core(list + strlen(OFI_PREFIX), provider))
		return true;
	for (size_t len; len = strcspn(list, ","), len > 0 || *list != '\0';
	     list += len + (list[len] == ','))
		if (str_eq(known_provider(list, len), provider))
			return true;
	return false;
}

static int
priority_of(struct scan *s, const char *provider, unsigned *ret)
{
	for (size_t i = 0; i < s->providers.n; i++) {
		if (str_eq(s->providers.v[i], provider)) {
			*ret = (unsigned)i;
			return 0;
		}
	}
	*ret = (unsigned)s->providers.n;
	return vec_push(&s->providers, provider);
}

static int
add_info(struct scan *s, const struct fi_info *info)
{
	struct pair p = {0};

	if (info->fabric_attr == NULL || info->fabric_attr->prov_name == NULL ||
	    info->domain_attr == NULL || info->domain_attr->name == NULL)
		return 0;
	p.provider = provider_of(info);
	p.domain   = info->domain_attr->name;
	if (p.provider == NULL || !is_wanted(s->opts, p.provider))
		return 0;
	vec_foreach (&s->pairs, seen) {
		if (str_eq(seen->provider, p.provider) && str_eq(seen->domain, p.domain))
			return 0;
	}
	return vec_push(&s->pairs, p);
}

/*
 * Up to libfabric 1.17 the tcp that has reliable datagrams stands behind `tcp;ofi_rxm`, later before it. Numbers shall
 * not depend on that.
 */
static void
put_tcp_first(struct scan *s)
{
	for (size_t i = 1; i < s->pairs.n; i++)
		for (size_t k = i; k > 0 && str_eq(s->pairs.v[k].provider, "tcp") &&
				   str_eq(s->pairs.v[k - 1].provider, "tcp;ofi_rxm");
		     k--) {
			struct pair p = s->pairs.v[k];

			s->pairs.v[k]     = s->pairs.v[k - 1];
			s->pairs.v[k - 1] = p;
		}
}

/* Providers asked for by name are each looked for alone, so each has number 0. */
static int
number_providers(struct scan *s)
{
	int r = 0;

	for (size_t i = s->opts->provider ? 0 : s->pairs.n; r == 0 && i > 0; i--)
		r = priority_of(s, s->pairs.v[i - 1].provider, &s->pairs.v[i - 1].priority);
	return r;
}

/* An alias is no interface of its own, and libdaos cannot use its name. */
static bool
is_listed(const struct scan *s, const struct hw_netif *nif)
{
	return !hw_net_is_alias(nif->name) &&
	       (nif->net_class != HW_NET_CLASS_LOOPBACK || s->opts->with_loopback);
}

/* Adds the row unless it is there. */
static int
add_row(struct scan *s, const char *prefix, const char *provider, const char *domain,
	const struct hw_netif *nif, unsigned priority)
{
	struct row row = {.nif = nif, .priority = priority};

	(void)snprintf(row.provider, sizeof(row.provider), "%s%s", prefix, provider);
	(void)snprintf(row.domain, sizeof(row.domain), "%s", domain);
	vec_foreach (&s->rows, seen)
		if (seen->nif == nif && str_eq(seen->provider, row.provider) &&
		    str_eq(seen->domain, row.domain))
			return 0;
	return vec_push(&s->rows, row);
}

/* A domain is an interface, or a device with any number of interfaces on top of it. */
static int
add_libfabric_rows(struct scan *s)
{
	vec_foreach (&s->pairs, p) {
		bool is_interface = hw_netifs_find(&s->netifs, p->domain) != NULL;

		vec_foreach (&s->netifs.v, nif) {
			bool has = is_interface ? str_eq(nif->name, p->domain)
						: hw_net_is_on_device(NULL, nif->name, p->domain);

			if (has && is_listed(s, nif) &&
			    add_row(s, OFI_PREFIX, p->provider, p->domain, nif, p->priority) < 0)
				return -ENOMEM;
		}
	}
	return 0;
}

/* Whether a provider asked for, len characters long, is the one with this full name. */
static bool
names(const char *want, size_t len, const char *provider)
{
	if (str_starts(provider, OFI_PREFIX))
		return str_eq(known_provider(want, len), provider + strlen(OFI_PREFIX));
	return strlen(provider) == len && strncmp(provider, want, len) == 0;
}

static bool
list_names(const char *list, const char *provider)
{
	for (size_t len; *list != '\0'; list += len + (list[len] == ',')) {
		len = strcspn(list, ",");
		if (names(list, len, provider))
			return true;
	}
	return false;
}

static int
add_sysfs_rows(struct scan *s)
{
	const char *list = s->opts->provider;

	for (const struct sysfs_provider *p = sysfs_providers; p->name != NULL; p++) {
		if (list != NULL && !list_names(list, p->name))
			continue;
		vec_foreach (&s->netifs.v, nif) {
			char domain[DOMAIN_SIZE];

			if (!is_listed(s, nif) || !sysfs_provider_is_on(p, nif->name, list != NULL))
				continue;
			hw_net_domain(NULL, p->name, nif->name, domain, sizeof(domain));
			if (add_row(s, "", p->name, domain, nif, sysfs_provider_priority(p, nif)) <
			    0)
				return -ENOMEM;
		}
	}
	return 0;
}

/* Each provider of the list must have been found; but a host without InfiniBand has no verbs, which is no error. */
static int
check_list(const struct scan *s, const char *list)
{
	for (size_t len; list != NULL && *list != '\0'; list += len + (list[len] == ',')) {
		const char *name  = (len = strcspn(list, ","), known_provider(list, len));
		bool        found = name != NULL && str_starts(name, "verbs");

		vec_foreach (&s->pairs, p)
			found = found || str_eq(p->provider, name);
		vec_foreach (&s->rows, row)
			found = found || names(list, len, row->provider);
		if (!found)
			return -EPROTONOSUPPORT;
	}
	return 0;
}

/* A bond and its members, a VLAN and its parent, or two InfiniBand ports. */
static bool
are_alternatives(const struct row *a, const struct row *b)
{
	return str_eq(a->domain, b->domain) || (a->nif->net_class == HW_NET_CLASS_INFINIBAND &&
						b->nif->net_class == HW_NET_CLASS_INFINIBAND);
}

/* Of alternatives, `config generate` must choose the one with the address. */
static unsigned
row_priority(const struct scan *s, const struct row *row)
{
	vec_foreach (&s->rows, other)
		if (row->nif->n_addrs == 0 && other->nif->n_addrs > 0 &&
		    are_alternatives(row, other))
			return row->priority + PRIORITY_NO_ADDRESS;
	return row->priority;
}

static int
print(const struct scan *s, const struct topology *topo, json_t **ret)
{
	json_t *list = json_array();

	if (list == NULL)
		return -ENOMEM;
	vec_foreach (&s->rows, row) {
		json_t *entry = json_pack(
		    "{s:s, s:s, s:s, s:i, s:i, s:i}", "provider", row->provider, "domain", row->domain,
		    "device", row->nif->name, "numa_node", (int)topology_netif_node(topo, row->nif),
		    "priority", (int)row_priority(s, row), "net_class", (int)row->nif->type);

		if (entry == NULL || json_array_append_new(list, entry) != 0) {
			json_decref(list);
			return -ENOMEM;
		}
	}
	*ret = list;
	return 0;
}

/* Reliable datagrams, which is what an engine speaks. Appends to the list; NULL asks all providers. */
static int
get_info(const char *provider, struct fi_info **ret)
{
	struct fi_info *hints = fi_allocinfo();
	int             r;

	if (hints == NULL)
		return -ENOMEM;
	hints->ep_attr->type = FI_EP_RDM;
	hints->caps          = FI_MSG | FI_TAGGED | FI_RMA | FI_DIRECTED_RECV;
	hints->mode          = FI_CONTEXT | FI_ASYNC_IOV;
	hints->domain_attr->mr_mode =
	    FI_MR_VIRT_ADDR | FI_MR_ALLOCATED | FI_MR_PROV_KEY | FI_MR_LOCAL | FI_MR_ENDPOINT;
	hints->fabric_attr->prov_name = TEXT(provider);
	while (*ret != NULL)
		ret = &(*ret)->next;
	r = fi_getinfo(FI_VERSION(1, 14), NULL, NULL, 0, hints, ret);
	hints->fabric_attr->prov_name = NULL; /* borrowed */
	fi_freeinfo(hints);
	return r == -FI_ENODATA ? 0 : r; /* no provider at all: an empty list */
}

/* A provider examines its devices when it is asked, which can take long or hang. */
static int
get_wanted_info(const struct scan_opts *opts, struct fi_info **ret)
{
	int r = 0;

	if (opts->provider == NULL)
		return get_info(NULL, ret);
	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(known); i++)
		if (is_wanted(opts, known[i].name))
			r = get_info(known[i].name, ret);
	if (r == 0 && is_wanted(opts, "tcp") && FI_VERSION_LT(fi_version(), FI_VERSION(1, 18)))
		r = get_info("net", ret); /* see provider_of() */
	return r;
}

int
fabric_scan(const struct scan_opts *opts, const struct topology *topo, json_t **ret)
{
	struct scan     s    = {.opts = opts};
	struct fi_info *list = NULL;
	int             r    = hw_netifs_read(NULL, &s.netifs);

	if (r == 0)
		r = get_wanted_info(opts, &list);
	for (const struct fi_info *i = list; r == 0 && i != NULL; i = i->next)
		r = add_info(&s, i);
	put_tcp_first(&s);
	if (r == 0)
		r = number_providers(&s);
	if (r == 0)
		r = add_sysfs_rows(&s);
	if (r == 0)
		r = add_libfabric_rows(&s);
	if (r == 0 && !opts->any_layer)
		r = check_list(&s, opts->provider);
	if (r == 0)
		r = print(&s, topo, ret);
	vec_fini(&s.providers);
	vec_fini(&s.pairs);
	vec_fini(&s.rows);
	hw_netifs_fini(&s.netifs);
	if (list != NULL)
		fi_freeinfo(list);
	return r;
}
