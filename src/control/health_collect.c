/*
 * Finds the server that knows most and asks it for the facts of the whole system. Servers first get
 * a question that they answer from memory, so one that hangs is told from one that is collecting.
 * A healthy system costs at most two connections: the first host and the leader.
 */
#include "control/health_collect.h"

#include "common/host_names.h"
#include "control/call.h"
#include "control/host_probe.h"
#include "control/host_search.h"

#define LIMIT_MS         2700
#define REFRESH_LIMIT_MS 30000
#define WIDEN_MS         100 /* more hosts are tried at this interval until one answers */
#define FIRST_HOSTS      4   /* from the start of the list; later ones are spread over it */
#define LISTED_HOSTS_MAX 32
#define CONTACTS_MAX     64
#define LEADER_WAIT_MS   600 /* then any replica will do */
#define TICK_MS          50

struct contact {
	struct search         *search;
	const char            *address;
	struct ctl_host_probe *probe;
	struct ctl_call       *request; /* for the system's facts */
	bool                   asked;
	Health__Host          *host; /* NULL until the probe ends */
	const char *const     *voters;
	size_t                 n_voters;
	const char            *leader;
};

struct search {
	struct ctl_collection  *x;
	uint64_t                start_ms;
	struct contact          contacts[CONTACTS_MAX];
	size_t                  n_contacts;
	size_t                  n_listed; /* hosts taken from the host list */
	uint64_t                widened_ms;
	struct ctl_host_search *host_search; /* when none of those answers */
	bool                    has_searched;
	Health__SystemFactsReq  req;
	Health__SystemFacts    *facts;
	bool                    from_leader;
	struct contact         *unsupported; /* it has no FactsSvc */
	bool                    changed;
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

static void *
arena_alloc(void *arena, size_t size)
{
	return ctl_arena_alloc(arena, 1, MAX(size, (size_t)1));
}

static void
arena_free(void *arena, void *block)
{
}

void *
ctl_collection_copy(struct ctl_collection *x, const ProtobufCMessage *message)
{
	ProtobufCAllocator allocator = {arena_alloc, arena_free, x->memory};
	size_t             size      = protobuf_c_message_get_packed_size(message);
	uint8_t           *packed    = arena_alloc(x->memory, size);

	if (packed == NULL)
		return NULL;
	protobuf_c_message_pack(message, packed);
	return protobuf_c_message_unpack(message->descriptor, &allocator, size, packed);
}

/* ---- finding servers ---- */

static const Health__Database *
database_of(const struct contact *c)
{
	return c->host != NULL && c->host->facts != NULL ? c->host->facts->database : NULL;
}

static bool
is_leader(const struct contact *c)
{
	return database_of(c) != NULL && database_of(c)->is_leader;
}

static void
on_probed(const struct ctl_host_reply *reply, void *arg)
{
	struct contact        *c = arg;
	struct ctl_collection *x = c->search->x;

	c->probe           = NULL;
	c->host            = ctl_collection_copy(x, &reply->host->base);
	c->leader          = ctl_arena_text(x->memory, reply->leader);
	c->voters          = ctl_arena_texts(x->memory, reply->voters, reply->n_voters);
	c->n_voters        = c->voters != NULL ? reply->n_voters : 0;
	c->search->changed = true;
}

static void
add_contact(struct search *s, const char *address)
{
	struct ctl_client *client = s->x->context->client;
	struct contact    *c;

	if (str_empty(address) || s->n_contacts == CONTACTS_MAX)
		return;
	for (size_t i = 0; i < s->n_contacts; i++)
		if (str_eq(s->contacts[i].address, address))
			return;
	c  = &s->contacts[s->n_contacts++];
	*c = (struct contact){.search = s, .address = ctl_arena_text(s->x->memory, address)};
	/* A host whose probe does not start is reported as unchecked. */
	(void)ctl_host_probe_start(
	    client,
	    &(struct ctl_host_probe_opts){.address  = address,
					  .question = CTL_ASK_DATABASE,
					  .limit_ms =
					      MIN(ctl_collection_left_ms(s->x), 2ULL * LIMIT_MS),
					  .keep_ms = ctl_client_keep_ms(client),
					  .cb      = on_probed,
					  .arg     = c},
	    &c->probe);
}

static void
on_host_found(const char *host, void *arg)
{
	struct search *s = arg;

	s->host_search = NULL;
	s->changed     = true;
	add_contact(s, host);
}

/* Neighbours in a list often fail together, so the later picks are spread over all of it. */
static void
widen(struct search *s)
{
	struct ctl_client *client = s->x->context->client;
	size_t             n      = ctl_client_host_count(client);
	size_t             most   = MIN(n, (size_t)LISTED_HOSTS_MAX);
	size_t             goal   = MIN(most, MAX(s->n_listed * 4, (size_t)1));
	size_t             known  = s->n_contacts;

	if (s->n_listed == most && most < n && !s->has_searched) {
		s->has_searched = true;
		(void)ctl_host_search_start(client, on_host_found, s,
					    &s->host_search); /* else it ends without */
	}
	/* A pick may have been tried already, as the host that answered last time. */
	for (; s->n_listed < goal || (s->n_listed < most && s->n_contacts == known);
	     s->n_listed++) {
		size_t i = s->n_listed;

		if (i >= FIRST_HOSTS)
			i = FIRST_HOSTS +
			    (i - FIRST_HOSTS) * (n - FIRST_HOSTS) / (most - FIRST_HOSTS);
		add_contact(s, ctl_client_host(client, i));
	}
	s->widened_ms = now_ms(s->x);
}

static bool
is_probing(const struct search *s)
{
	for (size_t i = 0; i < s->n_contacts; i++)
		if (s->contacts[i].probe != NULL)
			return true;
	return s->host_search != NULL;
}

/* Follows the answers to the leader, and to all replicas if that does not help. */
static void
follow_answers(struct search *s)
{
	bool   late = now_ms(s->x) - s->widened_ms >= WIDEN_MS;
	size_t known;

	for (size_t i = 0; i < s->n_contacts; i++)
		if (is_leader(&s->contacts[i]) && !s->contacts[i].asked)
			return;
	for (size_t i = 0; i < s->n_contacts; i++)
		add_contact(s, s->contacts[i].leader);
	if (is_probing(s) && !late)
		return;
	known = s->n_contacts;
	for (size_t i = 0; i < s->n_contacts; i++)
		for (size_t k = 0; k < s->contacts[i].n_voters; k++)
			add_contact(s, s->contacts[i].voters[k]);
	/* The replicas that were named may be former ones, or a side that does not serve. */
	if (s->n_contacts == known)
		widen(s);
}

/* ---- asking for the facts ---- */

static void
on_facts(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct contact *c = arg;
	struct search  *s = c->search;
	char            text[512];

	c->request = NULL;
	s->changed = true;
	if (resp != NULL && !s->from_leader) {
		s->facts       = ctl_collection_copy(s->x, resp);
		s->from_leader = is_leader(c);
		if (s->from_leader)
			ctl_client_answered(s->x->context->client, c->address, true);
	} else if (status->code == RPC_UNIMPLEMENTED) {
		s->unsupported = c;
	} else if (resp == NULL) {
		ctl_host_set_failure(c->host, status, text, sizeof(text));
		c->host->error = ctl_readonly(ctl_arena_text(s->x->memory, c->host->error));
	}
}

/* Higher is better; 0: it cannot be asked. */
static unsigned
preference(const struct contact *c)
{
	const Health__Database *db = database_of(c);

	if (db == NULL || c->asked)
		return 0;
	if (db->state != HEALTH__DATABASE__STATE__RUNNING)
		return db->state == HEALTH__DATABASE__STATE__NO_REPLICA ? 1 : 2;
	return db->is_leader ? 5 : !str_empty(c->leader) ? 4 : 3;
}

static void
ask(struct search *s, struct contact *c)
{
	struct ctl_client *client = s->x->context->client;

	c->asked = true;
	if (ctl_call_start(client,
			   &(struct ctl_call_opts){.address  = c->address,
						   .service  = &health__facts_svc__descriptor,
						   .method   = "GetSystemFacts",
						   .req      = &s->req.base,
						   .limit_ms = ctl_collection_left_ms(s->x),
						   .keep_ms  = ctl_client_keep_ms(client),
						   .cb       = on_facts,
						   .arg      = c},
			   &c->request) < 0)
		s->changed = true; /* the next one is tried */
}

/* Takes the next step. Returns false when there is nothing more to wait for. */
static bool
advance(struct search *s)
{
	struct contact *best   = NULL;
	bool            asking = false, asking_leader = false;

	for (size_t i = 0; i < s->n_contacts; i++) {
		asking |= s->contacts[i].request != NULL;
		asking_leader |= s->contacts[i].request != NULL && is_leader(&s->contacts[i]);
	}
	if (s->from_leader || s->unsupported != NULL || (s->facts != NULL && !asking_leader))
		return false;
	if (asking_leader)
		return true;
	follow_answers(s);
	for (size_t i = 0; i < s->n_contacts; i++)
		if (preference(&s->contacts[i]) > (best != NULL ? preference(best) : 0))
			best = &s->contacts[i];
	if (best == NULL)
		return asking || is_probing(s);
	if (is_leader(best) ||
	    (!asking && (!is_probing(s) || now_ms(s->x) - s->start_ms >= LEADER_WAIT_MS)))
		ask(s, best);
	return true;
}

static Health__SystemFacts *
describe_silence(struct search *s)
{
	Health__SystemFacts facts = HEALTH__SYSTEM_FACTS__INIT;
	Health__Host        hosts[CONTACTS_MAX], *list[CONTACTS_MAX];

	for (size_t i = 0; i < s->n_contacts; i++) {
		const struct contact *c = &s->contacts[i];

		health__host__init(&hosts[i]);
		hosts[i].address = ctl_readonly(c->address);
		if (c->probe != NULL || c->request != NULL) {
			hosts[i].contact = HEALTH__HOST__CONTACT__UNREACHABLE;
			hosts[i].failure = HEALTH__HOST__FAILURE__TIMED_OUT;
		} else if (c->host != NULL && database_of(c) == NULL) {
			hosts[i] = *c->host;
		}
		list[i] = &hosts[i];
	}
	facts.no_answer = true;
	facts.time_ms   = loop_wall_ms(s->x->context->loop);
	facts.hosts     = list;
	facts.n_hosts   = s->n_contacts;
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

int
ctl_collect_facts(struct ctl_collection *x, Health__SystemFacts **ret)
{
	struct daosctl *c        = x->context;
	struct search   s        = {.x = x, .req = HEALTH__SYSTEM_FACTS_REQ__INIT};
	uint64_t        limit_ms = x->refresh || x->patient ? REFRESH_LIMIT_MS : LIMIT_MS;

	(void)loop_run_once(c->loop, false); /* updates the loop's clock */
	s.start_ms = s.widened_ms = now_ms(x);
	s.req.refresh_all         = x->refresh;
	x->end_ms = s.start_ms + (c->timeout_ms != 0 ? MIN(c->timeout_ms, limit_ms) : limit_ms);
	add_contact(&s, ctl_client_preferred(c->client));
	while (now_ms(x) < x->end_ms && advance(&s)) {
		(void)ctl_run_for(c, MIN(ctl_collection_left_ms(x), (uint64_t)TICK_MS), &s.changed);
		s.changed = false;
	}
	ctl_host_search_cancel(s.host_search);
	if (s.facts == NULL && s.unsupported == NULL)
		s.facts = describe_silence(&s);
	for (size_t i = 0; i < s.n_contacts; i++) {
		ctl_host_probe_cancel(s.contacts[i].probe);
		ctl_call_cancel(s.contacts[i].request);
	}
	if (s.facts == NULL && s.unsupported != NULL)
		return ctl_collect_without_service(x, s.unsupported->address, s.unsupported->voters,
						   s.unsupported->n_voters, ret);
	if (s.facts == NULL || ctl_collect_unknown_hosts(x, s.facts) < 0)
		return -ENOMEM;
	record_host_names(s.facts);
	*ret = s.facts;
	return 0;
}
