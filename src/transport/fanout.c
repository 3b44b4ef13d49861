/*
 * One request to many hosts: addresses to targets, missed deadlines to faults. The window, the
 * channels and the order of work are the rpc room's. Without a method, the hosts are only connected to.
 */
#include "transport/fanout.h"

#include <string.h>

#include "ctl/ctl.pb-c.h"
#include "rpc/fanout_progress.h"
#include "transport/fanout_progress.h"
#include "transport/internal.h"
#include "transport/unowned.h"

#define DEFAULT_MS (5 * 60 * 1000ULL)

struct ctl_fanout {
	struct ctl_client        *client;
	struct ctl_fanout_opts    opts;
	struct rpc_fanout        *rpc;
	struct rpc_fanout_target *targets;
	char                    **addresses;
	char                    **names; /* host part of each address */
	struct ctl_kept         **kept;
	size_t                    n;
	struct ctl_unowned        unowned;
	bool                      reported[]; /* for each host */
};

static void
fanout_free(struct ctl_fanout *fo)
{
	ctl_unowned_remove(&fo->unowned);
	for (size_t i = 0; i < fo->n; i++) {
		free(fo->addresses[i]);
		free(fo->names[i]);
		ctl_kept_return(fo->client, fo->kept[i], fo->opts.keep_ms);
	}
	free(fo->kept);
	free(fo->addresses);
	free(fo->names);
	free(fo->targets);
	free(fo);
}

struct ctl_fanout *
ctl_fanout_cancel(struct ctl_fanout *fo)
{
	if (fo == NULL)
		return NULL;
	(void)rpc_fanout_cancel(fo->rpc);
	fanout_free(fo);
	return NULL;
}

static void
on_result(size_t index, const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct ctl_fanout *fo   = arg;
	struct rpc_status  late = RPC_STATUS_INIT;

	if (status->code == RPC_DEADLINE_EXCEEDED && fo->opts.method != NULL) {
		ctl_status_timeout(&late, fo->opts.method, fo->addresses[index],
				   fo->opts.deadline_ms, NULL);
		status = &late;
	}
	fo->reported[index] = true;
	fo->opts.on_result(index, fo->addresses[index], status, resp, fo->opts.arg);
	rpc_status_fini(&late);
}

static void
on_done(void *arg)
{
	struct ctl_fanout     *fo   = arg;
	struct ctl_fanout_opts opts = fo->opts;

	fanout_free(fo);
	opts.on_done(opts.arg);
}

static void
fail_rest(struct ctl_unowned *u, const struct rpc_status *status)
{
	struct ctl_fanout *fo = container_of(u, struct ctl_fanout, unowned);

	fo->rpc = rpc_fanout_cancel(fo->rpc);
	for (size_t i = 0; i < fo->n; i++)
		if (!fo->reported[i])
			on_result(i, status, NULL, fo);
	on_done(fo);
}

static int
add_target(struct ctl_client *c, struct ctl_fanout *fo, const char *address, size_t i,
	   struct fault *f)
{
	uint16_t port;
	int      r = ctl_client_split(c, address, &fo->names[i], &port);

	if (r == -EINVAL)
		return fault_plain(f, r, "bad address \"%s\"", address);
	if (r != 0)
		return r;
	fo->addresses[i] = str_format("%s:%u", fo->names[i], port);
	if (fo->addresses[i] == NULL) {
		free(fo->names[i]);
		return -ENOMEM;
	}
	fo->targets[i] =
	    (struct rpc_fanout_target){.host = fo->names[i],
				       .port = port,
				       .req  = fo->opts.reqs ? fo->opts.reqs[i] : fo->opts.req};
	if (fo->opts.keep_ms > 0)
		fo->kept[i] = ctl_kept_take(c, fo->names[i], port);
	fo->targets[i].channel = ctl_kept_channel(fo->kept[i]);
	fo->n++;
	return 0;
}

int
ctl_fanout_start(struct ctl_client *c, const struct ctl_fanout_opts *opts, struct ctl_fanout **ret,
		 struct fault *f)
{
	bool               named = opts->n_hosts > 0;
	size_t             n     = named ? opts->n_hosts : ctl_client_host_count(c);
	const char        *what  = opts->method != NULL ? opts->method : "a check";
	struct ctl_fanout *fo;
	int                     r       = ctl_client_check_method(c, opts->method, f);
	struct rpc_channel_opts channel = ctl_client_channel(c);

	if (r < 0)
		return r;
	channel.connect_ms = opts->connect_ms;
	if (n == 0) {
		(void)fault_set(f, FAULT_CLIENT_CONFIG_EMPTY_HOST_LIST, "no hosts to send %s to",
				what);
		return -EDESTADDRREQ;
	}
	fo = calloc(1, sizeof(*fo) + n * sizeof(*fo->reported));
	if (fo == NULL)
		return -ENOMEM;
	fo->client    = c;
	fo->opts      = *opts;
	fo->kept      = calloc(n, sizeof(*fo->kept));
	fo->targets   = calloc(n, sizeof(*fo->targets));
	fo->addresses = calloc(n, sizeof(*fo->addresses));
	fo->names     = calloc(n, sizeof(*fo->names));
	if (fo->targets == NULL || fo->addresses == NULL || fo->names == NULL || fo->kept == NULL)
		r = -ENOMEM;
	if (fo->opts.deadline_ms == 0)
		fo->opts.deadline_ms = DEFAULT_MS;
	for (size_t i = 0; i < n && r == 0; i++)
		r = add_target(c, fo, named ? opts->hosts[i] : ctl_client_host(c, i), i, f);
	if (r == 0)
		r = rpc_fanout_start(
		    ctl_client_io(c),
		    &(struct rpc_fanout_opts){
			.channel     = channel,
			.service     = opts->service ? opts->service : &ctl__ctl_svc__descriptor,
			.method      = opts->method,
			.targets     = fo->targets,
			.n_targets   = n,
			.deadline_ms = fo->opts.deadline_ms,
			.idempotent  = opts->idempotent,
			.on_result   = on_result,
			.on_done     = on_done,
			.arg         = fo,
		    },
		    &fo->rpc);
	if (r != 0) {
		fanout_free(fo);
		if (f != NULL && !f->set)
			(void)fault_plain(f, r, "unable to send %s: %s", what, strerror(-r));
		return r;
	}
	fo->unowned.fail = fail_rest;
	if (ret != NULL) {
		*ret = fo;
		ctl_owned_add(c, &fo->unowned);
	} else {
		ctl_unowned_add(c, &fo->unowned);
	}
	return 0;
}

struct silent {
	const struct ctl_fanout *fo;
	struct hostset          *hosts;
};

static void
add_silent(const struct rpc_fanout_target *t, void *arg)
{
	struct silent *s = arg;

	/* The text is only for a notice. */
	(void)hostset_insert(s->hosts, s->fo->addresses[t - s->fo->targets], NULL);
}

char *
ctl_fanout_silent_hosts(const struct ctl_fanout *fo, uint64_t min_ms)
{
	struct silent s    = {.fo = fo};
	char         *text = NULL;

	if (hostset_new(&s.hosts) < 0)
		return NULL;
	rpc_fanout_each_silent(fo->rpc, min_ms, add_silent, &s);
	if (hostset_count(s.hosts) > 0)
		text = hostset_text(s.hosts);
	hostset_free(s.hosts);
	return text;
}
