/* A node: endpoint, loop and the parts that know messages, put together. */
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "common/str.h"
#include "fabric/node_private.h"

#define EVENTS_AT_ONCE 64 /* then others on the loop have their turn */
#define QUIET_MS       60000

/* ---- events ---- */

void
fab_node_on_rejection(struct fab_node *n, fab_rejection_cb cb, void *arg)
{
	n->on_rejection  = cb;
	n->rejection_arg = arg;
}

void
fab_node_reject(struct fab_node *n, enum fab_rejection why, const struct fab_message *m)
{
	char     from[FAB_URI_MAX] = "";
	uint64_t now               = loop_now_ms(n->loop);

	if (n->on_rejection == NULL || now < n->quiet_until_ms[why])
		return;
	n->quiet_until_ms[why] = now + QUIET_MS;
	for (size_t i = 0; m != NULL && i < m->from_len; i++)
		from[i] = m->from[i] > ' ' && m->from[i] <= '~' ? m->from[i] : '?';
	n->on_rejection(why, from, n->rejection_arg);
}

void
fab_node_receive(struct fab_node *n, const void *data, size_t len)
{
	struct fab_message m;

	if (fab_message_unpack(data, len, &m) < 0) {
		fab_node_reject(n, FAB_REJECT_FOREIGN, NULL);
		return;
	}
	if (!fab_auth_admit(n, &m, data, len))
		return;
	switch (m.kind) {
	case FAB_KIND_REQUEST:
		fab_serve_take_request(n, &m);
		break;
	case FAB_KIND_REPLY:
		fab_call_take_reply(n, &m);
		break;
	case FAB_KIND_ASK:
		fab_serve_take_ask(n, &m);
		break;
	default:
		fab_call_repeat(n, &m);
		break;
	}
}

static void
message_received(const void *data, size_t len, void *arg)
{
	fab_node_receive(arg, data, len);
}

static void
message_sent(void *context, int err, void *arg)
{
	fab_packet_sent(context, err);
}

static void
take_events(struct fab_node *n, bool woken)
{
	const struct fab_ep_events events = {
	    .received = message_received, .sent = message_sent, .arg = n};
	unsigned found;

	fab_peers_deliver_local(n, message_received);
	found = fab_ep_poll(n->ep, &events, EVENTS_AT_ONCE);
	fab_peers_flush(n, found > 0 || woken);
	if (found > 0)
		loop_timer_start(n->soon, 0, 0);
}

static void
endpoint_ready(struct loop_fd *w, int fd, int events, int error, void *arg)
{
	take_events(arg, true);
}

static void
soon_fired(struct loop_timer *t, void *arg)
{
	take_events(arg, false);
}

static void
retry_fired(struct loop_timer *t, void *arg)
{
	fab_peers_flush(arg, false);
}

/* ---- life ---- */

static int
open_endpoint(struct fab_node *n, const struct fab_opts *o, struct fault *f)
{
	struct fab_ep_opts opts  = {.provider    = o->provider,
				    .address     = o->address,
				    .port        = o->port,
				    .max_message = FAB_PACKET_MAX};
	unsigned           ports = MAX(o->ports, 1U);
	int                r     = -EADDRINUSE;

	for (unsigned i = 0; i < ports && r == -EADDRINUSE && o->port + i <= UINT16_MAX; i++) {
		opts.port = (uint16_t)(o->port + i);
		r         = fab_ep_open(&opts, &n->ep, f);
	}
	return r;
}

static int
watch_endpoint(struct fab_node *n)
{
	int r = loop_fd_new(n->loop, fab_ep_fd(n->ep), endpoint_ready, n, &n->watch);

	if (r == 0)
		r = loop_fd_want(n->watch, LOOP_READABLE);
	if (r == 0)
		r = loop_timer_new(n->loop, soon_fired, n, &n->soon);
	if (r == 0)
		r = loop_timer_new(n->loop, retry_fired, n, &n->retry);
	if (r == 0)
		loop_timer_start(n->soon, 0, 0);
	return r;
}

int
fab_node_open(struct loop *l, const struct fab_opts *o, struct fab_node **ret, struct fault *f)
{
	struct fab_node *n;
	int              r;

	if (strlen(o->group) > FAB_GROUP_MAX)
		return fault_plain(f, -EINVAL, "group name %s is longer than %d characters",
				   o->group, FAB_GROUP_MAX);
	n = calloc(1, sizeof(*n));
	if (n == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	n->loop = l;
	TAILQ_INIT(&n->waiting);
	TAILQ_INIT(&n->sending);
	TAILQ_INIT(&n->local);
	(void)snprintf(n->group, sizeof(n->group), "%s", o->group);
	(void)snprintf(n->provider, sizeof(n->provider), "%s", o->provider);
	r = open_endpoint(n, o, f);
	if (r < 0) {
		free(n);
		return r;
	}
	(void)snprintf(n->uri, sizeof(n->uri), "%s://%s:%u", o->provider, o->address,
		       fab_ep_port(n->ep));
	r = getrandom(&n->instance, sizeof(n->instance), 0) == sizeof(n->instance) ? 0 : -errno;
	if (r == 0)
		r = watch_endpoint(n);
	if (r < 0) {
		(void)fault_plain(f, r, "fabric endpoint %s: %s", n->uri, strerror(-r));
		fab_node_close(n);
		return r;
	}
	*ret = n;
	return 0;
}

struct fab_node *
fab_node_close(struct fab_node *n)
{
	if (n == NULL)
		return NULL;
	loop_fd_free(n->watch);
	fab_calls_cancel(n);
	fab_serve_stop(n);
	loop_timer_free(n->soon);
	loop_timer_free(n->retry);
	fab_ep_close(n->ep);
	fab_peers_free(n);
	fab_auth_fini(&n->auth);
	free(n);
	return NULL;
}

const char *
fab_node_uri(const struct fab_node *n)
{
	return n->uri;
}

uint16_t
fab_node_port(const struct fab_node *n)
{
	return fab_ep_port(n->ep);
}

void
fab_node_set_group_version(struct fab_node *n, uint32_t version)
{
	n->group_version = version;
}
