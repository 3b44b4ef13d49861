/* dmg system certificates: the CAs, certificates and revocations of each server. */
#include "certificates.h"

#include <daos_control/trust.h>

#include "common/escape.h"

const struct cli_option dmg_certificates_options[] = {
    {'l', "host-list", CLI_CUSTOM, offsetof(struct dmg_certificates_args, hosts),
     .kind = "host set", .parse = dmg_parse_hosts,
     .help = "Ask only these hosts (default: hostlist and all members)"},
    {0, "ca", CLI_STRING, offsetof(struct dmg_certificates_args, ca_path), .value_name = "FILE",
     .help = "Fail unless each server trusts exactly the CAs in this file"},
    CLI_OPTIONS_END,
};

static void
write_hosts(struct cli_json *j, const struct daosctl_host_trust *h)
{
	cli_json_object(j);
	cli_json_set_string(j, "hosts", h->hosts);
	cli_json_key(j, "certificates");
	cli_json_array(j);
	for (size_t i = 0; i < h->n_certificates; i++) {
		const struct daosctl_trusted *c = &h->certificates[i];

		cli_json_object(j);
		cli_json_set_string(j, "use", c->use);
		cli_json_set_string(j, "file", c->file);
		cli_json_set_string(j, "subject", c->subject);
		cli_json_set_string(j, "serial", c->serial);
		cli_json_set_string(j, "not_after", c->not_after);
		cli_json_set_string(j, "ca_key_id", c->ca_key_id);
		cli_json_set_bool(j, "revoked", c->revoked);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_set_u64(j, "revoked", h->n_revoked);
	cli_json_set_bool(j, "has_all_revocations", h->has_all_revocations);
	cli_json_set_string_array(j, "problems", h->problems, h->n_problems);
	cli_json_object_end(j);
}

static void
write_json(struct cli_json *j, const void *data)
{
	const struct daosctl_trust_resp *resp = data;

	cli_json_object(j);
	cli_json_key(j, "servers");
	cli_json_array(j);
	for (size_t i = 0; i < resp->n_hosts; i++)
		write_hosts(j, &resp->hosts[i]);
	cli_json_array_end(j);
	cli_json_key(j, "host_errors");
	cli_json_object(j);
	for (size_t i = 0; i < resp->errors.n; i++)
		cli_json_set_string(j, resp->errors.v[i].text, resp->errors.v[i].hosts);
	cli_json_object_end(j);
	cli_json_set_string(j, "unchecked", resp->unchecked);
	cli_json_object_end(j);
}

static int
add_hosts(const struct daosctl_host_trust *h, struct strbuf *out)
{
	static const char *const titles[] = {"Use", "Subject", "CA", "Valid Until", "Serial"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	if (t == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < h->n_certificates; i++) {
		const struct daosctl_trusted *c = &h->certificates[i];

		cli_table_row(t);
		cli_table_cell(t, 0, "%s%s%s", c->use, str_empty(c->file) ? "" : " ", c->file);
		cli_table_cell(t, 1, "%s", c->subject);
		cli_table_cell(t, 2, "%.8s", str_empty(c->ca_key_id) ? "none" : c->ca_key_id);
		cli_table_cell(t, 3, "%s", c->revoked ? "revoked" : c->not_after);
		cli_table_cell(t, 4, "%s", c->serial);
	}
	escape_addf(out, "%s\n", h->hosts);
	if (cli_table_print(t, 2, out) < 0)
		return -ENOMEM;
	strbuf_addf(out, "  Revoked certificates: %u%s\n", h->n_revoked,
		    h->has_all_revocations ? ", the complete list" : "");
	for (size_t i = 0; i < h->n_problems; i++)
		escape_addf(out, "  Problem: %s\n", h->problems[i]);
	strbuf_add_char(out, '\n');
	return 0;
}

static int
judge(const struct daosctl_trust_resp *resp, struct cli_error *e)
{
	size_t n = 0;

	for (size_t i = 0; i < resp->n_hosts; i++)
		if (resp->hosts[i].n_problems > 0)
			n += resp->hosts[i].n_hosts;
	if (n > 0)
		return cli_error_set(e, -EREMOTEIO, "%zu %s problems", n,
				     n == 1 ? "host has" : "hosts have");
	if (resp->errors.n > 0)
		return dmg_host_errors(e, &resp->errors);
	return str_empty(resp->unchecked)
		   ? 0
		   : cli_error_set(e, -EREMOTEIO, "the check is incomplete: %s", resp->unchecked);
}

int
dmg_system_certificates(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_certificates_args  *a   = args;
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct daosctl_trust_req  req = {.ca_path = a->ca_path, .all_members = a->hosts == NULL};
	struct daosctl_trust_resp resp;
	struct daosctl_error      error;
	int                       r = cli_refuse_extra(call, e);

	r = r ?: dmg_check_host_names(call, a->hosts, e);
	if (r < 0)
		return r;
	r = daosctl_system_trust(dmg_control(call), &req, &resp, &error);
	if (r != 0)
		return dmg_error(e, r, &error);
	for (size_t i = 0; r == 0 && i < resp.n_hosts; i++)
		r = add_hosts(&resp.hosts[i], &out);
	r = r ?: dmg_host_errors_text(&resp.errors, &out);
	r = r < 0 ? cli_error_set(e, r, "out of memory") : dmg_print_text(call, &out, e);
	r = r ?: judge(&resp, e);
	cli_print_envelope(call, write_json, &resp, e);
	daosctl_trust_resp_fini(&resp);
	return r;
}
