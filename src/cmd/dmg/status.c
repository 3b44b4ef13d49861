/* The command dmg system status, and its JSON, which leaves nothing out. */
#include "status.h"

#include "common/error_cause.h"
#include "health.h"

#define MIN_WIDTH 80U

static void
write_versions(struct cli_json *j, const char *key, const struct ctl_versions *versions,
	       bool of_engines)
{
	cli_json_key(j, key);
	cli_json_array(j);
	vec_foreach (&versions->list, v) {
		cli_json_object(j);
		cli_json_set_string(j, "version", v->daos);
		if (of_engines)
			cli_json_set_bool(j, "unqualified", v->is_unqualified);
		else
			cli_json_set_string(j, "project_version", v->release);
		cli_json_set_u64(j, of_engines ? "ranks" : "hosts", v->count);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
}

static void
write_groups(struct cli_json *j, const char *key, const struct ctl_word_counts *groups)
{
	cli_json_key(j, key);
	cli_json_object(j);
	vec_foreach (&groups->list, group)
		cli_json_set_u64(j, group->word, group->count);
	cli_json_object_end(j);
}

static void
write_servers(struct cli_json *j, const struct ctl_overview *o)
{
	write_versions(j, "versions", &o->servers, false);
	write_versions(j, "engine_versions", &o->engines, true);
	cli_json_set_string(j, "leader", o->leader);
	cli_json_key(j, "replicas");
	cli_json_array(j);
	vec_foreach (&o->replicas, replica) {
		cli_json_object(j);
		cli_json_set_string(j, "address", replica->address);
		cli_json_set_bool(j, "up", replica->is_up);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
}

static void
write_ranks(struct cli_json *j, const struct ctl_overview *o)
{
	cli_json_object(j);
	cli_json_set_u64(j, "total", o->n_ranks);
	cli_json_set_u64(j, "joined_unreachable", o->n_unreachable);
	write_groups(j, "states", &o->rank_states);
	write_groups(j, "conditions", &o->rank_conditions);
	cli_json_object_end(j);
}

static void
write_pools(struct cli_json *j, const struct ctl_overview *o)
{
	cli_json_object(j);
	cli_json_set_u64(j, "total", o->n_pools);
	cli_json_set_u64(j, "degraded", o->n_degraded);
	cli_json_set_u64(j, "unanswered", o->n_unanswered);
	write_groups(j, "conditions", &o->pool_conditions);
	cli_json_object_end(j);
}

static void
write_capacity(struct cli_json *j, const struct ctl_overview *o)
{
	cli_json_object(j);
	cli_json_set_u64(j, "pools", o->n_with_space);
	for (size_t i = 0; i < ARRAY_SIZE(o->tiers); i++) {
		cli_json_key(j, i == 0 ? "scm" : "nvme");
		cli_json_object(j);
		cli_json_set_u64(j, "total_bytes", o->tiers[i].total_bytes);
		cli_json_set_u64(j, "free_bytes", o->tiers[i].free_bytes);
		cli_json_set_string(j, "fullest_pool", o->tiers[i].fullest_pool);
		cli_json_set_u64(j, "fullest_percent", o->tiers[i].fullest_percent);
		cli_json_object_end(j);
	}
	cli_json_object_end(j);
}

static void
write_rebuilds(struct cli_json *j, const struct ctl_overview *o)
{
	cli_json_array(j);
	vec_foreach (&o->rebuilds, rebuild) {
		cli_json_object(j);
		cli_json_set_string(j, "pool", rebuild->pool);
		cli_json_set_string(j, "state", rebuild->state);
		cli_json_set_u64(j, "objects", rebuild->objects);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
}

static void
write_maintenance(struct cli_json *j, const struct ctl_overview *o)
{
	cli_json_array(j);
	vec_foreach (&o->maintenance, m) {
		cli_json_object(j);
		cli_json_set_string(j, "host", m->host);
		cli_json_set_string(j, "kind", m->kind);
		cli_json_set_string(j, "state", m->state);
		cli_json_set_string(j, "ranks", m->ranks);
		cli_json_set_string(j, "progress", m->progress);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
}

static void
write_status(struct cli_json *j, const void *data)
{
	static const struct {
		const char *key;
		void (*write)(struct cli_json *j, const struct ctl_overview *o);
	} from_database[] = {
	    {"ranks", write_ranks},
	    {"pools", write_pools},
	    {"capacity", write_capacity},
	    {"rebuilds", write_rebuilds},
	    {"maintenance", write_maintenance},
	};
	const struct ctl_overview *o = data;

	cli_json_object(j);
	cli_json_set_string(j, "name", o->name);
	cli_json_key(j, "health");
	dmg_json_health(j, &o->health);
	write_servers(j, o);
	for (size_t i = 0; i < ARRAY_SIZE(from_database); i++) {
		cli_json_key(j, from_database[i].key);
		if (o->has_database)
			from_database[i].write(j, o);
		else
			cli_json_null(j);
	}
	cli_json_object_end(j);
}

int
dmg_system_status(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(ctl_overview_fini) struct ctl_overview overview = {0};
	_cleanup_(strbuf_fini) struct strbuf             out      = STRBUF_INIT;
	struct daosctl_error                             error;
	int r = ctl_overview_read(dmg_control(call), &overview, &error);

	if (r != 0)
		return dmg_failed(e, r, &error, call->command->path);
	dmg_add_status(&out, &overview, MAX(diag_width(STDOUT_FILENO), MIN_WIDTH));
	r = dmg_print_text(call, &out, e);
	if (r == 0 && !overview.has_answer) {
		r          = cli_error_set(e, -EHOSTUNREACH, "no server answers");
		e->cause   = CAUSE_UNREACHABLE;
		e->is_told = !call->json;
	}
	cli_print_envelope(call, write_status, &overview, e);
	return r;
}
