/* Runs dmg system mute, unmute and list-mutes, which all print a list of mutes. */
#include "mutes.h"

#include "common/escape.h"
#include "common/host_names.h"
#include "common/time_parse.h"
#include "health.h"

static int
parse_duration(const char *value, void *target, struct strbuf *why)
{
	uint64_t ms;

	if (time_parse_duration(value, &ms) < 0) {
		strbuf_add(why, "give a number and a unit, as in 30m, 4h, 2d or 1w");
		return -EINVAL;
	}
	*(uint32_t *)target = (uint32_t)MIN(ms / 1000, (uint64_t)UINT32_MAX);
	return 0;
}

#define AT(member) offsetof(struct dmg_mute_args, member)

// clang-format off
#define FILTER_OPTIONS \
    {0, "hosts", CLI_CUSTOM, AT(filter.hosts), .kind = "host set", .parse = dmg_parse_nonempty_hosts, \
     .help = "Only the problems of these hosts"}, \
    {'r', "ranks", CLI_CUSTOM, AT(filter.ranks), .kind = "rank set", .parse = dmg_parse_nonempty_ranks, \
     .help = "Only the problems of these ranks"}, \
    {'p', "pool", CLI_CUSTOM, AT(filter.pool), .kind = "pool", .parse = dmg_parse_nonempty, \
     .help = "Only the problems of the pool with this label or UUID", .complete = dmg_complete_pool}
// clang-format on

const struct cli_option dmg_mute_options[] = {
    {0, "for", CLI_CUSTOM, AT(duration_s), .kind = "duration", .parse = parse_duration,
     .required = true, .help = "How long, as in 30m, 4h or 2d; at most 90d"},
    {0, "reason", CLI_STRING, AT(reason), .help = "A note for other administrators"},
    FILTER_OPTIONS,
    CLI_OPTIONS_END,
};

const struct cli_option dmg_unmute_options[] = {FILTER_OPTIONS, CLI_OPTIONS_END};

const struct cli_word dmg_mute_words[] = {
    {.name       = "id",
     .offset     = AT(filter.id),
     .required   = true,
     .help       = "The health check, such as RANK_NOT_JOINED",
     .value_name = "ID",
     .complete   = dmg_complete_check},
    {0},
};

static void
write_mutes(struct cli_json *j, const void *data)
{
	const struct daosctl_mutes *mutes = data;
	char                        until[TIMESTAMP_SIZE];

	cli_json_object(j);
	cli_json_key(j, "mutes");
	cli_json_array(j);
	for (size_t i = 0; i < mutes->n; i++) {
		const struct daosctl_mute *m = &mutes->v[i];

		cli_json_object(j);
		cli_json_set_string(j, "id", m->id);
		cli_json_set_string(j, "hosts", m->host);
		cli_json_set_string(j, "ranks", m->ranks);
		cli_json_set_string(j, "pool", m->pool);
		cli_json_set_string(j, "summary", m->summary);
		cli_json_set_string(j, "until", dmg_mute_end(m->until_ms, until));
		cli_json_set_string(j, "reason", m->reason);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_object_end(j);
}

static int
print_mutes(struct cli_call *call, const struct daosctl_mutes *mutes, bool lifted,
	    struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	char                                 until[TIMESTAMP_SIZE];

	if (mutes->n == 0)
		strbuf_add(&out, "No problem is muted\n");
	for (size_t i = 0; i < mutes->n; i++) {
		_cleanup_(strbuf_fini) struct strbuf problem = STRBUF_INIT, named = STRBUF_INIT;
		const struct daosctl_mute           *m = &mutes->v[i];

		if (lifted)
			strbuf_add(&out, "No longer muted: ");
		else
			strbuf_addf(&out, "Muted until %s: ", dmg_mute_end(m->until_ms, until));
		dmg_add_subject(&problem, m->id, m->pool, m->ranks, m->host);
		strbuf_addf(&problem, ": %s", m->summary);
		host_names_add_text(&named, strbuf_str(&problem));
		if (strbuf_error(&problem) != 0 || strbuf_error(&named) != 0)
			out.error = -ENOMEM;
		escape_addf(&out, "%s%s%s\n", strbuf_str(&named),
			    str_empty(m->reason) ? "" : ". Reason: ", m->reason);
	}
	cli_print_envelope(call, write_mutes, mutes, NULL);
	return dmg_print_text(call, &out, e);
}

enum action { MUTE, UNMUTE, LIST };

static int
run(struct cli_call *call, enum action action, const struct dmg_mute_args *a, struct cli_error *e)
{
	_cleanup_(daosctl_mutes_fini) struct daosctl_mutes mutes = {0};
	struct daosctl_error                               error;
	/* A second word would be a subject that was not selected. */
	int r = cli_refuse_extra(call, e);

	if (r < 0)
		return r;
	if (action != LIST && str_empty(a->filter.id))
		return cli_error_set(e, -EINVAL, "the id of the health check is empty");
	if (action == MUTE)
		r = daosctl_system_mute(dmg_control(call), &a->filter, a->duration_s, a->reason,
					&mutes, &error);
	else if (action == UNMUTE)
		r = daosctl_system_unmute(dmg_control(call), &a->filter, &mutes, &error);
	else
		r = daosctl_system_list_mutes(dmg_control(call), &mutes, &error);
	if (r == 0)
		return print_mutes(call, &mutes, action == UNMUTE, e);
	return dmg_failed(e, r, &error, call->command->path);
}

int
dmg_system_mute(struct cli_call *call, void *args, struct cli_error *e)
{
	return run(call, MUTE, args, e);
}

int
dmg_system_unmute(struct cli_call *call, void *args, struct cli_error *e)
{
	return run(call, UNMUTE, args, e);
}

int
dmg_system_list_mutes(struct cli_call *call, void *args, struct cli_error *e)
{
	return run(call, LIST, args, e);
}
