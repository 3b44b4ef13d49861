/* Creates the eventlog module, registers its handlers and subscribes to this host's RAS events. */
#include <stdio.h>

#include "server/engines/engines.h"
#include "server/eventlog/eventlog_private.h"
#include "server/events/events.h"
#include "storage/storage.h"

static const struct rpc_method_handler handlers[] = {
    {"EventsAppend", srv_eventlog_handle_append},
    {"EventsFetch", srv_eventlog_handle_fetch},
    {"EventsRead", srv_eventlog_handle_read},
    {"EventsReport", srv_eventlog_handle_report},
};

static void
on_ras_event(const struct srv_event *ras, void *arg)
{
	struct srv_eventlog *s = arg;
	/* This event names the host that was refused, by its address. */
	bool is_remote = ras->id == SRV_EVENT_ENGINE_JOIN_FAILED;

	srv_outbox_offer_take(
	    s, srv_record_from_ras(ras, is_remote ? ras->hostname : s->host->net.control_addr));
}

void
srv_eventlog_note_about(struct srv_eventlog *s, const char *id, enum srv_event_severity severity,
			struct srv_event_subject subject, const char *message)
{
	Admin__Event e                          = srv_outbox_template(s, SRV_KIND_SYSTEM, id);
	char         rank[sizeof("4294967295")] = "";

	if (subject.rank != NULL)
		(void)snprintf(rank, sizeof(rank), "%u", *subject.rank);
	if (subject.address != NULL) {
		e.host    = srv_record_text(NULL);
		e.address = srv_record_text(subject.address);
	}
	e.ranks      = rank;
	e.pool_uuid  = srv_record_text(subject.pool_uuid);
	e.pool_label = srv_record_text(subject.pool_label);
	e.message    = srv_record_text(message);
	e.severity   = severity;
	srv_outbox_offer_take(s, srv_record_new(&e));
}

void
srv_eventlog_note(struct srv_eventlog *s, const char *id, enum srv_event_severity severity,
		  const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf message = STRBUF_INIT;
	va_list                              ap;

	va_start(ap, fmt);
	strbuf_vaddf(&message, fmt, ap);
	va_end(ap);
	srv_eventlog_note_about(s, id, severity, (struct srv_event_subject){0},
				strbuf_str(&message));
}

static void
on_database_event(const char *id, bool is_loss, const char *message, void *arg)
{
	srv_eventlog_note(arg, id, is_loss ? SRV_SEV_ERROR : SRV_SEV_WARNING, "%s", message);
}

bool
srv_eventlog_is_idle(const struct srv_eventlog *s)
{
	return s->outbox.events.n == 0;
}

int
srv_eventlog_new(const struct srv_eventlog_deps *deps, struct srv_eventlog **ret)
{
	struct srv_eventlog *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return -ENOMEM;
	s->host     = deps->host;
	s->loop     = deps->host->loop;
	s->client   = deps->client;
	s->database = deps->database;
	*ret        = s; /* also on failure: subscriptions cannot be undone */

	s->audit.log = deps->events;
	srv_db_on_event(deps->database, on_database_event, s);
	return srv_disk_init(s, stor_raft_dir(deps->storage))
		   ?: srv_outbox_init(s)
		   ?: srv_reads_init(s)
		   ?: srv_audit_init(s)
		   ?: srv_event_leader_init(s)
		   ?: srv_rank_watch_init(s)
		   ?: srv_events_subscribe(deps->events, on_ras_event, s)
		   ?: srv_engines_subscribe_ready(deps->engines, srv_outbox_retry, s);
}

int
srv_eventlog_register(struct srv_eventlog *s, struct rpc_server *rpc)
{
	srv_audit_register(s, rpc);
	return rpc_server_add_handlers(rpc, &admin__event_svc__descriptor, handlers,
				       ARRAY_SIZE(handlers), s);
}

void
srv_eventlog_detach(struct srv_eventlog *s)
{
	if (s == NULL)
		return;
	s->detached = true;
	srv_event_leader_fini(s);
	srv_reads_fini(s);
	srv_rank_watch_fini(s);
	srv_audit_fini(s);
	srv_outbox_fini(s);
	s->disk.sync = loop_timer_free(s->disk.sync);
}

struct srv_eventlog *
srv_eventlog_free(struct srv_eventlog *s)
{
	if (s != NULL)
		srv_disk_fini(s);
	free(s);
	return NULL;
}
