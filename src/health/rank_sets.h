/* Rules about sets of ranks, which the health checks and the leader must apply alike. */
#pragma once

#include "common/ranks.h"

/* The fault domain of a rank. NULL: it is no member, and counts as a domain of its own. */
typedef const char *(*health_domain_fn)(uint32_t rank, const void *arg);

bool health_ranks_meet(const struct rank_set *set, const struct rank_set *other);
/* A text of the facts, such as "0-3". The first replaces *set, the second adds to it. -EBADMSG, -ENOMEM. */
int health_ranks_parse(struct rank_set *set, const char *text);
int health_ranks_add(struct rank_set *set, const char *text);

/* Both return 0 or -ENOMEM. */
int health_count_domains(const struct rank_set *ranks, health_domain_fn domain_of, const void *arg,
			 size_t *ret);
int health_ranks_remove(struct rank_set *set, const struct rank_set *other);
/* The ranks of a text such as "0-3" that are among `ranks`. *ret is replaced. -EBADMSG, -ENOMEM. */
int health_ranks_among(const char *text, const struct rank_set *ranks, struct rank_set *ret);
