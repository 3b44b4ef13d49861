/*
 * dmg system replica: the replicas of the management service.
 */
#include <daos_control/replicas.h>
#include <inttypes.h>
#include <stdio.h>

#include "common/escape.h"
#include "dmg.h"

static void
set_u64_or_null(struct cli_json *j, const char *key, uint64_t v, bool known)
{
	if (known)
		cli_json_set_u64(j, key, v);
	else
		cli_json_set_null(j, key);
}

static void
write_replicas(struct cli_json *j, const void *data)
{
	const struct daosctl_replica_list_resp *r = data;

	cli_json_object(j);
	cli_json_list(j, "replicas", r->n_replicas);
	for (size_t i = 0; i < r->n_replicas; i++) {
		const struct daosctl_replica *one = &r->replicas[i];

		cli_json_object(j);
		cli_json_set_string(j, "address", one->address);
		cli_json_set_string(j, "role", daosctl_replica_role_name(one->role));
		cli_json_set_string(j, "state", one->state);
		set_u64_or_null(j, "data_version", one->data_version, one->answers);
		set_u64_or_null(j, "leader_heard_ms_ago", one->age_ms,
				one->answers && one->age_ms != DAOSCTL_AGE_NEVER);
		if (one->checksum[0] == '\0')
			cli_json_set_null(j, "checksum");
		else
			cli_json_set_string(j, "checksum", one->checksum);
		if (str_empty(daosctl_replica_generation(r, i)))
			cli_json_set_null(j, "generation");
		else
			cli_json_set_string(j, "generation", daosctl_replica_generation(r, i));
		cli_json_object_end(j);
	}
	cli_json_list_end(j, r->n_replicas);
	cli_json_object_end(j);
}

/* How long ago it heard from the leader, in a unit that fits. */
static void
add_age(struct cli_table *t, uint64_t ms)
{
	if (ms == DAOSCTL_AGE_NEVER)
		cli_table_cell(t, 4, "never");
	else if (ms < 10000)
		cli_table_cell(t, 4, "%" PRIu64 ".%" PRIu64 " s ago", ms / 1000, ms % 1000 / 100);
	else if (ms < 600000)
		cli_table_cell(t, 4, "%" PRIu64 " s ago", ms / 1000);
	else
		cli_table_cell(t, 4, "%" PRIu64 " min ago", ms / 60000);
}

int
dmg_system_replica_list(struct cli_call *call, void *args, struct cli_error *e)
{
	static const char *const titles[] = {"Replica",      "Role",       "State", "Data Version",
					     "Leader Heard", "Generation", "Host"};
	_cleanup_(cli_table_freep) struct cli_table *t     = NULL;
	bool                                         named = false;
	struct daosctl_replica_list_resp             resp;
	struct daosctl_error                         error;
	int r = daosctl_replica_list(dmg_control(call), &resp, &error);

	if (r != 0)
		return dmg_failed(e, r, &error, "system replica list");
	for (size_t i = 0; !named && i < resp.n_replicas; i++)
		named = dmg_has_host_name(resp.replicas[i].address);
	t = cli_table_new(titles, ARRAY_SIZE(titles) - !named);
	for (size_t i = 0; t != NULL && i < resp.n_replicas; i++) {
		const struct daosctl_replica *one = &resp.replicas[i];
		const char                   *generation = daosctl_replica_generation(&resp, i);

		cli_table_row(t);
		cli_table_cell(t, 0, "%s", one->address);
		cli_table_cell(t, 1, "%s", daosctl_replica_role_name(one->role));
		cli_table_error(t, 2, one->state);
		cli_table_cell(t, 3, "-");
		cli_table_cell(t, 4, "-");
		cli_table_cell(t, 5, "%s", str_empty(generation) ? "-" : generation);
		if (named)
			dmg_host_name_cell(t, 6, one->address);
		if (one->answers)
			cli_table_cell(t, 3, "%" PRIu64, one->data_version);
		if (one->answers && one->role != DAOSCTL_REPLICA_LEADER)
			add_age(t, one->age_ms);
	}
	r = dmg_print_table(call, t, "", e);
	cli_print_envelope(call, write_replicas, &resp, NULL);
	daosctl_replica_list_resp_fini(&resp);
	return r;
}

/* ---- changes ---- */

static void
write_voters(struct cli_json *j, const void *data)
{
	const struct daosctl_replica_change_resp *r = data;

	cli_json_object(j);
	cli_json_set_strings(j, "replicas", r->voters, r->n_voters);
	cli_json_object_end(j);
}

static int
finish(struct cli_call *call, int r, struct daosctl_replica_change_resp *resp,
       const struct daosctl_error *error, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	if (r != 0)
		return dmg_failed(e, r, error, call->command->path);
	strbuf_add(&out, "Replicas: ");
	for (size_t i = 0; i < resp->n_voters; i++)
		escape_addf(&out, "%s%s", i == 0 ? "" : ", ", resp->voters[i]);
	strbuf_add_char(&out, '\n');
	if (resp->n_voters % 2 == 0) {
		char text[128];

		(void)snprintf(text, sizeof(text),
			       "%zu replicas lose their quorum if %zu of them fail%s: add or remove one more",
			       resp->n_voters, resp->n_voters / 2, resp->n_voters == 2 ? "s" : "");
		dmg_add_warning(call, &out, text);
	}
	r = dmg_print_text(call, &out, e);
	cli_print_envelope(call, write_voters, resp, NULL);
	daosctl_replica_change_resp_fini(resp);
	return r;
}

typedef int (*change_fn)(struct daosctl *c, const char *host, struct daosctl_replica_change_resp *ret,
			 struct daosctl_error *e);

static int
change(struct cli_call *call, const struct dmg_replica_args *a, change_fn fn, struct cli_error *e)
{
	struct daosctl_replica_change_resp resp;
	struct daosctl_error               error;
	int                                r = dmg_check_host_names(call, a->host, e);

	return r ?: finish(call, fn(dmg_control(call), a->host, &resp, &error), &resp, &error, e);
}

int
dmg_system_replica_add(struct cli_call *call, void *args, struct cli_error *e)
{
	return change(call, args, daosctl_replica_add, e);
}

int
dmg_system_replica_remove(struct cli_call *call, void *args, struct cli_error *e)
{
	return change(call, args, daosctl_replica_remove, e);
}

static void
write_set_aside(struct cli_json *j, const void *data)
{
	const struct daosctl_replica_change_resp *r = data;

	cli_json_object(j);
	cli_json_set_strings(j, "set_aside", r->voters, r->n_voters);
	cli_json_object_end(j);
}

int
dmg_system_replica_choose(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	const struct dmg_replica_args       *a   = args;
	struct daosctl_replica_change_resp   resp;
	struct daosctl_error                 error;
	int                                  r = dmg_check_host_names(call, a->host, e);

	if (r != 0)
		return r;
	r = daosctl_replica_choose(dmg_control(call), a->host, &resp, &error);
	if (r != 0)
		return finish(call, r, NULL, &error, e);
	escape_addf(&out, "The database of %s is kept\n", a->host);
	for (size_t i = 0; i < resp.n_voters; i++)
		escape_addf(&out, "%s has set its database aside\n", resp.voters[i]);
	r = dmg_print_text(call, &out, e);
	cli_print_envelope(call, write_set_aside, &resp, NULL);
	daosctl_replica_change_resp_fini(&resp);
	return r;
}

static void
write_leader(struct cli_json *j, const void *data)
{
	cli_json_object(j);
	cli_json_set_string(j, "leader", data);
	cli_json_object_end(j);
}

int
dmg_system_replica_transfer(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	const struct dmg_replica_args       *a   = args;
	struct daosctl_replica_change_resp   resp;
	struct daosctl_error                 error;
	const char                          *leader;
	int                                  r = cli_refuse_extra(call, e);

	r = r ?: dmg_check_host_names(call, a->host, e);
	if (r != 0)
		return r;
	r = daosctl_replica_transfer(dmg_control(call), a->host, &resp, &error);
	if (r != 0)
		return finish(call, r, NULL, &error, e);
	leader = resp.n_voters > 0 ? resp.voters[0] : a->host;
	escape_addf(&out, "Leader: %s\n", leader);
	r = dmg_print_text(call, &out, e);
	cli_print_envelope(call, write_leader, leader, NULL);
	daosctl_replica_change_resp_fini(&resp);
	return r;
}
