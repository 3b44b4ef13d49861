/* The copies of each shard, in the places that the engine's own placement gives. */
#include <daos/object.h>
#include <daos/placement.h>

#include "model.h"

#define PER_CLASS 40
#define OBJECTS   (3 * PER_CLASS)
#define SHARDS    16
#define LAYOUT    2

/* Sets of targets. */
static struct shard {
	uint32_t whole;
	uint32_t arriving; /* whole once the rebuild has ended */
	uint32_t partial;  /* with any data */
	uint32_t outdated; /* with data that later writes and truncations have missed */
	uint32_t recent;   /* with data from after the start of the last rebuild */
	uint32_t recent_outdated;
} shards[OBJECTS][SHARDS];

static struct {
	uint32_t read, written;
} places[OBJECTS][SHARDS];

uint32_t broken;

static struct daos_obj_md objects[OBJECTS];
static struct pl_map     *placement;
static bool               has_places, is_observed;

void
load_layouts(void)
{
	struct pl_map_init_attr attr = {.ia_type            = PL_TYPE_JUMP_MAP,
					.ia_jump_map.domain = PO_COMP_TP_NODE};

	D_ASSERT(pl_map_create(the_pool.sp_map, &attr, &placement) == 0);
	has_places = false;
}

static struct pl_obj_layout *
layout_of(int object, unsigned mode, uint32_t version)
{
	struct pl_obj_layout *layout;

	objects[object].omd_ver = version;
	D_ASSERT(pl_obj_place(placement, LAYOUT, &objects[object], mode, NULL, &layout) == 0);
	return layout;
}

/* Clients and rebuilds read in different modes. */
static void
find_places(void)
{
	memset(places, 0, sizeof(places));
	for (int o = 0; o < OBJECTS; o++)
		for (int writes = 0; writes < 2; writes++) {
			struct pl_obj_layout *l =
			    layout_of(o, writes ? DAOS_OO_RW : DAOS_OO_RO, the_pool.sp_map_version);

			for (struct pl_obj_shard *s = l->ol_shards; s < l->ol_shards + l->ol_nr;
			     s++) {
				if (s->po_target == UINT32_MAX || s->po_shard == UINT32_MAX)
					continue;
				places[o][s->po_shard].written |= (uint32_t)writes << s->po_target;
				places[o][s->po_shard].read |= (uint32_t)!s->po_rebuilding
							       << s->po_target;
			}
			pl_obj_layout_free(l);
		}
	has_places  = true;
	is_observed = false;
}

static void
write_shard(struct shard *s, uint32_t written)
{
	s->whole &= written;
	s->arriving &= written;
	s->outdated |= s->partial & ~written;
	s->recent_outdated |= s->recent & ~written;
	s->partial |= written;
	s->recent |= written;
}

bool
run_clients(bool writes_wait)
{
	static bool misses;

	if (!has_places)
		find_places();
	if (is_observed)
		return misses;
	misses = false;
	for (int o = 0; o < OBJECTS; o++)
		for (int s = 0; s < SHARDS; s++) {
			misses |= (places[o][s].read & ~broken & ~shards[o][s].whole) != 0;
			if (!writes_wait)
				write_shard(&shards[o][s], places[o][s].written & ~broken);
		}
	is_observed = !writes_wait;
	return misses;
}

bool
has_revived_shards(void)
{
	for (int o = 0; o < OBJECTS; o++)
		for (int s = 0; s < SHARDS; s++)
			if ((places[o][s].read & ~broken & shards[o][s].outdated) != 0)
				return true;
	return false;
}

void
fill_pool(void)
{
	for (int o = 0; o < OBJECTS; o++) {
		objects[o] = (struct daos_obj_md){.omd_id = {.lo = o + 1, .hi = (uint64_t)o * 7},
						  .omd_fdom_lvl = PO_COMP_TP_NODE,
						  .omd_pdom_lvl = PO_COMP_TP_ROOT,
						  .omd_pda      = 1};
		daos_obj_set_oid_by_class(&objects[o].omd_id, 0, shape->classes[o / PER_CLASS], 0);
	}
	find_places();
	for (int o = 0; o < OBJECTS; o++)
		for (int s = 0; s < SHARDS; s++)
			shards[o][s].whole = shards[o][s].partial = places[o][s].written;
}

/* Each copy is assumed to find right data; run_clients() checks the places that it reads. */
void
begin_copies(uint32_t version)
{
	for (int o = 0; o < OBJECTS; o++) {
		uint32_t to[SHARDS], index[SHARDS];

		for (struct shard *s = shards[o]; s < shards[o] + SHARDS; s++)
			s->arriving = s->recent = s->recent_outdated = 0;
		objects[o].omd_ver = version;
		for (int n = pl_obj_find_rebuild(placement, LAYOUT, &objects[o], NULL, version, to,
						 index, SHARDS);
		     n-- > 0;) {
			shards[o][index[n]].arriving |= 1U << to[n];
			shards[o][index[n]].partial |= 1U << to[n];
		}
	}
	is_observed = false;
}

void
complete_copies(void)
{
	for (int o = 0; o < OBJECTS; o++)
		for (struct shard *s = shards[o]; s < shards[o] + SHARDS; s++)
			s->whole |= s->arriving;
	is_observed = false;
}

/* After a failure, an uncorrected engine keeps what clients wrote during the rebuild. */
static void
remove_copies(struct shard *s, uint32_t targets, bool keeps_recent)
{
	s->whole &= ~targets;
	s->arriving &= ~targets;
	if (!keeps_recent) {
		s->recent &= ~targets;
		s->recent_outdated &= ~targets;
	}
	s->partial &= ~targets | s->recent;
	s->outdated &= ~targets | s->recent_outdated;
	is_observed = false;
}

void
reclaim(uint32_t version, uint32_t targets, bool after_failure, bool keeps_recent)
{
	for (int o = 0; o < OBJECTS; o++) {
		struct pl_obj_layout *l = layout_of(o, DAOS_OO_RO, version);

		for (uint32_t s = 0; s < l->ol_nr; s++) {
			const struct pl_obj_shard *p = &l->ol_shards[s];
			bool                       is_kept =
			    p->po_target != UINT32_MAX &&
			    !(after_failure && (p->po_rebuilding || p->po_reintegrating));

			remove_copies(&shards[o][s], targets & ~(is_kept ? 1U << p->po_target : 0),
				      keeps_recent);
		}
		pl_obj_layout_free(l);
	}
}

void
discard(uint32_t targets)
{
	for (int o = 0; o < OBJECTS; o++)
		for (struct shard *s = shards[o]; s < shards[o] + SHARDS; s++)
			remove_copies(s, targets, false);
}
