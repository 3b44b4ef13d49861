/*
 * Uses the facts of the health check, without those about pools. A server that does not have them
 * leaves the text empty.
 */
#include "control/absence.h"

#include <stdio.h>

#include "common/error_cause.h"
#include "common/hostlist.h"
#include "common/ranks.h"
#include "control/control_private.h"
#include "rpc/policy.h"

#define LIMIT_MS    5000
#define INTERVAL_MS 20000

enum ctl_absence_scope
ctl_absence_scope_of(const char *method)
{
	const struct rpc_policy *p = rpc_policy_by_name(method);

	if (rpc_policy_has(p, RPC_POLICY_CALLS_RANKS))
		return CTL_ABSENCE_RANKS;
	return rpc_policy_has(p, RPC_POLICY_CALLS_SERVERS) ? CTL_ABSENCE_SERVERS : CTL_ABSENCE_NONE;
}

static void
add_servers(const struct hostset *hosts, const struct rank_set *ranks, struct strbuf *out)
{
	_cleanup_(freep) char *hosts_text = hostset_text(hosts);
	_cleanup_(freep) char *ranks_text = rank_set_text(ranks);

	if (hosts_text != NULL && ranks_text != NULL && !rank_set_empty(ranks))
		strbuf_addf(out, "daos_server on %.150s (%s %.80s" CAUSE_TEXT_SERVER_ABSENT,
			    hosts_text, rank_set_count(ranks) == 1 ? "rank" : "ranks", ranks_text);
}

static void
add_ranks(const struct rank_set *ranks, struct strbuf *out)
{
	_cleanup_(freep) char *text = rank_set_text(ranks);
	bool                   one  = rank_set_count(ranks) == 1;

	if (text != NULL && !rank_set_empty(ranks))
		strbuf_addf(out, "%s%s %.80s %s", out->len > 0 ? ", and " : "",
			    one ? "rank" : "ranks", text,
			    one ? CAUSE_TEXT_RANK_ABSENT : CAUSE_TEXT_RANKS_ABSENT);
}

static const char *
disk_failure_of(const Health__Host *host)
{
	for (size_t i = 0; host->facts != NULL && i < host->facts->n_failures; i++)
		if (host->facts->failures[i]->kind == HEALTH__SERVER_FAILURE__KIND__DISK)
			return host->facts->failures[i]->text;
	return host->disk_failure;
}

static void
add_first_disk(const Health__SystemFacts *facts, struct strbuf *out)
{
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const char *text = disk_failure_of(facts->hosts[i]);

		if (!str_empty(text)) {
			strbuf_addf(out, "%s%s: %s", out->len > 0 ? "; " : "",
				    facts->hosts[i]->address, text);
			return;
		}
	}
}

void
ctl_absence_describe(const Health__SystemFacts *facts, enum ctl_absence_scope scope,
		     struct strbuf *out)
{
	_cleanup_(rank_set_fini) struct rank_set unreachable = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set down        = RANK_SET_INIT;
	struct hostset                          *hosts       = NULL;
	int                                      r           = hostset_new(&hosts);

	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++) {
		const Health__Rank *rank = facts->ranks[i];

		if (rank->host >= facts->n_hosts || str_eq(rank->state, "adminexcluded"))
			continue;
		if (facts->hosts[rank->host]->contact == HEALTH__HOST__CONTACT__UNREACHABLE) {
			r = rank_set_add(&unreachable, rank->rank);
			if (r == 0)
				r = hostset_insert(hosts, facts->hosts[rank->host]->address, NULL);
		} else if (scope == CTL_ABSENCE_RANKS && !str_eq(rank->state, "joined") &&
			   !str_eq(rank->state, "ready")) {
			r = rank_set_add(&down, rank->rank);
		}
	}
	if (r == 0) {
		add_servers(hosts, &unreachable, out);
		add_ranks(&down, out);
		add_first_disk(facts, out);
	}
	hostset_free(hosts);
}

static void
on_facts(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct ctl_absence                  *a    = arg;
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	a->call = NULL;
	if (resp == NULL)
		return;
	ctl_absence_describe((const Health__SystemFacts *)resp, a->scope, &text);
	(void)snprintf(a->text, sizeof(a->text), "%s", strbuf_str(&text));
	a->on_change(a->arg);
}

void
ctl_absence_refresh(struct ctl_absence *a, struct ctl_client *c)
{
	Health__SystemFactsReq req  = HEALTH__SYSTEM_FACTS_REQ__INIT;
	uint64_t               now  = loop_now_ms(ctl_client_loop(c));
	struct ctl_ms_opts     opts = {.service  = &health__facts_svc__descriptor,
				       .method   = "GetSystemFacts",
				       .req      = &req.base,
				       .total_ms = LIMIT_MS,
				       .cb       = on_facts,
				       .arg      = a};

	if (a->scope == CTL_ABSENCE_NONE || a->call != NULL || now < a->next_ms)
		return;
	req.hosts_only = true;
	a->next_ms     = now + INTERVAL_MS;
	(void)ctl_ms_call(c, &opts, &a->call); /* only improves a notice */
}

void
ctl_absence_stop(struct ctl_absence *a)
{
	a->call = ctl_ms_cancel(a->call);
}
