/*
 * Fabric interfaces: a table of providers for each NUMA node of each group of hosts, and JSON.
 */
#include <string.h>

#include "cli/table.h"
#include "show/show_private.h"

#define INDENT 4

/* One table: providers of a node, each with its interfaces. */
static void
add_node(const struct daosctl_host_fabric *h, uint32_t node, struct strbuf *out)
{
	_cleanup_(cli_table_freep) struct cli_table *t =
	    cli_table_new((const char *const[]){"Provider", "Interfaces"}, 2);
	_cleanup_(freep) char               *title  = str_format("NUMA Socket %u", node);
	_cleanup_(strbuf_fini) struct strbuf banner = STRBUF_INIT;

	if (t == NULL || title == NULL) {
		out->error = -ENOMEM;
		return;
	}
	cli_banner(title, &banner);
	cli_indent(strbuf_str(&banner), INDENT, out);
	strbuf_add_char(out, '\n');
	for (size_t p = 0; p < h->n_providers; p++) {
		_cleanup_(strbuf_fini) struct strbuf devices = STRBUF_INIT;

		for (size_t i = 0; i < h->n_ifs; i++)
			if (h->ifs[i].numa_node == node &&
			    str_eq(h->ifs[i].provider, h->providers[p]))
				strbuf_addf(&devices, "%s%s", devices.len > 0 ? ", " : "",
					    h->ifs[i].device);
		if (devices.len == 0)
			continue;
		cli_table_row(t);
		cli_table_cell(t, 0, "%s", h->providers[p]);
		cli_table_cell(t, 1, "%s", strbuf_str(&devices));
	}
	(void)cli_table_print(t, 2 * INDENT, out); /* the buffer remembers */
	strbuf_add_char(out, '\n');
}

/* The lowest node of an interface that is `from` or above. */
static bool
next_node(const struct daosctl_host_fabric *h, uint64_t from, uint32_t *ret)
{
	uint64_t least = UINT64_MAX;

	for (size_t i = 0; i < h->n_ifs; i++)
		if (h->ifs[i].numa_node >= from)
			least = MIN(least, (uint64_t)h->ifs[i].numa_node);
	*ret = (uint32_t)least;
	return least != UINT64_MAX;
}

void
show_network(const struct daosctl_network_resp *r, struct strbuf *out)
{
	for (size_t i = 0; i < r->n_hosts; i++) {
		const struct daosctl_host_fabric *h = &r->hosts[i];
		uint32_t                          node;

		show_hosts_banner(h->hosts, out);
		strbuf_add_char(out, '\n');
		for (uint64_t from = 0; next_node(h, from, &node); from = (uint64_t)node + 1)
			add_node(h, node, out);
	}
}

/* Without interfaces dmg has an empty list of providers and daos_server has none, as in 2.8.0. */
static void
write_fabric(struct cli_json *j, const struct daosctl_host_fabric *h, bool none_is_null)
{
	cli_json_key(j, "HostFabric");
	cli_json_object(j);
	cli_json_list(j, "Interfaces", h->n_ifs);
	for (size_t i = 0; i < h->n_ifs; i++) {
		cli_json_object(j);
		cli_json_set_string(j, "Provider", h->ifs[i].provider);
		cli_json_set_string(j, "Device", h->ifs[i].device);
		cli_json_set_u64(j, "NumaNode", h->ifs[i].numa_node);
		cli_json_set_u64(j, "Priority", h->ifs[i].priority);
		cli_json_set_u64(j, "NetDevClass", h->ifs[i].net_class);
		cli_json_object_end(j);
	}
	cli_json_list_end(j, h->n_ifs);
	cli_json_key(j, "Providers");
	if (h->n_providers == 0 && none_is_null) {
		cli_json_null(j);
	} else {
		cli_json_array(j);
		for (size_t i = 0; i < h->n_providers; i++)
			cli_json_string(j, h->providers[i]);
		cli_json_array_end(j);
	}
	cli_json_set_u64(j, "NumaCount", h->numa_count);
	cli_json_set_u64(j, "CoresPerNuma", h->cores_per_numa);
	cli_json_object_end(j);
	cli_json_set_string(j, "HostSet", h->hosts);
}

static void
write_remote(struct cli_json *j, const void *entry)
{
	write_fabric(j, entry, false);
}

static void
write_local(struct cli_json *j, const void *entry)
{
	write_fabric(j, entry, true);
}

static void
show_hosts_json(struct cli_json *j, const struct daosctl_network_resp *r,
		void (*write)(struct cli_json *j, const void *entry))
{
	show_map_json(j, r->hosts, r->n_hosts, sizeof(*r->hosts),
		      offsetof(struct daosctl_host_fabric, hash), write);
}

void
show_fabrics_json(struct cli_json *j, const void *data)
{
	show_hosts_json(j, data, write_local);
}

void
show_network_json(struct cli_json *j, const void *data)
{
	const struct daosctl_network_resp *r = data;

	cli_json_object(j);
	show_errors_json(j, &r->errors);
	cli_json_key(j, "HostFabrics");
	show_hosts_json(j, r, write_remote);
	cli_json_object_end(j);
}
