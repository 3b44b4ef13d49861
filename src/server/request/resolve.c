/*
 * Which members a request means: ranks or hosts or all, and what of it does not exist.
 */
#include <stdlib.h>
#include <string.h>

#include "common/ranks.h"
#include "common/str.h"
#include "server/request/long_lists.h"
#include "server/request/resolve.h"

static int
select_ranks(const struct sys_members *ms, const char *text, struct srv_selection *sel,
	     struct fault *f)
{
	struct rank_set            set    = RANK_SET_INIT;
	struct rank_set            absent = RANK_SET_INIT;
	_cleanup_(freep) uint32_t *ranks  = NULL;
	_cleanup_(freep) uint32_t *miss   = NULL;
	size_t                     n      = 0, n_miss;
	int                        r;

	r = rank_set_parse(&set, text, f);
	if (r == 0)
		r = rank_set_array(&set, &ranks, &n);
	rank_set_fini(&set);
	if (r < 0)
		return r;
	miss = calloc(n + 1, sizeof(*miss));
	if (miss == NULL)
		return -ENOMEM;
	sel->n = sys_members_filter(ms, 0, ranks, n, NULL, 0, sel->v);
	n_miss = sys_ranks_absent(ms, ranks, n, miss);
	for (size_t i = 0; r == 0 && i < n_miss; i++)
		r = rank_set_add(&absent, miss[i]);
	if (r == 0)
		sel->absent_ranks = rank_set_wire_text(&absent);
	rank_set_fini(&absent);
	return r;
}

static int
match_short_list(const struct sys_members *ms, const struct srv_names *names, const char *text,
		 struct srv_host_match *ret, struct fault *f)
{
	_cleanup_(srv_host_list_fini) struct srv_host_list list  = {0};
	_cleanup_(freep) const struct loop_ip            **ips   = NULL;
	_cleanup_(freep) const char                      **addrs = NULL;
	int                                                r = srv_host_list_parse(text, &list, f);

	if (r < 0)
		return r;
	ips   = calloc(list.n + 1, sizeof(*ips));
	addrs = calloc(ms->n + 1, sizeof(*addrs));
	if (ips == NULL || addrs == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < list.n; i++)
		if (list.names[i] != NULL)
			ips[i] = srv_names_find_all(names, list.names[i]);
	return srv_host_list_match(&list, ips, addrs, sys_members_addrs(ms, addrs), ret);
}

static int
select_hosts(const struct sys_members *ms, const struct srv_names *names, const char *text,
	     struct srv_selection *sel, struct fault *f)
{
	_cleanup_(srv_host_match_fini) struct srv_host_match own   = {0};
	const struct srv_host_match                         *match = &own;
	int                                                  r =
            names != NULL ? srv_long_lists_find(srv_names_long_lists(names), text, &match, f) : 1;

	if (r == 1)
		r = match_short_list(ms, names, text, &own, f);
	if (r < 0)
		return r;
	if (match->n > 0)
		sel->n = sys_members_filter(ms, 0, NULL, 0, match->addrs, match->n, sel->v);
	sel->absent_hosts = strdup(match->absent);
	return sel->absent_hosts == NULL ? -ENOMEM : 0;
}

int
srv_select(const struct sys_db *db, const struct srv_names *names, const char *ranks,
	   const char *hosts, struct srv_selection *ret, struct fault *f)
{
	struct sys_members   ms  = sys_db_members(db);
	struct srv_selection sel = {.v = calloc(ms.n + 1, sizeof(*sel.v))};
	int                  r   = 0;

	if (sel.v == NULL)
		return -ENOMEM;
	if (!str_empty(ranks) && !str_empty(hosts))
		r = fault_plain(f, -EINVAL, "ranklist and hostlist cannot both be set in request");
	else if (!str_empty(ranks))
		r = select_ranks(&ms, ranks, &sel, f);
	else if (!str_empty(hosts))
		r = select_hosts(&ms, names, hosts, &sel, f);
	else
		sel.n = sys_members_filter(&ms, 0, NULL, 0, NULL, 0, sel.v);
	if (r == 0 && sel.absent_ranks == NULL)
		sel.absent_ranks = strdup("");
	if (r == 0 && sel.absent_hosts == NULL)
		sel.absent_hosts = strdup("");
	if (r == 0 && (sel.absent_ranks == NULL || sel.absent_hosts == NULL))
		r = -ENOMEM;
	if (r < 0) {
		srv_selection_fini(&sel);
		return r;
	}
	*ret = sel;
	return 0;
}

int
srv_select_named(const struct sys_db *db, const struct srv_names *names, const char *ranks,
		 const char *hosts, struct srv_selection *ret, struct fault *f)
{
	struct srv_selection sel = {0};
	int                  r;

	if (str_empty(ranks) && str_empty(hosts))
		return fault_plain(f, -EINVAL, "no hosts or ranks specified");
	r = srv_select(db, names, ranks, hosts, &sel, f);
	if (r < 0)
		return r;
	if (!str_empty(sel.absent_hosts))
		r = fault_plain(f, -ENOENT, "invalid host(s): %s", sel.absent_hosts);
	else if (!str_empty(sel.absent_ranks))
		r = fault_plain(f, -ENOENT, "invalid rank(s): %s", sel.absent_ranks);
	if (r < 0) {
		srv_selection_fini(&sel);
		return r;
	}
	*ret = sel;
	return 0;
}

void
srv_selection_fini(struct srv_selection *sel)
{
	free(sel->v);
	free(sel->absent_ranks);
	free(sel->absent_hosts);
	*sel = (struct srv_selection){0};
}
