/* The table of replicas and members' hosts, with the latest answer of each. */
#include <stdio.h>

#include "common/crc.h"
#include "common/sorted.h"
#include "common/str.h"
#include "rpc/message.h"
#include "server/health/health_private.h"

#define PROBE_MS        3000
#define REPLICA_KEEP_MS 15000 /* longer than the background interval */

/* Of an address in the table, or where it belongs. */
static size_t
position(const struct srv_health *s, const char *address)
{
	return sorted_position(i, s->hosts.n, strcmp(s->hosts.v[i]->address, address) < 0);
}

/* Marks the host as listed, and adds it if it is new. NULL without memory. */
static struct srv_health_host *
list_host(struct srv_health *s, const char *address)
{
	size_t                  at   = position(s, address);
	struct srv_health_host *host = at < s->hosts.n ? s->hosts.v[at] : NULL;

	if (host == NULL || !str_eq(host->address, address)) {
		host = calloc(1, sizeof(*host));
		if (vec_push_take(&s->hosts, host) < 0)
			return NULL;
		host->owner       = s;
		host->check.queue = &s->host_queue;
		(void)snprintf(host->address, sizeof(host->address), "%s", address);
		memmove(&s->hosts.v[at + 1], &s->hosts.v[at],
			(s->hosts.n - 1 - at) * sizeof(struct srv_health_host *));
		s->hosts.v[at] = host;
	}
	host->check.listed = true;
	return host;
}

static void
host_free(struct srv_health_host *host)
{
	srv_refresh_dequeue(&host->check);
	ctl_survey_free(host->probe);
	health__host__free_unpacked(host->result, NULL);
	srv_inventory_fini(&host->inventory);
	free(host);
}

static int
list_replica(struct srv_health *s, const char *address, bool votes)
{
	struct srv_health_host *host = list_host(s, address);

	if (host == NULL)
		return -ENOMEM;
	host->role   = votes ? HEALTH__HOST__ROLE__VOTER : HEALTH__HOST__ROLE__NON_VOTER;
	host->in_use = true;
	return 0;
}

static int
list_refused(struct srv_health *s)
{
	const char *address;

	for (size_t i = 0; (address = srv_discovery_refused_host(s->deps.discovery, i)) != NULL;
	     i++) {
		struct srv_health_host *host = list_host(s, address);

		if (host == NULL)
			return -ENOMEM;
		host->in_use = true;
		host->check.version++; /* a result from before the refusal does not count */
	}
	return 0;
}

static int
list_all(struct srv_health *s)
{
	struct sys_db     *db      = srv_health_db(s);
	struct sys_members members = db != NULL ? sys_db_members(db) : (struct sys_members){0};
	struct rep_info    group   = {0};
	int                r       = 0;

	if (db != NULL)
		sys_db_info(db, &group);
	for (size_t i = 0; r == 0 && i < s->deps.host->net.replicas.n; i++)
		r = list_replica(s, s->deps.host->net.replicas.v[i], db == NULL);
	for (size_t i = 0; r == 0 && i < group.n_servers; i++)
		r = list_replica(s, group.servers[i].address, group.servers[i].voter);
	for (size_t i = 0; r == 0 && i < members.n; i++) {
		const struct sys_member *member = members.v[i];
		struct srv_health_host  *host   = list_host(s, member->addr);

		if (host == NULL || vec_push(&s->member_hosts, host) < 0)
			return -ENOMEM;
		host->in_use |= member->state != SYS_MEMBER_ADMIN_EXCLUDED;
		host->check.version += member->last_update_ns + member->state;
	}
	return r < 0 ? r : list_refused(s);
}

/* What the table depends on besides the members. */
static uint32_t
replicas_checksum(const struct srv_health *s, const struct sys_db *db)
{
	struct rep_info group;
	const char     *refused;
	uint32_t        crc = crc32c(0, &sys_db_generation(db)->id, sizeof(uint64_t));

	sys_db_info(db, &group);
	for (size_t i = 0; i < group.n_servers; i++)
		crc = crc32c(crc + group.servers[i].voter, group.servers[i].address,
			     strlen(group.servers[i].address));
	vec_foreach (&s->deps.host->net.replicas, address)
		crc = crc32c(crc, *address, strlen(*address));
	for (size_t i = 0; (refused = srv_discovery_refused_host(s->deps.discovery, i)) != NULL;
	     i++)
		crc = crc32c(crc, refused, strlen(refused));
	return crc;
}

int
srv_hosts_update(struct srv_health *s)
{
	struct sys_db *db       = srv_health_db(s);
	uint64_t       version  = db != NULL ? sys_db_data_version(db) : 0;
	uint32_t       checksum = db != NULL ? replicas_checksum(s, db) : 0;
	size_t         kept     = 0;
	int            r;

	if (version != 0 && version == s->listed_version && checksum == s->listed_replicas &&
	    sys_db_members(db).n == s->member_hosts.n)
		return 0;
	s->listed_version = 0;
	s->member_hosts.n = 0;
	vec_foreach (&s->hosts, host) {
		(*host)->role          = HEALTH__HOST__ROLE__MEMBER;
		(*host)->in_use        = false;
		(*host)->check.listed  = false;
		(*host)->check.version = 0;
	}
	r = list_all(s);
	if (r < 0)
		return r;
	vec_foreach (&s->hosts, host) {
		(*host)->index = (uint32_t)kept;
		if ((*host)->check.listed)
			s->hosts.v[kept++] = *host;
		else
			host_free(*host);
	}
	s->hosts.n         = kept;
	s->listed_version  = version;
	s->listed_replicas = checksum;
	return 0;
}

static void
store_result(struct srv_health_host *host, const Health__Host *result)
{
	health__host__free_unpacked(host->result, NULL);
	host->result = result != NULL ? rpc_message_copy(&result->base) : NULL;
	host->probe  = ctl_survey_free(host->probe);
	srv_inventory_store(host);
	srv_refresh_end(host->owner, &host->check);
}

static void
on_reply(struct ctl_survey *survey, const struct ctl_host_state *h, void *arg)
{
	store_result(arg, &h->health);
}

static bool
is_this_host(const struct srv_health_host *host)
{
	const struct srv_net *net = &host->owner->deps.host->net;

	return str_eq(host->address, net->replica_addr) || str_eq(host->address, net->control_addr);
}

/* Looks the entries up again, because the table may have changed during the probe. */
static void
on_local_facts(const Health__HostFacts *facts, void *arg)
{
	struct srv_health *s      = arg;
	Health__Host       result = HEALTH__HOST__INIT;

	result.contact = HEALTH__HOST__CONTACT__ANSWERED;
	result.facts   = (Health__HostFacts *)(uintptr_t)facts;
	vec_foreach (&s->hosts, host)
		if ((*host)->check.running && (*host)->probe == NULL)
			store_result(*host, &result);
}

void
srv_host_probe(struct srv_health_host *host)
{
	struct srv_health     *s       = host->owner;
	bool                   replica = host->role != HEALTH__HOST__ROLE__MEMBER;
	const char            *address = host->address;
	struct ctl_survey_opts opts = {.question = replica ? CTL_ASK_FACTS_OR_ROLE : CTL_ASK_FACTS,
				       .limit_ms = PROBE_MS,
				       .keep_ms  = replica ? REPLICA_KEEP_MS : 0,
				       .lists_drives = host->wants_drives,
				       .on_host      = on_reply,
				       .arg          = host};
	int                    r;

	srv_refresh_begin(s, &host->check);
	srv_inventory_watch(s);
	host->probe_epoch  = s->pools_epoch;
	host->wants_drives = false;
	if (is_this_host(host))
		r = srv_local_examine(s, !opts.lists_drives, on_local_facts, s);
	else
		r = ctl_survey_start(s->deps.client, &opts, &address, 1, &host->probe, NULL);
	if (r < 0)
		store_result(host, NULL);
}

void
srv_hosts_clear(struct srv_health *s)
{
	vec_foreach (&s->hosts, host)
		host_free(*host);
	vec_fini(&s->hosts);
	vec_fini(&s->member_hosts);
	s->listed_version = 0;
}
