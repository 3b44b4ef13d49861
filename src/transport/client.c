/*
 * The client object: a copy of what requests need, and addresses.
 */
#include "transport/client.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "common/address.h"
#include "common/crc.h"
#include "common/version.h"
#include "rpc/policy.h"
#include "rpc/reuse.h"
#include "transport/internal.h"
#include "transport/unowned.h"

/* Plus up to as much again at random, so that a restarted replica gets its handshakes spread out. */
#define STANDBY_MS 20000

struct ctl_client {
	struct ctl_client_opts opts;
	char                  *system;
	char                  *sys;
	char                 **hosts;
	size_t                 n_hosts;
	char                 **learned;
	size_t                 n_learned;
	unsigned               hosts_version;
	struct ctl_kept_list  *kept;
	struct ctl_unowned    *unowned, *owned;
	uint64_t               linger_ms;
	char                  *preferred;
	char                   memo_name[32]; /* of the preferred host in the session file */
	struct loop_timer     *standby;
	unsigned               n_dry_runs;
};

static uint32_t
system_random(uint32_t bound, void *arg)
{
	uint32_t v = 0;

	if (getrandom(&v, sizeof(v), 0) !=
	    sizeof(v)) /* cannot happen for so few bytes; 0 is still a valid choice */
		v = 0;
	return bound > 0 ? v % bound : 0;
}

struct ctl_client *
ctl_client_free(struct ctl_client *c)
{
	if (c == NULL)
		return NULL;
	while (c->unowned != NULL)
		ctl_unowned_remove(c->unowned);
	while (c->owned != NULL)
		ctl_unowned_remove(c->owned);
	(void)loop_timer_free(c->standby);
	(void)ctl_kept_list_free(c->kept);
	free(c->preferred);
	str_list_free(c->hosts, c->n_hosts);
	str_list_free(c->learned, c->n_learned);
	free(c->system);
	free(c->sys);
	free(c);
	return NULL;
}

int
ctl_client_new(const struct ctl_client_opts *opts, struct ctl_client **ret, struct fault *f)
{
	struct ctl_client *c = calloc(1, sizeof(*c));
	int                r;

	if (c == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	c->opts = *opts;
	if (c->opts.default_port == 0)
		c->opts.default_port = DAOS_DEFAULT_PORT;
	if (c->opts.draw == NULL)
		c->opts.draw = system_random;
	c->system = strdup(opts->system ? opts->system : DAOS_DEFAULT_SYSTEM);
	c->sys    = c->system ? str_format("%s-%s", c->system, DAOS_VERSION) : NULL;
	c->kept   = ctl_kept_list_new();
	if (c->sys == NULL || c->kept == NULL)
		r = fault_plain(f, -ENOMEM, "out of memory");
	else
		r = ctl_client_set_hosts(c, opts->hosts, opts->n_hosts, f);
	if (r != 0) {
		(void)ctl_client_free(c);
		return r;
	}
	c->opts.hosts  = NULL; /* the caller's memory; copies are used */
	c->opts.system = NULL;
	*ret           = c;
	return 0;
}

/* A list of one host means that host, whoever answered last time. */
static void
recall_preferred(struct ctl_client *c)
{
	uint32_t id = crc32c(0, c->system, strlen(c->system) + 1);

	for (size_t i = 0; i < c->n_hosts; i++)
		id = crc32c(id, c->hosts[i], strlen(c->hosts[i]) + 1);
	(void)snprintf(c->memo_name, sizeof(c->memo_name), "first host %08x", id);
	free(c->preferred); /* of another system, maybe */
	c->preferred = c->n_hosts > 1 ? sec_tls_recall(c->opts.tls, c->memo_name) : NULL;
}

int
ctl_client_set_hosts(struct ctl_client *c, const char *const *hosts, size_t n, struct fault *f)
{
	char **v = calloc(MAX(n, 1), sizeof(*v));

	if (v == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	for (size_t i = 0; i < n; i++) {
		_cleanup_(freep) char *host = NULL;
		uint16_t               port;
		int                    r = ctl_client_split(c, hosts[i], &host, &port);

		if (r == 0)
			v[i] = str_format("%s:%u", host, port);
		if (r == -EINVAL)
			(void)fault_plain(
			    f, r, "bad address \"%s\": the port must be a number from 1 to 65535",
			    hosts[i]);
		else if (r != 0 || v[i] == NULL)
			r = fault_plain(f, -ENOMEM, "out of memory");
		if (r != 0) {
			str_list_free(v, i);
			return r;
		}
	}
	str_list_free(c->hosts, c->n_hosts);
	c->hosts   = v;
	c->n_hosts = n;
	c->hosts_version++;
	recall_preferred(c);
	return 0;
}

int
ctl_client_set_learned_hosts(struct ctl_client *c, const char *const *hosts, size_t n)
{
	char **v    = calloc(MAX(n, 1), sizeof(*v));
	bool   kept = false;

	if (v == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		v[i] = strdup(hosts[i]);
		if (v[i] == NULL) {
			str_list_free(v, i);
			return -ENOMEM;
		}
		kept = kept || (c->preferred != NULL && str_eq(c->preferred, hosts[i]));
	}
	str_list_free(c->learned, c->n_learned);
	c->learned   = v;
	c->n_learned = n;
	c->hosts_version++;
	if (!kept)
		ctl_client_prefer(c, NULL);
	return 0;
}

const char *
ctl_client_candidate(const struct ctl_client *c, size_t i)
{
	if (i < c->n_hosts)
		return c->hosts[i];
	i -= c->n_hosts;
	for (size_t k = 0; k < c->n_learned; k++)
		if (!str_is_among(c->learned[k], c->hosts, c->n_hosts) && i-- == 0)
			return c->learned[k];
	return NULL;
}

unsigned
ctl_client_candidates_version(const struct ctl_client *c)
{
	return c->hosts_version;
}

/* Any one of the two lists may be all that is left. */
size_t
ctl_client_candidates_max(const struct ctl_client *c)
{
	return c->n_learned > 0 ? CTL_MS_CANDIDATES_MAX : CTL_MS_CANDIDATES;
}

static void
list_request(struct ctl_unowned **list, struct ctl_unowned *u)
{
	u->next = *list;
	u->link = list;
	if (u->next != NULL)
		u->next->link = &u->next;
	*list = u;
}

void
ctl_unowned_add(struct ctl_client *c, struct ctl_unowned *u)
{
	list_request(&c->unowned, u);
}

void
ctl_owned_add(struct ctl_client *c, struct ctl_unowned *u)
{
	list_request(&c->owned, u);
}

bool
ctl_client_has_requests(const struct ctl_client *c)
{
	return c->unowned != NULL || c->owned != NULL;
}

void
ctl_unowned_remove(struct ctl_unowned *u)
{
	if (u->link == NULL)
		return;
	*u->link = u->next;
	if (u->next != NULL)
		u->next->link = u->link;
	u->link = NULL;
}

bool
ctl_unowned_fail_one(struct ctl_client *c, const char *reason)
{
	struct rpc_status status = RPC_STATUS_INIT;

	if (c->unowned == NULL)
		return false;
	rpc_status_set(&status, RPC_UNAVAILABLE, "%s", reason);
	status.local = true;
	c->unowned->fail(c->unowned, &status);
	rpc_status_fini(&status);
	return true;
}

struct ctl_kept_list *
ctl_client_kept(struct ctl_client *c)
{
	return c->kept;
}

void
ctl_client_begin_dry_run(struct ctl_client *c)
{
	c->n_dry_runs++;
}

void
ctl_client_end_dry_run(struct ctl_client *c)
{
	assert(c->n_dry_runs > 0);
	c->n_dry_runs--;
}

/* Each change by an administrator has an audit id. The methods of servers have none. */
int
ctl_client_check_method(const struct ctl_client *c, const char *method, struct fault *f)
{
	const struct rpc_policy *policy;

	if (c->n_dry_runs == 0 || method == NULL)
		return 0;
	policy = rpc_policy_by_name(method);
	if (rpc_policy_allows(policy, SEC_COMPONENT_ADMIN) && policy->audit.id == NULL)
		return 0;
	return fault_plain(f, -EPERM, "a dry run must not send %s", method);
}

uint64_t
ctl_client_keep_ms(const struct ctl_client *c)
{
	return c->opts.keep_open ? CTL_KEEP_ALWAYS : c->linger_ms;
}

void
ctl_client_set_linger(struct ctl_client *c, uint64_t ms)
{
	c->linger_ms = ms;
}

unsigned
ctl_client_connections_lost(const struct ctl_client *c)
{
	return rpc_io_connections_lost(c->opts.io);
}

const char *
ctl_client_preferred(const struct ctl_client *c)
{
	return c->preferred;
}

static void
schedule_standby(struct ctl_client *c)
{
	loop_timer_start(c->standby, STANDBY_MS + ctl_client_random(c, STANDBY_MS), 0);
}

static void
connect_standby(struct loop_timer *t, void *arg)
{
	struct ctl_client *c     = arg;
	char *const       *hosts = c->n_learned > 0 ? c->learned : c->hosts;

	for (size_t i = 0; i < (c->n_learned > 0 ? c->n_learned : c->n_hosts); i++) {
		_cleanup_(freep) char *name = NULL;
		struct ctl_kept       *kept = NULL;
		uint16_t               port;

		if (ctl_client_split(c, hosts[i], &name, &port) == 0)
			kept = ctl_kept_take(c, name, port);
		if (kept != NULL)
			rpc_channel_connect(ctl_kept_channel(kept));
		ctl_kept_return(c, kept, CTL_KEEP_ALWAYS);
	}
	schedule_standby(c);
}

void
ctl_client_prefer(struct ctl_client *c, const char *host)
{
	if (!c->opts.keep_open || str_eq(c->preferred, host))
		return;
	free(c->preferred);
	c->preferred = host != NULL ? strdup(host) : NULL; /* without memory any host will do */
}

void
ctl_client_answered(struct ctl_client *c, const char *host, bool remember)
{
	ctl_client_prefer(c, host);
	if (remember && c->n_hosts > 1)
		sec_tls_remember(c->opts.tls, c->memo_name, host);
	if (c->opts.standby && c->standby == NULL &&
	    loop_timer_new(c->opts.loop, connect_standby, c, &c->standby) == 0)
		schedule_standby(c);
}

size_t
ctl_client_host_count(const struct ctl_client *c)
{
	return c->n_hosts;
}

const char *
ctl_client_host(const struct ctl_client *c, size_t i)
{
	return i < c->n_hosts ? c->hosts[i] : NULL;
}

const char *
ctl_client_sys(const struct ctl_client *c)
{
	return c->sys;
}

const char *
ctl_client_system(const struct ctl_client *c)
{
	return c->system;
}

struct loop *
ctl_client_loop(const struct ctl_client *c)
{
	return c->opts.loop;
}

struct rpc_io *
ctl_client_io(const struct ctl_client *c)
{
	return c->opts.io;
}

struct rpc_channel_opts
ctl_client_channel(const struct ctl_client *c)
{
	return (struct rpc_channel_opts){.tls = c->opts.tls, .component = c->opts.component};
}

uint32_t
ctl_client_random(struct ctl_client *c, uint32_t bound)
{
	return c->opts.draw(bound, c->opts.draw_arg);
}

int
ctl_client_split(const struct ctl_client *c, const char *address, char **ret_host,
		 uint16_t *ret_port)
{
	uint16_t port;
	char    *host;

	if (address_port_or(address, c->opts.default_port, &port) < 0)
		return -EINVAL;
	host = address_host_dup(address);
	if (host == NULL)
		return -ENOMEM;
	*ret_host = host;
	*ret_port = port;
	return 0;
}

char *
ctl_duration(uint64_t ms, char *buf, size_t size)
{
	uint64_t s = ms / 1000;

	if (ms < 1000)
		(void)snprintf(buf, size, "%ums", (unsigned)ms);
	else if (s < 60)
		(void)snprintf(buf, size, ms % 1000 ? "%u.%us" : "%us", (unsigned)s,
			       (unsigned)(ms % 1000 / 100));
	else if (s < 3600)
		(void)snprintf(buf, size, "%um%us", (unsigned)(s / 60), (unsigned)(s % 60));
	else
		(void)snprintf(buf, size, "%uh%um%us", (unsigned)(s / 3600),
			       (unsigned)(s / 60 % 60), (unsigned)(s % 60));
	return buf;
}

void
ctl_status_timeout(struct rpc_status *s, const char *what, const char *hosts, uint64_t limit_ms,
		   const char *last)
{
	struct fault f = FAULT_INIT;
	char         limit[32];

	/* Scripts look for the beginning. */
	(void)fault_set(&f, FAULT_CLIENT_RPC_TIMEOUT,
			"control.%sReq request timed out: no answer from %s within %s%s%s%s", what,
			hosts, ctl_duration(limit_ms, limit, sizeof(limit)),
			last ? " (last failure: " : "", last ? last : "", last ? ")" : "");
	fault_resolve(&f, "check the log of the server at %s, or repeat the command", hosts);
	rpc_status_from_fault(s, &f);
	s->code  = RPC_DEADLINE_EXCEEDED;
	s->local = true;
}

void
ctl_status_interrupted(struct rpc_status *s, const char *host)
{
	rpc_status_set(s, RPC_UNKNOWN,
		       "the server at %s lost the leadership while it worked on the request: the "
		       "request may have taken effect; " MARK_FIX
		       "check whether it has, and only then repeat the command",
		       host);
}

void
ctl_status_abandoned(struct rpc_status *s, const char *host, const char *leader)
{
	struct fault f = FAULT_INIT;

	(void)fault_set(&f, FAULT_CLIENT_CONNECTION_TIMED_OUT,
			"the server at %s stopped answering after it got the request, and %s leads "
			"now: the request may have taken effect",
			host, leader);
	fault_resolve(&f, "check whether it has, and only then repeat the command");
	rpc_status_from_fault(s, &f);
	s->code  = RPC_UNAVAILABLE;
	s->local = true;
}
