/* The rules use only what every server's scan has, so they also apply to hosts with upstream's server. */
#include "config/generate_provider_private.h"

#include "hw/hw.h"

#define NO_RDMA_PENALTY (1ULL << 40) /* more than any sum of priorities */

static bool
has_rdma(const char *provider)
{
	static const char *const prefixes[] = {"ofi+cxi", "ofi+opx", "ofi+verbs",
					       "ucx+dc",  "ucx+rc",  "ucx+ud"};

	for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++)
		if (str_starts(provider, prefixes[i]))
			return true;
	return false;
}

static bool
upstream_has_provider(const char *provider)
{
	static const char *const names[] = {"ofi+cxi",         "ofi+opx",   "ofi+tcp",
					    "ofi+tcp;ofi_rxm", "ofi+verbs", "ofi+verbs;ofi_rxm"};

	return str_is_among(provider, names, ARRAY_SIZE(names)) || str_starts(provider, "ucx+");
}

/* A scan also lists providers that upstream's engine refuses, such as ofi+sockets. They must be asked for. */
bool
cfg_provider_is_candidate(const struct cfg_gen_opts *opts, const char *provider)
{
	return str_empty(opts->provider) ? upstream_has_provider(provider)
					 : str_eq(provider, opts->provider);
}

/*
 * A scan can rank TCP first even on InfiniBand, so there its priorities only decide
 * among the providers with RDMA. Of equals, upstream recommends ucx+dc_x.
 */
uint64_t
cfg_provider_rate(const struct cfg_gen_if *x)
{
	uint64_t score = 2ULL * x->priority;

	if (x->net_class != HW_NET_CLASS_INFINIBAND)
		return score;
	if (!has_rdma(x->provider))
		return score + NO_RDMA_PENALTY;
	return str_eq(x->provider, "ucx+dc_x") ? score : score + 1;
}

void
cfg_provider_add_notes(const struct cfg_gen_opts *opts, const char *provider, struct strbuf *notes)
{
	if (!upstream_has_provider(provider))
		strbuf_addf(notes, "upstream's engine does not start with provider %s\n", provider);
	if (opts->net_class != HW_NET_CLASS_INFINIBAND || !str_empty(opts->provider))
		return;
	if (!has_rdma(provider))
		strbuf_addf(notes,
			    "provider %s does not use RDMA, but the scan finds no better one for "
			    "all engines\n",
			    provider);
	else if (str_starts(provider, "ucx+"))
		strbuf_addf(
		    notes,
		    "provider %s needs upstream's package mercury-ucx on all servers and clients\n",
		    provider);
}
