/*
 * A slow request is no sign of a hung host, so the host is surveyed. It counts as replaced only if
 * it does not answer while another replica says that it leads, and for one more tick. A host may
 * have several addresses, so replicas are told apart by their own names.
 */
#include "transport/leader_watch.h"

#include <stdio.h>

#include "transport/internal.h"
#include "transport/survey.h"

#define TICK_MS     200
#define INTERVAL_MS 800 /* between the questions to a host that answers */

struct ctl_leader_watch {
	struct ctl_survey     *survey;
	struct ctl_host_state *watched;
	char
	    name[64]; /* of the watched host as a replica; until it has told, its numeric address */
	const char            *successor;
	struct loop_timer     *timer;
	ctl_leader_replaced_cb cb;
	void                  *arg;
};

/* If the leader does not know the watched host by that name, it must at least miss some replica. */
static bool
is_another_replica(const struct ctl_leader_watch *w, const struct ctl_host_state *leader)
{
	if (str_eq(leader->leader, w->name))
		return false;
	return str_is_among(w->name, leader->replicas, leader->n_replicas) ||
	       leader->n_silent_replicas > 0;
}

static void
on_host(struct ctl_survey *s, const struct ctl_host_state *h, void *arg)
{
	struct ctl_leader_watch *w = arg;

	if (h == w->watched) {
		if (h->is_leader && !str_empty(h->leader))
			(void)snprintf(w->name, sizeof(w->name), "%s", h->leader);
		w->successor = NULL;
		loop_timer_start(w->timer, INTERVAL_MS, TICK_MS);
	} else if (h->is_leader && w->watched->is_pending && w->successor == NULL &&
		   is_another_replica(w, h)) {
		w->successor = h->host;
		loop_timer_start(w->timer, TICK_MS, TICK_MS);
	}
	ctl_survey_add(s, h->leader);
	for (size_t i = 0; i < h->n_replicas; i++)
		ctl_survey_add(s, h->replicas[i]);
}

static void
on_tick(struct loop_timer *t, void *arg)
{
	struct ctl_leader_watch *w = arg;

	if (!w->watched->is_pending) {
		ctl_survey_ask(w->watched);
	} else if (w->successor != NULL) {
		loop_timer_stop(t);
		w->cb(w->successor, w->arg);
	} else {
		vec_foreach (&w->survey->hosts, h)
			ctl_survey_ask(*h);
	}
}

struct ctl_leader_watch *
ctl_leader_watch_new(struct ctl_client *c, const char *host, const char *peer,
		     const char *const *others, size_t n_others, ctl_leader_replaced_cb cb,
		     void *arg)
{
	struct ctl_leader_watch *w    = malloc(sizeof(*w));
	struct ctl_survey_opts   opts = {.question = CTL_ASK_IDENTITY,
					 .keep_ms  = MAX(ctl_client_keep_ms(c), 2ULL * INTERVAL_MS),
					 .on_host  = on_host,
					 .arg      = w};

	if (w == NULL)
		return NULL;
	*w = (struct ctl_leader_watch){.cb = cb, .arg = arg};
	(void)snprintf(w->name, sizeof(w->name), "%s", peer);
	if (ctl_survey_new(c, &opts, &w->survey) == 0)
		w->watched = ctl_survey_add(w->survey, host);
	if (w->watched == NULL || loop_timer_new(ctl_client_loop(c), on_tick, w, &w->timer) < 0)
		return ctl_leader_watch_free(w);
	for (size_t i = 0; i < n_others; i++)
		ctl_survey_add(w->survey, others[i]);
	loop_timer_start(w->timer, INTERVAL_MS, TICK_MS);
	return w;
}

struct ctl_leader_watch *
ctl_leader_watch_free(struct ctl_leader_watch *w)
{
	if (w == NULL)
		return NULL;
	ctl_survey_free(w->survey);
	loop_timer_free(w->timer);
	free(w);
	return NULL;
}
