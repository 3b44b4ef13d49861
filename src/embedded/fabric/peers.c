/*
 * Peers and packets on their way. Each peer has a queue; its head goes to the endpoint as soon as
 * that takes it. While a connection is being made, or cannot be made, the endpoint takes nothing:
 * then the peer is tried again after a pause that doubles.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/address.h"
#include "common/deadline.h"
#include "common/str.h"
#include "fabric/node_private.h"

#define BACKOFF_FIRST_MS 1
#define BACKOFF_LAST_MS  250
#define EAGER_MS         16 /* up to this pause any event is a reason to try again */
#define PROBE_FROM_MS    64 /* from this pause on, it is looked whether anybody is there */
#define PROBE_PAUSE_MS   500
#define REFUSALS         4
#define PEERS_KEPT       4096 /* more are looked through for idle ones */
#define PEER_IDLE_MS     (60 * 1000)

/* ---- URIs ---- */

int
fab_uri_split(const char *provider, const char *uri, size_t len, char *address, size_t size,
	      uint16_t *port)
{
	size_t      scheme = strlen(provider);
	char        text[FAB_URI_MAX];
	const char *host;

	if (len >= sizeof(text) || len < scheme + 3)
		return -EINVAL;
	memcpy(text, uri, len);
	text[len] = '\0';
	if (strncmp(text, provider, scheme) != 0 || strncmp(text + scheme, "://", 3) != 0)
		return -EINVAL;
	host = text + scheme + 3;
	if (address_port(host) == 0 || address_host_len(host) >= size)
		return -EINVAL;
	(void)snprintf(address, size, "%.*s", (int)address_host_len(host), host);
	*port = address_port(host);
	return 0;
}

/* ---- peers ---- */

/* Where a URI is, or would be. */
static size_t
peer_position(const struct fab_node *n, const char *uri, bool *found)
{
	size_t low = 0, high = n->peers.n;

	*found = false;
	while (low < high && !*found) {
		size_t middle = (low + high) / 2;
		int    order  = strcmp(uri, n->peers.v[middle]->uri);

		if (order == 0)
			*found = true;
		if (order <= 0)
			high = middle;
		else
			low = middle + 1;
	}
	return high;
}

static void
peer_free(struct fab_peer *p)
{
	fab_probe_free(p->probe);
	if (!p->is_self)
		fab_ep_remove_peer(p->node->ep, p->address);
	free(p);
}

/* Clients come and go, each with an address of its own. */
static void
forget_idle_peers(struct fab_node *n)
{
	uint64_t now  = loop_now_ms(n->loop);
	size_t   kept = 0;

	for (size_t i = 0; i < n->peers.n; i++) {
		struct fab_peer *p = n->peers.v[i];

		if (p->users == 0 && now - p->used_ms > PEER_IDLE_MS)
			peer_free(p);
		else
			n->peers.v[kept++] = p;
	}
	n->peers.n = kept;
}

static int
peer_new(struct fab_node *n, const char *uri, struct fab_peer **ret)
{
	struct fab_peer *p = calloc(1, sizeof(*p));
	char             address[64];
	uint16_t         port;
	int              r;

	if (p == NULL)
		return -ENOMEM;
	p->node    = n;
	p->is_self = str_eq(uri, n->uri);
	(void)snprintf(p->uri, sizeof(p->uri), "%s", uri);
	TAILQ_INIT(&p->queue);
	r = fab_uri_split(n->provider, uri, strlen(uri), address, sizeof(address), &port);
	if (r == 0 && !p->is_self)
		r = fab_ep_add_peer(n->ep, address, port, &p->address);
	if (r < 0) {
		free(p);
		return r;
	}
	*ret = p;
	return 0;
}

int
fab_peer_get(struct fab_node *n, const char *uri, size_t len, struct fab_peer **ret)
{
	struct fab_peer *p = NULL;
	char             text[FAB_URI_MAX];
	size_t           at;
	bool             found;
	int              r;

	if (len >= sizeof(text))
		return -EINVAL;
	memcpy(text, uri, len);
	text[len] = '\0';
	at        = peer_position(n, text, &found);
	if (!found) {
		if (n->peers.n >= PEERS_KEPT) {
			forget_idle_peers(n);
			at = peer_position(n, text, &found);
		}
		r = vec_reserve(&n->peers, n->peers.n + 1);
		if (r == 0)
			r = peer_new(n, text, &p);
		if (r < 0)
			return r;
		memmove(&n->peers.v[at + 1], &n->peers.v[at], (n->peers.n - at) * sizeof(p));
		n->peers.v[at] = p;
		n->peers.n++;
	}
	p          = n->peers.v[at];
	p->used_ms = loop_now_ms(n->loop);
	*ret       = p;
	return 0;
}

/* ---- packets ---- */

struct fab_packet *
fab_packet_new(struct fab_peer *p, struct fab_message *m, uint64_t expires_ms)
{
	struct fab_node   *n = p->node;
	struct fab_packet *k;

	m->from          = n->uri;
	m->from_len      = strlen(n->uri);
	m->group         = n->group;
	m->group_version = n->group_version;
	k                = malloc(sizeof(*k) + fab_message_size(m));
	if (k == NULL)
		return NULL;
	*k = (struct fab_packet){
	    .peer = p, .refs = 1, .expires_ms = expires_ms, .len = fab_message_size(m)};
	k->kind      = m->kind;
	k->is_signed = m->is_signed;
	fab_message_pack(m, k->bytes);
	p->users++;
	return k;
}

struct fab_packet *
fab_packet_unref(struct fab_packet *k)
{
	if (k != NULL && --k->refs == 0) {
		k->peer->users--;
		free(k);
	}
	return NULL;
}

static void
leave(struct fab_packets *list, struct fab_packet *k)
{
	TAILQ_REMOVE(list, k, entry);
	k->travelling = false;
	fab_packet_unref(k);
}

static void
enter(struct fab_packets *list, struct fab_packet *k, bool first)
{
	if (first)
		TAILQ_INSERT_HEAD(list, k, entry);
	else
		TAILQ_INSERT_TAIL(list, k, entry);
	k->travelling = true;
	k->refs++;
}

/* Moves the head of a peer's queue to where it is sent from. */
static void
move_head(struct fab_peer *p, struct fab_packets *to)
{
	struct fab_packet *k = TAILQ_FIRST(&p->queue);

	TAILQ_REMOVE(&p->queue, k, entry);
	TAILQ_INSERT_TAIL(to, k, entry);
}

static void
put_off(struct fab_peer *p, uint64_t now)
{
	p->backoff_ms = p->backoff_ms == 0 ? BACKOFF_FIRST_MS
					   : MIN(p->backoff_ms * 2, (uint64_t)BACKOFF_LAST_MS);
	p->try_ms     = now + p->backoff_ms;
}

/* ---- peers that are gone ---- */

static void
probed(int err, void *arg)
{
	struct fab_peer *p   = arg;
	uint64_t         now = loop_now_ms(p->node->loop);

	p->probe = fab_probe_free(p->probe);
	if (err != -ECONNREFUSED) {
		p->refusals = 0;
		return;
	}
	if (p->refusals++ == 0)
		p->refused_ms = now;
	/* a single one may be old, when this process was held up */
	if (p->refusals >= REFUSALS && now - p->refused_ms >= FAB_GONE_MS) {
		p->refusals = 0;
		fab_calls_give_up(p->node, p);
	}
}

static void
look_for(struct fab_peer *p, uint64_t now)
{
	char     address[64];
	uint16_t port;

	if (p->backoff_ms < PROBE_FROM_MS || p->probe != NULL || now < p->probe_ms)
		return;
	p->probe_ms = now + PROBE_PAUSE_MS;
	/* without a probe the calls last until their time is over */
	if (fab_uri_split(p->node->provider, p->uri, strlen(p->uri), address, sizeof(address),
			  &port) == 0)
		(void)fab_probe_start(p->node->loop, address, port, probed, p, &p->probe);
}

void
fab_node_peer_died(struct fab_node *n, const char *uri)
{
	bool   found;
	size_t at = peer_position(n, uri, &found);

	if (found)
		fab_calls_give_up(n, n->peers.v[at]);
}

/* ---- sending ---- */

/*
 * A connection that is ready shows as some event of the endpoint, and so does one that was refused:
 * an event ends short pauses only, or a dead peer would keep this process busy.
 */
static bool
is_put_off(const struct fab_peer *p, uint64_t now, bool after_event)
{
	return now < p->try_ms && !(after_event && p->backoff_ms <= EAGER_MS);
}

static void
flush_peer(struct fab_peer *p, uint64_t now, bool after_event)
{
	struct fab_node   *n = p->node;
	struct fab_packet *k;

	while ((k = TAILQ_FIRST(&p->queue)) != NULL) {
		if (now >= k->expires_ms) { /* nobody waits for it any more */
			leave(&p->queue, k);
			continue;
		}
		if (p->is_self) {
			move_head(p, &n->local);
			loop_timer_start(n->soon, 0, 0);
			continue;
		}
		if (is_put_off(p, now, after_event))
			return;
		if (fab_ep_send(n->ep, p->address, k->bytes, k->len, &k->context) < 0) {
			put_off(p, now);
			look_for(p, now);
			return;
		}
		p->backoff_ms = 0;
		p->refusals   = 0;
		move_head(p, &n->sending);
		loop_timer_start(n->soon, 0, 0);
	}
}

void
fab_peers_flush(struct fab_node *n, bool after_event)
{
	uint64_t         now = loop_now_ms(n->loop), next = UINT64_MAX;
	struct fab_peer *p, *following;

	for (p = TAILQ_FIRST(&n->waiting); p != NULL; p = following) {
		following = TAILQ_NEXT(p, entry);
		flush_peer(p, now, after_event);
		if (TAILQ_EMPTY(&p->queue)) {
			TAILQ_REMOVE(&n->waiting, p, entry);
			p->is_waiting = false;
		} else {
			next = MIN(next, p->try_ms);
		}
	}
	if (next != UINT64_MAX)
		loop_timer_start(n->retry, deadline_left_ms(next, now), 0);
}

static void
queue(struct fab_packet *k, bool first)
{
	struct fab_peer *p = k->peer;

	enter(&p->queue, k, first);
	if (!p->is_waiting) {
		TAILQ_INSERT_TAIL(&p->node->waiting, p, entry);
		p->is_waiting = true;
	}
}

void
fab_packet_send(struct fab_packet *k)
{
	if (k->travelling)
		return;
	k->resend = false;
	if (k->is_signed && fab_auth_sign(k) < 0)
		return; /* like a lost message */
	queue(k, false);
	fab_peers_flush(k->peer->node, false);
}

void
fab_packet_sent(struct fab_packet *k, int err)
{
	struct fab_peer *p   = k->peer;
	uint64_t         now = loop_now_ms(p->node->loop);

	k->refs++; /* it may have been the list's alone */
	leave(&p->node->sending, k);
	if (err == 0) {
		k->was_sent = true;
		if (k->resend)
			fab_packet_send(k);
	} else if (now < k->expires_ms) { /* the connection broke */
		put_off(p, now);
		queue(k, true);
	}
	fab_packet_unref(k);
}

/* Takes what this node has sent to itself. */
void
fab_peers_deliver_local(struct fab_node *n,
			void (*received)(const void *data, size_t len, void *arg))
{
	struct fab_packet *k;
	struct fab_packets batch = TAILQ_HEAD_INITIALIZER(batch);

	TAILQ_CONCAT(&batch, &n->local, entry); /* what follows from these comes next time */
	while ((k = TAILQ_FIRST(&batch)) != NULL) {
		k->was_sent = true;
		k->refs++;
		leave(&batch, k);
		received(k->bytes, k->len, n);
		fab_packet_unref(k);
	}
}

static void
drop_all(struct fab_packets *list)
{
	struct fab_packet *k;

	while ((k = TAILQ_FIRST(list)) != NULL)
		leave(list, k);
}

void
fab_peers_free(struct fab_node *n)
{
	drop_all(&n->sending);
	drop_all(&n->local);
	vec_foreach (&n->peers, p) {
		drop_all(&(*p)->queue);
		assert((*p)->users == 0);
		fab_probe_free((*p)->probe);
		free(*p);
	}
	vec_fini(&n->peers);
}
