/* Pure: tells why a new pool does not fit its ranks, and which request would fit. */
#pragma once

#include "common/str.h"
#include "server/space/rank_space.h"

/* Each of these changes alone makes the pool fit. 0: there is none. */
struct srv_space_advice {
	uint64_t total_bytes; /* a smaller size */
	size_t   n_ranks;     /* more ranks */
	size_t   n_domains;   /* fewer fault domains */
};

/* The view has the ranks that the request could get. Those with unknown space do not count. -ENOMEM. */
int srv_space_advise(const struct srv_space_view *view, const struct srv_space_request *req,
		     struct srv_space_advice *ret);
/* Appends the reason and the advice, with marks, unless the pool fits all of `chosen`. -ENOMEM. */
int srv_space_explain(const struct srv_space_view *view, const struct srv_space_request *req,
		      const struct rank_set *chosen, struct strbuf *out);
