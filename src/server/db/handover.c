/* When the database can be handed over, and what the next program must know of its past. */
#include "server/db/handover.h"

#include "common/str.h"
#include "replica/replica.h"
#include "server/db/driver.h"
#include "server/db/db_private.h"
#include "storage/storage.h"

bool
srv_db_is_serving(const struct srv_db *s)
{
	struct srv_gate_self self = srv_db_describe(s);

	return self.db == SRV_DB_RUNNING && !self.db_behind &&
	       (self.is_leader ? self.leader_ready : !str_empty(self.leader_hint));
}

const char *
srv_db_activity(const struct srv_db *s, bool needs_leader)
{
	if (s->erasing)
		return "the system is being erased";
	if (s->life.state == SRV_LIFE_TAKEOVER)
		return "the database of upstream's server is being taken over";
	if (srv_life_is_busy(&s->life) || s->leader.group_changing)
		return "the replicas of the management service are changing";
	/* A replica that opens its log applies it only when a leader says what is committed. */
	if (needs_leader && srv_life_is_open(&s->life) && !srv_db_is_serving(s))
		return "this replica has no leader, or has not caught up with it";
	return NULL;
}

int
srv_db_check_reopen(const struct srv_db *s, struct fault *f)
{
	if (!srv_life_is_open(&s->life) || s->erasing)
		return 0;
	return rep_dir_check_space(stor_raft_dir(s->storage), f);
}

bool
srv_db_leader_is_silent(const struct srv_db *s, uint64_t ms)
{
	return srv_db_is_serving(s) && sys_db_age_ms(s->db) > ms;
}

static bool
has_joined_engine(const struct srv_db *s, const char *address)
{
	struct sys_members members = sys_db_members(s->db);

	for (size_t i = 0; i < members.n; i++)
		if (members.v[i]->state == SYS_MEMBER_JOINED && str_eq(members.v[i]->addr, address))
			return true;
	return false;
}

static bool
transfer(struct srv_db *s, bool needs_engine)
{
	struct rep_info group;

	sys_db_info(s->db, &group);
	for (size_t i = 0; i < group.n_servers; i++) {
		const char *address = group.servers[i].address;
		int         r;

		if (str_eq(address, s->host->net.replica_addr) ||
		    (needs_engine && !has_joined_engine(s, address)))
			continue;
		r = sys_db_resign(s->db, address);
		if (r == 0 || r == -EBUSY)
			return true;
	}
	return false;
}

bool
srv_db_transfer_leadership(struct srv_db *s)
{
	return s->db != NULL && s->leader.elected && (transfer(s, true) || transfer(s, false));
}

void
srv_db_save(const struct srv_db *s, Handover__Database *ret)
{
	struct rep_info info = {0};

	if (s->db != NULL)
		sys_db_info(s->db, &info);
	handover__database__init(ret);
	ret->mounted       = s->life.resume_to != SRV_LIFE_UNMOUNTED;
	ret->serving       = srv_db_is_serving(s);
	ret->applied_index = info.last_applied;
	ret->is_fresh      = s->life.view.is_fresh && info.n_servers == 0;
	ret->had_database  = s->life.view.had_database || info.n_servers > 0;
	ret->retired       = s->life.state == SRV_LIFE_RETIRED;
}

static struct srv_life_memory
memory_of(const Handover__Database *saved)
{
	return (struct srv_life_memory){.was_serving   = saved->serving,
					.applied_index = saved->applied_index,
					.is_fresh      = saved->is_fresh,
					.had_database  = saved->had_database,
					.was_retired   = saved->retired,
					.was_mounted   = saved->mounted};
}

int
srv_db_restore(struct srv_db *s, const Handover__Database *saved, struct fault *f)
{
	return srv_driver_restore(s, memory_of(saved), f);
}

void
srv_db_reopen(struct srv_db *s, const Handover__Database *saved)
{
	srv_driver_resume(s, SRV_LIFE_RESUME_KEPT, memory_of(saved));
}
