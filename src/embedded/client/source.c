/*
 * Who tells about the system and vouches for the user: the agent of this machine, or the servers
 * together with an agent's certificate that the user may read.
 */
#include <string.h>

#include "client/client_private.h"
#include "common/str.h"
#include "mgmt/svc.pb-c.h"

#define AGENT_DIR "/var/run/daos_agent"

struct dae_source {
	struct loop    *loop;
	char           *socket; /* of the agent; NULL: own is used */
	struct dae_own *own;
};

int
dae_source_open(struct loop *l, const struct daos_kv_options *o, struct dae_source **ret,
		struct daos_kv_error *e)
{
	struct dae_source *s = calloc(1, sizeof(*s));
	const char *dir      = o->agent_dir != NULL ? o->agent_dir : getenv("DAOS_AGENT_DRPC_DIR");
	int         r        = 0;

	if (s == NULL)
		return dae_error(e, -ENOMEM, "out of memory");
	s->loop = l;
	if (o->config_path != NULL) {
		r = dae_own_open(l, o->config_path, &s->own, e);
	} else {
		s->socket = str_format("%s/daos_agent.sock", str_empty(dir) ? AGENT_DIR : dir);
		if (s->socket == NULL)
			r = dae_error(e, -ENOMEM, "out of memory");
	}
	if (r < 0) {
		dae_source_close(s);
		return r;
	}
	*ret = s;
	return 0;
}

struct dae_source *
dae_source_close(struct dae_source *s)
{
	if (s == NULL)
		return NULL;
	dae_own_close(s->own);
	free(s->socket);
	free(s);
	return NULL;
}

int
dae_source_attach(struct dae_source *s, uint64_t timeout_ms, struct dae_attach *ret,
		  struct daos_kv_error *e)
{
	return s->own != NULL ? dae_own_attach(s->own, timeout_ms, ret, e)
			      : dae_agent_attach(s->loop, s->socket, timeout_ms, ret, e);
}

int
dae_source_credential(struct dae_source *s, uint64_t timeout_ms, void **ret, size_t *ret_len,
		      struct daos_kv_error *e)
{
	return s->own != NULL
		   ? dae_own_credential(s->own, ret, ret_len, e)
		   : dae_agent_credential(s->loop, s->socket, timeout_ms, ret, ret_len, e);
}

void
dae_source_notify(struct dae_source *s, const struct uuid *pool, const struct uuid *handle,
		  bool connected)
{
	if (s->own == NULL)
		dae_agent_notify(s->loop, s->socket, pool, handle, connected);
}

/* ---- what a system tells ---- */

void
dae_attach_fini(struct dae_attach *a)
{
	free(a->system);
	vec_foreach (&a->ranks, r)
		free(r->uri);
	vec_fini(&a->ranks);
	vec_fini(&a->ms_ranks);
	*a = (struct dae_attach){0};
}

int
dae_attach_take(const Mgmt__GetAttachInfoResp *m, struct dae_attach *ret, struct daos_kv_error *e)
{
	struct dae_attach a = {.system = strdup(m->sys)};
	int               r = a.system != NULL ? 0 : -ENOMEM;

	for (size_t i = 0; i < m->n_rank_uris && r == 0; i++) {
		struct dae_rank rank = {.rank = m->rank_uris[i]->rank,
					.uri  = strdup(m->rank_uris[i]->uri)};

		r = rank.uri != NULL ? vec_push(&a.ranks, rank) : -ENOMEM;
		if (r < 0)
			free(rank.uri);
	}
	for (size_t i = 0; i < m->n_ms_ranks && r == 0; i++)
		r = vec_push(&a.ms_ranks, m->ms_ranks[i]);
	if (r < 0)
		(void)dae_error(e, r, "out of memory");
	else if (m->status != 0)
		r = dae_refused(e, m->status, "the system does not tell its addresses");
	else if (a.ranks.n == 0 || a.ms_ranks.n == 0)
		r = dae_error(e, -EHOSTUNREACH, "system %s has no rank that is up", a.system);
	if (r < 0) {
		dae_attach_fini(&a);
		return r;
	}
	*ret = a;
	return 0;
}
