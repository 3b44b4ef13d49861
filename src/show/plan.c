/*
 * The plan of a storage format.
 */
#include "show/show_private.h"
#include "common/escape.h"

void
show_plan(const struct daosctl_plan_resp *r, struct strbuf *out)
{
	for (size_t i = 0; i < r->n_hosts; i++) {
		show_hosts_banner(r->hosts[i].hosts, out);
		for (size_t k = 0; k < r->hosts[i].n_lines; k++)
			escape_addf(out, "%s\n", r->hosts[i].lines[k]);
		if (r->hosts[i].n_lines == 0)
			strbuf_add(out, "No engines are configured\n");
	}
}

static void
write_plan(struct cli_json *j, const void *entry)
{
	const struct daosctl_host_plan *h = entry;

	cli_json_set_strings(j, "Plan", h->lines, h->n_lines);
	cli_json_set_string(j, "HostSet", h->hosts);
}

void
show_plan_json(struct cli_json *j, const void *data)
{
	const struct daosctl_plan_resp *r = data;

	cli_json_object(j);
	show_errors_json(j, &r->errors);
	cli_json_key(j, "HostPlans");
	show_map_json(j, r->hosts, r->n_hosts, sizeof(*r->hosts),
		      offsetof(struct daosctl_host_plan, hash), write_plan);
	cli_json_object_end(j);
}
