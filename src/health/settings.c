/* Reports settings that have not reached the engines: those that a server has loaded, and those that it has not. */
#include "common/hostlist.h"
#include "health/engine_notes.h"
#include "health/health_private.h"

#define EDITS_SHOWN 4 /* different ones; hosts with the same edit share a sentence */

void
health_check_settings(struct health_run *run, const Health__Host *host)
{
	const Health__HostFacts *facts = health_host_facts(host);

	for (size_t i = 0; i < facts->n_outdated_engines; i++) {
		const Health__OutdatedEngine *engine = facts->outdated_engines[i];
		const Health__Rank           *rank   = health_find_rank(run, engine->rank);
		char                          summary[HEALTH_TEXT_SIZE];

		/* With a faulty drive, a restart would fail or rule out a hotplug. */
		bool may_restart = !health_has_faulty_drive(run, engine->rank);

		if (rank == NULL || !health_rank_is_up(run, rank))
			continue;
		(void)marks_snprintf(summary, sizeof(summary),
				     "the engine runs with older settings: %s", engine->keys);
		health_add(
		    run, HEALTH_ENGINE_SETTINGS_OUTDATED,
		    (struct health_finding){
			.summary = summary,
			.host    = host,
			.rank    = &engine->rank,
			.fix     = may_restart
				       ? FIX(ROLLING_RESTART,
					     "apply the new ones: " HARM_ROLLING_RESTART_RANKS)
				       : FIX(INSPECT, "replace the faulty drive first; the engine "
							  "gets the new settings at its next start")});
	}
}

int
health_outdated_ranks(const Health__SystemFacts *facts, const struct rank_set *ranks,
		      struct rank_set *out)
{
	int r = 0;

	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__HostFacts *host = health_host_facts(facts->hosts[i]);

		for (size_t k = 0; r == 0 && host != NULL && k < host->n_outdated_engines; k++)
			if (rank_set_has(ranks, host->outdated_engines[k]->rank))
				r = rank_set_add(out, host->outdated_engines[k]->rank);
	}
	return r;
}

/* NULL if the host has no edit, or none of the ranks. */
static const Health__ConfigEdit *
edit_of(const Health__Host *host, const struct rank_set *ranks)
{
	const Health__HostFacts *facts = host->facts;

	for (size_t i = 0; facts != NULL && i < facts->n_engines; i++)
		if (rank_set_has(ranks, facts->engines[i]->rank))
			return facts->config_edit;
	return NULL;
}

static bool
is_same_edit(const Health__ConfigEdit *a, const Health__ConfigEdit *b)
{
	return b != NULL && str_eq(a->path, b->path) && str_eq(a->reexec_keys, b->reexec_keys) &&
	       str_eq(a->restart_keys, b->restart_keys) && str_eq(a->error, b->error);
}

static char *
hosts_with(const Health__SystemFacts *facts, const struct rank_set *ranks,
	   const Health__ConfigEdit *edit)
{
	struct hostset *hosts = NULL;
	char           *text;
	int             r = hostset_new(&hosts);

	for (size_t i = 0; r == 0 && i < facts->n_hosts; i++)
		if (is_same_edit(edit, edit_of(facts->hosts[i], ranks)))
			r = hostset_insert(hosts, facts->hosts[i]->address, NULL);
	text = r == 0 ? hostset_text(hosts) : NULL;
	(void)hostset_free(hosts); /* always NULL */
	return text;
}

static void
describe_edit(const Health__ConfigEdit *edit, const char *hosts, struct strbuf *out)
{
	if (!str_empty(edit->error)) {
		strbuf_addf(out,
			    "Warning: this restart will not apply any edit of %s on %s, and %s: "
			    "%s. Check it there: " RUN_CONFIG_CHECK,
			    edit->path, hosts,
			    edit->prevents_start ? "the server could not start again with that file"
						 : "that file cannot be compared",
			    edit->error);
		return;
	}
	strbuf_addf(out, "Warning: this restart will not apply the edit of %s on %s: ", edit->path,
		    hosts);
	if (str_empty(edit->restart_keys))
		strbuf_addf(out, "%s. To apply it, first run there: " RUN_REEXEC,
			    edit->reexec_keys);
	else
		strbuf_addf(out, "%s%s%s. A reexec refuses %s; undo that, or " HEALTH_FIX_RESTART,
			    edit->restart_keys, str_empty(edit->reexec_keys) ? "" : ", ",
			    edit->reexec_keys,
			    str_empty(edit->reexec_keys) ? "it" : edit->restart_keys);
}

void
health_note_config_edit(const Health__SystemFacts *facts, const struct rank_set *ranks, size_t n,
			struct strbuf *out)
{
	const Health__ConfigEdit *shown[EDITS_SHOWN];
	size_t                    n_shown = 0, n_others = 0;

	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__ConfigEdit *edit   = edit_of(facts->hosts[i], ranks);
		bool                      is_new = edit != NULL;

		for (size_t k = 0; k < n_shown; k++)
			is_new = is_new && !is_same_edit(shown[k], edit);
		if (is_new && n_shown < EDITS_SHOWN)
			shown[n_shown++] = edit;
		else if (is_new)
			n_others++;
	}
	if (n < n_shown) {
		_cleanup_(freep) char *hosts = hosts_with(facts, ranks, shown[n]);

		describe_edit(shown[n], hosts ?: "some hosts", out);
	} else if (n == n_shown && n_others > 0) {
		strbuf_addf(out, "Warning: it will not apply other edits on %zu more %s", n_others,
			    n_others == 1 ? "host" : "hosts");
	}
}
