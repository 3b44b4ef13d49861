/*
 * Matches each name of a list against the hosts of the health facts. All sources of a name count, so
 * that their disagreement is noticed. The servers that share an IP address are one host.
 */
#include "control/health/host_selection.h"

#include <arpa/inet.h>
#include <daos_control/system.h>
#include <string.h>
#include <strings.h>

#include "common/address.h"
#include "control/health/health_collect.h"
#include "mgmt/system.pb-c.h"

#define RESOLVE_MS 5000

enum source { RESOLVED = 1, REPORTED = 2 };

struct name {
	const char *text, *host; /* with and without the port */
	uint16_t    port;        /* 0: every server of the host */
	bool        is_address;
	const char *member; /* the address under which a replica knows it, or NULL */
};

struct ctl_host_list {
	struct daosctl   *c;
	struct ctl_arena *memory;
	size_t            n;
	struct name      *names;
	const char      **hosts; /* of the names, for the lookup */
	struct loop_ip   *ips;   /* its results */
	bool              has_names, is_looked_up, is_resolved, has_asked_replica;
	const char       *label, *addresses;
};

/* ---- the text ---- */

static int
out_of_memory(struct daosctl_error *e)
{
	return ctl_error_set(e, -ENOMEM, "out of memory");
}

static int
add_name(const char *text, void *arg)
{
	struct ctl_host_list *l    = arg;
	struct name          *name = &l->names[l->n];
	struct in_addr        ip;

	if (address_port_or(text, 0, &name->port) < 0)
		return -EINVAL;
	name->text = ctl_arena_text(l->memory, text);
	name->host = l->hosts[l->n++] = ctl_arena_take(l->memory, address_host_dup(text));
	if (ctl_arena_error(l->memory) != 0)
		return -ENOMEM;
	name->is_address = inet_pton(AF_INET, name->host, &ip) == 1;
	l->has_names |= !name->is_address;
	return 0;
}

static int
add_names(struct ctl_host_list *l, const char *text, const struct hostset *set)
{
	size_t n = hostset_count(set);

	l->names = ctl_arena_alloc(l->memory, n, sizeof(*l->names));
	l->hosts = ctl_arena_alloc(l->memory, n, sizeof(*l->hosts));
	l->ips   = ctl_arena_alloc(l->memory, n, sizeof(*l->ips));
	l->label = strchr(text, '\n') != NULL ? ctl_arena_take(l->memory, hostset_text(set))
					      : ctl_arena_text(l->memory, text);
	return ctl_arena_error(l->memory) ?: hostset_each(set, add_name, l);
}

int
ctl_host_list_new(struct daosctl *c, struct ctl_arena *memory, const char *hosts,
		  struct ctl_host_list **ret, struct daosctl_error *e)
{
	struct ctl_host_list *l   = ctl_arena_alloc(memory, 1, sizeof(*l));
	struct fault          f   = FAULT_INIT;
	struct hostset       *set = NULL;
	int                   r   = l != NULL ? hostset_parse(hosts ?: "", &set, &f) : -ENOMEM;

	if (r < 0)
		return r == -ENOMEM
			   ? out_of_memory(e)
			   : ctl_error_set(e, -EINVAL, "invalid host list: %s", f.description);
	*l = (struct ctl_host_list){.c = c, .memory = memory};
	r  = add_names(l, hosts ?: "", set);
	hostset_free(set);
	if (r == -EINVAL)
		return ctl_error_set(e, r, "invalid host list: a port must be between 1 and 65535");
	if (r < 0)
		return out_of_memory(e);
	if (l->n == 0)
		return ctl_error_set(e, -EINVAL, "the host list is empty");
	*ret = l;
	return 0;
}

const char *
ctl_host_list_label(const struct ctl_host_list *list)
{
	return list->label;
}

const char *
ctl_host_list_addresses(const struct ctl_host_list *list)
{
	return list->addresses;
}

/* ---- what a name means ---- */

static bool
means(const struct ctl_host_list *l, size_t i, unsigned sources, const Health__Host *host)
{
	const struct name *name = &l->names[i];
	uint16_t           port = address_port(host->address);
	char               ip[INET_ADDRSTRLEN];

	if (port == 0 || (name->port != 0 && name->port != port))
		return false;
	if ((sources & REPORTED) && host->facts != NULL &&
	    str_eq_nocase(host->facts->hostname, name->host))
		return true;
	if (!(sources & RESOLVED))
		return false;
	for (size_t k = 0; k < l->ips[i].n_all; k++)
		if (inet_ntop(AF_INET, &l->ips[i].all[k], ip, sizeof(ip)) != NULL &&
		    address_has_host(host->address, ip))
			return true;
	return name->member != NULL && str_eq(name->member, host->address);
}

/* Flags the servers that the name means, unless `flags` is NULL. Returns whether there is one. */
static bool
flag_servers(const struct ctl_host_list *l, size_t i, unsigned sources,
	     const Health__SystemFacts *facts, bool *flags)
{
	bool found = false;

	for (size_t k = 0; k < facts->n_hosts; k++) {
		if (!means(l, i, sources, facts->hosts[k]))
			continue;
		if (flags == NULL)
			return true;
		flags[k] = found = true;
	}
	return found;
}

/* A server is listed twice if the replica list and its ranks know it by different addresses. */
static void
flag_aliases(const Health__SystemFacts *facts, bool *flags)
{
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__Host *host = facts->hosts[i];

		if (host->facts == NULL || str_eq(host->facts->control_address, host->address))
			continue;
		for (size_t k = 0; k < facts->n_hosts; k++)
			if (str_eq(facts->hosts[k]->address, host->facts->control_address))
				flags[i] = flags[k] = flags[i] || flags[k];
	}
}

static bool
have_same_ip(const char *a, const char *b)
{
	return address_host_len(a) == address_host_len(b) && memcmp(a, b, address_host_len(a)) == 0;
}

static bool
are_one_host(const Health__Host *a, const Health__Host *b)
{
	return have_same_ip(a->address, b->address) ||
	       (a->facts != NULL && have_same_ip(a->facts->control_address, b->address)) ||
	       (b->facts != NULL && have_same_ip(b->facts->control_address, a->address));
}

/* ---- lookups ---- */

static void
on_resolved(const struct loop_ip *ips, size_t n, void *arg)
{
	struct ctl_host_list *l = arg;

	memcpy(l->ips, ips, n * sizeof(*ips));
	l->is_resolved = true;
}

/* Names that do not resolve can still match the names that servers report. */
static int
look_up(struct ctl_host_list *l)
{
	struct loop_resolve *job = NULL;
	int                  r;

	if (l->is_looked_up)
		return 0;
	r = loop_resolve_start(l->c->loop, l->hosts, l->n, on_resolved, l, &job);
	if (r == 0 && !ctl_run_for(l->c, RESOLVE_MS, &l->is_resolved))
		loop_resolve_free(job);
	l->is_looked_up = r == 0;
	return r;
}

struct replica_answer {
	const Health__SystemFacts *facts;
	const bool                *expected; /* like facts->hosts */
	const char                *other;    /* a host that is not expected */
	const char                *any;
};

static int
take_members(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__SystemQueryResp *resp = (const Mgmt__SystemQueryResp *)message;
	struct replica_answer       *a    = arg;

	for (size_t i = 0; i < resp->n_members; i++)
		for (size_t k = 0; k < a->facts->n_hosts; k++) {
			if (!str_eq(resp->members[i]->addr, a->facts->hosts[k]->address))
				continue;
			a->any = a->facts->hosts[k]->address;
			if (!a->expected[k])
				a->other = a->any;
		}
	return 0;
}

static struct replica_answer
query(struct daosctl *c, const char *hosts, const Health__SystemFacts *facts, const bool *expected)
{
	Mgmt__SystemQueryReq  req    = MGMT__SYSTEM_QUERY_REQ__INIT;
	struct replica_answer answer = {.facts = facts, .expected = expected};
	struct daosctl_error  ignored;

	req.hosts      = ctl_readonly(hosts);
	req.state_mask = DAOSCTL_STATE_ALL;
	(void)ctl_ms_sync(c,
			  &(struct ctl_sync_opts){.method   = "SystemQuery",
						  .req      = &req.base,
						  .total_ms = RESOLVE_MS,
						  .take     = take_members,
						  .arg      = &answer},
			  &ignored); /* then the replica adds nothing */
	return answer;
}

/*
 * A replica resolves the names of --rank-hosts, and may know more than this host, or something else.
 * One request shows whether it does. Only then is it asked for each name.
 */
static int
ask_replica(struct ctl_host_list *l, const Health__SystemFacts *facts, bool skips_unknown)
{
	_cleanup_(strbuf_fini) struct strbuf all = STRBUF_INIT;
	bool *found = ctl_arena_alloc(l->memory, facts->n_hosts + 1, sizeof(*found));
	bool  differs;

	if (l->has_asked_replica || !l->has_names || !facts->has_database)
		return 0;
	for (size_t i = 0; found != NULL && i < l->n; i++) {
		if (l->names[i].is_address)
			continue;
		(void)flag_servers(l, i, RESOLVED | REPORTED, facts, found);
		strbuf_addf(&all, "%s,", l->names[i].text);
	}
	if (found == NULL || strbuf_error(&all) != 0)
		return -ENOMEM;
	l->has_asked_replica = true;
	differs              = query(l->c, strbuf_str(&all), facts, found).other != NULL;
	for (size_t i = 0; i < l->n; i++) {
		bool        is_known = flag_servers(l, i, RESOLVED | REPORTED, facts, NULL);
		const char *member;

		if (l->names[i].is_address || (!differs && (is_known || skips_unknown)))
			continue;
		member = query(l->c, l->names[i].text, facts, found).any;
		if (member != NULL)
			l->names[i].member = ctl_arena_text(l->memory, member);
		else if (!is_known && !skips_unknown)
			break; /* the list is refused anyway */
	}
	return ctl_arena_error(l->memory);
}

/* ---- the selection ---- */

static int
check_name(const struct ctl_host_list *l, size_t i, const Health__SystemFacts *facts,
	   bool skips_unknown, struct daosctl_error *e)
{
	const Health__Host *first = NULL;

	for (size_t k = 0; k < facts->n_hosts; k++) {
		const Health__Host *host = facts->hosts[k];

		if (!means(l, i, RESOLVED | REPORTED, host))
			continue;
		if (first != NULL && !are_one_host(first, host))
			return ctl_error_set(
			    e, -ENOTUNIQ,
			    "%s could mean " VERBATIM("%s") " or " VERBATIM(
				"%s") "; " MARK_FIX
				      "give the address instead of the name; " CMD_NAME(
					  "dmg system query -v") " shows the ranks of each",
			    l->names[i].text, first->address, host->address);
		first = first ?: host;
	}
	if (first != NULL || skips_unknown)
		return 0;
	return ctl_error_set(e, -ENOENT,
			     "%s is neither a replica nor the host of a rank; " MARK_FIX
			     "list the hosts: " CMD("dmg system query -v"),
			     l->names[i].text);
}

/* Whether the name is an address, or what its host calls itself, with or without the domain. */
static bool
is_evident(const struct ctl_host_list *l, size_t i, const Health__SystemFacts *facts)
{
	const char *name = l->names[i].host;
	size_t      len  = strcspn(name, ".");

	for (size_t k = 0; !l->names[i].is_address && k < facts->n_hosts; k++) {
		const Health__Host *host = facts->hosts[k];

		if (host->facts != NULL && strcspn(host->facts->hostname, ".") == len &&
		    strncasecmp(host->facts->hostname, name, len) == 0 &&
		    means(l, i, RESOLVED | REPORTED, host))
			return true;
	}
	return l->names[i].is_address;
}

static int
note_addresses(struct ctl_host_list *l, const Health__SystemFacts *facts, const bool *selected)
{
	struct hostset *set     = NULL;
	bool            evident = true;
	int             r       = hostset_new(&set);

	for (size_t i = 0; evident && i < l->n; i++)
		evident = is_evident(l, i, facts);
	for (size_t k = 0; r == 0 && k < facts->n_hosts; k++)
		if (selected[k] && hostset_insert(set, facts->hosts[k]->address, NULL) == -ENOMEM)
			r = -ENOMEM;
	l->addresses = r == 0 && !evident ? ctl_arena_take(l->memory, hostset_text(set)) : NULL;
	hostset_free(set);
	return r ?: ctl_arena_error(l->memory);
}

int
ctl_host_list_select(struct ctl_host_list *list, const Health__SystemFacts *facts,
		     bool skips_unknown, bool **ret, struct daosctl_error *e)
{
	bool *selected = ctl_arena_alloc(list->memory, facts->n_hosts + 1, sizeof(*selected));
	int   r        = selected != NULL ? look_up(list) : -ENOMEM;

	r = r ?: ask_replica(list, facts, skips_unknown);
	if (r != 0)
		return ctl_error_set(e, r, "%s", strerror(-r));
	for (size_t i = 0; i < list->n; i++) {
		r = check_name(list, i, facts, skips_unknown, e);
		if (r != 0)
			return r;
		(void)flag_servers(list, i, RESOLVED | REPORTED, facts, selected);
	}
	flag_aliases(facts, selected);
	if (note_addresses(list, facts, selected) != 0)
		return out_of_memory(e);
	*ret = selected;
	return 0;
}

int
ctl_select_hosts(struct daosctl *c, struct ctl_arena *memory, const char *hosts,
		 const Health__SystemFacts *facts, bool **ret, struct daosctl_error *e)
{
	struct ctl_host_list *list = NULL;
	int                   r    = ctl_host_list_new(c, memory, hosts, &list, e);

	return list != NULL ? ctl_host_list_select(list, facts, false, ret, e) : r;
}

/* ---- for commands that have no facts ---- */

static int
collect_hosts(const struct ctl_host_list *l, Health__SystemFacts **ret)
{
	struct ctl_collection x = {
	    .context = l->c, .memory = l->memory, .brief = true, .hosts_only = true};

	return ctl_collect_facts(&x, ret);
}

int
ctl_refuse_ambiguous_hosts(struct daosctl *c, const char *hosts, struct daosctl_error *e)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	struct ctl_host_list                        *list   = NULL;
	Health__SystemFacts                         *facts;
	bool                                        *selected;

	/* The command itself meets every other failure, and has the better message. */
	if (ctl_arena_new(&memory) == 0)
		(void)ctl_host_list_new(c, memory, hosts, &list, e);
	if (list == NULL || !list->has_names || daosctl_load_hosts(c, e) != 0 ||
	    collect_hosts(list, &facts) != 0)
		return 0;
	return ctl_host_list_select(list, facts, true, &selected, e) == -ENOTUNIQ ? -ENOTUNIQ : 0;
}

static int
add_rank_addresses(const struct ctl_host_list *l, size_t i, const Health__SystemFacts *facts,
		   bool *selected, struct hostset *out)
{
	bool found = false;
	int  r     = 0;

	memset(selected, 0, facts->n_hosts * sizeof(*selected));
	if (!flag_servers(l, i, RESOLVED, facts, selected))
		(void)flag_servers(l, i, REPORTED, facts, selected);
	flag_aliases(facts, selected);
	for (size_t k = 0; r == 0 && k < facts->n_ranks; k++) {
		uint32_t host = facts->ranks[k]->host;

		if (host >= facts->n_hosts || !selected[host])
			continue;
		found = true;
		r     = hostset_insert(out, facts->hosts[host]->address, NULL);
	}
	return r < 0 || found ? r : hostset_insert(out, l->names[i].text, NULL);
}

int
ctl_rank_addresses(struct daosctl *c, const char *hosts, struct hostset *out)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	struct ctl_host_list                        *list   = NULL;
	struct daosctl_error                         ignored;
	Health__SystemFacts                         *facts;
	bool                                        *selected;
	int r = ctl_arena_new(&memory) ?: ctl_host_list_new(c, memory, hosts, &list, &ignored);

	if (list == NULL)
		return r;
	r = look_up(list) ?: collect_hosts(list, &facts);
	if (r != 0)
		return r;
	selected = ctl_arena_alloc(memory, facts->n_hosts + 1, sizeof(*selected));
	r        = selected != NULL ? 0 : -ENOMEM;
	for (size_t i = 0; r == 0 && i < list->n; i++)
		r = add_rank_addresses(list, i, facts, selected, out);
	return r;
}
