/* The output of a local network scan and of dump-topology. */
#include "local_hardware.h"

#include <stdio.h>
#include <string.h>

#include "common/user_file.h"
#include "hw/hw.h"
#include "show/show.h"

static int
by_device(const void *a, const void *b)
{
	const struct daosctl_fabric_if *x = a, *y = b;
	int                             d = strcmp(x->device, y->device);

	return d != 0 ? d : (x->priority > y->priority) - (x->priority < y->priority);
}

/* Prints the interfaces in the form in which dmg has those of a remote host. */
static int
print_fabric(struct cli_call *call, const struct hw_fabric *fab)
{
	size_t                                     n = fab->ifs.n, m = 0;
	_cleanup_(freep) struct daosctl_fabric_if *ifs   = calloc(n + 1, sizeof(*ifs));
	_cleanup_(freep) const char              **provs = calloc(n + 1, sizeof(*provs));
	_cleanup_(strbuf_fini) struct strbuf       text  = STRBUF_INIT;
	struct daosctl_host_fabric                 host  = {
			     .hosts = "localhost", .n_hosts = 1, .hash = 14695981039346656037ULL};
	struct daosctl_network_resp resp = {.hosts = &host, .n_hosts = 1};

	if (ifs == NULL || provs == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const struct hw_fabric_if *f = &fab->ifs.v[i];

		ifs[i]   = (struct daosctl_fabric_if){.provider  = f->provider,
						      .device    = f->netdev,
						      .numa_node = f->numa_node,
						      .priority  = f->priority,
						      .net_class = f->net_class};
		provs[i] = f->provider;
	}
	qsort(ifs, n, sizeof(*ifs), by_device);
	qsort(provs, n, sizeof(*provs), str_order);
	for (size_t i = 0; i < n; i++)
		if (m == 0 || !str_eq(provs[m - 1], provs[i]))
			provs[m++] = provs[i];
	host.ifs         = ifs;
	host.n_ifs       = n;
	host.providers   = provs;
	host.n_providers = m;
	show_network(&resp, &text);
	for (const char *c = strbuf_str(&text); *c != '\0'; c++)
		host.hash = (host.hash ^ (unsigned char)*c) * 1099511628211ULL;
	cli_print(call, strbuf_str(&text));
	cli_print_envelope(call, show_fabrics_json, &resp, NULL);
	return strbuf_error(&text);
}

int
local_hardware_print_fabric(struct cli_call *call, const char *provider, struct fault *f)
{
	_cleanup_(hw_fabric_fini) struct hw_fabric fab = {0};
	int                                        r   = hw_fabric_read(provider, &fab, f);

	return r < 0 ? r : print_fabric(call, &fab);
}

static void
write_topology(struct cli_json *j, const void *data)
{
	cli_json_raw(j, data);
}

int
local_hardware_dump_topology(struct cli_call *call, const char *output, struct fault *f)
{
	_cleanup_(freep) char *text = NULL;
	int                    r    = hw_topology_read(call->json, &text, f);

	if (r < 0)
		return r;
	if (call->json && output != NULL && !str_eq(output, "stdout"))
		cli_print_notice("--output is not written with --json: redirect standard output");
	if (call->json)
		cli_print_envelope(call, write_topology, text, NULL);
	else if (output == NULL || str_eq(output, "stdout"))
		(void)fputs(text, stdout); /* bare, whatever lines of the log look like */
	else if ((r = user_file_write(output, text, strlen(text), false)) < 0)
		return fault_plain(f, r, "failed to create \"%s\": %s", output, strerror(-r));
	return 0;
}
