/* Subscriptions are made while the server starts and last until it exits. */
#include "server/host/subscribers.h"

int
srv_subscribers_add(struct srv_subscribers *s, loop_fn fn, void *arg)
{
	return vec_push(&s->list, (struct srv_subscriber){fn, arg});
}

void
srv_subscribers_notify(const struct srv_subscribers *s)
{
	for (size_t i = 0; i < s->list.n; i++)
		s->list.v[i].fn(s->list.v[i].arg);
}

void
srv_subscribers_fini(struct srv_subscribers *s)
{
	vec_fini(&s->list);
}
