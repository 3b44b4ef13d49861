/* Creates the engines module and its harness. */
#include <stdlib.h>

#include "server/engines/engines_private.h"

static int
open_harness(struct srv_engines *s, const struct srv_engines_deps *deps, struct fault *f)
{
	struct har_opts har = {
	    .cfg            = s->cfg,
	    .server_path    = deps->executable,
	    .storage        = deps->storage,
	    .fault_domain   = s->host->fault_domain,
	    .ready_limit_ms = (uint64_t)MAX(s->cfg->engine_ready_timeout, 0) * 1000,
	};
	int r;

	srv_engines_callbacks(s, &har.cb);
	r = har_harness_new(s->loop, &har, &s->harness, f);
	return r < 0 ? r : srv_engines_watch(s);
}

int
srv_engines_new(const struct srv_engines_deps *deps, struct srv_engines **ret, struct fault *f)
{
	struct srv_engines *s = calloc(1, sizeof(*s));
	int                 r;

	if (s == NULL)
		return -ENOMEM;
	s->loop    = deps->host->loop;
	s->cfg     = deps->host->cfg;
	s->host    = deps->host;
	s->client  = deps->client;
	s->tls     = deps->tls;
	s->events  = deps->events;
	s->storage = deps->storage;
	STAILQ_INIT(&s->validations);
	for (unsigned i = 0; i < HAR_INSTANCES_MAX; i++)
		srv_drives_reset(s, i);

	r = srv_restart_init(s) ?: srv_keepalive_init(s);
	if (r == 0)
		r = open_harness(s, deps, f);
	if (r < 0) {
		srv_engines_detach(s);
		free(s);
		return r;
	}
	*ret = s;
	return 0;
}

void
srv_engines_detach(struct srv_engines *s)
{
	if (s == NULL)
		return;
	s->harness = har_harness_free(s->harness);
	srv_restart_fini(s);
	srv_keepalive_fini(s);
}

struct srv_engines *
srv_engines_free(struct srv_engines *s)
{
	if (s == NULL)
		return NULL;
	for (unsigned i = 0; i < HAR_INSTANCES_MAX; i++)
		srv_drives_fini(&s->drives[i]);
	srv_subscribers_fini(&s->on_ready);
	free(s);
	return NULL;
}

struct har_harness *
srv_engines_harness(const struct srv_engines *s)
{
	return s->harness;
}

int
srv_engines_subscribe_ready(struct srv_engines *s, loop_fn fn, void *arg)
{
	return srv_subscribers_add(&s->on_ready, fn, arg);
}

void
srv_engines_on_storage(struct srv_engines *s, srv_storage_cb cb, void *arg)
{
	s->on_storage  = cb;
	s->storage_arg = arg;
}

void
srv_engines_on_join(struct srv_engines *s, srv_join_cb cb, void *arg)
{
	s->on_join  = cb;
	s->join_arg = arg;
}

void
srv_engines_want_new_rank(struct srv_engines *s, unsigned idx, bool is_wanted)
{
	s->wants_new_rank[idx] = is_wanted;
}

bool
srv_engines_is_refused(const struct srv_engines *s, unsigned idx)
{
	return s->refused[idx];
}

const char *
srv_engines_cause(const struct srv_engines *s, unsigned idx)
{
	return s->causes[idx].text;
}

bool
srv_engines_restart_pending(const struct srv_engines *s, unsigned idx)
{
	return loop_timer_active(s->restarts[idx].timer);
}
