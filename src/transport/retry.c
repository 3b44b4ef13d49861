/*
 * The policy of repeating requests to the management service.
 */
#include "transport/retry.h"

#include <string.h>

#include "common/der.h"
#include "common/foreign_phrases.h"
#include "common/str.h"

#define BASE_MS    250
#define FACTOR_MAX 7

static bool
message_has(const struct rpc_status *s, const char *text)
{
	return s->detail == RPC_DETAIL_NONE && s->message != NULL &&
	       strstr(s->message, text) != NULL;
}

bool
ctl_status_is_unavailable(const struct rpc_status *s)
{
	return message_has(s, FOREIGN_RAFT_UNAVAILABLE) || message_has(s, FOREIGN_STEP_UP) ||
	       rpc_status_has_fault(s, FAULT_SERVER_DATA_PLANE_NOT_STARTED);
}

bool
ctl_status_is_uninitialized(const struct rpc_status *s)
{
	return message_has(s, FOREIGN_UNINITIALIZED);
}

bool
ctl_status_is_retryable_connection(const struct rpc_status *s)
{
	return rpc_status_has_fault(s, FAULT_CLIENT_CONNECTION_REFUSED) ||
	       rpc_status_has_fault(s, FAULT_CLIENT_CONNECTION_CLOSED) ||
	       rpc_status_has_fault(s, FAULT_CLIENT_CONNECTION_TIMED_OUT);
}

bool
ctl_status_is_connection(const struct rpc_status *s)
{
	return ctl_status_is_retryable_connection(s) ||
	       rpc_status_has_fault(s, FAULT_CLIENT_CONNECTION_BAD_HOST) ||
	       rpc_status_has_fault(s, FAULT_CLIENT_CONNECTION_NO_ROUTE);
}

bool
ctl_status_is_mismatch(const struct rpc_status *s)
{
	return s->code == RPC_UNIMPLEMENTED || s->code == RPC_PERMISSION_DENIED ||
	       rpc_status_has_fault(s, FAULT_SERVER_WRONG_SYSTEM) ||
	       ctl_status_is_other_system(s) ||
	       rpc_status_has_fault(s, FAULT_SERVER_INCOMPATIBLE_COMPONENTS) ||
	       rpc_status_has_fault(s, FAULT_SERVER_NO_COMPATIBILITY_INSECURE);
}

static bool
is_silent(const struct rpc_status *s)
{
	return s->cause == RPC_CAUSE_SILENT_SERVER;
}

bool
ctl_status_is_other_system(const struct rpc_status *s)
{
	return rpc_status_has_fault(s, FAULT_SERVER_OTHER_SYSTEM);
}

bool
ctl_status_is_foreign_rank(const struct rpc_status *s)
{
	return s->cause == RPC_CAUSE_FOREIGN_RANK;
}

bool
ctl_status_may_pass(const struct rpc_status *s)
{
	enum ctl_weight weight = ctl_status_weight(s);

	if (weight == CTL_WEIGHT_CONNECTION)
		return ctl_status_is_retryable_connection(s) || is_silent(s);
	return weight < CTL_WEIGHT_REFUSED;
}

enum ctl_weight
ctl_status_weight(const struct rpc_status *s)
{
	if (s->code == RPC_OK)
		return CTL_WEIGHT_DONE;
	if (s->detail == RPC_DETAIL_NOT_LEADER && !str_empty(s->leader_hint))
		return CTL_WEIGHT_LEADER;
	if (s->detail == RPC_DETAIL_NOT_LEADER || s->detail == RPC_DETAIL_NOT_REPLICA)
		return s->n_replicas > 0 ? CTL_WEIGHT_REPLICAS : CTL_WEIGHT_LOST;
	if (ctl_status_is_unavailable(s))
		return CTL_WEIGHT_UNAVAILABLE;
	if (ctl_status_is_uninitialized(s))
		return CTL_WEIGHT_UNINITIALIZED;
	if (s->code == RPC_DEADLINE_EXCEEDED)
		return CTL_WEIGHT_SLOW;
	if (ctl_status_is_connection(s) || (s->local && s->code == RPC_UNAVAILABLE))
		return CTL_WEIGHT_CONNECTION;
	return CTL_WEIGHT_REFUSED;
}

/* ---- the plan ---- */

static char **
copy_hosts(const char *const *hosts, size_t n)
{
	char **v = calloc(MAX(n, 1), sizeof(*v));

	for (size_t i = 0; v != NULL && i < n; i++) {
		v[i] = strdup(hosts[i]);
		if (v[i] == NULL) {
			str_list_free(v, i);
			return NULL;
		}
	}
	return v;
}

static void
go_to(struct ctl_plan *p, const char *const *hosts, size_t n)
{
	char **v = copy_hosts(hosts, n);

	if (v == NULL) /* the hosts at hand must do */
		return;
	str_list_free(p->hosts, p->n_hosts);
	p->hosts   = v;
	p->n_hosts = n;
	p->pointed = true;
}

static void
go_back(struct ctl_plan *p)
{
	go_to(p, (const char *const *)p->start, p->n_start);
	p->pointed = false;
}

/* Whether the hosts at hand are those the request began with. */
static bool
is_at_start(const struct ctl_plan *p)
{
	if (!p->pointed)
		return true; /* maybe without those that gave no contact */
	if (p->n_hosts != p->n_start)
		return false;
	for (size_t i = 0; i < p->n_hosts; i++)
		if (!str_eq(p->hosts[i], p->start[i]))
			return false;
	return true;
}

/* ---- hosts without contact ---- */

static void
forget_dead(struct ctl_plan *p)
{
	str_list_free(p->dead, p->n_dead);
	p->dead   = NULL;
	p->n_dead = 0;
}

void
ctl_plan_dead(struct ctl_plan *p, const char *host)
{
	char **v = realloc(p->dead, (p->n_dead + 1) * sizeof(*v));

	if (v == NULL) /* then it is asked once more */
		return;
	p->dead      = v;
	v[p->n_dead] = strdup(host);
	p->n_dead += v[p->n_dead] != NULL;
}

static bool
is_dead(const struct ctl_plan *p, const char *host)
{
	return str_is_among(host, p->dead, p->n_dead);
}

/* Returns whether a host is left. */
static bool
drop_dead(struct ctl_plan *p)
{
	size_t kept = 0;

	for (size_t i = 0; i < p->n_hosts; i++)
		kept += !is_dead(p, p->hosts[i]);
	if (kept == 0)
		return false;
	kept = 0;
	for (size_t i = 0; i < p->n_hosts; i++) {
		if (is_dead(p, p->hosts[i]))
			free(p->hosts[i]);
		else
			p->hosts[kept++] = p->hosts[i];
	}
	p->n_hosts = kept;
	return true;
}

/* The next try does without hosts that gave no contact in this one, unless there are no others. */
static void
avoid_dead(struct ctl_plan *p)
{
	if (!drop_dead(p) && !is_at_start(p)) {
		go_back(p);
		(void)drop_dead(p); /* all of them are silent: they are asked again */
	}
	forget_dead(p);
}

int
ctl_plan_init(struct ctl_plan *p, const char *const *hosts, size_t n, unsigned retry)
{
	*p       = (struct ctl_plan){.retry = retry, .n_start = n, .n_hosts = n};
	p->start = copy_hosts(hosts, n);
	p->hosts = copy_hosts(hosts, n);
	if (p->start != NULL && p->hosts != NULL)
		return 0;
	str_list_free(p->start, p->start ? n : 0);
	str_list_free(p->hosts, p->hosts ? n : 0);
	*p = (struct ctl_plan){0};
	return -ENOMEM;
}

void
ctl_plan_redirect(struct ctl_plan *p, const char *const *hosts, size_t n)
{
	go_to(p, hosts, n);
}

void
ctl_plan_fini(struct ctl_plan *p)
{
	str_list_free(p->start, p->n_start);
	str_list_free(p->hosts, p->n_hosts);
	forget_dead(p);
	*p = (struct ctl_plan){0};
}

static bool
pool_may_recover(const struct rpc_status *s)
{
	static const int32_t passing[] = {
	    -DER_TIMEDOUT, -DER_GRPVER,   -DER_AGAIN, -DER_OOG,
	    -DER_UNREACH,  -DER_EXCLUDED, -DER_HG /* as from a stale connection */};

	if (rpc_status_has_fault(s, FAULT_SYSTEM_POOL_LOCKED) ||
	    rpc_status_has_fault(s, FAULT_SERVER_DATA_PLANE_NOT_STARTED))
		return true;
	for (size_t i = 0; s->detail == RPC_DETAIL_DAOS_STATUS && i < ARRAY_SIZE(passing); i++)
		if (s->daos_status == passing[i])
			return true;
	return false;
}

/* The request declared this class worth another try from the beginning. */
static bool
is_declared(const struct ctl_plan *p, const struct rpc_status *s)
{
	if ((p->retry & CTL_RETRY_CONNECTION) &&
	    (ctl_status_is_retryable_connection(s) || is_silent(s)))
		return true;
	if ((p->retry & CTL_RETRY_NO_CONTACT) && ctl_status_weight(s) == CTL_WEIGHT_CONNECTION)
		return true;
	if ((p->retry & CTL_RETRY_UNINITIALIZED) && ctl_status_is_uninitialized(s))
		return true;
	if ((p->retry & CTL_RETRY_EMPTY_GROUP) && message_has(s, FOREIGN_EMPTY_GROUP))
		return true;
	return (p->retry & CTL_RETRY_POOL) && pool_may_recover(s);
}

/* Who has searched long for the service shall not wait as long again when it is found and asks for another try. */
static void
count_anew_when_found(struct ctl_plan *p, const struct rpc_status *s)
{
	bool served = ctl_status_weight(s) == CTL_WEIGHT_REFUSED;

	if (ctl_status_weight(s) == CTL_WEIGHT_LEADER)
		return; /* only the way back to it */
	if (served && !p->served)
		p->tries = 0;
	p->served = served;
}

bool
ctl_plan_looks_further(const struct ctl_plan *p, const struct rpc_status *s)
{
	return (p->retry & CTL_RETRY_CONNECTION) &&
	       (ctl_status_is_other_system(s) ||
		rpc_status_has_fault(s, FAULT_CLIENT_CONNECTION_NO_ROUTE));
}

void
ctl_plan_start_over(struct ctl_plan *p)
{
	forget_dead(p);
	go_back(p);
	p->tries++;
}

enum ctl_verdict
ctl_plan_react(struct ctl_plan *p, const struct rpc_status *s)
{
	bool give_up = p->retry & CTL_RETRY_NOT_UNAVAILABLE;

	count_anew_when_found(p, s);
	switch (ctl_status_weight(s)) {
	case CTL_WEIGHT_LEADER:
		if (give_up && is_dead(p, s->leader_hint))
			return CTL_VERDICT_STOP; /* there is none to go to at present */
		/* A leader that has just died is pointed at until another one is elected. */
		if (is_dead(p, s->leader_hint) && s->n_replicas > 0)
			go_to(p, (const char *const *)s->replicas, s->n_replicas);
		else
			go_to(p, (const char *const *)&s->leader_hint, 1);
		break;
	case CTL_WEIGHT_REPLICAS:
		if (give_up)
			return CTL_VERDICT_STOP;
		go_to(p, (const char *const *)s->replicas, s->n_replicas);
		break;
	case CTL_WEIGHT_LOST:
	case CTL_WEIGHT_UNAVAILABLE:
		if (give_up)
			return CTL_VERDICT_STOP;
		break;
	case CTL_WEIGHT_SLOW:
		go_back(p);
		break;
	case CTL_WEIGHT_CONNECTION:
		/* A host that was only pointed at may have gone: ask the first ones again who leads
		 * now. */
		if (!is_declared(p, s) && is_at_start(p))
			return CTL_VERDICT_STOP;
		go_back(p);
		break;
	case CTL_WEIGHT_UNINITIALIZED:
	case CTL_WEIGHT_REFUSED:
		if (!is_declared(p, s))
			return CTL_VERDICT_STOP;
		go_back(p);
		break;
	case CTL_WEIGHT_DONE:
		return CTL_VERDICT_STOP;
	}
	avoid_dead(p);
	p->tries++;
	return CTL_VERDICT_REPEAT;
}

uint64_t
ctl_retry_delay_ms(unsigned k, uint32_t random)
{
	unsigned factor = MIN(k, FACTOR_MAX);
	uint64_t delay;

	if (k == 0)
		return 0;
	delay = (uint64_t)BASE_MS << (factor > 2 ? factor - 2 : 0);
	return delay + (uint64_t)random % (delay + 1);
}
