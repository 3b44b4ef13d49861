/*
 * Asks the hosts of the host list that the examined system does not know for their facts, which
 * reveals a list that names two systems, and members of a database that is lost or outdated.
 * A host that it knows by address or name costs no connection.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/address.h"
#include "control/health/health_collect.h"
#include "transport/survey.h"

#define LOOKUPS_MAX  64
#define ASKED_MAX    16
#define LOOKUP_MS    300
#define LIMIT_MS     1000
#define ADDRESS_SIZE 320

struct listed {
	struct ctl_collection *x;
	Health__SystemFacts   *facts;
	const char           **known; /* "host:port", sorted */
	size_t                 n_known;
	const char           **unknown; /* entries of the host list */
	size_t                 n_unknown;
	bool                   done; /* the lookup */
};

static int
compare_addresses(const void *a, const void *b)
{
	return strcasecmp(*(const char *const *)a, *(const char *const *)b);
}

static bool
is_known(const struct listed *s, const char *address)
{
	return bsearch(&address, s->known, s->n_known, sizeof(*s->known), compare_addresses) !=
	       NULL;
}

static int
list_known(struct listed *s)
{
	char name[ADDRESS_SIZE];

	s->known = ctl_arena_alloc(s->x->memory, 3 * s->facts->n_hosts + 1, sizeof(*s->known));
	if (s->known == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < s->facts->n_hosts; i++) {
		const Health__Host *host = s->facts->hosts[i];

		s->known[s->n_known++] = host->address;
		if (host->facts == NULL)
			continue;
		(void)snprintf(name, sizeof(name), "%s%s", host->facts->hostname,
			       address_port_suffix(host->address));
		s->known[s->n_known++] = ctl_arena_text(s->x->memory, name);
		s->known[s->n_known++] = host->facts->control_address;
	}
	if (ctl_arena_error(s->x->memory) != 0)
		return -ENOMEM;
	qsort(s->known, s->n_known, sizeof(*s->known), compare_addresses);
	return 0;
}

/* Keeps hosts from all over the list, with the first and the last. */
static void
limit_unknown(struct listed *s, size_t most)
{
	if (s->n_unknown <= most)
		return;
	for (size_t i = 0; i < most; i++)
		s->unknown[i] = s->unknown[i * (s->n_unknown - 1) / (most - 1)];
	s->n_unknown = most;
}

static bool
resolves_to_known(const struct listed *s, const struct loop_ip *ips, const char *port)
{
	char ip[INET_ADDRSTRLEN], address[ADDRESS_SIZE];

	for (size_t i = 0; i < ips->n_all; i++) {
		if (inet_ntop(AF_INET, &ips->all[i], ip, sizeof(ip)) == NULL)
			continue;
		(void)snprintf(address, sizeof(address), "%s%s", ip, port);
		if (is_known(s, address))
			return true;
	}
	return false;
}

static void
on_resolved(const struct loop_ip *ips, size_t n, void *arg)
{
	struct listed *s = arg;

	s->n_unknown = 0;
	for (size_t i = 0; i < n; i++)
		if (!resolves_to_known(s, &ips[i], address_port_suffix(s->unknown[i])))
			s->unknown[s->n_unknown++] = s->unknown[i];
	s->done = true;
}

/* If the lookup fails or is late, the hosts stay unknown. */
static void
drop_known_names(struct listed *s)
{
	struct daosctl      *c   = s->x->context;
	struct loop_resolve *job = NULL;
	const char          *names[LOOKUPS_MAX];

	limit_unknown(s, LOOKUPS_MAX);
	for (size_t i = 0; i < s->n_unknown; i++) {
		const char *address = s->unknown[i];

		names[i] = ctl_arena_take(
		    s->x->memory,
		    strndup(address, (size_t)(address_port_suffix(address) - address)));
	}
	if (ctl_arena_error(s->x->memory) == 0 &&
	    loop_resolve_start(c->loop, names, s->n_unknown, on_resolved, s, &job) == 0 &&
	    !ctl_run_for(c, MIN(ctl_collection_left_ms(s->x), (uint64_t)LOOKUP_MS), &s->done))
		loop_resolve_free(job);
}

static void
ask_unknown(struct listed *s)
{
	struct daosctl        *c    = s->x->context;
	struct ctl_survey_opts opts = {.question = CTL_ASK_FACTS,
				       .unlisted = s->facts->has_database,
				       .limit_ms =
					   MIN(ctl_collection_left_ms(s->x), (uint64_t)LIMIT_MS),
				       .keep_ms = ctl_client_keep_ms(c->client)};
	struct ctl_survey     *survey;

	limit_unknown(s, ASKED_MAX);
	if (s->n_unknown == 0 ||
	    ctl_survey_start(c->client, &opts, s->unknown, s->n_unknown, &survey, NULL) < 0)
		return;
	(void)ctl_run_for(c, opts.limit_ms, &survey->done); /* silent hosts are ignored */
	vec_foreach (&survey->hosts, h) {
		bool          has_facts = (*h)->health.contact == HEALTH__HOST__CONTACT__ANSWERED;
		Health__Host *host      = NULL;

		if (!(*h)->is_pending && (has_facts || !s->facts->has_database))
			host = ctl_collection_copy(s->x, &(*h)->health.base);
		if (host != NULL)
			s->facts->unknown_hosts[s->facts->n_unknown_hosts++] = host;
	}
	ctl_survey_free(survey);
}

static bool
has_refused_engine(const Health__Host *host)
{
	for (size_t i = 0; host->facts != NULL && i < host->facts->n_engines; i++)
		if (host->facts->engines[i]->refused)
			return true;
	return false;
}

/*
 * The leader lists a host for a minute after its last refused join. Unless that refusal lasts, the
 * host is no part of the system, and may belong to another one by now.
 */
static int
drop_formerly_refused(struct ctl_collection *x, Health__SystemFacts *facts)
{
	bool     *has_rank = ctl_arena_alloc(x->memory, facts->n_hosts + 1, sizeof(*has_rank));
	uint32_t *places   = ctl_arena_alloc(x->memory, facts->n_hosts + 1, sizeof(*places));
	uint32_t  kept     = 0;

	if (has_rank == NULL || places == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < facts->n_ranks; i++) {
		if (facts->ranks[i]->host >= facts->n_hosts)
			return 0; /* the evaluation refuses such facts */
		has_rank[facts->ranks[i]->host] = true;
	}
	for (size_t i = 0; i < facts->n_hosts; i++) {
		Health__Host *host = facts->hosts[i];

		places[i] = kept;
		if (has_rank[i] || host->role != HEALTH__HOST__ROLE__MEMBER ||
		    has_refused_engine(host))
			facts->hosts[kept++] = host;
	}
	facts->n_hosts = kept;
	for (size_t i = 0; i < facts->n_ranks; i++)
		facts->ranks[i]->host = places[facts->ranks[i]->host];
	return 0;
}

int
ctl_collect_unknown_hosts(struct ctl_collection *x, Health__SystemFacts *facts)
{
	struct ctl_client *client = x->context->client;
	size_t             n      = ctl_client_host_count(client);
	struct listed      s      = {.x = x, .facts = facts};

	facts->n_unknown_hosts = 0;
	if (facts->has_database && drop_formerly_refused(x, facts) < 0)
		return -ENOMEM;
	if (facts->no_answer || (facts->has_database && facts->system_id == 0))
		return ctl_arena_error(x->memory);
	facts->unknown_hosts = ctl_arena_alloc(x->memory, ASKED_MAX, sizeof(Health__Host *));
	s.unknown            = ctl_arena_alloc(x->memory, n + 1, sizeof(*s.unknown));
	if (facts->unknown_hosts == NULL || s.unknown == NULL || list_known(&s) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		if (!is_known(&s, ctl_client_host(client, i)))
			s.unknown[s.n_unknown++] = ctl_client_host(client, i);
	if (s.n_unknown > 0) {
		drop_known_names(&s);
		ask_unknown(&s);
	}
	return ctl_arena_error(x->memory);
}
