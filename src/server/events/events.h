/* Publishes the RAS events of this host: to the system log, then to the subscribers. */
#pragma once

#include "server/events/event.h"

struct srv_events;
struct srv_host;

/* The event is borrowed for the call. */
typedef void (*srv_event_cb)(const struct srv_event *e, void *arg);

int                srv_events_new(const struct srv_host *host, struct srv_events **ret);
struct srv_events *srv_events_free(struct srv_events *s);
/* Connects to the system log, or logs that there is none. */
void srv_events_start(struct srv_events *s);
/* Subscribers are not called once the server is stopping. */
int srv_events_subscribe(struct srv_events *s, srv_event_cb cb, void *arg);
/* Writes a line about an administrator's change to the server's log and to the system log. */
void srv_events_log_change(struct srv_events *s, uint32_t severity, const char *text);
/* Fills in host, time and process where they are missing. */
void srv_publish(struct srv_events *s, struct srv_event *e);
