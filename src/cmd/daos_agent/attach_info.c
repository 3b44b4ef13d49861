/* The commands that ask the management service: server-version and dump-attachinfo. */
#include <stdio.h>
#include <string.h>

#include "cli/json.h"
#include "common/escape.h"
#include "common/user_file.h"
#include "daos_agent.h"

#define SERVER_NAME "DAOS Control Server"

struct answer {
	struct da_setup          setup;
	Mgmt__GetAttachInfoResp *resp;
};

static void
answer_fini(struct answer *a)
{
	if (a->resp != NULL)
		mgmt__get_attach_info_resp__free_unpacked(a->resp, NULL);
	da_setup_fini(&a->setup);
}

static int
ask(struct answer *a, struct cli_call *call, struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	int          r = da_setup_init(&a->setup, call, DA_QUERY, e);

	if (r < 0)
		return r;
	r = agent_read_attach_info(a->setup.cfg, a->setup.tls, &a->resp, &f);
	if (r < 0) {
		(void)da_fail(e, r, &f);
		cli_error_wrap(e, "GetAttachInfo failed");
	}
	return r;
}

static const Mgmt__BuildInfo *
build_of(const Mgmt__GetAttachInfoResp *resp)
{
	static const Mgmt__BuildInfo none = MGMT__BUILD_INFO__INIT;

	return resp->build_info != NULL ? resp->build_info : &none;
}

static const char *
version_text(const Mgmt__BuildInfo *build, char *buf, size_t size)
{
	(void)snprintf(buf, size, "%u.%u.%u", build->major, build->minor, build->patch);
	return buf;
}

static void
write_version(struct cli_json *j, const void *data)
{
	const Mgmt__BuildInfo *build = data;
	char                   version[40];

	cli_json_object(j);
	cli_json_set_string(j, "name", SERVER_NAME);
	cli_json_set_string(j, "version", version_text(build, version, sizeof(version)));
	if (!str_empty(build->tag))
		cli_json_set_string(j, "build_info", build->tag);
	cli_json_object_end(j);
}

int
da_server_version(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(answer_fini) struct answer a = {0};
	char                                 version[40];
	int                                  r = ask(&a, call, e);

	if (r < 0)
		return r;
	if (!call->json)
		(void)printf(SERVER_NAME " version %s\n",
			     version_text(build_of(a.resp), version, sizeof(version)));
	cli_print_envelope(call, write_version, build_of(a.resp), NULL);
	return 0;
}

static void
write_ranks(struct cli_json *j, const char *key, Mgmt__GetAttachInfoResp__RankUri *const *ranks,
	    size_t n)
{
	if (!cli_json_list(j, key, n))
		return;
	for (size_t i = 0; i < n; i++) {
		cli_json_object(j);
		cli_json_set_u64(j, "rank", ranks[i]->rank);
		cli_json_set_string(j, "uri", ranks[i]->uri);
		cli_json_set_u64(j, "provider_idx", ranks[i]->provider_idx);
		cli_json_set_u64(j, "num_ctxs", ranks[i]->num_ctxs);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
}

static void
write_hint(struct cli_json *j, const Mgmt__ClientNetHint *hint)
{
	static const Mgmt__ClientNetHint none = MGMT__CLIENT_NET_HINT__INIT;

	hint = hint != NULL ? hint : &none;
	cli_json_object(j);
	cli_json_set_string(j, "provider", hint->provider);
	cli_json_set_string(j, "interface", hint->interface);
	cli_json_set_string(j, "domain", hint->domain);
	cli_json_set_u64(j, "crt_timeout", hint->crt_timeout);
	cli_json_set_u64(j, "net_dev_class", hint->net_dev_class);
	cli_json_set_i64(j, "srv_srx_set", hint->srv_srx_set);
	cli_json_set_strings(j, "env_vars", (const char *const *)hint->env_vars, hint->n_env_vars);
	cli_json_set_u64(j, "provider_idx", hint->provider_idx);
	cli_json_object_end(j);
}

static void
write_build(struct cli_json *j, const Mgmt__BuildInfo *build)
{
	cli_json_object(j);
	cli_json_set_u64(j, "major", build->major);
	cli_json_set_u64(j, "minor", build->minor);
	cli_json_set_u64(j, "patch", build->patch);
	if (!str_empty(build->tag))
		cli_json_set_string(j, "tag", build->tag);
	cli_json_object_end(j);
}

static void
write_attach_info(struct cli_json *j, const void *data)
{
	const Mgmt__GetAttachInfoResp *resp = data;

	cli_json_object(j);
	cli_json_set_string(j, "sys", resp->sys);
	write_ranks(j, "rank_uris", resp->rank_uris, resp->n_rank_uris);
	write_ranks(j, "secondary_rank_uris", resp->secondary_rank_uris,
		    resp->n_secondary_rank_uris);
	if (cli_json_list(j, "ms_ranks", resp->n_ms_ranks)) {
		for (size_t i = 0; i < resp->n_ms_ranks; i++)
			cli_json_u64(j, resp->ms_ranks[i]);
		cli_json_array_end(j);
	}
	cli_json_key(j, "client_net_hint");
	write_hint(j, resp->client_net_hint);
	if (cli_json_list(j, "secondary_client_net_hints", resp->n_secondary_client_net_hints)) {
		for (size_t i = 0; i < resp->n_secondary_client_net_hints; i++)
			write_hint(j, resp->secondary_client_net_hints[i]);
		cli_json_array_end(j);
	}
	cli_json_key(j, "build_info");
	write_build(j, build_of(resp));
	cli_json_object_end(j);
}

/* The format of CaRT's attach_info_tmp files. */
static int
format_ranks(const struct answer *a, struct strbuf *out, struct fault *f)
{
	Mgmt__GetAttachInfoResp chosen = MGMT__GET_ATTACH_INFO_RESP__INIT;
	int r = agent_select_provider(a->resp, a->setup.cfg->provideridx, &chosen, f);

	if (r < 0)
		return r;
	escape_addf(out, "name %s\nsize %zu\nall\n",
		    str_empty(chosen.sys) ? a->setup.cfg->name : chosen.sys, chosen.n_rank_uris);
	for (size_t i = 0; i < chosen.n_rank_uris; i++)
		escape_addf(out, "%u %s\n", chosen.rank_uris[i]->rank, chosen.rank_uris[i]->uri);
	free(chosen.rank_uris);
	return strbuf_error(out);
}

int
da_dump_attach_info(struct cli_call *call, void *args, struct cli_error *e)
{
	const char                          *output = ((const struct da_output_args *)args)->output;
	_cleanup_(answer_fini) struct answer a      = {0};
	_cleanup_(strbuf_fini) struct strbuf text   = STRBUF_INIT;
	struct fault                         f      = FAULT_INIT;
	int                                  r      = ask(&a, call, e);

	if (r < 0)
		return r;
	if (call->json) {
		if (output != NULL && !str_eq(output, "stdout"))
			cli_print_notice(
			    "--output is not written with --json: redirect standard output");
		cli_print_envelope(call, write_attach_info, a.resp, NULL);
		return 0;
	}
	r = format_ranks(&a, &text, &f);
	if (r < 0)
		return da_fail(e, r, &f);
	if (output == NULL || str_eq(output, "stdout")) {
		(void)fputs(strbuf_str(&text), stdout);
		return 0;
	}
	r = user_file_write(output, text.s, text.len, false);
	return r < 0 ? cli_error_set(e, r, "failed to create \"%s\": %s", output, strerror(-r)) : 0;
}
