/*
 * Reads health, ranks, pools, devices and events for the console, and writes them with the JSON
 * writers of the matching commands. The pause between two reads grows with the work that a read
 * causes, so the load stays about the same on a system of any size.
 */
#include "console_sources.h"

#include <daos_control/events.h>
#include <daos_control/health.h>
#include <daos_control/system_health.h>
#include <string.h>

#include "common/hostlist.h"
#include "events.h"
#include "health.h"
#include "members.h"
#include "pool.h"

#define TIMEOUT_MS         5000
#define DEVICES_TIMEOUT_MS 30000
#define RETRY_MS           5000
/* Connections are opened again after this time, with the certificates that are then on disk. */
#define RECONNECT_S 600

/* Pauses between reads; docs/console.md lists them. */
#define HEALTH_MS      3000
#define HEALTH_RANK_MS 5
#define RANKS_MS       2000
#define RANKS_RANK_MS  2
#define POOLS_MS       5000
#define POOLS_POOL_MS  100
#define POOLS_RANK_MS  10
#define DEVICES_MS     30000
#define EVENTS_MS      2000

#define DEVICES_AUTO_HOSTS 32 /* with more hosts, devices are read only on request */
#define EVENTS_SHOWN       200

static int
out_of_memory(struct daosctl_error *e)
{
	*e = (struct daosctl_error){.text = "out of memory"};
	return -ENOMEM;
}

static void
note_stale_answer(const char *text, void *arg)
{
	struct console_read *read = arg;

	strbuf_reset(&read->notice);
	strbuf_add(&read->notice, text);
}

static int
read_health(struct dmg_console_reader *reader, struct console_read *read, struct daosctl_error *e)
{
	struct daosctl_health_report report;
	int                          r = daosctl_system_health(reader->control, NULL, &report, e);

	if (r != 0)
		return r;
	dmg_json_health(&read->json, &report);
	daosctl_health_report_fini(&report);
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
	dmg_json_members(&read->json, &resp);
	reader->all->n_ranks = resp.n_members;
	read->interval_ms    = RANKS_MS + RANKS_RANK_MS * resp.n_members;
	daosctl_system_query_resp_fini(&resp);
	return 0;
}

static int
read_pools(struct dmg_console_reader *reader, struct console_read *read, struct daosctl_error *e)
{
	struct cli_json         *j = &read->json;
	struct daosctl_pool_list list;
	int                      r;

	daosctl_on_stale_answer(reader->control, note_stale_answer, read);
	r = daosctl_pool_list(reader->control, true, &list, e);
	if (r != 0)
		return r;
	cli_json_array(j);
	for (size_t i = 0; i < list.n; i++) {
		cli_json_object(j);
		cli_json_key(j, "pool");
		dmg_json_pool(j, &list.v[i]);
		cli_json_set_string(j, "error", list.v[i].error);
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
		r = daosctl_smd_query(c, &req, &resp, e);
	}
	if (r == 0) {
		cli_json_set_u64(j, "hosts_read", daosctl_host_count(c));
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
	cli_json_set_bool(&read->json, "on_demand", on_demand);
	if (all != NULL || hosts.requested != NULL)
		r = write_devices(&reader->all->options, all ?: hosts.requested, &read->json, e);
	cli_json_object_end(&read->json);
	return r;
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
	dmg_json_events(&read->json, &events);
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
read_source(void *state, struct console_read *read)
{
	struct dmg_console_reader *reader = state;
	struct daosctl_error       e;
	bool                       was_connected;
	int                        r;

	if (time(NULL) - reader->connected_at > RECONNECT_S)
		disconnect(reader);
	was_connected = reader->control != NULL;
	r             = try_read(reader, read, &e);
	/* A used context asks the host that answered last. If that one hangs, others may not. */
	if (r != 0 && was_connected && read->json.out->len == 0)
		r = try_read(reader, read, &e);
	if (r != 0) {
		strbuf_add(&read->error, e.text[0] != '\0' ? e.text : strerror(-r));
		read->interval_ms = MIN(read->interval_ms, RETRY_MS);
	}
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
}
