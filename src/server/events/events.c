/* An event is logged only on the host where it occurs (server-lifecycle.md §9). */
#include "server/events/events.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/escape.h"
#include "common/log.h"
#include "server/events/syslog.h"
#include "server/host/host.h"

struct subscriber {
	srv_event_cb cb;
	void        *arg;
};

struct srv_events {
	const struct srv_host *host;
	int                    syslog_fd; /* negative: there is no system log */
	VEC(struct subscriber) subscribers;
};

static int
send_to_syslog(struct srv_events *s, uint32_t severity, const char *text)
{
	int r = s->syslog_fd >= 0 ? srv_syslog_send(s->syslog_fd, severity, text) : -ENOTCONN;

	if (r < 0 && r != -EAGAIN) { /* its daemon may have been restarted */
		int fd = srv_syslog_open(NULL);

		closep(&s->syslog_fd);
		s->syslog_fd = fd;
		if (fd >= 0)
			r = srv_syslog_send(fd, severity, text);
	}
	return r;
}

/* To the system log, or to ours where that is not possible. */
static void
log_event(struct srv_events *s, uint32_t severity, const char *text)
{
	if (send_to_syslog(s, severity, text) < 0)
		log_at(severity == SRV_SEV_ERROR ? LOG_LEVEL_ERROR : LOG_LEVEL_NOTICE, "&&& RAS %s",
		       text);
}

void
srv_events_log_change(struct srv_events *s, uint32_t severity, const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf line = STRBUF_INIT;

	escape_addf(&line, "audit: %s", text);
	log_info("%s", strbuf_str(&line));
	(void)send_to_syslog(s, severity,
			     strbuf_str(&line)); /* the start has logged if there is none */
}

void
srv_publish(struct srv_events *s, struct srv_event *e)
{
	struct strbuf b = STRBUF_INIT;
	char          time[64];

	if (str_empty(e->hostname))
		e->hostname = s->host->hostname;
	if (str_empty(e->timestamp))
		e->timestamp = srv_event_timestamp(loop_wall_ms(s->host->loop), time, sizeof(time));
	if (e->proc_id == 0)
		e->proc_id = (uint64_t)getpid();
	srv_event_format(e, &b);
	log_event(s, e->severity, strbuf_str(&b));
	strbuf_fini(&b);
	if (s->host->stopping)
		return;
	vec_foreach (&s->subscribers, sub)
		sub->cb(e, sub->arg);
}

int
srv_events_subscribe(struct srv_events *s, srv_event_cb cb, void *arg)
{
	return vec_push(&s->subscribers, (struct subscriber){cb, arg});
}

int
srv_events_new(const struct srv_host *host, struct srv_events **ret)
{
	struct srv_events *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return -ENOMEM;
	*s   = (struct srv_events){.host = host, .syslog_fd = -EBADF};
	*ret = s;
	return 0;
}

void
srv_events_start(struct srv_events *s)
{
	s->syslog_fd = srv_syslog_open(NULL);
	if (s->syslog_fd < 0)
		srv_syslog_tell_missing(-s->syslog_fd);
}

struct srv_events *
srv_events_free(struct srv_events *s)
{
	if (s == NULL)
		return NULL;
	closep(&s->syslog_fd);
	vec_fini(&s->subscribers);
	free(s);
	return NULL;
}
