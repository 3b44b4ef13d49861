/*
 * What the history needs of raft: terms, at most one leader in each, and voters that change one at
 * a time. A leader that is cut off leads on, and a server learns of each change a little later.
 */
#include <inttypes.h>

#include "sim.h"

#define NEWS_MS 30

static const struct sys_generation generation = {.id = 7, .system_id = 8, .started_ns = 9};

static bool
is_majority(unsigned hosts, unsigned voters)
{
	return 2 * __builtin_popcount(hosts & voters) > __builtin_popcount(voters);
}

static void
tell_server(struct host *h, void *arg)
{
	h->has_news   = false;
	h->is_leading = h->is_elected;
	h->subscriber(h->log);
}

static void
announce(struct host *h)
{
	if (!h->has_news)
		schedule(h, draw(NEWS_MS), tell_server, NULL);
	h->has_news = true;
}

static void
enter_term(struct host *h, uint64_t term)
{
	if (term <= h->term)
		return;
	if (h->is_elected)
		announce(h);
	h->term       = term;
	h->is_elected = false;
}

struct host *
raft_leader(void)
{
	struct host *leader = NULL;

	vec_foreach (&world.hosts, h)
		if (h->is_elected && h->term == world.last_leader_term)
			leader = h;
	return leader;
}

void
raft_campaign(struct host *h, unsigned asked)
{
	unsigned votes = 0;

	if (h->log == NULL || (h->voters & BIT(h->index)) == 0)
		return;
	world.last_term++;
	vec_foreach (&world.hosts, voter) {
		if (((asked | BIT(h->index)) & h->voters & BIT(voter->index)) == 0 ||
		    !network_links(h, voter) || voter->voters_version > h->voters_version)
			continue;
		enter_term(voter, world.last_term);
		votes |= BIT(voter->index);
	}
	note("host %u has the votes %#x of %#x in term %" PRIu64, h->index, votes, h->voters,
	     h->term);
	if (!is_majority(votes, h->voters))
		return;
	vec_foreach (&world.hosts, other)
		occasions[SAW_TWO_LEADERS] += other->is_elected;
	world.last_leader_term = h->term;
	h->is_elected          = true;
	h->is_leading          = false;
	announce(h);
}

/* Returns the hosts that follow the leader now. */
static unsigned
replicate(struct host *leader, unsigned hosts)
{
	unsigned followers = 0;

	vec_foreach (&world.hosts, h) {
		if ((hosts & BIT(h->index)) == 0 || !network_links(leader, h))
			continue;
		enter_term(leader, h->term);
		if (!leader->is_elected)
			return 0;
		enter_term(h, leader->term);
		h->voters         = leader->voters;
		h->voters_version = leader->voters_version;
		followers |= BIT(h->index);
	}
	return followers;
}

void
raft_heartbeats(void)
{
	vec_foreach (&world.hosts, h)
		if (h->is_elected)
			(void)replicate(h, h->voters);
}

/* The history must have committed with the present voters: see the limits in README.md. */
void
raft_toggle_voter(const struct host *h)
{
	struct host *leader = raft_leader();
	unsigned     voters, followers;

	if (leader == NULL || leader == h || leader->has_news ||
	    !srv_event_leader_is_current(leader->log))
		return;
	voters    = leader->voters ^ BIT(h->index);
	followers = replicate(leader, leader->voters | voters);
	if (!is_majority(followers, leader->voters) || !is_majority(followers, voters))
		return;
	note("the voters are %#x", voters);
	occasions[SAW_NEW_VOTERS]++;
	leader->voters = voters;
	leader->voters_version++;
	(void)replicate(leader, followers);
	announce(leader);
}

/* ---- what the product calls ---- */

__typeof__(srv_db_get)        __wrap_srv_db_get;
__typeof__(srv_db_subscribe)  __wrap_srv_db_subscribe;
__typeof__(srv_db_is_leading) __wrap_srv_db_is_leading;
__typeof__(srv_db_is_erasing) __wrap_srv_db_is_erasing;
__typeof__(srv_db_has_failed) __wrap_srv_db_has_failed;
__typeof__(sys_db_is_leader)  __wrap_sys_db_is_leader;
__typeof__(sys_db_generation) __wrap_sys_db_generation;
__typeof__(sys_db_info)       __wrap_sys_db_info;

struct sys_db *
__wrap_srv_db_get(const struct srv_db *s)
{
	return (struct sys_db *)s;
}

int
__wrap_srv_db_subscribe(struct srv_db *s, enum srv_db_topic topic, loop_fn fn, void *arg)
{
	((struct host *)s)->subscriber = fn;
	return 0;
}

bool
__wrap_srv_db_is_leading(const struct srv_db *s)
{
	return ((const struct host *)s)->is_leading;
}

bool
__wrap_srv_db_is_erasing(const struct srv_db *s)
{
	return false;
}

bool
__wrap_srv_db_has_failed(const struct srv_db *s)
{
	return false;
}

bool
__wrap_sys_db_is_leader(const struct sys_db *db)
{
	return ((const struct host *)db)->is_elected;
}

const struct sys_generation *
__wrap_sys_db_generation(const struct sys_db *db)
{
	return &generation;
}

void
__wrap_sys_db_info(const struct sys_db *db, struct rep_info *ret)
{
	const struct host *h = (const struct host *)db;

	*ret = (struct rep_info){.term = h->term, .n_servers = HOSTS};
	for (unsigned i = 0; i < HOSTS; i++) {
		ret->servers[i].address[0] = (char)('0' + i);
		ret->servers[i].voter      = (h->voters & BIT(i)) != 0;
	}
}
