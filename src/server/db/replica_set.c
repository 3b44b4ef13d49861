/*
 * Which servers are replicas: those of mgmt_svc_replicas, with what was added and removed by command. The
 * commands are recorded as attributes, so every replica knows, also after a restart with the old configuration.
 * Members of the raft group count too, whatever the configuration says.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "server/db/db_private.h"

bool
srv_replicas_have(const struct srv_net *net, const char *address)
{
	vec_foreach (&net->replicas, a) {
		if (str_eq(*a, address))
			return true;
	}
	return false;
}

static bool
is_same(const struct srv_net *net, const char *const *replicas, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (i >= net->replicas.n || !str_eq(net->replicas.v[i], replicas[i]))
			return false;
	return n == net->replicas.n;
}

int
srv_replicas_set(struct srv_db *s, const char *const *replicas, size_t n)
{
	__typeof__(s->host->net.replicas) fresh = {0};
	int                               r     = 0;

	if (n == 0 || is_same(&s->host->net, replicas, n))
		return 0;
	for (size_t i = 0; r == 0 && i < n; i++) {
		char *copy = strdup(replicas[i]);

		r = vec_push_take(&fresh, copy);
	}
	if (r == 0)
		r = ctl_client_set_hosts(s->client, replicas, n, NULL);
	if (r == 0) {
		__typeof__(fresh) old = s->host->net.replicas;

		s->host->net.replicas = fresh;
		fresh                 = old;
	}
	vec_free_all(&fresh);
	return r;
}

static bool
is_configured(const struct srv_net *net, const char *address)
{
	vec_foreach (&net->configured, a) {
		if (str_eq(*a, address))
			return true;
	}
	return false;
}

void
srv_replicas_update(struct srv_db *s)
{
	const char *added           = sys_db_attr(s->db, SYS_ATTR_REPLICAS_ADDED);
	const char *removed         = sys_db_attr(s->db, SYS_ATTR_REPLICAS_REMOVED);
	VEC(const char *) all       = {0};
	_cleanup_(freep) char *text = strdup(added == NULL ? "" : added);
	int                    r    = text == NULL ? -ENOMEM : 0;
	char                  *rest = NULL;
	struct rep_info        group;

	for (size_t i = 0; r == 0 && i < s->host->net.configured.n; i++)
		if (!sys_list_has(removed, s->host->net.configured.v[i]))
			r = vec_push(&all, s->host->net.configured.v[i]);
	for (char *a = r == 0 ? strtok_r(text, ",", &rest) : NULL; r == 0 && a != NULL;
	     a       = strtok_r(NULL, ",", &rest))
                if (!is_configured(&s->host->net, a))
                        r = vec_push(&all, a);
	sys_db_info(s->db, &group);
	for (size_t i = 0; r == 0 && i < group.n_servers; i++) {
		const char *a = group.servers[i].address;

		if (!is_configured(&s->host->net, a) && !sys_list_has(added, a) &&
		    !sys_list_has(removed, a))
			r = vec_push(&all, a);
	}
	if (r == 0)
		r = srv_replicas_set(s, all.v, all.n);
	if (r < 0)
		log_error("the list of replicas could not be updated: %s", strerror(-r));
	vec_fini(&all);
}

static int
store_lists(struct srv_db *s, char *added, char *removed, sys_done_cb done, void *arg)
{
	const struct sys_attr attrs[] = {{SYS_ATTR_REPLICAS_ADDED, added},
					 {SYS_ATTR_REPLICAS_REMOVED, removed}};
	int                   r       = added == NULL || removed == NULL ? -ENOMEM
									 : sys_db_set_attrs(s->db, attrs, 2, done, arg);

	free(added);
	free(removed);
	return r;
}

int
srv_replicas_record(struct srv_db *s, const char *address, bool add, sys_done_cb done, void *arg)
{
	const char     *added   = sys_db_attr(s->db, SYS_ATTR_REPLICAS_ADDED);
	const char     *removed = sys_db_attr(s->db, SYS_ATTR_REPLICAS_REMOVED);
	struct rep_info group;
	char           *list;

	if (sys_list_has(added, address) == add && sys_list_has(removed, address) == !add)
		return 1;
	/* All voters are recorded, because the next leader's configuration may lack any of them. */
	list = sys_list_edit(added, address, add);
	sys_db_info(s->db, &group);
	for (size_t i = 0; list != NULL && i < group.n_servers; i++) {
		const char *a   = group.servers[i].address;
		char       *old = list;

		if (!group.servers[i].voter || str_eq(a, address) || sys_list_has(removed, a))
			continue;
		list = sys_list_edit(old, a, true);
		free(old);
	}
	return store_lists(s, list, sys_list_edit(removed, address, !add), done, arg);
}

bool
srv_db_group_overrides_config(const struct srv_db *s, struct rep_info *ret)
{
	if (s->db == NULL)
		return false;
	sys_db_info(s->db, ret);
	for (size_t i = 0; i < ret->n_servers; i++)
		if (!is_configured(&s->host->net, ret->servers[i].address))
			return true;
	return !str_empty(sys_db_attr(s->db, SYS_ATTR_REPLICAS_ADDED)) ||
	       !str_empty(sys_db_attr(s->db, SYS_ATTR_REPLICAS_REMOVED));
}
