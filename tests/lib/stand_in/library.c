/* The functions that the stand-in's modules import. */
#include <stdlib.h>
#include <string.h>

#include "stand_in.h"

static uint64_t now = UINT64_C(1) << 60;
static uint64_t turn;

/* STAND_IN_DIFFERS names a part that answers the probes as in another release. */
static bool
differs(const char *part)
{
	return strcmp(getenv("STAND_IN_DIFFERS") ?: "", part) == 0;
}

void *
drpc_listen(char *path, void *handler)
{
	return path;
}

const char *
d_errstr(int error)
{
	switch (differs("errors") ? 0 : error) {
	case NO_SUCH_CONTAINER:
		return "DER_CONT_NONEXIST";
	case -1009:
		return "DER_NOMEM";
	case -2003:
		return "DER_ENOENT";
	case STALE:
		return "DER_STALE";
	case -2018:
		return "DER_INPROGRESS";
	default:
		return "DER_UNKNOWN";
	}
}

uint64_t
d_hlc_get(void)
{
	return now++;
}

uint64_t
d_nsec2hlc(uint64_t ns)
{
	return ns * 16;
}

void
advance_clock(unsigned seconds)
{
	now += d_nsec2hlc(seconds * UINT64_C(1000000000));
}

uint32_t
vos_get_agg_gap(void)
{
	return LAG_S;
}

uint64_t
sched_cur_seq(void)
{
	return turn;
}

void
next_turn(void)
{
	turn++;
}

int
vos_obj_array_remove(uint64_t container, struct object_id id, void *epochs, const uint64_t *dkey,
		     const uint64_t *akey, const uint64_t range[2])
{
	return 0;
}

/*
 * A nested iteration finds nothing. One by name finds parity, and in two objects also a hole in half
 * of the range, or data in all of it.
 */
int
vos_iterate(uint64_t *query, int type, bool recursive, void *anchors, extent_cb enter, void *leave,
	    void *arg, void *dtx)
{
	bool finds = query[QUERY_START] >= PARITY_BIT || query[QUERY_OBJECT] == REBUILT ||
		     (query[QUERY_OBJECT] == HOLED && (query[QUERY_FLAGS] & SKIP_HOLES) == 0);
	uint64_t extent[5] = {[4] = query[QUERY_LENGTH] / (query[QUERY_OBJECT] == HOLED ? 2 : 1)};

	return query[QUERY_ITERATOR] == 0 && finds ? enter(0, extent, type, query, arg, NULL) : 0;
}

uint64_t
daos_iods_len(const struct value *values, int count)
{
	uint64_t size = 0;

	for (int i = 0; i < count; i++)
		size += values[i].record_size * (differs("sizes") ? 1 : values[i].ranges[1]);
	return size;
}

int
ds_cont_fetch_ec_agg_boundary(unsigned *requests, unsigned char *uuid)
{
	++*requests;
	if (uuid[0] == CACHED)
		return 0;
	if (uuid[0] == RETURNING)
		uuid[0] = CACHED;
	return NO_SUCH_CONTAINER;
}

uint64_t
ds_pool_child_lookup(void *uuid, ADDED_ARGUMENTS)
{
	return ADDED_RESULT;
}

const struct container_layout *
container_layout(void)
{
	static const struct container_layout layouts[] = {
	    {"2.8.0", 35, 36, 42, 46},
	    {"2.8.2", 36, 37, 43, 47},
	    {"moved", 40, 41, 47, 51},
	    {"longer-start", 35, 37, 43, 47},  /* a field after the first */
	    {"longer-middle", 35, 36, 43, 47}, /* its end is that of 2.8.2 */
	    {"longer-end", 35, 36, 42, 47},
	    {"shorter", 36, 37, 42, 46}, /* its end is that of 2.8.0 */
	    {"reordered", 35, 36, 42, 2},
	};
	const struct container_layout *l = layouts;

	while (strcmp(l->name, getenv("STAND_IN_CONTAINER") ?: "2.8.0") != 0)
		l++;
	return l;
}

void
ds_cont_ec_timestamp_update(struct container *c)
{
	c->words[container_layout()->written_at] = d_hlc_get();
	c->written                               = true;
}

uint64_t
cont_aggregate_interval(struct container *c, pass_fn *pass, struct aggregation *a, ADDED_ARGUMENTS)
{
	a->pass      = pass;
	a->has_fault = a->scenario(a);
	return ADDED_RESULT;
}

/* Each entry has a length and a type, and one word in the first buffer. */
static int
unpack_punches(uint64_t (*entries)[2], int n, uint64_t **const *buffers,
	       int (*take)(struct batch *, void *), void *arg)
{
	uint64_t     by_type[9] = {0};
	struct batch batch      = {.akey_punched = &by_type[7], .capacity = 16, .last = -1};

	for (int i = 0; i < n; i++)
		by_type[entries[i][1]] = buffers[1][0][i];
	batch.dkey_punched   = by_type[differs("batches") ? 8 : 6];
	batch.object_punched = by_type[8];
	return take(&batch, arg);
}

/*
 * Without entries, one extent with data, and two holes. Each begins at its epoch. With `keys`,
 * the key was punched later, which only the first of two such batches says.
 */
int
dc_obj_enum_unpack(struct object_id id, void *keys, int n_keys, void *data, void *checksums,
		   int (*take)(struct batch *, void *), void *arg)
{
	struct value values[] = {
	    {.type = 2, .record_size = 1, .count = 1, .ranges = (uint64_t[]){1, 1}},
	    {.type = 2, .count = 2, .ranges = (uint64_t[]){20, 1, 300, 1}},
	};
	struct batch batch = {
	    .values       = values,
	    .akey_punched = (uint64_t[2]){0},
	    .latest_epoch = (uint64_t[]){1, 300},
	    .epochs       = (uint64_t *[]){(uint64_t[]){1}, (uint64_t[]){20, 300}},
	    .capacity     = 16,
	    .last         = 1,
	    .buffers      = (uint64_t[4]){0},
	};
	struct batch first = batch;

	if (n_keys > 0)
		return unpack_punches(keys, n_keys, data, take, arg);
	first.dkey_punched = PUNCH_EPOCH;
	first.akey_punched = (uint64_t[2]){PUNCH_EPOCH};
	return (keys != NULL ? take(&first, arg) : 0) ?: take(&batch, arg);
}

bool
daos_iov_cmp(const uint64_t *a, const uint64_t *b)
{
	return *a == *b;
}

/* Finds no replica, so it sets no size. */
int
vos_fetch_begin(uint64_t container, struct object_id id, uint64_t epoch, void *dkey,
		unsigned n_values, struct value *values, uint32_t flags,
		struct parity_extents *parity, void **ret_fetch, void *dtx)
{
	*ret_fetch = parity;
	return 0;
}

void *
vos_ioh2recx_list(void *fetch)
{
	return fetch;
}
