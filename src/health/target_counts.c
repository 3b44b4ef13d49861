/* Compares the numbers of targets of engines, and words the refusals and the warning. */
#include "health/target_counts.h"

#include <string.h>

#include "common/hostlist.h"
#include "common/ranks.h"
#include "common/str.h"

/* So that the remedy fits into a fault. */
#define NUMBERS_SHOWN 3
#define LIST_MAX      80

#define ADD_A_HOST "\"Add a host\" in docs/maintenance.md"

void
health_target_counts_fini(struct health_target_counts *counts)
{
	vec_fini(&counts->list);
}

uint32_t
health_targets_of_host(const Health__HostStatusResp *status)
{
	return status != NULL && status->n_engines > 0 ? status->engines[0]->targets : 0;
}

uint32_t
health_targets_next(const struct health_target_counts *counts, uint32_t after)
{
	uint32_t next = 0;

	vec_foreach (&counts->list, c)
		if (c->targets > after && (next == 0 || c->targets < next))
			next = c->targets;
	return next;
}

bool
health_targets_are_mixed(const struct health_target_counts *counts)
{
	return health_targets_next(counts, health_targets_next(counts, 0)) != 0;
}

uint32_t
health_targets_of_most(const struct health_target_counts *counts)
{
	uint32_t best = 0;
	size_t   most = 0;

	for (uint32_t targets = 0; (targets = health_targets_next(counts, targets)) != 0;) {
		size_t n = 0;

		vec_foreach (&counts->list, c)
			n += c->targets == targets;
		if (n > most) {
			most = n;
			best = targets;
		}
	}
	return best;
}

/* ---- texts ---- */

/* A long list is cut after a whole item. */
static void
add_list(struct strbuf *out, const char *list)
{
	const char *end = strlen(list) > LIST_MAX ? memrchr(list, ',', LIST_MAX) : NULL;

	if (end != NULL)
		strbuf_addf(out, "%.*s,...", (int)(end - list), list);
	else
		strbuf_add(out, list);
}

/* "2 on node[3-4]:10001 (ranks 2-3)" */
static int
describe_number(const struct health_target_counts *counts, uint32_t targets, struct strbuf *out)
{
	_cleanup_(rank_set_fini) struct rank_set ranks     = RANK_SET_INIT;
	_cleanup_(freep) char                   *host_text = NULL, *rank_text = NULL;
	struct hostset                          *hosts = NULL;
	int                                      r     = hostset_new(&hosts);

	if (r < 0)
		return r;
	vec_foreach (&counts->list, c) {
		if (c->targets != targets)
			continue;
		(void)hostset_insert(hosts, c->host, NULL); /* the ranks still name it */
		if (r == 0 && c->rank != DAOS_RANK_NIL)
			r = rank_set_add(&ranks, c->rank);
	}
	host_text = hostset_text(hosts);
	rank_text = rank_set_text(&ranks);
	(void)hostset_free(hosts);
	if (r < 0 || host_text == NULL || rank_text == NULL)
		return -ENOMEM;

	strbuf_addf(out, "%u on ", targets);
	add_list(out, host_text);
	if (!rank_set_empty(&ranks)) {
		strbuf_add(out, rank_set_count(&ranks) == 1 ? " (rank " : " (ranks ");
		add_list(out, rank_text);
		strbuf_add(out, ")");
	}
	return 0;
}

/* Each known number but `skipped`, with its hosts. "" if there is none, and NULL without memory. */
static char *
describe(const struct health_target_counts *counts, uint32_t skipped)
{
	_cleanup_(strbuf_fini) struct strbuf text  = STRBUF_INIT;
	size_t                               shown = 0;

	for (uint32_t targets = 0; (targets = health_targets_next(counts, targets)) != 0;) {
		if (targets == skipped)
			continue;
		if (shown++ == NUMBERS_SHOWN) {
			strbuf_add(&text, ", and more on other hosts");
			break;
		}
		strbuf_add(&text, shown > 1 ? ", and " : "");
		if (describe_number(counts, targets, &text) < 0)
			return NULL;
	}
	return strbuf_error(&text) == 0 ? strdup(strbuf_str(&text)) : NULL;
}

int
health_targets_check_creation(const struct health_target_counts *counts, struct fault *f)
{
	_cleanup_(freep) char *numbers = NULL;

	if (!health_targets_are_mixed(counts))
		return 0;
	numbers = describe(counts, 0);
	if (numbers == NULL)
		return -ENOMEM;
	return fault_plain(f, -EINVAL,
			   "the pool would mix engines with different targets, which makes them "
			   "abort: targets is %s; " MARK_FIX
			   "name ranks that have the same number with --ranks. " MARK_OR
			   "To use all hosts, give the new ones the number of the others, as "
			   "in " ADD_A_HOST,
			   numbers);
}

int
health_targets_check_extension(const struct health_target_counts *added, uint32_t pool_targets,
			       struct fault *f)
{
	_cleanup_(freep) char *numbers = NULL;

	if (pool_targets == 0)
		return health_targets_check_creation(added, f);
	numbers = describe(added, pool_targets);
	if (numbers == NULL)
		return -ENOMEM;
	if (str_empty(numbers))
		return 0;
	return fault_plain(
	    f, -EINVAL,
	    "the pool would mix engines with different targets, which makes them "
	    "abort: targets is %u on the pool's ranks, but %s; " MARK_FIX
	    "leave these ranks out, and give them pools of their own. " MARK_OR
	    "To add them to this pool, change their targets to %u, as in " ADD_A_HOST,
	    pool_targets, numbers, pool_targets);
}

char *
health_targets_format_warning(const struct health_target_counts *counts)
{
	_cleanup_(freep) char *numbers = describe(counts, 0);

	if (numbers == NULL)
		return NULL;
	return str_format("targets is %s, and no pool can have engines with different numbers; "
			  "see " ADD_A_HOST,
			  numbers);
}
