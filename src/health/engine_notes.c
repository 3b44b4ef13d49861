/* Words the warnings about engines. */
#include "health/engine_notes.h"

#include "common/engine_defects.h"
#include "health/fault_gate.h"
#include "health/health_private.h"
#include "health/pool_usage.h"

const char *
health_version_name(const Health__EngineVersion *version)
{
	return str_empty(version->text) ? "of unknown version" : version->text;
}

static void
add_ranks(struct strbuf *out, const struct rank_set *ranks)
{
	_cleanup_(freep) char *text = rank_set_text(ranks);

	strbuf_addf(out, "%s %s", rank_set_count(ranks) == 1 ? "rank" : "ranks", text ?: "?");
}

/* Returns one of their versions, or NULL if there is no such rank. */
static const Health__EngineVersion *
find_unqualified(const Health__HostFacts *host, const struct rank_set *ranks, struct rank_set *ret)
{
	const Health__EngineVersion *found = NULL;

	for (size_t i = 0; host != NULL && i < host->n_engines; i++) {
		const Health__Engine *engine = host->engines[i];

		if (engine->next_version == NULL || !engine->next_version->unqualified ||
		    !rank_set_has(ranks, engine->rank))
			continue;
		found = engine->next_version;
		(void)rank_set_add(ret, engine->rank); /* the warning matters more than its list */
	}
	return found;
}

void
health_note_next_engines(const Health__SystemFacts *facts, const struct rank_set *ranks,
			 struct strbuf *out)
{
	_cleanup_(rank_set_fini) struct rank_set unqualified = RANK_SET_INIT;
	const Health__EngineVersion             *version     = NULL;
	bool                                     is_mixed    = false;

	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__EngineVersion *found =
		    find_unqualified(facts->hosts[i]->facts, ranks, &unqualified);

		if (found == NULL)
			continue;
		is_mixed |= version != NULL && !str_eq(found->text, version->text);
		version = found;
	}
	if (version == NULL)
		return;
	strbuf_add(out, "Warning: ");
	add_ranks(out, &unqualified);
	strbuf_addf(out,
		    " will start engine %s%s, which runs without corrections and may return wrong "
		    "data; see docs/uncorrected-engines.md, and test it first with daos_qualify",
		    health_version_name(version), is_mixed ? " or another" : "");
}

/* A pool that does not answer may use the ranks. */
static bool
has_redundant_pool(const Health__SystemFacts *facts, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT;

	for (size_t i = 0; i < facts->n_pools; i++) {
		const Health__PoolStatus *status = facts->pools[i]->status;

		if (status == NULL)
			return true;
		if (!status->single_copy &&
		    (health_used_among(status, ranks, &used) != 0 || !rank_set_empty(&used)))
			return true;
	}
	return false;
}

/* Adds the running engines that have any of the faults to *ret, and returns those that they have. */
static uint32_t
find_faulty(const Health__HostFacts *host, uint32_t faults, struct rank_set *ret)
{
	uint32_t found = 0;

	for (size_t i = 0; host != NULL && i < host->n_engines; i++) {
		const Health__Engine *engine = host->engines[i];
		uint32_t              own    = faults & ~engine->absent_faults;

		if (engine->state != HEALTH__ENGINE__STATE__READY || own == 0)
			continue;
		found |= own;
		(void)rank_set_add(ret, engine->rank); /* as above */
	}
	return found;
}

/* Only the embedded engine has no fault at all. */
static bool
any_engine_has(const Health__SystemFacts *facts, enum engine_defect defect)
{
	for (size_t h = 0; h < facts->n_hosts; h++) {
		const Health__HostFacts *host = facts->hosts[h]->facts;

		for (size_t i = 0; host != NULL && i < host->n_engines; i++) {
			const Health__Engine *e = host->engines[i];

			if (e->state == HEALTH__ENGINE__STATE__READY &&
			    (ENGINE_FAULTS_ALL & ~e->absent_faults) != 0 &&
			    engine_release_has(e->version != NULL ? e->version->text : "", defect))
				return true;
		}
	}
	return false;
}

/* The corrections leave these risks. A release has one of them, so the graver one is enough. */
static void
note_degrade(const Health__SystemFacts *facts, struct strbuf *out)
{
	if (any_engine_has(facts, DEFECT_RACING_READS))
		strbuf_add(out,
			   "Warning: while a rank is out, a read of an erasure-coded file that was "
			   "just truncated can return wrong bytes, also with corrections; see "
			   "docs/engine-faults.md");
	else if (any_engine_has(facts, DEFECT_DEGRADED_AGGREGATION))
		strbuf_add(out,
			   "Warning: while a rank is out, a container frees no space once one of "
			   "its erasure-coded files is partly overwritten or truncated; see "
			   "docs/engine-faults.md");
}

void
health_note_unseen_faults(const Health__SystemFacts *facts, const Admin__Reservation *like,
			  const struct rank_set *ranks, struct strbuf *out)
{
	_cleanup_(rank_set_fini) struct rank_set faulty = RANK_SET_INIT;
	uint32_t possible = health_unseen_faults(like->degrade, reservation_is_drain(like));
	uint32_t faults   = 0;

	if (!has_redundant_pool(facts, ranks))
		return;
	for (size_t i = 0; i < facts->n_hosts; i++)
		faults |= find_faulty(facts->hosts[i]->facts, possible, &faulty);
	if (faults == 0 && like->degrade)
		note_degrade(facts, out);
	if (faults == 0)
		return;
	strbuf_add(out, "Warning: corrections are missing on ");
	add_ranks(out, &faulty);
	if ((faults & ENGINE_FAULT_ZEROED_BYTES) != 0)
		strbuf_add(out,
			   ". Truncating an erasure-coded file while a rank is out can zero its "
			   "last byte");
	if ((faults & (ENGINE_FAULT_FAILING_REBUILDS | ENGINE_FAULT_UNDONE_TRUNCATIONS)) != 0)
		strbuf_add(out,
			   ". If a container has a snapshot, moving its data can fail, or damage "
			   "files that were truncated or removed since");
	if ((faults & ENGINE_FAULT_STALE_SHARDS) != 0)
		strbuf_add(out, ". The return of a rank can bring back what was truncated or "
				"removed while it was out");
	if ((faults & ENGINE_FAULT_STUCK_DRAINS) != 0)
		strbuf_add(out, ". If a host fails during its drain, clients can block until it "
				"returns");
	strbuf_add(out, "; see docs/uncorrected-engines.md");
}
