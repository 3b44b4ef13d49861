/*
 * Finds the server that knows most and asks it for the facts of the whole system. Servers first get
 * a question that they answer from memory, so one that hangs is told from one that is collecting.
 * A healthy system costs at most two connections: the first host and the leader.
 */
#include "control/health/health_collect.h"

#include "common/host_names.h"
#include "common/ranks.h"
#include "transport/call.h"
#include "transport/message.h"
#include "transport/survey.h"

#define LIMIT_MS         2700
#define REFRESH_LIMIT_MS 30000
#define WIDEN_MS         100 /* more hosts are tried at this interval until one answers */
#define FIRST_HOSTS      4   /* from the start of the list; later ones are spread over it */
#define LISTED_HOSTS_MAX 32
#define LEADER_WAIT_MS   600 /* then any replica will do */
#define TICK_MS          50
#define CONTINUE_MS      1000 /* less time is not worth another request */

/* The request for the system's facts to a host of the survey. */
struct request {
	struct search         *search;
	struct ctl_host_state *host; /* NULL: it has not been asked */
	struct ctl_call       *call;
};

struct search {
	struct ctl_collection       *x;
	uint64_t                     start_ms;
	struct ctl_survey           *survey;
	struct request               requests[CTL_SURVEY_HOSTS_MAX]; /* like the survey's hosts */
	size_t                       n_listed; /* hosts taken from the host list */
	uint64_t                     widened_ms;
	struct ctl_survey           *host_search; /* when none of those answers */
	bool                         has_searched;
	Health__SystemFactsReq       req;
	Health__SystemFacts         *facts;
	struct ctl_host_state       *source; /* of the facts */
	bool                         from_leader;
	const struct ctl_host_state *unsupported; /* it has no FactsSvc */
	bool                         changed;
};

static uint64_t
now_ms(const struct ctl_collection *x)
{
	return loop_now_ms(x->context->loop);
}

uint64_t
ctl_collection_left_ms(const struct ctl_collection *x)
{
	return x->end_ms > now_ms(x) ? x->end_ms - now_ms(x) : 1;
}

void *
ctl_collection_copy(struct ctl_collection *x, const ProtobufCMessage *message)
{
	return ctl_message_copy_to(x->memory, message);
}

/* ---- finding servers ---- */

static bool
knows_role(const struct ctl_host_state *h)
{
	return !h->is_pending && h->health.facts != NULL;
}

static void
on_host(struct ctl_survey *survey, const struct ctl_host_state *h, void *arg)
{
	((struct search *)arg)->changed = true;
}

/* A host that cannot be asked is reported as unchecked. */
static void
add_host(struct search *s, const char *address)
{
	ctl_survey_ask(ctl_survey_add(s->survey, address));
}

static void
on_host_searched(struct ctl_survey *survey, const struct ctl_host_state *h, void *arg)
{
	struct search *s = arg;

	if (h->contact == CTL_CONTACT_ALIVE)
		add_host(s, h->host);
	else if (!survey->done)
		return;
	s->host_search = ctl_survey_free(survey);
	s->changed     = true;
}

/* Neighbours in a list often fail together, so the later picks are spread over all of it. */
static void
widen(struct search *s)
{
	struct ctl_client *client = s->x->context->client;
	size_t             n      = ctl_client_host_count(client);
	size_t             most   = MIN(n, (size_t)LISTED_HOSTS_MAX);
	size_t             goal   = MIN(most, MAX(s->n_listed * 4, (size_t)1));
	size_t             known  = s->survey->hosts.n;

	if (s->n_listed == most && most < n && !s->has_searched) {
		struct ctl_survey_opts opts = {
		    .question = CTL_ASK_CONNECTION, .on_host = on_host_searched, .arg = s};

		s->has_searched = true;
		(void)ctl_survey_start(client, &opts, NULL, 0, &s->host_search,
				       NULL); /* optional */
	}
	/* A pick may have been tried already, as the host that answered last time. */
	for (; s->n_listed < goal || (s->n_listed < most && s->survey->hosts.n == known);
	     s->n_listed++) {
		size_t i = s->n_listed;

		if (i >= FIRST_HOSTS)
			i = FIRST_HOSTS +
			    (i - FIRST_HOSTS) * (n - FIRST_HOSTS) / (most - FIRST_HOSTS);
		add_host(s, ctl_client_host(client, i));
	}
	s->widened_ms = now_ms(s->x);
}

static bool
is_probing(const struct search *s)
{
	return !s->survey->done || s->host_search != NULL;
}

/* Follows the answers to the leader, and to all replicas if that does not help. */
static void
follow_answers(struct search *s)
{
	const struct ctl_survey *survey = s->survey;
	bool                     late   = now_ms(s->x) - s->widened_ms >= WIDEN_MS;
	size_t                   known;

	for (size_t i = 0; i < survey->hosts.n; i++)
		if (survey->hosts.v[i]->is_leader && s->requests[i].host == NULL)
			return;
	for (size_t i = 0; i < survey->hosts.n; i++)
		add_host(s, survey->hosts.v[i]->leader);
	if (is_probing(s) && !late)
		return;
	known = survey->hosts.n;
	for (size_t i = 0; i < known; i++)
		for (size_t k = 0; k < survey->hosts.v[i]->n_replicas; k++)
			add_host(s, survey->hosts.v[i]->replicas[k]);
	/* The replicas that were named may be former ones, or a side that does not serve. */
	if (s->survey->hosts.n == known)
		widen(s);
}

/* ---- asking for the facts ---- */

static void
on_facts(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct request *r = arg;
	struct search  *s = r->search;

	r->call    = NULL;
	s->changed = true;
	if (resp != NULL && !s->from_leader) {
		s->facts       = ctl_collection_copy(s->x, resp);
		s->source      = r->host;
		s->from_leader = r->host->is_leader;
		if (s->from_leader)
			ctl_client_answered(s->x->context->client, r->host->host, true);
	} else if (status->code == RPC_UNIMPLEMENTED) {
		s->unsupported = r->host;
	} else if (resp == NULL) {
		ctl_host_set_failure(r->host, status);
	}
}

/* Higher is better; 0: it cannot be asked. */
static unsigned
preference(const struct search *s, size_t i)
{
	const struct ctl_host_state *h = s->survey->hosts.v[i];

	if (!knows_role(h) || s->requests[i].host != NULL)
		return 0;
	if (h->db != CTL_DB_RUNNING)
		return h->db == CTL_DB_NO_REPLICA ? 1 : 2;
	return h->is_leader ? 5 : !str_empty(h->leader) ? 4 : 3;
}

static void
ask(struct search *s, size_t i)
{
	struct ctl_client *client = s->x->context->client;
	struct request    *r      = &s->requests[i];

	*r = (struct request){.search = s, .host = s->survey->hosts.v[i]};
	if (ctl_call_start(client,
			   &(struct ctl_call_opts){.address  = r->host->host,
						   .service  = &health__facts_svc__descriptor,
						   .method   = "GetSystemFacts",
						   .req      = &s->req.base,
						   .limit_ms = ctl_collection_left_ms(s->x),
						   .keep_ms  = ctl_client_keep_ms(client),
						   .cb       = on_facts,
						   .arg      = r},
			   &r->call) < 0)
		s->changed = true; /* the next one is tried */
}

/* Takes the next step. Returns false when there is nothing more to wait for. */
static bool
advance(struct search *s)
{
	size_t best   = 0;
	bool   asking = false, asking_leader = false;

	for (size_t i = 0; i < s->survey->hosts.n; i++) {
		asking |= s->requests[i].call != NULL;
		asking_leader |= s->requests[i].call != NULL && s->requests[i].host->is_leader;
	}
	if (s->from_leader || s->unsupported != NULL || (s->facts != NULL && !asking_leader))
		return false;
	if (asking_leader)
		return true;
	follow_answers(s);
	for (size_t i = 1; i < s->survey->hosts.n; i++)
		if (preference(s, i) > preference(s, best))
			best = i;
	if (s->survey->hosts.n == 0 || preference(s, best) == 0)
		return asking || is_probing(s);
	if (s->survey->hosts.v[best]->is_leader ||
	    (!asking && (!is_probing(s) || now_ms(s->x) - s->start_ms >= LEADER_WAIT_MS)))
		ask(s, best);
	return true;
}

static Health__SystemFacts *
describe_silence(struct search *s)
{
	Health__SystemFacts facts = HEALTH__SYSTEM_FACTS__INIT;
	Health__Host        hosts[CTL_SURVEY_HOSTS_MAX], *list[CTL_SURVEY_HOSTS_MAX];

	for (size_t i = 0; i < s->survey->hosts.n; i++) {
		const struct ctl_host_state *h = s->survey->hosts.v[i];

		health__host__init(&hosts[i]);
		hosts[i].address = h->health.address;
		if (h->is_pending || s->requests[i].call != NULL) {
			hosts[i].contact = HEALTH__HOST__CONTACT__UNREACHABLE;
			hosts[i].failure = HEALTH__HOST__FAILURE__TIMED_OUT;
		} else if (!knows_role(h)) {
			hosts[i] = h->health;
		}
		list[i] = &hosts[i];
	}
	facts.no_answer = true;
	facts.time_ms   = loop_wall_ms(s->x->context->loop);
	facts.hosts     = list;
	facts.n_hosts   = s->survey->hosts.n;
	return ctl_collection_copy(s->x, &facts.base);
}

static void
record_host_names(const Health__SystemFacts *facts)
{
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__Host *host = facts->hosts[i];

		host_names_reported(host->address,
				    host->facts != NULL ? host->facts->hostname : NULL);
	}
}

/* Leaves s->facts NULL if a server without FactsSvc was found, or without memory. */
static void
search_facts(struct search *s)
{
	struct ctl_collection *x = s->x;

	add_host(s, ctl_client_preferred(x->context->client));
	while (now_ms(x) < x->end_ms && advance(s)) {
		(void)ctl_run_for(x->context, MIN(ctl_collection_left_ms(x), (uint64_t)TICK_MS),
				  &s->changed);
		s->changed = false;
	}
	if (s->facts == NULL && s->unsupported == NULL)
		s->facts = describe_silence(s);
	ctl_survey_free(s->host_search);
	for (size_t i = 0; i < s->survey->hosts.n; i++)
		ctl_call_cancel(TAKE_PTR(s->requests[i].call));
}

/* The server has answered at the deadline, and goes on asking the pools. */
static void
continue_facts(struct search *s, uint64_t limit_ms)
{
	struct ctl_collection *x          = s->x;
	uint64_t               timeout_ms = x->context->timeout_ms;
	uint64_t               last_ms    = timeout_ms != 0 ? s->start_ms + timeout_ms : UINT64_MAX;
	size_t                 i          = 0;

	while (s->facts != NULL && s->facts->continuation != 0 &&
	       now_ms(x) + CONTINUE_MS < last_ms) {
		while (s->survey->hosts.v[i] != s->source)
			i++;
		s->req.continuation    = s->facts->continuation;
		s->facts->continuation = 0;
		s->from_leader         = false;
		x->end_ms              = MIN(now_ms(x) + limit_ms, last_ms);
		ask(s, i);
		while (s->requests[i].call != NULL && now_ms(x) < x->end_ms) {
			s->changed = false;
			(void)ctl_run_for(x->context, ctl_collection_left_ms(x), &s->changed);
		}
		ctl_call_cancel(TAKE_PTR(s->requests[i].call));
	}
}

static int
collect(struct ctl_collection *x, Health__SystemFacts **ret)
{
	struct daosctl        *c        = x->context;
	struct search          s        = {.x = x, .req = HEALTH__SYSTEM_FACTS_REQ__INIT};
	uint64_t               limit_ms = x->refresh || x->patient ? REFRESH_LIMIT_MS : LIMIT_MS;
	struct ctl_survey_opts opts     = {.question = CTL_ASK_ROLE,
					   .limit_ms = 2ULL * LIMIT_MS,
					   .keep_ms  = ctl_client_keep_ms(c->client),
					   .on_host  = on_host,
					   .arg      = &s};
	_cleanup_(freep) char *ranks    = x->ranks != NULL ? rank_set_wire_text(x->ranks) : NULL;

	(void)loop_run_once(c->loop, false); /* updates the loop's clock */
	s.start_ms = s.widened_ms = now_ms(x);
	s.req.refresh_all         = x->refresh;
	s.req.hosts_only          = x->hosts_only;
	s.req.at_once             = x->at_once;
	s.req.ranks               = ranks ?: s.req.ranks; /* without memory, all pools are asked */
	if (!x->is_repeated)
		x->end_ms =
		    s.start_ms + (c->timeout_ms != 0 ? MIN(c->timeout_ms, limit_ms) : limit_ms);
	if (ctl_survey_new(c->client, &opts, &s.survey) < 0)
		return -ENOMEM;
	search_facts(&s);
	continue_facts(&s, limit_ms);
	if (s.facts == NULL && s.unsupported != NULL && x->brief) {
		ctl_survey_free(s.survey);
		return -ENOTSUP;
	}
	if (s.facts == NULL && s.unsupported != NULL) {
		const char        *source = ctl_arena_text(x->memory, s.unsupported->host);
		size_t             n      = s.unsupported->n_replicas;
		const char *const *voters = ctl_arena_texts(x->memory, s.unsupported->replicas, n);

		ctl_survey_free(s.survey);
		return ctl_collect_without_service(x, source, voters, voters != NULL ? n : 0, ret);
	}
	ctl_survey_free(s.survey);
	if (s.facts == NULL ||
	    (!x->brief && !x->is_repeated && ctl_collect_unknown_hosts(x, s.facts) < 0))
		return -ENOMEM;
	record_host_names(s.facts);
	*ret = s.facts;
	return 0;
}

int
ctl_collect_facts(struct ctl_collection *x, Health__SystemFacts **ret)
{
	int r = collect(x, ret);

	if (r != 0 || (*ret)->reports_progress || x->brief || x->hosts_only || x->is_repeated)
		return r;
	return ctl_settle_unreported(x, *ret);
}
