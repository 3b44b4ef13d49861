/* dmg system events: prints the event history, and follows it. */
#include "events.h"

#include <daos_control/health.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/diagnostic.h"
#include "common/escape.h"
#include "common/host_names.h"
#include "common/log.h"
#include "common/time_parse.h"
#include "common/timestamp.h"
#include "control/system/unmatched.h"
#include "event_text.h"

#define DEFAULT_COUNT  100
#define FOLLOW_COUNT   10
#define FOLLOW_WAIT_MS 30000
#define NS_PER_MS      1000000
#define TIME_SIZE      40

/* ---- options ---- */

static int
parse_time(const char *value, void *target, struct strbuf *why)
{
	struct timespec now;
	uint64_t       *ms = target;

	(void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail */
	if (time_parse(value, (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / NS_PER_MS, ms) <
	    0) {
		strbuf_add(why,
			   "use a time such as \"2026-01-31 14:00\" or 2026-01-31T13:00:00Z, or "
			   "an age such as 90s, 1h30m or 2d");
		return -EINVAL;
	}
	*ms = MAX(*ms, 1); /* 0 means no condition */
	return 0;
}

static int
parse_count(const char *value, void *target, struct strbuf *why)
{
	struct dmg_events_args *a = target;

	a->has_count = true;
	if (str_eq(value, "all")) {
		a->req.count = 0;
		return 0;
	}
	if (str_to_u32(value, 10, &a->req.count) == 0 && a->req.count > 0)
		return 0;
	strbuf_add(why, "use a number above 0, or all");
	return -EINVAL;
}

#define AT(member) offsetof(struct dmg_events_args, member)

const struct cli_option dmg_events_options[] = {
    {0, "since", CLI_CUSTOM, AT(req.since_ms), .kind = "time", .parse = parse_time,
     .help = "Events from this time on, as in \"2026-01-31 14:00\" or 2h"},
    {0, "until", CLI_CUSTOM, AT(req.until_ms), .kind = "time", .parse = parse_time,
     .help = "Events up to this time"},
    {'s', "severity", CLI_CUSTOM, AT(req.severity), .kind = "severity", .parse = dmg_parse_nonempty,
     .help = "Events of this severity or worse: error, warning or notice"},
    {'k', "kind", CLI_CUSTOM, AT(req.kinds), .kind = "list", .parse = dmg_parse_nonempty,
     .help = "Events of these kinds: ras, admin, system"},
    {0, "id", CLI_CUSTOM, AT(req.ids), .kind = "list", .parse = dmg_parse_nonempty,
     .help = "Events with these ids, as in engine_died,pool_*"},
    {'r', "ranks", CLI_CUSTOM, AT(req.ranks), .kind = "rank set", .parse = dmg_parse_nonempty_ranks,
     .help = "Events about these ranks, as in 0-3,7"},
    {0, "hosts", CLI_CUSTOM, AT(req.hosts), .kind = "host set", .parse = dmg_parse_nonempty_hosts,
     .help = "Events on these hosts or about their ranks"},
    {'p', "pool", CLI_CUSTOM, AT(req.pool), .kind = "pool", .parse = dmg_parse_nonempty,
     .help = "Events about the pool with this label or UUID", .complete = dmg_complete_pool},
    {'n', "count", CLI_CUSTOM, 0, .kind = "count", .parse = parse_count,
     .help = "How many of the newest events to show, or all (default: 100)"},
    {0, "after", CLI_CUSTOM, AT(req.after), .kind = "cursor", .parse = dmg_parse_nonempty,
     .help = "Events after this cursor of an earlier JSON output"},
    {'f', "follow", CLI_BOOL, AT(follow), .help = "Print new events as they occur"},
    CLI_OPTIONS_END,
};

/* ---- JSON ---- */

static void
write_event(struct cli_json *j, const struct daosctl_event *e, struct daosctl_event_author author)
{
	char time[TIMESTAMP_SIZE];

	timestamp_utc(e->time_ms * NS_PER_MS, time);
	cli_json_object(j);
	cli_json_set_u64(j, "seq", e->seq);
	cli_json_set_string(j, "time", time);
	cli_json_set_string(j, "kind", e->kind);
	cli_json_set_string(j, "id", e->id);
	cli_json_set_string(j, "severity", e->severity);
	cli_json_set_string(j, "message", e->message);
	cli_json_set_string(j, "host", e->host);
	cli_json_set_string(j, "address", e->address);
	cli_json_set_string(j, "ranks", e->ranks);
	cli_json_set_string(j, "pool_uuid", e->pool_uuid);
	cli_json_set_string(j, "pool_label", e->pool_label);
	cli_json_set_u64(j, "count", e->count);
	cli_json_set_string(j, "caller", e->caller);
	cli_json_set_string(j, "role", e->role);
	cli_json_set_string(j, "name", author.name);
	cli_json_set_string(j, "serial", author.serial);
	cli_json_set_string(j, "result", e->result);
	cli_json_set_string(j, "error", e->error);
	cli_json_object_end(j);
}

void
dmg_json_events_extent(struct cli_json *j, const struct daosctl_events *events)
{
	struct daosctl_events_extent extent               = daosctl_events_get_extent(events);
	char                         time[TIMESTAMP_SIZE] = "";

	if (extent.complete_seq != 0)
		timestamp_utc(extent.complete_time_ms * NS_PER_MS, time);
	cli_json_set_bool(j, "truncated", extent.truncated);
	cli_json_set_string(j, "complete_since", time);
	cli_json_set_u64(j, "complete_seq", extent.complete_seq);
}

static void
write_events(struct cli_json *j, const void *data)
{
	const struct daosctl_events *events = data;

	cli_json_object(j);
	cli_json_key(j, "events");
	cli_json_array(j);
	for (size_t i = 0; i < events->n; i++)
		write_event(j, &events->v[i], daosctl_events_author(events, i));
	cli_json_array_end(j);
	cli_json_set_string(j, "cursor", events->cursor);
	cli_json_set_u64(j, "missed", events->missed);
	dmg_json_events_extent(j, events);
	cli_json_set_bool(j, "reset", events->reset);
	cli_json_set_bool(j, "stale", events->stale);
	cli_json_set_bool(j, "stalled", events->stalled);
	cli_json_set_string(j, "replica", events->replica);
	cli_json_object_end(j);
}

/* The usual envelope on one line. Strings have no raw newlines, so only the layout is removed. */
static void
add_json_line(const struct daosctl_events *events, struct strbuf *out)
{
	_cleanup_(strbuf_fini) struct strbuf indented = STRBUF_INIT;

	cli_json_envelope(write_events, events, NULL, &indented);
	for (const char *p = strbuf_str(&indented); *p != '\0'; p += strspn(p, "\n ")) {
		size_t len = strcspn(p, "\n");

		strbuf_add_len(out, p, len);
		p += len;
	}
	strbuf_add_char(out, '\n');
	out->error = out->error ?: indented.error;
}

/* ---- text ---- */

static const char *
local_time(uint64_t ms, char text[TIME_SIZE])
{
	time_t    seconds = (time_t)(ms / 1000);
	struct tm tm;

	if (localtime_r(&seconds, &tm) == NULL ||
	    strftime(text, TIME_SIZE, "%Y-%m-%dT%H:%M:%S%z", &tm) == 0)
		return "?";
	return text;
}

/* `TIME warning admin  pool_destroy (pool tank) failed: MESSAGE [by alice (admin) from 10.0.0.9]` */
static void
add_event(const struct daosctl_events *events, size_t index, struct strbuf *out)
{
	_cleanup_(dmg_event_text_fini) struct dmg_event_text text = {0};
	const struct daosctl_event                          *e    = &events->v[index];
	const char *serial = daosctl_events_author(events, index).serial;
	char        time[TIME_SIZE];

	if (dmg_describe_event(events, index, &text) != 0)
		out->error = -ENOMEM;
	escape_addf(out, "%s %-7s %-6s %s", local_time(e->time_ms, time), e->severity, e->kind,
		    e->id);
	if (text.subject.len > 0)
		escape_addf(out, " (%s)", strbuf_str(&text.subject));
	if (str_eq(e->result, "failed"))
		strbuf_add(out, " failed");
	if (text.message.len > 0)
		escape_addf(out, ": %s", strbuf_str(&text.message));
	if (text.caller.len > 0)
		escape_addf(out, " [%s%s%s]", strbuf_str(&text.caller),
			    serial[0] != '\0' ? ", certificate " : "", serial);
}

static void
add_line(const struct daosctl_events *events, size_t index, struct strbuf *out)
{
	_cleanup_(strbuf_fini) struct strbuf line     = STRBUF_INIT;
	const char                          *severity = events->v[index].severity;
	size_t                               from     = out->len;

	add_event(events, index, &line);
	out->error = out->error ?: line.error;
	diag_paragraph(&(struct diag_layout){.out = out, .width = diag_width(STDOUT_FILENO)},
		       strbuf_str(&line));
	terminal_paint_phrase(out, from, severity, terminal_tone(severity));
}

static void
print_notices(const struct daosctl_events *events, bool was_stale, bool was_stalled)
{
	_cleanup_(freep) char       *replica = host_names_text(events->replica);
	struct daosctl_events_extent extent  = daosctl_events_get_extent(events);
	char                         time[TIME_SIZE];

	if (events->stale && !was_stale)
		cli_notice(
		    "no leader answered with the event history; these events are from replica "
		    "%s and may lack the newest",
		    replica ?: events->replica);
	if (!events->stale && was_stale)
		cli_notice("the leader answers again");
	if (events->stalled && !was_stalled)
		cli_notice("the leader %s cannot store events, so the newest are missing; check "
			   "its free space and its log",
			   replica ?: events->replica);
	if (events->reset)
		cli_notice(
		    "the event history was replaced by an erase or a recovery; events may be "
		    "missing here");
	if (events->missed > 0)
		cli_notice("%" PRIu64 " events are missing here: the history dropped them before "
			   "they were read",
			   events->missed);
	if (extent.truncated)
		cli_notice("older events are missing: the history is complete only "
			   "since %s; the servers' logs may have older ones",
			   local_time(extent.complete_time_ms, time));
}

static int
print_events(struct cli_call *call, const struct daosctl_events *events, bool follow,
	     struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	if (call->json && !follow) {
		cli_print_envelope(call, write_events, events, NULL);
		return 0;
	}
	dmg_learn_event_hosts(events);
	for (size_t i = 0; !call->json && i < events->n; i++)
		add_line(events, i, &out);
	if (call->json)
		add_json_line(events, &out);
	if (!follow) {
		if (events->n == 0)
			strbuf_add(&out, daosctl_events_get_extent(events).truncated
					     ? "No retained events match.\n"
					     : "No events match.\n");
		return dmg_print_text(call, &out, e);
	}
	if (strbuf_error(&out) != 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	if (fputs(strbuf_str(&out), stdout) < 0 || fflush(stdout) != 0)
		return cli_error_set(e, -EIO, "cannot write the events: %s", strerror(errno));
	return 0;
}

/* ---- the command ---- */

static void
ignore_progress(uint64_t elapsed_ms, const char *trouble, void *arg)
{
}

static int
fail(struct cli_error *e, int r, const struct daosctl_error *error)
{
	return dmg_failed(e, r, error, "system events");
}

/* An unknown id or host gets only a notice: it may be of a newer release, or a former host. */
static int
read_first(struct cli_call *call, const struct daosctl_events_req *req, struct daosctl_events *ret,
	   struct daosctl_error *error)
{
	_cleanup_(strbuf_fini) struct strbuf ids   = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf hosts = STRBUF_INIT;
	int r = ctl_system_events(dmg_control(call), req, ret, &hosts, error);

	if (r < 0)
		return r;
	ctl_event_unknown_ids(req->ids, &ids);
	if (ids.len > 0)
		cli_notice("--id %s matches no event id that this dmg knows", strbuf_str(&ids));
	if (hosts.len > 0)
		cli_notice("the system has no rank on %s; " CMD_NAME(
			       "dmg system query -v") " lists the hosts",
			   strbuf_str(&hosts));
	return 0;
}

static void
print_retry(const char *cause)
{
	_cleanup_(freep) char *text = host_names_text(cause);

	log_notice("still trying: %s", text != NULL ? diag_make_plain(text) : cause);
}

/* Takes the first response. Returns only on an error that a retry cannot fix. */
static int
follow(struct cli_call *call, struct daosctl_events_req req, struct daosctl_events *events,
       struct cli_error *e)
{
	char                 cursor[DAOSCTL_EVENTS_CURSOR_SIZE];
	struct daosctl_error reported = {};
	bool                 stale    = events->stale;
	bool                 stalled  = events->stalled;
	bool                 lost     = false;
	int                  r        = 0;

	memcpy(cursor, events->cursor, sizeof(cursor));
	req.after   = cursor;
	req.count   = 0;
	req.wait_ms = FOLLOW_WAIT_MS;
	while (r == 0) {
		struct daosctl_error error;

		daosctl_events_fini(events);
		if (stale || lost)
			(void)sleep(1);
		r = daosctl_system_events(dmg_control(call), &req, events, &error);
		if (r == -EREMOTEIO) {
			/* The first failure is often just the closed connection, and a later one its cause. */
			if (!lost || strcmp(error.text, reported.text) != 0)
				print_retry(error.text);
			reported = error;
			lost     = true;
			r        = 0;
			continue;
		}
		if (r < 0)
			return fail(e, r, &error);
		print_notices(events, stale, stalled);
		if (events->n > 0 || events->missed > 0 || events->reset ||
		    events->stale != stale || events->stalled != stalled)
			r = print_events(call, events, true, e);
		memcpy(cursor, events->cursor, sizeof(cursor));
		stale   = events->stale;
		stalled = events->stalled;
		lost    = false;
	}
	return r;
}

int
dmg_system_events(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_events_args *a   = args;
	struct daosctl_events_req     req = a->req;
	struct daosctl_events         events;
	struct daosctl_error          error;
	int                           r;

	if (a->follow && req.until_ms != 0)
		return dmg_incompatible(e, "follow", "until");
	r = dmg_check_host_names(call, req.hosts, e);
	if (r != 0)
		return r;
	if (!a->has_count && req.since_ms == 0 && req.after == NULL)
		req.count = a->follow ? FOLLOW_COUNT : DEFAULT_COUNT;
	/* A progress line would mix with the events, and the stale notice is printed here. */
	daosctl_on_stale_answer(dmg_control(call), NULL, NULL);
	if (a->follow)
		(void)daosctl_set_progress(dmg_control(call), ignore_progress, NULL);
	r = read_first(call, &req, &events, &error);
	if (r < 0)
		return fail(e, r, &error);
	print_notices(&events, false, false);
	if (!a->has_count && !a->follow && !call->json && req.count != 0 && events.n == req.count)
		cli_notice("showing the newest %u events; use --count all for the rest", req.count);
	r = print_events(call, &events, a->follow, e);
	if (r == 0 && a->follow)
		r = follow(call, req, &events, e);
	daosctl_events_fini(&events);
	return r;
}
