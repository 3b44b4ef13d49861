/* The copies of each shard, in the places that the engine's own placement gives. */
#include <daos/object.h>
#include <daos/placement.h>
#include <sys/mman.h>

#include "model.h"

#define PER_CLASS 40
#define OBJECTS   (3 * PER_CLASS)
#define SHARDS    16
#define LAYOUT    2
#define ANSWERS   16381

/* Sets of targets. */
static struct shard {
	uint32_t whole;
	uint32_t arriving; /* whole once the rebuild has ended */
	uint32_t partial;  /* with any data */
	uint32_t outdated; /* with data that later writes and truncations have missed */
	uint32_t recent;   /* with data from after the start of the last rebuild */
	uint32_t recent_outdated;
} shards[OBJECTS][SHARDS];

/* Two sets of targets for each shard. */
struct answer {
	uint64_t key;
	uint32_t first[OBJECTS][SHARDS], second[OBJECTS][SHARDS];
};

uint32_t broken;

static struct daos_obj_md objects[OBJECTS];
static struct pl_map     *placement;
static struct answer      places;  /* where clients read, and where they write */
static struct answer     *answers; /* of all processes, which run in turn */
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
layout_of(int object, unsigned mode)
{
	struct pl_obj_layout *layout;

	D_ASSERT(pl_obj_place(placement, LAYOUT, &objects[object], mode, NULL, &layout) == 0);
	return layout;
}

/* Clients and rebuilds read in different modes. */
static void
find_places(int object, uint32_t *read, uint32_t *written)
{
	for (int writes = 0; writes < 2; writes++) {
		struct pl_obj_layout *l = layout_of(object, writes ? DAOS_OO_RW : DAOS_OO_RO);

		for (struct pl_obj_shard *s = l->ol_shards; s < l->ol_shards + l->ol_nr; s++) {
			if (s->po_target == UINT32_MAX || s->po_shard == UINT32_MAX)
				continue;
			written[s->po_shard] |= (uint32_t)writes << s->po_target;
			read[s->po_shard] |= (uint32_t)!s->po_rebuilding << s->po_target;
		}
		pl_obj_layout_free(l);
	}
}

static void
find_copies(int object, uint32_t *filled, uint32_t *unused)
{
	uint32_t to[SHARDS], index[SHARDS];

	for (int n = pl_obj_find_rebuild(placement, LAYOUT, &objects[object], NULL,
					 objects[object].omd_ver, to, index, SHARDS);
	     n-- > 0;)
		filled[index[n]] |= 1U << to[n];
}

static void
find_kept(int object, uint32_t *kept, uint32_t *kept_after_failure)
{
	struct pl_obj_layout *l = layout_of(object, DAOS_OO_RO);

	for (uint32_t s = 0; s < l->ol_nr; s++) {
		const struct pl_obj_shard *p = &l->ol_shards[s];

		kept[s]               = p->po_target != UINT32_MAX ? 1U << p->po_target : 0;
		kept_after_failure[s] = p->po_rebuilding || p->po_reintegrating ? 0 : kept[s];
	}
	pl_obj_layout_free(l);
}

/* Placement only compares versions, so maps whose versions have the same order get one key. */
static uint64_t
key_of_map(uint32_t version)
{
	struct pool_buf *map;
	uint64_t         key = 0;

	D_ASSERT(pool_buf_extract(the_pool.sp_map, &map) == 0);
	for (const struct pool_component *c = map->pb_comps; c < map->pb_comps + map->pb_nr; c++) {
		uint32_t facts[] = {c->co_type,
				    c->co_id,
				    c->co_rank,
				    c->co_nr,
				    c->co_status,
				    c->co_flags,
				    c->co_in_ver > version,
				    c->co_fseq > version,
				    0,
				    0};

		for (uint32_t i = 0; c->co_status != PO_COMP_ST_UPIN && i < map->pb_nr; i++) {
			facts[8] = c->co_fseq <= 1;
			facts[9] += map->pb_comps[i].co_status != PO_COMP_ST_UPIN &&
				    map->pb_comps[i].co_fseq < c->co_fseq;
		}
		key = (key * 31) + d_hash_murmur64((void *)facts, sizeof(facts), c - map->pb_comps);
	}
	pool_buf_free(map);
	return key;
}

/* Placement would take most of the time, and many sequences come to the same maps. */
static const struct answer *
ask(void (*find)(int, uint32_t *, uint32_t *), uint32_t version)
{
	uint64_t       key    = key_of_map(version) + (uintptr_t)find;
	struct answer *answer = &answers[key % ANSWERS];

	if (answer->key == key)
		return answer;
	memset(answer, 0, sizeof(*answer));
	for (int o = 0; o < OBJECTS; o++) {
		objects[o].omd_ver = version;
		find(o, answer->first[o], answer->second[o]);
	}
	answer->key = key;
	return answer;
}

static void
load_places(void)
{
	places      = *ask(find_places, the_pool.sp_map_version);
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
		load_places();
	if (is_observed)
		return misses;
	misses = false;
	for (int o = 0; o < OBJECTS; o++)
		for (int s = 0; s < SHARDS; s++) {
			misses |= (places.first[o][s] & ~broken & ~shards[o][s].whole) != 0;
			if (!writes_wait)
				write_shard(&shards[o][s], places.second[o][s] & ~broken);
		}
	is_observed = !writes_wait;
	return misses;
}

bool
has_revived_shards(void)
{
	for (int o = 0; o < OBJECTS; o++)
		for (int s = 0; s < SHARDS; s++)
			if ((places.first[o][s] & ~broken & shards[o][s].outdated) != 0)
				return true;
	return false;
}

void
fill_pool(void)
{
	answers = mmap(NULL, ANSWERS * sizeof(*answers), PROT_READ | PROT_WRITE,
		       MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	D_ASSERT(answers != MAP_FAILED);
	for (int o = 0; o < OBJECTS; o++) {
		objects[o] = (struct daos_obj_md){.omd_id = {.lo = o + 1, .hi = (uint64_t)o * 7},
						  .omd_fdom_lvl = PO_COMP_TP_NODE,
						  .omd_pdom_lvl = PO_COMP_TP_ROOT,
						  .omd_pda      = 1};
		daos_obj_set_oid_by_class(&objects[o].omd_id, 0, shape->classes[o / PER_CLASS], 0);
	}
	load_places();
	for (int o = 0; o < OBJECTS; o++)
		for (int s = 0; s < SHARDS; s++)
			shards[o][s].whole = shards[o][s].partial = places.second[o][s];
}

/* Each copy is assumed to find right data; run_clients() checks the places that it reads. */
void
begin_copies(uint32_t version)
{
	const struct answer *copies = ask(find_copies, version);

	for (int o = 0; o < OBJECTS; o++)
		for (int s = 0; s < SHARDS; s++) {
			shards[o][s].recent = shards[o][s].recent_outdated = 0;
			shards[o][s].arriving                              = copies->first[o][s];
			shards[o][s].partial |= copies->first[o][s];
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
	const struct answer *kept = ask(find_kept, version);

	for (int o = 0; o < OBJECTS; o++)
		for (int s = 0; s < SHARDS; s++)
			remove_copies(&shards[o][s],
				      targets & ~(after_failure ? kept->second : kept->first)[o][s],
				      keeps_recent);
}

void
discard(uint32_t targets)
{
	for (int o = 0; o < OBJECTS; o++)
		for (struct shard *s = shards[o]; s < shards[o] + SHARDS; s++)
			remove_copies(s, targets, false);
}
