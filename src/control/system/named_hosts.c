/*
 * The names go to the server first, as with upstream's dmg. Repeating the request is safe: it has
 * been refused as a whole, or else it reads, or names the state that its ranks are to reach.
 */
#include "control/system/named_hosts.h"

#include <string.h>

#include "common/version.h"
#include "control/health/health_collect.h"
#include "control/hostlist_names.h"
#include "rpc/message.h"
#include "transport/message.h"

struct first_answer {
	const struct ctl_sync_opts *opts;
	ProtobufCMessage           *incomplete; /* a copy, if it lacks some hosts */
};

static const char *
absent_hosts(const ProtobufCMessage *resp)
{
	const ProtobufCFieldDescriptor *field =
	    protobuf_c_message_descriptor_get_field_by_name(resp->descriptor, "absenthosts");

	return field != NULL ? *(const char *const *)((const char *)resp + field->offset) : "";
}

static int
take_first(const ProtobufCMessage *resp, void *arg)
{
	struct first_answer *a = arg;

	if (str_empty(absent_hosts(resp)))
		return a->opts->take(resp, a->opts->arg);
	a->incomplete = rpc_message_copy(resp);
	return a->incomplete != NULL ? 0 : -ENOMEM;
}

/* NULL if this host finds none of the absent ones either. */
static char *
translate(struct daosctl *c, const char *hosts, const char *absent)
{
	struct hostset *set         = NULL;
	char           *text        = NULL;
	bool            all_unknown = true;

	if (hostset_new(&set) == 0 && ctl_rank_addresses(c, hosts, set) == 0 &&
	    hostset_within(set, absent, &all_unknown, NULL) == 0 && !all_unknown)
		text = hostset_text(set);
	(void)hostset_free(set); /* always NULL */
	return text;
}

static int
repeat(struct daosctl *c, const struct ctl_sync_opts *opts, char **hosts, char *addresses,
       struct daosctl_error *e)
{
	char *names = *hosts;
	int   r;

	if (opts->ret_status != NULL)
		rpc_status_fini(opts->ret_status);
	*hosts = addresses;
	r      = ctl_ms_sync(c, opts, e);
	*hosts = names;
	return r;
}

int
ctl_ms_sync_named(struct daosctl *c, const struct ctl_sync_opts *opts, char **hosts,
		  struct daosctl_error *e)
{
	struct first_answer    answer    = {.opts = opts};
	struct ctl_sync_opts   first     = *opts;
	struct daosctl_error   failure   = {0};
	_cleanup_(freep) char *addresses = NULL;
	int                    r;

	if (str_empty(*hosts))
		return ctl_ms_sync(c, opts, e);
	first.take = take_first;
	first.arg  = &answer;
	r          = ctl_ms_sync(c, &first, &failure);
	if (answer.incomplete != NULL)
		addresses = translate(c, *hosts, absent_hosts(answer.incomplete));
	else if (r != 0 && strstr(failure.text, "invalid host(s)") != NULL)
		addresses = translate(c, *hosts, *hosts);

	if (addresses != NULL)
		r = repeat(c, opts, hosts, addresses, e);
	else if (r != 0 && e != NULL)
		*e = failure;
	else if (r == 0 && answer.incomplete != NULL &&
		 opts->take(answer.incomplete, opts->arg) != 0)
		r = ctl_error_set(e, -ENOMEM, "out of memory");
	ctl_message_free(answer.incomplete);
	return r;
}

/* The same for both entries of a server that the replica list and its ranks know by two addresses. */
static const char *
own_address(const Health__Host *host)
{
	return host->facts != NULL ? host->facts->control_address : host->address;
}

const char *
ctl_server_address(struct daosctl *c, struct ctl_arena *memory, const char *host)
{
	struct ctl_collection x = {
	    .context = c, .memory = memory, .brief = true, .hosts_only = true};
	const Health__Host  *found = NULL;
	Health__SystemFacts *facts;
	struct daosctl_error ignored;
	bool                *selected;

	if (ctl_collect_facts(&x, &facts) != 0 ||
	    ctl_select_hosts(c, memory, host, facts, &selected, &ignored) != 0)
		return NULL;
	for (size_t i = 0; i < facts->n_hosts; i++) {
		if (!selected[i])
			continue;
		if (found != NULL && !str_eq(own_address(found), own_address(facts->hosts[i])))
			return NULL;
		if (found == NULL || facts->hosts[i]->role != HEALTH__HOST__ROLE__MEMBER)
			found = facts->hosts[i];
	}
	return found != NULL ? found->address : NULL;
}

bool
ctl_has_unresolved_host(const char *hosts)
{
	struct hostset *addresses = NULL;
	char          **list      = NULL;
	size_t          n         = 0;
	bool            has       = true;

	if (hostlist_with_port(&hosts, 1, DAOS_DEFAULT_PORT, &list, &n, NULL) == 0 &&
	    hostset_new(&addresses) == 0 &&
	    ctl_add_host_addresses((const char *const *)list, n, addresses) == 0)
		has = hostset_count(addresses) < n;
	hostlist_free_hosts(list, n);
	(void)hostset_free(addresses); /* always NULL */
	return has;
}
