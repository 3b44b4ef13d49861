/* The pool service's handling of requests, after pool/srv_pool.c, whose functions are static. */
#include "model.h"
#include "pool/rpc.h"

struct ds_pool         the_pool;
struct daos_module_key daos_srv_modkey;
bool                   is_finishing;

static struct ds_iv_ns channel;

struct pool_component *
target(uint32_t id)
{
	struct pool_target *t;

	return pool_map_find_target(the_pool.sp_map, id, &t) == 1 ? &t->ta_comp : NULL;
}

uint32_t
targets_of(int rank, unsigned states)
{
	const struct pool_target *all = pool_map_targets(the_pool.sp_map);
	uint32_t                  set = 0;

	for (unsigned i = 0; i < pool_map_target_nr(the_pool.sp_map); i++)
		if ((rank == ANY_RANK || all[i].ta_comp.co_rank == (uint32_t)rank) &&
		    (all[i].ta_comp.co_status & states) != 0)
			set |= 1U << all[i].ta_comp.co_id;
	return set;
}

uint32_t
ranks_in_group(void)
{
	struct pool_domain *ranks;
	uint32_t            set = 0;

	for (int n = pool_map_find_ranks(the_pool.sp_map, PO_COMP_ID_ALL, &ranks); n-- > 0;)
		if ((ranks[n].do_comp.co_status & DC_POOL_GROUP_MAP_STATES) != 0)
			set |= 1U << ranks[n].do_comp.co_rank;
	return set;
}

/* As the engine stores and reads a map. */
static struct pool_map *
copy_of(struct pool_map *map)
{
	struct pool_buf *stored;
	struct pool_map *copy;

	D_ASSERT(extract_map(map, &stored) == 0);
	D_ASSERT(pool_map_create(stored, pool_map_get_version(map), &copy) == 0);
	pool_buf_free(stored);
	return copy;
}

static void
commit(struct pool_map *map)
{
	the_pool.sp_map         = copy_of(map);
	the_pool.sp_map_version = pool_map_get_version(map);
	load_layouts();
}

/* Adds a level of the tree of fault domains: each group of `ranks` with the number of its parts. */
static uint32_t *
add_level(uint32_t *tree, uint32_t ranks, uint32_t level, const int *group, const int *part)
{
	uint32_t parts[RANKS_MAX + 1] = {0};

	FOR_EACH(r, ranks)
	parts[group != NULL ? group[r] : 0] |= 1U << (part != NULL ? (uint32_t)part[r] : r);
	for (uint32_t g = 0; g <= RANKS_MAX; g++)
		if (parts[g] != 0) {
			*tree++ = level;
			*tree++ = group != NULL ? (100 / level) + g : 1;
			*tree++ = __builtin_popcount(parts[g]);
		}
	return tree;
}

/* The ranks of a shape are in the order of their hosts and racks, as far as they come together. */
static struct pool_buf *
describe(struct pool_map *map, uint32_t ranks, uint32_t version)
{
	bool             has_racks = shape->rack[0] != 0;
	uint32_t         tree[200] = {has_racks ? 2 : 0}, *end = tree + 1;
	int              n      = __builtin_popcount(ranks);
	struct pool_buf *buffer = NULL;

	end = add_level(end, ranks, has_racks ? 3 : 2, NULL, has_racks ? shape->rack : shape->host);
	if (has_racks)
		end = add_level(end, ranks, 2, shape->rack, shape->host);
	end = add_level(end, ranks, 1, shape->host, NULL);
	FOR_EACH(r, ranks)
	*end++ = r;
	(void)gen_pool_buf(map, &buffer, (int)version, (int)(end - tree), n, n * TARGETS, tree,
			   TARGETS); /* NULL if the map has them */
	return buffer;
}

static int
failed_hosts(struct pool_map *map)
{
	const struct pool_target *t   = pool_map_targets(map);
	uint32_t                  set = 0;

	for (unsigned i = 0; i < pool_map_target_nr(map); i++)
		if (t[i].ta_comp.co_status == PO_COMP_ST_DOWN ||
		    (t[i].ta_comp.co_status == PO_COMP_ST_UP &&
		     (t[i].ta_comp.co_flags & PO_COMPF_DOWN2UP) != 0))
			set |= 1U << shape->host[t[i].ta_comp.co_rank];
	return __builtin_popcount(set);
}

/* A change beyond the redundancy counts as none. */
static bool
update(struct pool_map *map, int operation, struct pool_target_id_list *list, bool whole_rank,
       uint32_t *ret_version)
{
	uint32_t before = pool_map_get_version(map);

	if (change_targets(the_pool.sp_uuid, map, list, operation, whole_rank, ret_version) != 0 ||
	    pool_map_get_version(map) == before || failed_hosts(map) > shape->tolerated)
		return false;
	commit(map);
	return true;
}

static bool
request(struct pool_map *map, int operation, uint32_t targets, bool is_death)
{
	struct pool_target_id      ids[32];
	struct pool_target_id_list list    = {0, ids};
	uint32_t                   version = 0;
	bool                       is_delayed =
	    operation == MAP_EXCLUDE && (the_pool.sp_self_heal & DAOS_SELF_HEAL_DELAY_REBUILD);

	FOR_EACH(id, targets)
	ids[list.pti_number++].pti_id = id;
	if (!update(map, operation, &list, is_death, &version))
		return false;
	if (version != 0 && the_pool.sp_reint_mode == DAOS_REINT_MODE_DATA_SYNC &&
	    is_pool_rebuild_allowed(&the_pool, the_pool.sp_self_heal, is_death))
		ds_rebuild_schedule(&the_pool, version, d_hlc_get(), 0, &list, RB_OP_REBUILD,
				    RB_OP_NONE, 0, false, NULL, is_delayed ? (uint64_t)-1 : 5);
	return true;
}

bool
exclude(uint32_t targets, bool is_death)
{
	return request(copy_of(the_pool.sp_map), MAP_EXCLUDE, targets, is_death);
}

bool
drain(int rank)
{
	return request(copy_of(the_pool.sp_map), MAP_DRAIN, targets_of(rank, ANY_STATE), false);
}

bool
reintegrate(int rank)
{
	uint32_t out = targets_of(rank, PO_COMP_ST_DOWN | PO_COMP_ST_DOWNOUT);

	if (out == 0 || targets_of(rank, PO_COMP_ST_NEW | PO_COMP_ST_DRAIN) != 0)
		return false;
	broken &= ~out;
	if (the_pool.sp_reint_mode == DAOS_REINT_MODE_DATA_SYNC)
		request_discard(rank, out);
	return request(copy_of(the_pool.sp_map), MAP_REINT, targets_of(rank, ANY_STATE), false);
}

bool
extend(int rank)
{
	uint32_t         targets = targets_of(rank, PO_COMP_ST_NEW);
	struct pool_map *map;
	struct pool_buf *added;

	if (targets != targets_of(rank, ANY_STATE))
		return false;
	broken &= ~targets;
	request_discard(rank, targets); /* which can take a while */
	map   = copy_of(the_pool.sp_map);
	added = describe(map, 1U << rank, the_pool.sp_map_version + 1);
	if (added != NULL && pool_map_extend(map, the_pool.sp_map_version + 1, added) == 0)
		targets = ((1U << TARGETS) - 1) << pool_map_target_nr(the_pool.sp_map);
	return targets != 0 && request(map, MAP_EXTEND, targets, false);
}

/* Requests can take the lock of the map first. */
int
ds_pool_tgt_finish_rebuild(uuid_t uuid, struct pool_target_id_list *list, uint32_t *ret_version)
{
	is_finishing = true;
	dss_sleep(0);
	is_finishing = false;
	(void)update(copy_of(the_pool.sp_map), MAP_FINISH_REBUILD, list, true, ret_version);
	return 0;
}

int
ds_pool_tgt_revert_rebuild(uuid_t uuid, struct pool_target_id_list *list)
{
	(void)update(copy_of(the_pool.sp_map), MAP_REVERT_REBUILD, list, false, NULL);
	return 0;
}

int
ds_pool_iv_prop_fetch(struct ds_pool *of, daos_prop_t *ret)
{
	struct daos_prop_entry all[] = {
	    {.dpe_type = DAOS_PROP_PO_SELF_HEAL, .dpe_val = the_pool.sp_self_heal},
	    {.dpe_type = DAOS_PROP_PO_REINT_MODE, .dpe_val = the_pool.sp_reint_mode}};

	return daos_prop_copy(ret, &(daos_prop_t){.dpp_nr = ARRAY_SIZE(all), .dpp_entries = all});
}

void
change_leader(void)
{
	daos_prop_t properties = {0};

	drop_threads();
	is_finishing = false;
	memset(&rebuild_gst, 0, sizeof(rebuild_gst));
	D_INIT_LIST_HEAD(&rebuild_gst.rg_global_tracker_list);
	D_INIT_LIST_HEAD(&rebuild_gst.rg_completed_list);
	D_INIT_LIST_HEAD(&rebuild_gst.rg_running_list);
	D_INIT_LIST_HEAD(&rebuild_gst.rg_queue_list);
	channel.iv_master_term++;
	ds_pool_iv_prop_fetch(&the_pool, &properties);
	ds_rebuild_regenerate_task(&the_pool, &properties, UINT64_MAX, true, 0);
}

void
create_pool(void)
{
	struct pool_map *map;

	daos_register_key(&daos_srv_modkey);
	the_pool.sp_uuid[0]   = 1;
	the_pool.sp_iv_ns     = &channel;
	the_pool.sp_self_heal = DAOS_SELF_HEAL_AUTO_EXCLUDE | DAOS_SELF_HEAL_AUTO_REBUILD;
	D_ASSERT(pool_map_create(describe(NULL, (1U << shape->n_ranks) - 1, 1), 1, &map) == 0);
	commit(map);
	change_leader();
}

/* ---- what librebuild.so asks of the rest of the engine ---- */

struct daos_thread_local_storage *
dss_tls_get(void)
{
	static struct dss_module_info           first_thread;
	static void                            *values[DAOS_MODULE_KEYS_NR];
	static struct daos_thread_local_storage storage = {.dtls_values = values};

	values[daos_srv_modkey.dmk_index] = &first_thread;
	return &storage;
}

int
ds_pool_lookup(const uuid_t uuid, struct ds_pool **ret)
{
	*ret = &the_pool;
	return 0;
}

int
ds_pool_svc_query_map_dist(uuid_t uuid, uint32_t *ret_version, bool *ret_is_idle)
{
	if (ret_version != NULL)
		*ret_version = the_pool.sp_map_version;
	if (ret_is_idle != NULL)
		*ret_is_idle = true;
	return 0;
}

int
ds_pool_svc_term_get(uuid_t uuid, uint64_t *ret)
{
	*ret = channel.iv_master_term;
	return 0;
}

int
crt_group_rank(crt_group_t *group, d_rank_t *ret)
{
	*ret = channel.iv_master_rank;
	return 0;
}
