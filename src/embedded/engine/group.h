/*
 * The primary group as this engine knows it: own rank, map version, members. Pure: no I/O, no
 * clock.
 */
#pragma once

#include "common/util.h"
#include "common/vec.h"

#define ENG_GROUP_MEMBERS_MAX 65536

struct eng_member {
	uint32_t rank;
	uint64_t incarnation;
	char    *uri; /* owned by the group */
};

struct eng_group {
	uint32_t rank;                  /* DAOS_RANK_NIL until set */
	uint32_t version_min;           /* older maps are refused */
	uint32_t version;               /* 0: no map yet */
	VEC(struct eng_member) members; /* ascending by rank */
};

void eng_group_init(struct eng_group *g);
void eng_group_fini(struct eng_group *g);

/* -EINVAL: the nil rank, version 0, or a rank is set already. */
int eng_group_set_rank(struct eng_group *g, uint32_t rank, uint32_t version_min);

enum eng_group_change {
	ENG_GROUP_KEPT,     /* not newer than what is known: nothing changed */
	ENG_GROUP_REPLACED, /* the map is the new one */
	ENG_GROUP_EXCLUDED, /* and this engine, which has a rank, is not in it */
};

/*
 * A new map; members are copied. -ESTALE: older than version_min; -EINVAL: the nil rank, the same
 * rank twice, an empty URI, more than ENG_GROUP_MEMBERS_MAX; -ENOMEM. The group is unchanged after
 * an error.
 */
int eng_group_update(struct eng_group *g, uint32_t version, const struct eng_member *members,
		     size_t n, enum eng_group_change *ret);

/* NULL: not in the map. */
const struct eng_member *eng_group_find(const struct eng_group *g, uint32_t rank);
/* Whether one of the members is reached there. */
bool eng_group_has_uri(const struct eng_group *g, const char *uri);

/*
 * All members in the order that a tree of deliveries uses: `root` has place 0, the others follow in the order of
 * ranks, around the end of the list. A root that is not in the map has place 0 all the same.
 */
size_t eng_group_places(const struct eng_group *g, uint32_t root);
/* place is from 1 to below eng_group_places(). */
const struct eng_member *eng_group_at(const struct eng_group *g, uint32_t root, size_t place);
/* SIZE_MAX: not in the map. */
size_t eng_group_place(const struct eng_group *g, uint32_t root, uint32_t rank);

/* Where a rank is reached; NULL when it is not in the map. */
static inline const char *
eng_group_uri(const struct eng_group *g, uint32_t rank)
{
	const struct eng_member *m = eng_group_find(g, rank);

	return m != NULL ? m->uri : NULL;
}
