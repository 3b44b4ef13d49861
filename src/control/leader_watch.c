/*
 * A slow request is no sign of a hung host, so the host is probed with ReplicaStatus. It counts as
 * replaced only if a probe stays unanswered while another host says that it leads, and for one
 * more tick. The last condition covers a host that is known under two addresses.
 */
#include "control/leader_watch.h"

#include <string.h>

#include "control/control_private.h"
#include "replicas/replicas.pb-c.h"

#define HOSTS_MAX   32
#define TICK_MS     200
#define INTERVAL_MS 800 /* between the probes of a host that answers */

struct probe {
	struct ctl_leader_watch *watch;
	char                    *host;
	struct ctl_fanout       *fanout; /* NULL: no question is open */
};

struct ctl_leader_watch {
	struct ctl_client         *client;
	struct loop_timer         *timer;
	Replicas__ReplicaStatusReq req;
	struct probe               probes[HOSTS_MAX]; /* the watched host is the first */
	size_t                     n_probes;
	const struct probe        *successor;
	ctl_leader_replaced_cb     cb;
	void                      *arg;
};

static void
add_host(struct ctl_leader_watch *w, const char *host)
{
	if (str_empty(host) || w->n_probes == HOSTS_MAX)
		return;
	for (size_t i = 0; i < w->n_probes; i++)
		if (str_eq(w->probes[i].host, host))
			return;
	w->probes[w->n_probes] = (struct probe){.watch = w, .host = strdup(host)};
	w->n_probes += w->probes[w->n_probes].host != NULL;
}

static void
on_status(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	const Replicas__ReplicaStatusResp *m = (const Replicas__ReplicaStatusResp *)resp;
	struct probe                      *p = arg;
	struct ctl_leader_watch           *w = p->watch;

	if (p == &w->probes[0]) {
		w->successor = NULL;
		loop_timer_start(w->timer, INTERVAL_MS, TICK_MS);
	} else if (m != NULL && m->is_leader && w->probes[0].fanout != NULL &&
		   w->successor == NULL) {
		w->successor = p;
		loop_timer_start(w->timer, TICK_MS, TICK_MS);
	}
	if (m == NULL)
		return;
	add_host(w, m->leader);
	for (size_t i = 0; i < m->n_replicas; i++)
		add_host(w, m->replicas[i]);
}

static void
on_probe_done(void *arg)
{
	((struct probe *)arg)->fanout = NULL;
}

static void
start_probe(struct probe *p)
{
	struct ctl_leader_watch *w = p->watch;

	if (p->fanout != NULL)
		return;
	(void)ctl_fanout_start(
	    w->client, /* the next tick tries again */
	    &(struct ctl_fanout_opts){
		.service   = &replicas__replica_svc__descriptor,
		.method    = "ReplicaStatus",
		.req       = &w->req.base,
		.hosts     = (const char *const *)&p->host,
		.n_hosts   = 1,
		.keep_ms   = MAX(ctl_client_keep_ms(w->client), 2ULL * INTERVAL_MS),
		.on_result = on_status,
		.on_done   = on_probe_done,
		.arg       = p,
	    },
	    &p->fanout, NULL);
}

static void
on_tick(struct loop_timer *t, void *arg)
{
	struct ctl_leader_watch *w = arg;

	if (w->probes[0].fanout == NULL) {
		start_probe(&w->probes[0]);
	} else if (w->successor != NULL) {
		loop_timer_stop(t);
		w->cb(w->successor->host, w->arg);
	} else {
		for (size_t i = 1; i < w->n_probes; i++)
			start_probe(&w->probes[i]);
	}
}

struct ctl_leader_watch *
ctl_leader_watch_new(struct ctl_client *c, const char *host, const char *const *others,
		     size_t n_others, ctl_leader_replaced_cb cb, void *arg)
{
	struct ctl_leader_watch *w = malloc(sizeof(*w));

	if (w == NULL)
		return NULL;
	*w = (struct ctl_leader_watch){
	    .client = c, .req = REPLICAS__REPLICA_STATUS_REQ__INIT, .cb = cb, .arg = arg};
	w->req.sys     = ctl_readonly(ctl_client_sys(c));
	w->req.routine = true;
	add_host(w, host);
	if (w->n_probes == 0 || loop_timer_new(ctl_client_loop(c), on_tick, w, &w->timer) < 0)
		return ctl_leader_watch_free(w);
	for (size_t i = 0; i < n_others; i++)
		add_host(w, others[i]);
	loop_timer_start(w->timer, INTERVAL_MS, TICK_MS);
	return w;
}

struct ctl_leader_watch *
ctl_leader_watch_free(struct ctl_leader_watch *w)
{
	if (w == NULL)
		return NULL;
	for (size_t i = 0; i < w->n_probes; i++) {
		ctl_fanout_cancel(w->probes[i].fanout);
		free(w->probes[i].host);
	}
	loop_timer_free(w->timer);
	free(w);
	return NULL;
}
