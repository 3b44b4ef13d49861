/*
 * Asks a set of hosts the same question at once, and keeps what is known about each. This is how
 * the client finds out who is alive, who is a replica, who leads, and to which system a host
 * belongs. What follows from that is up to the user.
 */
#pragma once

#include "common/vec.h"
#include "transport/client.h"
#include "transport/host_state.h"

#define CTL_SURVEY_HOSTS_MAX 64 /* for ctl_survey_add() */

enum ctl_question {
	CTL_ASK_CONNECTION, /* no request, so it needs no permission and causes no work */
	CTL_ASK_IDENTITY,   /* role and system; upstream's server only shows that it is alive */
	CTL_ASK_ROLE,       /* the same, and upstream's server is asked for its role */
	CTL_ASK_STATUS,     /* role, and why the database or the engines are down */
	CTL_ASK_FACTS,      /* the facts of the health check */
	CTL_ASK_FACTS_OR_ROLE,
};

struct ctl_survey;

struct ctl_survey_opts {
	enum ctl_question question;
	uint64_t          limit_ms;     /* for each request; 0: 5 minutes */
	uint64_t          keep_ms;      /* of the connections; see ctl_fanout_opts */
	bool              unlisted;     /* as in HostFactsReq */
	bool              lists_drives; /* the request for facts is not routine */
	/* When a host has answered or failed. It may ask hosts or free the survey. May be NULL. */
	void (*on_host)(struct ctl_survey *s, const struct ctl_host_state *h, void *arg);
	void *arg;
};

/* Read only. */
struct ctl_survey {
	VEC(struct ctl_host_state *) hosts; /* in the order in which they were added */
	bool     done;                      /* no host is pending */
	uint64_t answered_ms;               /* when a server last answered; 0: none has */
};

/* A survey without hosts. -ENOMEM. */
int ctl_survey_new(struct ctl_client *c, const struct ctl_survey_opts *opts,
		   struct ctl_survey **ret);
/* A survey that asks these hosts, however many; without any, the client's. Fails like a fan-out. */
int ctl_survey_start(struct ctl_client *c, const struct ctl_survey_opts *opts,
		     const char *const *hosts, size_t n, struct ctl_survey **ret, struct fault *f);
/* Cancels the requests. Accepts NULL and returns NULL. */
struct ctl_survey *ctl_survey_free(struct ctl_survey *s);

/* Adds a host without asking it. NULL if the address is empty or known, or if there is no room. */
struct ctl_host_state *ctl_survey_add(struct ctl_survey *s, const char *address);
/* Forgets the host's last answer and asks it. Does nothing if h is NULL or pending, or on failure. */
void ctl_survey_ask(struct ctl_host_state *h);
/* By dialed name or replica address, preferring a host that has answered. NULL if there is none. */
const struct ctl_host_state *ctl_survey_find(const struct ctl_survey *s, const char *address);
