/*
 * A system that is open: the ranks' addresses, an endpoint on the fabric, and requests that are
 * waited for by running the loop.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "client/client_private.h"
#include "common/message_bytes.h"
#include "common/str.h"

#define DEFAULT_MS 60000
#define SEARCH_MS  15000
#define REFRESH_INTERVAL_MS 1000
#define REFRESH_TIMEOUT_MS  3000

/* ---- answers ---- */

static void
answered(int err, int32_t status, const void *data, size_t len, void *arg)
{
	struct dae_answer *a = arg;

	if (a->abandoned) {
		free(a);
		return;
	}
	a->done   = true;
	a->err    = err;
	a->status = status;
	if (err != 0)
		return;
	a->len  = len;
	a->data = malloc(len + 1);
	if (a->data == NULL)
		a->err = -ENOMEM;
	else if (len > 0)
		memcpy(a->data, data, len);
}

static const char *
uri_of(const struct daos_kv_system *s, uint32_t rank)
{
	vec_foreach (&s->attach.ranks, r)
		if (r->rank == rank)
			return r->uri;
	return NULL;
}

void
dae_look_up_rank(struct daos_kv_system *s, uint32_t rank)
{
	struct daos_kv_error ignored;
	struct dae_attach    fresh;

	if (uri_of(s, rank) != NULL || loop_now_ms(s->loop) < s->refresh_due_ms)
		return;
	if (dae_source_attach(s->source, MIN(s->timeout_ms, REFRESH_TIMEOUT_MS), &fresh, &ignored) == 0) {
		typeof(fresh.ranks) old = s->attach.ranks;

		s->attach.ranks = fresh.ranks;
		fresh.ranks     = old;
		dae_attach_fini(&fresh);
	}
	s->refresh_due_ms = loop_now_ms(s->loop) + REFRESH_INTERVAL_MS;
}

int
dae_start(struct daos_kv_system *s, uint32_t rank, uint16_t opcode, const ProtobufCMessage *msg,
	  uint64_t timeout_ms, struct dae_answer **ret)
{
	const char            *uri = uri_of(s, rank);
	size_t                 len;
	_cleanup_(freep) void *buf = message_pack(msg, &len);
	struct dae_answer     *a   = calloc(1, sizeof(*a));
	int                    r   = buf == NULL || a == NULL ? -ENOMEM : uri == NULL ? -ENXIO : 0;

	if (r == 0)
		r = fab_call(s->node, uri, opcode, buf, len, timeout_ms, answered, a);
	if (r < 0) {
		free(a);
		return r;
	}
	*ret = a;
	return 0;
}

void
dae_wait(struct daos_kv_system *s, const struct dae_answer *a)
{
	while (!a->done)
		loop_run_once(s->loop, true);
}

struct dae_answer *
dae_answer_free(struct dae_answer *a)
{
	if (a == NULL)
		return NULL;
	if (!a->done) {
		a->abandoned = true; /* its call frees it */
		return NULL;
	}
	free(a->data);
	free(a);
	return NULL;
}

static void
pause_over(struct loop_timer *t, void *arg)
{
	*(bool *)arg = true;
}

void
dae_pause(struct daos_kv_system *s, uint64_t ms)
{
	struct loop_timer *t;
	bool               over = false;

	if (loop_timer_new(s->loop, pause_over, &over, &t) < 0)
		return; /* no pause then; the deadline ends what is repeated */
	loop_timer_start(t, ms, 0);
	while (!over)
		loop_run_once(s->loop, true);
	loop_timer_free(t);
}

/* ---- opening ---- */

/* The local address from which a URI's host is reached, by asking the kernel's routes. */
static int
local_address(const char *uri, char *ret, size_t size)
{
	struct sockaddr_in to   = {.sin_family = AF_INET, .sin_port = htons(9)}, from;
	socklen_t          len  = sizeof(from);
	const char        *host = strstr(uri, "://");
	char               text[INET_ADDRSTRLEN] = "";
	int                fd, r = 0;

	if (host != NULL)
		(void)snprintf(text, sizeof(text), "%.*s", (int)strcspn(host + 3, ":/"), host + 3);
	if (inet_pton(AF_INET, text, &to.sin_addr) != 1)
		return -EINVAL;
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	if (connect(fd, (struct sockaddr *)&to, sizeof(to)) != 0 ||
	    getsockname(fd, (struct sockaddr *)&from, &len) != 0 ||
	    inet_ntop(AF_INET, &from.sin_addr, ret, (socklen_t)size) == NULL)
		r = -errno;
	close(fd);
	return r;
}

static int
open_fabric(struct daos_kv_system *s, struct daos_kv_error *e)
{
	const char            *uri      = NULL;
	_cleanup_(freep) char *provider = NULL;
	char                   address[INET_ADDRSTRLEN];
	struct fault           f = FAULT_INIT;
	int                    r = -ENXIO;

	for (size_t i = 0; i < s->attach.ranks.n && r < 0; i++) {
		uri = s->attach.ranks.v[i].uri;
		r   = local_address(uri, address, sizeof(address));
	}
	if (r < 0)
		return dae_error(e, r, "no rank can be reached: %s: %s", uri ?: "no address",
				 strerror(-r));
	provider = strndup(uri, strcspn(uri, ":"));
	if (provider == NULL)
		return dae_error(e, -ENOMEM, "out of memory");
	r = fab_node_open(
	    s->loop,
	    &(struct fab_opts){.provider = provider, .address = address, .group = s->attach.system},
	    &s->node, &f);
	return r < 0 ? dae_error(e, r, "%s", f.description) : 0;
}

int
daos_kv_system_open(const struct daos_kv_options *o, struct daos_kv_system **ret,
		    struct daos_kv_error *e)
{
	struct daos_kv_system *s = calloc(1, sizeof(*s));
	int                    r = s != NULL ? loop_new(&s->loop) : -ENOMEM;

	if (r < 0) {
		free(s);
		return dae_error(e, r, "%s", strerror(-r));
	}
	s->timeout_ms = o->timeout_ms != 0 ? o->timeout_ms : DEFAULT_MS;
	s->search_ms  = o->timeout_ms != 0 ? UINT64_MAX : SEARCH_MS;
	r             = dae_source_open(s->loop, o, &s->source, e);
	if (r == 0)
		r = dae_source_attach(s->source, s->timeout_ms, &s->attach, e);
	if (r == 0)
		r = open_fabric(s, e);
	if (r < 0) {
		daos_kv_system_close(s);
		return r;
	}
	*ret = s;
	return 0;
}

void
daos_kv_system_close(struct daos_kv_system *s)
{
	if (s == NULL)
		return;
	fab_node_close(s->node);
	dae_source_close(s->source);
	dae_attach_fini(&s->attach);
	loop_free(s->loop);
	free(s);
}
