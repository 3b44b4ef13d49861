/*
 * Reads the data of the console's sections, and writes most of it with the JSON
 * writers of the matching commands. The pause between two reads grows with the work that a read
 * causes, so the load stays about the same on a system of any size.
 */
#include "console_sources.h"

#include <daos_control/events.h>
#include <daos_control/health.h>
#include <daos_control/identity.h>
#include <daos_control/system_health.h>
#include <stdio.h>
#include <string.h>

#include "common/diagnostic.h"
#include "common/host_names.h"
#include "common/hostlist.h"
#include "common/pasted.h"
#include "common/timestamp.h"
#include "common/unknown_space.h"
#include "control/host/server_release.h"
#include "control/routine.h"
#include "control/server_version.h"
#include "event_text.h"
#include "events.h"
#include "health.h"
#include "health_fixes.h"
#include "members.h"
#include "pool.h"
#include "status.h"

#define TIMEOUT_MS         5000
#define DEVICES_TIMEOUT_MS 30000
#define RETRY_MS           5000
/* Connections are opened again after this time, with the certificates that are then on disk. */
#define RECONNECT_S 600

/* Pauses between reads. */
#define HEALTH_MS        3000
#define HEALTH_RANK_MS   5
#define RANKS_MS         2000
#define RANKS_RANK_MS    2
#define POOLS_MS         5000
#define POOLS_POOL_MS    100
#define POOLS_RANK_MS    10
#define DEVICES_MS       30000
#define EVENTS_MS        2000
#define OVERVIEW_MS      10000
#define OVERVIEW_RANK_MS 20
#define CAPACITY_MS      30000
#define CAPACITY_HOST_MS 1000

#define DEVICES_AUTO_HOSTS 32 /* with more hosts, devices are read only on request */
#define EVENTS_SHOWN       200
#define NS_PER_MS          1000000

static int
out_of_memory(struct daosctl_error *e)
{
	*e = (struct daosctl_error){.text = "out of memory"};
	return -ENOMEM;
}

/* Each section meets the same outage, so its fix is left to the health section. */
static void
note_stale_answer(const char *text, void *arg)
{
	struct console_read   *read = arg;
	_cleanup_(freep) char *what = strndup(text, diag_verdict_length(text));

	strbuf_reset(&read->notice);
	diag_add_plain(&read->notice, what ?: text);
}

/* The lines of a fix as dmg lays them out, so that the page can offer each command for copying. */
static void
write_fix(struct cli_json *j, struct strbuf *lines)
{
	j->out->error  = j->out->error ?: lines->error;
	j->names_hosts = false; /* the layout has done that, and has left the other addresses */
	cli_json_array(j);
	for (char *rest = lines->s, *line; (line = strsep(&rest, "\n")) != NULL;) {
		bool is_command = strspn(line, " ") > DIAG_INDENT;

		line = str_trim(line);
		if (*line == '\0')
			continue;
		cli_json_object(j);
		cli_json_set_string(j, "text", line);
		cli_json_set_bool(j, "is_command", is_command);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	j->names_hosts = true;
}

/* The page shows causes first, then their errors, and their warnings on request. */
static unsigned
prominence(const struct daosctl_health_report *report, size_t i)
{
	if (daosctl_health_similar_to(report, i) != DAOSCTL_HEALTH_NONE)
		return 0;
	if (daosctl_health_cause(report, i) == DAOSCTL_HEALTH_NONE)
		return 3;
	return report->problems[i].severity == DAOSCTL_HEALTH_ERROR ? 2 : 1;
}

/* The fix of the first of several similar problems may name only that problem's pool. */
static void
add_own_fix(const struct daosctl_health_report *report, size_t i, struct strbuf *out)
{
	_cleanup_(dmg_fixes_fini) struct dmg_fixes alone = {.report = report};
	size_t                                     first = daosctl_health_similar_to(report, i);

	if (first != DAOSCTL_HEALTH_NONE &&
	    !str_eq(report->problems[i].fix, report->problems[first].fix))
		dmg_fixes_add(&alone, &(struct diag_layout){.out = out}, i);
}

static void
write_fixes(struct cli_json *j, const struct daosctl_health_report *report)
{
	_cleanup_(dmg_fixes_fini) struct dmg_fixes fixes = {.report = report};
	_cleanup_(freep) struct strbuf *lines = calloc(report->n_problems + 1, sizeof(*lines));

	if (lines == NULL) {
		j->out->error = -ENOMEM;
		return;
	}
	for (unsigned level = 3; level > 0; level--)
		for (size_t i = 0; i < report->n_problems; i++)
			if (prominence(report, i) == level)
				dmg_fixes_add(&fixes, &(struct diag_layout){.out = &lines[i]}, i);
	cli_json_array(j);
	for (size_t i = 0; i < report->n_problems; i++) {
		add_own_fix(report, i, &lines[i]);
		write_fix(j, &lines[i]);
		strbuf_fini(&lines[i]);
	}
	cli_json_array_end(j);
}

static void
write_text(struct cli_json *j, struct strbuf *text)
{
	j->out->error = j->out->error ?: text->error;
	cli_json_string(j, strbuf_str(text));
	strbuf_fini(text);
}

static void
write_marked_ranks(struct cli_json *j, const struct ctl_overview *o)
{
	cli_json_key(j, "ranks");
	cli_json_array(j);
	vec_foreach (&o->marked_ranks, marked) {
		cli_json_object(j);
		cli_json_set_u64(j, "rank", marked->rank);
		cli_json_set_string(j, "condition", marked->condition);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_key(j, "maintenance");
	cli_json_array(j);
	vec_foreach (&o->maintenance, m) {
		if (str_empty(m->host))
			continue;
		cli_json_object(j);
		cli_json_set_string(j, "host", m->host);
		cli_json_set_string(j, "reason", m->reason);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
}

static void
write_pool_summaries(struct cli_json *j, const struct ctl_overview *o)
{
	cli_json_key(j, "pools");
	cli_json_array(j);
	vec_foreach (&o->pools, pool) {
		cli_json_object(j);
		cli_json_set_string(j, "uuid", pool->uuid);
		cli_json_set_string(j, "impairment", pool->is_impaired ? pool->condition : NULL);
		cli_json_key(j, "fullest_percent");
		cli_json_array(j);
		for (size_t i = 0; i < CTL_TIERS; i++)
			cli_json_i64(j, pool->fullest_percent[i]);
		cli_json_array_end(j);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_key(j, "capacity");
	cli_json_array(j);
	for (size_t i = 0; i < DMG_CAPACITY_LINES; i++) {
		struct strbuf line = STRBUF_INIT;

		if (dmg_add_capacity(&line, o, i))
			write_text(j, &line);
	}
	cli_json_array_end(j);
}

/* With the words and figures of dmg system status, which other sections show. */
static void
write_health(struct cli_json *j, const struct ctl_overview *o)
{
	struct strbuf count = STRBUF_INIT;

	cli_json_object(j);
	cli_json_set_string(j, "status", daosctl_health_status_name(o->health.status));
	dmg_add_problem_count(&count, &o->health);
	cli_json_key(j, "count");
	write_text(j, &count);
	dmg_json_problems(j, "problems", &o->health);
	cli_json_key(j, "fixes");
	write_fixes(j, &o->health);
	write_marked_ranks(j, o);
	write_pool_summaries(j, o);
	cli_json_object_end(j);
}

static int
read_health(struct dmg_console_reader *reader, struct console_read *read, struct daosctl_error *e)
{
	_cleanup_(ctl_overview_fini) struct ctl_overview overview = {0};
	int r = ctl_overview_read(reader->control, &overview, e);

	if (r != 0)
		return r;
	write_health(&read->json, &overview);
	/* That report is a failed read in all but form, and other certificates may be on disk. */
	for (size_t i = 0; i < overview.health.n_problems; i++)
		if (str_eq(overview.health.problems[i].id, "SYSTEM_UNREACHABLE"))
			reader->connected_at = 0;
	read->interval_ms = HEALTH_MS + HEALTH_RANK_MS * reader->all->n_ranks;
	return 0;
}

static int
read_ranks(struct dmg_console_reader *reader, struct console_read *read, struct daosctl_error *e)
{
	struct daosctl_system_query_resp resp;
	int                              r;

	daosctl_on_stale_answer(reader->control, note_stale_answer, read);
	r = daosctl_system_query(reader->control, &(struct daosctl_system_query_req){0}, &resp, e);
	if (r != 0)
		return r;
	resp.self_heal = ctl_daos26_reported(reader->control, resp.self_heal);
	dmg_json_members(&read->json, &resp);
	reader->all->n_ranks = resp.n_members;
	read->interval_ms    = RANKS_MS + RANKS_RANK_MS * resp.n_members;
	daosctl_system_query_resp_fini(&resp);
	return 0;
}

/* The error of all pools without an answer, if there are several and it is the same. */
static const char *
common_error(const struct daosctl_pool_list *list)
{
	const char *error = NULL;
	size_t      n     = 0;

	for (size_t i = 0; i < list->n; i++) {
		if (list->v[i].error == NULL || list->v[i].query_mask != 0)
			continue;
		if (strstr(list->v[i].error, UNKNOWN_SPACE_TEXT) != NULL)
			continue; /* that is an answer, and must not turn the section grey */
		if (n++ > 0 && !str_eq(error, list->v[i].error))
			return NULL;
		error = list->v[i].error;
	}
	return n > 1 ? error : NULL;
}

static void
write_used_percent(struct cli_json *j, const struct daosctl_pool *pool)
{
	cli_json_key(j, "used_percent");
	cli_json_array(j);
	for (size_t i = 0; i < pool->n_tiers; i++)
		cli_json_u64(j, ctl_used_percent(pool->tiers[i].total, pool->tiers[i].free));
	cli_json_array_end(j);
}

static int
read_pools(struct dmg_console_reader *reader, struct console_read *read, struct daosctl_error *e)
{
	struct cli_json         *j = &read->json;
	struct daosctl_pool_list list;
	const char              *common;
	int                      r;

	daosctl_on_stale_answer(reader->control, note_stale_answer, read);
	r = daosctl_pool_list(reader->control, true, &list, e);
	if (r != 0)
		return r;
	common = common_error(&list);
	if (common != NULL)
		note_stale_answer(common, read);
	cli_json_array(j);
	for (size_t i = 0; i < list.n; i++) {
		const char *error = list.v[i].error;

		cli_json_object(j);
		cli_json_key(j, "pool");
		dmg_json_pool(j, &list.v[i], ctl_answered_condition(&list.v[i]));
		write_used_percent(j, &list.v[i]);
		if (error != NULL && common != NULL && str_eq(error, common))
			error = "See the notice above.";
		cli_json_set_string(j, "error", error);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	read->interval_ms =
	    POOLS_MS + POOLS_POOL_MS * list.n + POOLS_RANK_MS * reader->all->n_ranks;
	daosctl_pool_list_fini(&list);
	return 0;
}

/* The hosts of the system, which the configuration may name only in part. */
struct device_hosts {
	struct hostset *all;
	char           *requested; /* the host of the rank that the page named, or NULL */
	size_t          n_ranks;   /* without those that an administrator has excluded */
	size_t          n_stopped; /* of those */
};

static void
device_hosts_fini(struct device_hosts *hosts)
{
	(void)hostset_free(hosts->all);
	free(hosts->requested);
}

static int
find_device_hosts(struct daosctl *c, const char *request, struct device_hosts *hosts,
		  struct daosctl_error *e)
{
	struct daosctl_system_query_resp resp;
	uint32_t                         rank;
	int r = daosctl_system_query(c, &(struct daosctl_system_query_req){0}, &resp, e);

	if (r != 0)
		return r;
	if (request == NULL || str_to_u32(request, 10, &rank) != 0)
		rank = DAOSCTL_RANK_NIL;
	r = hostset_new(&hosts->all);
	for (size_t i = 0; r != -ENOMEM && i < resp.n_members; i++) {
		enum daosctl_member_state state = resp.members[i].state;

		hosts->n_ranks += state != DAOSCTL_STATE_ADMIN_EXCLUDED;
		hosts->n_stopped +=
		    state == DAOSCTL_STATE_STOPPED || state == DAOSCTL_STATE_ERRORED;
		r = hostset_insert(hosts->all, resp.members[i].addr, NULL);
		if (r == 0 && resp.members[i].rank == rank && hosts->requested == NULL) {
			hosts->requested = strdup(resp.members[i].addr);
			r                = hosts->requested != NULL ? 0 : -ENOMEM;
		}
	}
	daosctl_system_query_resp_fini(&resp);
	return r == -ENOMEM ? out_of_memory(e) : 0;
}

/* Uses a context of its own, so that no connection to these hosts stays open. */
static int
write_devices(const struct daosctl_options *options, const char *hosts, struct cli_json *j,
	      struct daosctl_error *e)
{
	struct daosctl_smd_query_req req = {.devices = true, .rank = DAOSCTL_ANY_RANK};
	struct daosctl_storage_resp  resp;
	struct daosctl              *c = NULL;
	int                          r = daosctl_new(options, &c, e);

	if (r == 0)
		r = daosctl_set_hosts(c, hosts, e);
	if (r == 0) {
		req.health = daosctl_host_count(c) <= DEVICES_AUTO_HOSTS; /* it triples the size */
		daosctl_set_timeout(c, req.health ? 2 * TIMEOUT_MS : DEVICES_TIMEOUT_MS);
		ctl_set_routine(c);
		r = daosctl_smd_query(c, &req, &resp, e);
	}
	if (r == 0) {
		cli_json_set_u64(j, "hosts_read", daosctl_host_count(c) - resp.errors.n_hosts);
		cli_json_key(j, "result");
		show_smd_json(j, &resp);
		daosctl_storage_resp_fini(&resp);
	}
	(void)daosctl_free(c);
	return r;
}

/* The request is "all" or a rank. A page never names an address to connect to. */
static int
read_devices(struct dmg_console_reader *reader, struct console_read *read, struct daosctl_error *e)
{
	_cleanup_(device_hosts_fini) struct device_hosts hosts = {0};
	_cleanup_(freep) char                           *all   = NULL;
	size_t                                           n;
	bool                                             on_demand;
	int r = find_device_hosts(reader->control, read->request, &hosts, e);

	if (r != 0)
		return r;
	n         = hostset_count(hosts.all);
	on_demand = n > DEVICES_AUTO_HOSTS;
	if (n > 0 && (!on_demand || (read->request != NULL && str_eq(read->request, "all")))) {
		all = hostset_text(hosts.all);
		if (all == NULL)
			return out_of_memory(e);
	}
	read->interval_ms = on_demand ? 0 : n > 0 ? DEVICES_MS : RETRY_MS;
	cli_json_object(&read->json);
	cli_json_set_u64(&read->json, "hosts", n);
	cli_json_set_u64(&read->json, "ranks_stopped", hosts.n_stopped);
	cli_json_set_bool(&read->json, "on_demand", on_demand);
	if (all != NULL || hosts.requested != NULL)
		r = write_devices(&reader->all->options, all ?: hosts.requested, &read->json, e);
	cli_json_object_end(&read->json);
	return r;
}

/* Empty if no rank has joined yet, or the servers do not answer. */
static void
write_version(struct daosctl *c, struct cli_json *j)
{
	struct daosctl_server_version v;
	struct daosctl_error          e;
	char                          text[48] = "";

	if (daosctl_server_version(c, &v, &e) == 0) {
		(void)snprintf(text, sizeof(text), "%u.%u.%u", v.major, v.minor, v.patch);
		daosctl_server_version_fini(&v);
	}
	cli_json_set_string(j, "version", text);
}

/* Of the leader. Health reports servers with another one. */
static void
write_release(struct daosctl *c, const char *leader, struct cli_json *j)
{
	_cleanup_(strbuf_fini) struct strbuf release = STRBUF_INIT;

	if (!str_empty(leader))
		ctl_add_server_release(c, leader, &release);
	cli_json_set_string(j, "release", strbuf_str(&release));
}

static int
read_overview(struct dmg_console_reader *reader, struct console_read *read, struct daosctl_error *e)
{
	struct cli_json                 *j = &read->json;
	struct daosctl_leader_query_resp resp;
	int                              r = daosctl_leader_query(reader->control, &resp, e);

	if (r != 0)
		return r;
	cli_json_object(j);
	cli_json_set_string(j, "name", daosctl_system_name(reader->control));
	write_version(reader->control, j);
	write_release(reader->control, resp.leader, j);
	cli_json_set_string(j, "leader", resp.leader);
	cli_json_key(j, "replicas");
	cli_json_array(j);
	for (size_t i = 0; i < resp.n_replicas; i++) {
		bool up = true;

		for (size_t k = 0; k < resp.n_down; k++)
			up &= !str_eq(resp.down[k], resp.replicas[i]);
		cli_json_object(j);
		cli_json_set_string(j, "address", resp.replicas[i]);
		cli_json_set_bool(j, "up", up);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_object_end(j);
	read->interval_ms = OVERVIEW_MS + OVERVIEW_RANK_MS * reader->all->n_ranks;
	daosctl_leader_query_resp_fini(&resp);
	return 0;
}

struct space {
	uint64_t total, free;
};

static void
add_space(const struct daosctl_host_storage *hosts, struct space *scm, struct space *nvme)
{
	const struct daosctl_storage *s = &hosts->storage;

	for (size_t i = 0; i < s->n_scm_namespaces; i++) {
		const struct daosctl_scm_mount *mount = s->scm_namespaces[i].mount;

		scm->total += mount != NULL ? hosts->n_hosts * mount->total_bytes : 0;
		scm->free += mount != NULL ? hosts->n_hosts * mount->avail_bytes : 0;
	}
	for (size_t i = 0; i < s->n_nvme_devices; i++) {
		for (size_t k = 0; k < s->nvme_devices[i].n_smd_devices; k++) {
			nvme->total +=
			    hosts->n_hosts * s->nvme_devices[i].smd_devices[k].total_bytes;
			nvme->free +=
			    hosts->n_hosts * s->nvme_devices[i].smd_devices[k].avail_bytes;
		}
	}
}

/* A host also answers for an engine that does not run, but without its sizes. */
static size_t
count_measured_engines(const struct daosctl_storage *s)
{
	size_t n = 0;

	for (size_t i = 0; i < s->n_scm_namespaces; i++)
		n += s->scm_namespaces[i].mount != NULL &&
		     s->scm_namespaces[i].mount->total_bytes > 0;
	return n;
}

static void
write_space(struct cli_json *j, const char *key, struct space space)
{
	cli_json_key(j, key);
	cli_json_object(j);
	cli_json_set_u64(j, "total", space.total);
	cli_json_set_u64(j, "free", space.free);
	cli_json_object_end(j);
}

/* Like write_devices(), it leaves no connection open. */
static int
scan_usage(const struct daosctl_options *options, const struct hostset *hosts,
	   struct daosctl_storage_resp *ret, struct daosctl_error *e)
{
	_cleanup_(freep) char *text = hostset_text(hosts);
	struct daosctl        *c    = NULL;
	int                    r    = text != NULL ? daosctl_new(options, &c, e) : out_of_memory(e);

	if (r == 0)
		r = daosctl_set_hosts(c, text, e);
	if (r == 0) {
		daosctl_set_timeout(c, DEVICES_TIMEOUT_MS);
		ctl_set_routine(c);
		r = daosctl_storage_scan(c, &(struct daosctl_storage_scan_req){.usage = true}, ret,
					 e);
	}
	(void)daosctl_free(c);
	return r;
}

static int
read_capacity(struct dmg_console_reader *reader, struct console_read *read, struct daosctl_error *e)
{
	_cleanup_(device_hosts_fini) struct device_hosts                 hosts = {0};
	_cleanup_(daosctl_storage_resp_fini) struct daosctl_storage_resp resp  = {0};
	struct space                                                     scm = {0}, nvme = {0};
	size_t n, n_read = 0, n_ranks_read = 0;
	int    r = find_device_hosts(reader->control, NULL, &hosts, e);

	if (r != 0)
		return r;
	n = hostset_count(hosts.all);
	r = n > 0 ? scan_usage(&reader->all->options, hosts.all, &resp, e) : 0;
	if (r != 0)
		return r;
	for (size_t i = 0; i < resp.n_hosts; i++) {
		size_t engines = count_measured_engines(&resp.hosts[i].storage);

		add_space(&resp.hosts[i], &scm, &nvme);
		n_read += engines > 0 ? resp.hosts[i].n_hosts : 0;
		n_ranks_read += engines * resp.hosts[i].n_hosts;
	}
	cli_json_object(&read->json);
	cli_json_set_u64(&read->json, "hosts", n);
	cli_json_set_u64(&read->json, "hosts_read", n_read);
	cli_json_set_u64(&read->json, "ranks", hosts.n_ranks);
	cli_json_set_u64(&read->json, "ranks_read", n_ranks_read);
	write_space(&read->json, "scm", scm);
	write_space(&read->json, "nvme", nvme);
	cli_json_object_end(&read->json);
	read->interval_ms = n > 0 ? CAPACITY_MS + CAPACITY_HOST_MS * n : RETRY_MS;
	return 0;
}

static int
query_events(struct daosctl *c, const struct daosctl_events_req *req, struct console_read *read,
	     struct daosctl_events *ret, struct daosctl_error *e)
{
	int r = daosctl_system_events(c, req, ret, e);

	strbuf_reset(&read->notice);
	if (r == 0 && ret->stale)
		strbuf_addf(&read->notice, "No leader answered. Replica %s may lack newer events.",
			    ret->replica);
	return r;
}

static void
write_event(struct cli_json *j, const struct daosctl_events *events, size_t index)
{
	_cleanup_(dmg_event_text_fini) struct dmg_event_text text = {0};
	const struct daosctl_event                          *e    = &events->v[index];
	char                                                 time[TIMESTAMP_SIZE];

	if (dmg_describe_event(events, index, &text) != 0)
		j->out->error = -ENOMEM;
	timestamp_utc(e->time_ms * NS_PER_MS, time);
	cli_json_object(j);
	cli_json_set_string(j, "time", time);
	cli_json_set_string(j, "kind", e->kind);
	cli_json_set_string(j, "id", e->id);
	cli_json_set_string(j, "severity", e->severity);
	cli_json_set_string(j, "result", e->result);
	cli_json_set_string(j, "subject", strbuf_str(&text.subject));
	cli_json_set_string(j, "message", strbuf_str(&text.message));
	cli_json_set_string(j, "caller", strbuf_str(&text.caller));
	cli_json_object_end(j);
}

static void
write_events(struct cli_json *j, const struct daosctl_events *events)
{
	dmg_learn_event_hosts(events);
	cli_json_object(j);
	cli_json_key(j, "events");
	cli_json_array(j);
	for (size_t i = 0; i < events->n; i++)
		write_event(j, events, i);
	cli_json_array_end(j);
	cli_json_set_bool(j, "has_older", events->n == EVENTS_SHOWN);
	dmg_json_events_extent(j, events);
	cli_json_object_end(j);
}

/* Asks whether anything follows the cursor, and only then for the newest events. */
static int
read_events(struct dmg_console_reader *reader, struct console_read *read, struct daosctl_error *e)
{
	const struct daosctl_events_req next   = {.after = reader->cursor, .count = 1};
	const struct daosctl_events_req newest = {.count = EVENTS_SHOWN};
	struct daosctl_events           events;
	int                             r;

	if (reader->cursor != NULL) {
		r = query_events(reader->control, &next, read, &events, e);
		if (r != 0)
			return r;
		read->unchanged = events.n == 0 && events.missed == 0 && !events.reset;
		daosctl_events_fini(&events);
		if (read->unchanged)
			return 0;
	}
	r = query_events(reader->control, &newest, read, &events, e);
	if (r != 0)
		return r;
	write_events(&read->json, &events);
	free(reader->cursor);
	reader->cursor    = strbuf_error(read->json.out) == 0 ? strdup(events.cursor) : NULL;
	read->interval_ms = EVENTS_MS;
	daosctl_events_fini(&events);
	return 0;
}

static void
disconnect(void *state)
{
	struct dmg_console_reader *reader = state;

	reader->control = daosctl_free(reader->control);
	free(TAKE_PTR(reader->cursor));
}

static int
try_read(struct dmg_console_reader *reader, struct console_read *read, struct daosctl_error *e)
{
	int r = 0;

	if (reader->control == NULL) {
		r                    = daosctl_new(&reader->all->options, &reader->control, e);
		reader->connected_at = time(NULL);
	}
	if (r == 0) {
		daosctl_set_timeout(reader->control, TIMEOUT_MS);
		r = reader->read(reader, read, e);
	}
	if (r != 0)
		disconnect(reader);
	return r;
}

static void
prepare_for_page(struct strbuf *text)
{
	_cleanup_(strbuf_fini) struct strbuf named = {.error = text->error};

	if (text->len == 0)
		return;
	host_names_add_text(&named, text->s);
	strbuf_reset(text);
	pasted_add_text(text, strbuf_str(&named), named.len);
	text->error = text->error ?: named.error;
}

static void
read_source(void *state, struct console_read *read)
{
	struct dmg_console_reader *reader = state;
	struct daosctl_error       e;
	bool                       was_connected;
	int                        r;

	read->json.names_hosts = true;
	if (time(NULL) - reader->connected_at > RECONNECT_S)
		disconnect(reader);
	was_connected = reader->control != NULL;
	r             = try_read(reader, read, &e);
	/* A used context asks the host that answered last. If that one hangs, others may not. */
	if (r != 0 && was_connected && read->json.out->len == 0)
		r = try_read(reader, read, &e);
	if (r != 0) {
		diag_add_plain(&read->error, e.text[0] != '\0' ? e.text : strerror(-r));
		read->interval_ms = MIN(read->interval_ms, RETRY_MS);
	}
	prepare_for_page(&read->error);
	prepare_for_page(&read->notice);
}

static void
add_source(struct dmg_console_sources *s, size_t i, const char *name,
	   int (*read)(struct dmg_console_reader *, struct console_read *, struct daosctl_error *))
{
	s->readers[i] = (struct dmg_console_reader){.all = s, .read = read};
	s->v[i]       = (struct console_source){.name        = name,
						.interval_ms = RETRY_MS,
						.read        = read_source,
						.disconnect  = disconnect,
						.state       = &s->readers[i]};
}

void
dmg_console_sources_init(struct dmg_console_sources *s, const struct daosctl_options *options)
{
	s->options = *options;
	add_source(s, 0, "health", read_health);
	add_source(s, 1, "ranks", read_ranks);
	add_source(s, 2, "pools", read_pools);
	add_source(s, 3, "devices", read_devices);
	add_source(s, 4, "events", read_events);
	add_source(s, 5, "overview", read_overview);
	add_source(s, 6, "capacity", read_capacity);
}
