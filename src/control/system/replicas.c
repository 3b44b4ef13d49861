/*
 * The replicas of the management service: our own ReplicaSvc.
 */
#include <daos_control/replicas.h>
#include <string.h>

#include "common/hostlist.h"
#include "config/config.h"
#include "control/control_private.h"
#include "control/system/named_hosts.h"
#include "replicas/replicas.pb-c.h"

#define SILENT_MS 5000 /* a replica that does not answer within this is told as silent */
#define CHANGE_MS (2 * 60 * 1000ULL)
#define LIST_ROUNDS 3
#define LOOPBACK "127."

const char *
daosctl_replica_role_name(enum daosctl_replica_role r)
{
	static const char *const names[] = {"absent", "joining", "voter", "leader"};

	return (unsigned)r < ARRAY_SIZE(names) ? names[r] : "unknown";
}

static const char *
state_name(Replicas__State s)
{
	static const char *const names[] = {
	    [REPLICAS__STATE__NO_REPLICA] = "not configured as a replica",
	    [REPLICAS__STATE__EMPTY]      = "no database",
	    [REPLICAS__STATE__STARTING]   = "starting",
	    [REPLICAS__STATE__RUNNING]    = "running",
	    [REPLICAS__STATE__FAILED]     = "database stopped",
	    [REPLICAS__STATE__RETIRED]    = "removed",
	    [REPLICAS__STATE__TAKING_OVER] = "waiting for takeover",
	};

	return (unsigned)s < ARRAY_SIZE(names) ? names[s] : "unknown";
}

/* ---- list ---- */

/* The public array, after what its fixed layout has no field for. */
struct rows {
	const char           **generations;
	struct daosctl_replica v[];
};

struct listing {
	struct rows            *rows;
	struct ctl_arena       *arena;
	struct daosctl_replica *v;
	const char            **addresses;
	size_t                  n;
	struct listing         *newest; /* the set in the most current answer */
	uint64_t                newest_version;
};

static void
add_replica(struct listing *l, const char *address, enum daosctl_replica_role role)
{
	for (size_t i = 0; i < l->n; i++)
		if (str_eq(l->addresses[i], address))
			return;
	l->addresses[l->n] = ctl_arena_text(l->arena, address);
	l->v[l->n]         = (struct daosctl_replica){.address = l->addresses[l->n],
						      .role    = role,
						      .state   = "no answer",
						      .age_ms  = DAOSCTL_AGE_NEVER,
						      .checksum = ""};
	l->rows->generations[l->n++] = "";
}

static int
take_group(const ProtobufCMessage *message, void *arg)
{
	const Replicas__ReplicaStatusResp *m = (const Replicas__ReplicaStatusResp *)message;
	struct listing                    *l = arg;
	size_t                             n = m->n_group + m->n_replicas + 1;

	l->rows = ctl_arena_alloc(l->arena, 1, sizeof(*l->rows) + n * sizeof(*l->v));
	if (l->rows == NULL)
		return -ENOMEM;
	l->rows->generations = ctl_arena_alloc(l->arena, n, sizeof(*l->rows->generations));
	l->v         = l->rows->v;
	l->addresses = ctl_arena_alloc(l->arena, n, sizeof(*l->addresses));
	if (l->rows->generations == NULL || l->addresses == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < m->n_group; i++)
		add_replica(l, m->group[i]->address,
			    m->group[i]->voter ? DAOSCTL_REPLICA_VOTER : DAOSCTL_REPLICA_JOINING);
	for (size_t i = 0; i < m->n_replicas; i++)
		add_replica(l, m->replicas[i], DAOSCTL_REPLICA_ABSENT);
	return ctl_arena_error(l->arena);
}

/* The first answer may have come from a host that has no database, or an old one. */
static void
take_roles(struct listing *l, const Replicas__ReplicaStatusResp *leader)
{
	for (size_t i = 0; i < l->n; i++) {
		if (l->v[i].role == DAOSCTL_REPLICA_LEADER)
			continue;
		l->v[i].role = DAOSCTL_REPLICA_ABSENT;
		for (size_t k = 0; k < leader->n_group; k++)
			if (str_eq(leader->group[k]->address, l->addresses[i]))
				l->v[i].role = leader->group[k]->voter ? DAOSCTL_REPLICA_VOTER
								       : DAOSCTL_REPLICA_JOINING;
	}
}

static void
take_status(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	const Replicas__ReplicaStatusResp *m = (const Replicas__ReplicaStatusResp *)resp;
	struct listing                    *l = arg;

	if (status->code == RPC_OK && m->n_group > 0 &&
	    (m->is_leader || m->data_version > l->newest_version)) {
		l->newest_version = m->is_leader ? UINT64_MAX : m->data_version;
		l->newest->n      = 0;
		(void)take_group(resp, l->newest); /* the arena keeps the error */
	}
	for (size_t i = 0; i < l->n && status->code == RPC_OK; i++) {
		if (!str_eq(l->addresses[i], host))
			continue;
		l->v[i].answers      = true;
		l->v[i].state        = m->fenced ? "in conflict" : state_name(m->state);
		l->v[i].data_version = m->data_version;
		l->v[i].age_ms       = m->age_ms;
		l->v[i].checksum     = ctl_arena_text(l->arena, m->checksum);
		if (m->state == REPLICAS__STATE__RUNNING)
			l->rows->generations[i] =
			    str_empty(m->generation) ? "0" : ctl_arena_text(l->arena, m->generation);
		if (m->is_leader) {
			l->v[i].role = DAOSCTL_REPLICA_LEADER;
			take_roles(l, m);
		}
	}
}

static bool
is_same_set(const struct listing *a, const struct listing *b)
{
	size_t common = 0;

	for (size_t i = 0; i < a->n; i++)
		for (size_t k = 0; k < b->n; k++)
			common += str_eq(a->addresses[i], b->addresses[k]);
	return common == a->n && common == b->n;
}

/* Asks the listed replicas, and starts over if their answers show that the list is outdated. */
static int
ask_replicas(struct daosctl *c, const ProtobufCMessage *req, struct listing *l,
	     struct daosctl_error *e)
{
	for (unsigned round = 1;; round++) {
		struct listing newest = {.arena = l->arena};
		int            r;

		l->newest = &newest;
		r = ctl_replicas_sync(c, SILENT_MS, "ReplicaStatus",
					  &replicas__replica_svc__descriptor, req, l->addresses, l->n,
					  take_status, l, e);
		l->newest = NULL;
		if (r != 0 || ctl_arena_error(l->arena) != 0 || round == LIST_ROUNDS ||
		    newest.n == 0 || is_same_set(l, &newest))
			return r;
		*l = newest;
	}
}

int
daosctl_replica_list(struct daosctl *c, struct daosctl_replica_list_resp *ret, struct daosctl_error *e)
{
	Replicas__ReplicaStatusReq                   m     = REPLICAS__REPLICA_STATUS_REQ__INIT;
	_cleanup_(ctl_arena_freep) struct ctl_arena *arena = NULL;
	struct listing                               l     = {0};
	int                                          r     = ctl_arena_new(&arena);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	l.arena = arena;
	r       = ctl_ms_sync(c,
			      &(struct ctl_sync_opts){.service = &replicas__replica_svc__descriptor,
						      .method  = "ReplicaStatus",
						      .req     = &m.base,
						      .take    = take_group,
						      .arg     = &l},
			      e);
	if (r == 0 && l.n > 0) {
		m.sys = (char *)(uintptr_t)ctl_client_sys(c->client); /* only read */
		m.with_checksum = true;
		r               = ask_replicas(c, &m.base, &l, e);
	}
	if (r == 0 && ctl_arena_error(arena) != 0)
		r = ctl_error_set(e, ctl_arena_error(arena), "out of memory");
	if (r != 0)
		return r;
	*ret = (struct daosctl_replica_list_resp){
	    .replicas = l.v, .n_replicas = l.n, .memory = TAKE_PTR(arena)};
	return 0;
}

void
daosctl_replica_list_resp_fini(struct daosctl_replica_list_resp *r)
{
	(void)ctl_arena_free(r->memory);
	*r = (struct daosctl_replica_list_resp){0};
}

const char *
daosctl_replica_generation(const struct daosctl_replica_list_resp *r, size_t index)
{
	if (index >= r->n_replicas)
		return "";
	return container_of(r->replicas, struct rows, v)->generations[index];
}

/* ---- changes ---- */

static int
take_voters(const ProtobufCMessage *message, void *arg)
{
	const Replicas__ReplicaChangeResp           *m   = (const Replicas__ReplicaChangeResp *)message;
	struct daosctl_replica_change_resp          *ret = arg;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a   = NULL;
	int                                          r   = ctl_arena_new(&a);

	if (r != 0)
		return r;
	ret->voters   = ctl_arena_texts(a, m->replicas, m->n_replicas);
	ret->n_voters = m->n_replicas;
	return ctl_arena_hand_over(&a, &ret->memory);
}

static int
change(struct daosctl *c, const char *method, const char *host, struct daosctl_replica_change_resp *ret,
       struct daosctl_error *e)
{
	Replicas__ReplicaChangeReq         m    = REPLICAS__REPLICA_CHANGE_REQ__INIT;
	struct daosctl_replica_change_resp resp = {0};
	int                                r;

	m.hosts = (char *)(uintptr_t)host; /* only packed */
	r       = ctl_ms_sync(c,
			      &(struct ctl_sync_opts){.service  = &replicas__replica_svc__descriptor,
						      .method   = method,
						      .req      = &m.base,
						      .total_ms = CHANGE_MS,
						      .take     = take_voters,
						      .arg      = &resp},
			      e);
	if (r == 0)
		*ret = resp;
	return r;
}

/*
 * The name goes to the leader first, as in ctl_ms_sync_named(). The change is repeated once if the leader
 * has no address for it, or has taken the loopback address that /etc/hosts gives for its own name.
 */
static int
change_named(struct daosctl *c, const char *method, const char *host,
	     struct daosctl_replica_change_resp *ret, struct daosctl_error *e)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory  = NULL;
	struct daosctl_error                         failure = {0};
	const char                                  *address = NULL;
	int  r           = change(c, method, host, ret, &failure);
	bool is_unknown  = strstr(failure.text, " has no IPv4 address") != NULL;
	bool is_loopback = strstr(failure.text, " " LOOPBACK) && !str_starts(host ?: "", LOOPBACK);

	if (r != 0 && (is_unknown || is_loopback) && ctl_arena_new(&memory) == 0)
		address = ctl_server_address(c, memory, host);
	if (address != NULL && (is_unknown || !str_starts(address, LOOPBACK)))
		return change(c, method, address, ret, e);
	if (r != 0 && e != NULL)
		*e = failure;
	return r;
}

int
daosctl_replica_add(struct daosctl *c, const char *host, struct daosctl_replica_change_resp *ret,
		    struct daosctl_error *e)
{
	return change_named(c, "ReplicaAdd", host, ret, e);
}

int
daosctl_replica_remove(struct daosctl *c, const char *host, struct daosctl_replica_change_resp *ret,
		       struct daosctl_error *e)
{
	return change_named(c, "ReplicaRemove", host, ret, e);
}

int
daosctl_replica_transfer(struct daosctl *c, const char *host, struct daosctl_replica_change_resp *ret,
			 struct daosctl_error *e)
{
	return change_named(c, "ReplicaTransfer", host, ret, e);
}

struct choosing {
	struct daosctl_replica_change_resp resp;
	struct daosctl_error              *error;
	int                                result;
};

static void
take_choice(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct choosing *c = arg;

	if (status->code != RPC_OK) {
		ctl_error_from_status(c->error, status);
		c->result = -EREMOTEIO;
	} else if (take_voters(resp, &c->resp) != 0) {
		c->result = ctl_error_set(c->error, -ENOMEM, "out of memory");
	}
}

int
daosctl_replica_choose(struct daosctl *c, const char *host, struct daosctl_replica_change_resp *ret,
		       struct daosctl_error *e)
{
	Replicas__ReplicaChangeReq m        = REPLICAS__REPLICA_CHANGE_REQ__INIT;
	struct choosing            choosing = {.error = e};
	char                     **hosts    = NULL;
	size_t                     n        = 0;
	struct fault               f        = FAULT_INIT;
	int r = daosctl_load_hosts(c, e);

	if (r != 0)
		return r;
	r = hostlist_with_port(&host, 1, (unsigned)c->cfg->port, &hosts, &n, &f);
	if (r != 0)
		return ctl_error_set(e, r, "%s", f.description);
	m.sys   = (char *)(uintptr_t)ctl_client_sys(c->client); /* only packed */
	m.hosts = (char *)(uintptr_t)host;
	if (n == 1)
		r = ctl_hosts_sync(c, "ReplicaChoose", &replicas__replica_svc__descriptor, &m.base,
				   (const char *const *)hosts, 1, take_choice, &choosing, e);
	else
		r = ctl_error_set(e, -EINVAL, "name one host: \"%.200s\" names %zu", host, n);
	hostlist_free_hosts(hosts, n);
	if (r == 0 && choosing.result == 0)
		*ret = choosing.resp;
	return r != 0 ? r : choosing.result;
}

void
daosctl_replica_change_resp_fini(struct daosctl_replica_change_resp *r)
{
	(void)ctl_arena_free(r->memory);
	*r = (struct daosctl_replica_change_resp){0};
}
