/* dmg system set-address and set-uuid: a host keeps its ranks under a new control address or UUID. */
#include "address.h"

#include "common/escape.h"
#include "common/ranks.h"

/* A reintegration erases the data that closed containers need, and only health warns of those. */
#define CHECK_POOLS "To see what the pools need, run: " CMD("dmg system health") "\n"

#define AT(member) offsetof(struct daosctl_set_address_req, member)

const struct cli_option dmg_address_options[] = {
    {'f', "force", CLI_BOOL, AT(force),
     .help = "Move joined ranks although the old address does not answer; first make sure that "
	     "no engine runs there"},
    CLI_OPTIONS_END,
};

const struct cli_word dmg_address_words[] = {
    {.name       = "old-address",
     .offset     = AT(old_address),
     .required   = true,
     .help       = "The numeric control address until now, with an optional port",
     .value_name = "OLD"},
    {.name       = "new-address",
     .offset     = AT(new_address),
     .required   = true,
     .help       = "The new numeric address, with an optional port",
     .value_name = "NEW"},
    {0},
};

static void
write_result(struct cli_json *j, const void *data)
{
	const struct daosctl_set_address_resp *resp = data;

	cli_json_object(j);
	cli_json_set_string(j, "address", resp->address);
	cli_json_set_string(j, "ranks", resp->ranks);
	cli_json_set_bool(j, "replica_changed", resp->replica_changed);
	cli_json_object_end(j);
}

int
dmg_system_set_address(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf  out = STRBUF_INIT;
	struct daosctl_set_address_resp       resp;
	struct daosctl_error                  error;
	const struct daosctl_set_address_req *req = args;
	int                                   r   = dmg_check_host_names(call, req->old_address, e)
							?: dmg_check_host_names(call, req->new_address, e);

	if (r != 0)
		return r;
	r = daosctl_system_set_address(dmg_control(call), req, &resp, &error);
	if (r != 0)
		return dmg_failed(e, r, &error, "system set-address");
	escape_addf(&out, "Ranks now at %s: %s\n", resp.address, resp.ranks);
	if (resp.replica_changed)
		dmg_add_warning(
		    call, &out,
		    "The replica has moved too: update mgmt_svc_replicas on all hosts.");
	escape_addf(&out, CHECK_POOLS);
	r = dmg_print_text(call, &out, e);
	cli_print_envelope(call, write_result, &resp, NULL);
	return r;
}

const struct cli_word dmg_uuid_words[] = {
    {.name       = "rank",
     .offset     = offsetof(struct dmg_uuid_args, rank),
     .required   = true,
     .help       = "The rank whose join was refused",
     .value_name = "RANK"},
    {.name       = "uuid",
     .offset     = offsetof(struct dmg_uuid_args, uuid),
     .required   = true,
     .help       = "The UUID that the refusal names",
     .value_name = "UUID"},
    {0},
};

int
dmg_system_set_uuid(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_uuid_args          *a   = args;
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct fault                         f   = FAULT_INIT;
	struct daosctl_error                 error;
	uint32_t                             rank;
	int                                  r = rank_parse(a->rank, &rank, &f);

	if (r < 0)
		return cli_error_set(e, r, "%s", f.description);
	r = daosctl_system_set_uuid(dmg_control(call), rank, a->uuid, &error);
	if (r != 0)
		return dmg_failed(e, r, &error, "system set-uuid");
	escape_addf(&out, "Rank %u now has the UUID %s\n" CHECK_POOLS, rank, a->uuid);
	return dmg_print_text(call, &out, e);
}
