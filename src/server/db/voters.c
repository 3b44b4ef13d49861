/*
 * The group of replicas grows as they join: the leader makes a replica a voter when it reports that it
 * waits for this database.
 * One change at a time; a replica that cannot be
 * reached is tried again after the others had their turn.
 */
#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "server/db/db_private.h"

#define RETRY_MS 1000

bool
srv_is_voter(const struct rep_info *info, const char *address)
{
	for (size_t i = 0; i < info->n_servers; i++)
		if (info->servers[i].voter && str_eq(info->servers[i].address, address))
			return true;
	return false;
}

static void
try_later(struct srv_db *s)
{
	if (srv_leader_adds_replicas(s) && !s->host->stopping)
		loop_timer_start(s->leader.group_retry, RETRY_MS, 0);
}

static void
changed(int err, void *result, void *arg)
{
	struct srv_db *s = arg;

	s->leader.group_changing = false;
	if (s->host->stopping)
		return;
	if (err == 0) {
		log_info("a replica of the management service was added");
		srv_voters_update(s);
		return;
	}
	log_debug("a replica was not added: %s", strerror(-err));
	try_later(s);
}

/* ---- replicas that lost their log ---- */

static void
forget_lost(struct srv_db *s)
{
	free(s->leader.lost.v[0]);
	vec_remove(&s->leader.lost, 0);
}

static void
taken_out(int err, void *result, void *arg)
{
	struct srv_db *s = arg;

	s->leader.group_changing = false;
	if (s->host->stopping)
		return;
	if (err == 0 && s->leader.lost.n > 0)
		forget_lost(s);
	if (err == 0)
		srv_voters_update(s);
	else
		try_later(s);
}

static void
take_out_lost(struct srv_db *s)
{
	int r = sys_db_remove_replica(s->db, s->leader.lost.v[0], taken_out, s);

	s->leader.group_changing = r == 0;
	if (r == -ENOENT) /* somebody has removed it */
		forget_lost(s);
	if (r < 0)
		try_later(s);
}

void
srv_voters_lost(struct srv_db *s, const char *address)
{
	char *copy = strdup(address);

	log_notice("replica %s came back without entries it had stored; it is taken out and added again",
		   address);
	if (copy == NULL || vec_push(&s->leader.lost, copy) < 0)
		free(copy); /* another leader will notice */
	srv_voters_update(s);
}

/* ---- joining ones ---- */

/* The next replica after the last one tried that should vote and does not; NULL when there is none. */
static const char *
find_missing(struct srv_db *s)
{
	struct rep_info info;

	sys_db_info(s->db, &info);
	for (size_t i = 0; i < s->host->net.replicas.n; i++) {
		const char *address =
		    s->host->net.replicas.v[s->leader.group_next++ % s->host->net.replicas.n];

		if (!srv_is_voter(&info, address) && srv_life_may_add(&s->life, rep_id(address)))
			return address;
	}
	return NULL;
}

void
srv_voters_update(struct srv_db *s)
{
	const char *address;
	int         r;

	if (!srv_leader_adds_replicas(s) || s->leader.group_changing || s->host->stopping)
		return;
	if (s->leader.lost.n > 0) {
		take_out_lost(s);
		return;
	}
	address = find_missing(s);
	if (address == NULL)
		return;
	log_info("adding replica %s to the management service", address);
	r                        = sys_db_add_replica(s->db, address, changed, s);
	s->leader.group_changing = r == 0;
	if (r == 0)
		return;
	log_debug("replica %s was not added: %s", address, strerror(-r));
	try_later(s);
}

static void
again(struct loop_timer *t, void *arg)
{
	srv_voters_update(arg);
}

int
srv_voters_init(struct srv_db *s)
{
	return loop_timer_new(s->loop, again, s, &s->leader.group_retry);
}

void
srv_voters_fini(struct srv_db *s)
{
	s->leader.group_retry = loop_timer_free(s->leader.group_retry);
	while (s->leader.lost.n > 0)
		forget_lost(s);
	vec_fini(&s->leader.lost);
}
