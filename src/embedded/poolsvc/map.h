/*
 * The map of a pool: which ranks it is on, their targets, and the state each is in. Pure rules: no
 * I/O, no clock.
 *
 * Rules answer with a DAOS status (0 or a negative DER number), because that is what goes back to
 * whoever asked; -DER_NOMEM is one of them.
 */
#pragma once

#include "common/der.h"
#include "common/ranks.h"
#include "common/vec.h"

/* Numbers as in PoolQueryTarget's answer, and stored. */
enum ps_target_state {
	PS_TARGET_UNKNOWN  = 0,
	PS_TARGET_DOWN_OUT = 1, /* taken out; nothing of the pool is on it */
	PS_TARGET_DOWN     = 2, /* taken out while it holds data */
	PS_TARGET_UP       = 3, /* coming back; passed through within one change */
	PS_TARGET_UP_IN    = 4, /* in use */
	PS_TARGET_NEW      = 5, /* being added; passed through within one change */
	PS_TARGET_DRAIN    = 6, /* serves what it holds and gets no new containers */
	_PS_TARGET_STATE_MAX
};

struct ps_target {
	enum ps_target_state state;
	uint32_t             fail_version; /* map version in which it failed or began to drain */
	uint32_t             in_version;
	uint32_t             out_version;
};

/* Whether clients may read and write the target. */
static inline bool
ps_target_serves(const struct ps_target *t)
{
	return t->state == PS_TARGET_UP_IN || t->state == PS_TARGET_DRAIN;
}

struct ps_rank {
	uint32_t rank;
	uint32_t domain; /* id of the fault domain above it: its host */
	bool     dead;   /* taken out because it was dead, not by an administrator */
	VEC(struct ps_target) targets;
};

struct ps_map {
	uint32_t version; /* grows with every target that changes */
	VEC(struct ps_rank) ranks;
};

#define PS_TARGETS_MAX (1U << 20)

void ps_map_fini(struct ps_map *m);
/* Into uninitialised *ret; -ENOMEM. */
int ps_map_copy(const struct ps_map *m, struct ps_map *ret);

/* A place in the tree of fault domains that a request brings along (wire-drpc.md §6). */
struct ps_place {
	uint32_t rank;
	uint32_t domain;
};

struct ps_places {
	VEC(struct ps_place) list; /* in the order of the tree */
	uint32_t n_domains;        /* without the root and the ranks */
};

/* -DER_INVAL: not such a tree, or a rank twice. */
int32_t ps_places_parse(const uint32_t *v, size_t n, struct ps_places *ret);
void    ps_places_fini(struct ps_places *p);

/*
 * Adds the rank with n_targets targets that are in use at once: nothing has to be moved to them.
 * While the version is 0 the map is being founded and the version stays. A rank that is there
 * already stays as it is. -DER_INVAL: no target or too many.
 */
int32_t ps_map_add_rank(struct ps_map *m, const struct ps_place *place, uint32_t n_targets);

struct ps_rank *ps_map_rank(const struct ps_map *m, uint32_t rank);
/* By its number: its place among the targets of all ranks. NULL beyond the last. */
struct ps_target *ps_map_target(const struct ps_map *m, size_t number, uint32_t *ret_rank,
				uint32_t *ret_index);
size_t            ps_map_n_targets(const struct ps_map *m);
/* How many targets are in one of the states, a mask of 1 << state. */
size_t ps_map_count(const struct ps_map *m, unsigned states);

/* Targets of one rank; n 0: all it has. */
struct ps_selection {
	uint32_t        rank;
	const uint32_t *targets;
	size_t          n;
};

enum ps_map_op { PS_MAP_EXCLUDE, PS_MAP_DRAIN, PS_MAP_REINTEGRATE, _PS_MAP_OP_MAX };

/*
 * Changes targets, all or none of them. What is in the wanted state already stays. -DER_NONEXIST: no such rank or
 * target. -DER_BUSY: the state does not allow it now. *m may be half changed after an error.
 */
int32_t ps_map_change(struct ps_map *m, enum ps_map_op op, const struct ps_selection *s);
/*
 * Takes targets out for good which nothing is left on: excluded or draining ones of which in_use[number] is false.
 */
void ps_map_settle(struct ps_map *m, const bool *in_use);

/* Fault domains with a target that is down while it holds data. */
size_t ps_map_failed_domains(const struct ps_map *m);
/*
 * Ranks all of whose targets are (enabled) or not all of whose targets are (disabled) in use,
 * draining, or coming back. -ENOMEM.
 */
int ps_map_ranks(const struct ps_map *m, bool enabled, struct rank_set *ret);

/* ---- replicas of the service ---- */

#define PS_REPLICAS_MAX 9

/* How many replicas a redundancy factor asks for, and the factor a wish for n replicas means. */
uint32_t ps_replicas_of_factor(uint32_t factor);
uint32_t ps_factor_of_replicas(uint32_t n);

/*
 * Ranks for `wanted` replicas in all, `have` (n_have) among them: spread over hosts, at random within them. Ranks
 * that were dead when they were taken out are not used. pick() gives any number. Fewer are chosen when there are not
 * enough. Writes at most PS_REPLICAS_MAX, the ones to add only; returns their number.
 */
size_t ps_choose_replicas(const struct ps_map *m, const uint32_t *have, size_t n_have,
			  size_t wanted, uint32_t (*pick)(void *arg), void *arg, uint32_t *ret);
