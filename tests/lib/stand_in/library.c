/* The functions that the stand-in's modules import. */
#include <stddef.h>

#include "stand_in.h"

static uint64_t now = UINT64_C(1) << 60;

void *
drpc_listen(char *path, void *handler)
{
	return path;
}

const char *
d_errstr(int error)
{
	return error == NO_SUCH_CONTAINER ? "DER_CONT_NONEXIST" : "DER_UNKNOWN";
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

int
vos_iterate_obj(void *range, void *anchors, void *enter, void *leave, void *arg, void *dtx)
{
	((struct container *)arg)->aggregated = true;
	return 0;
}

/* A nested iteration finds nothing. One by name finds parity, and other extents in the object HOLED. */
int
vos_iterate(uint64_t *query, int type, bool recursive, void *anchors, extent_cb enter, void *leave,
	    void *arg, void *dtx)
{
	bool is_parity = query[QUERY_START] >= PARITY_BIT;

	if (query[QUERY_ITERATOR] != 0 || (!is_parity && query[QUERY_OBJECT] != HOLED))
		return 0;
	return enter(0, NULL, type, query, arg, NULL);
}

uint64_t
daos_iods_len(const uint64_t *size, int count)
{
	return count > 0 ? *size : 0;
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

/* The pool is its only container. */
int
ds_cont_child_open_create(void *pool, const unsigned char *uuid, bool locked,
			  struct container **ret)
{
	if (uuid[0] == DESTROYED)
		return NO_SUCH_CONTAINER;
	*ret = pool;
	return 0;
}

void
ds_cont_child_wait_ec_agg_pause(void *pool, int timeout_s)
{
	advance_clock((unsigned)timeout_s);
}

void
ds_cont_ec_timestamp_update(struct container *c)
{
	c->written = true;
}

void
cont_aggregate_interval(struct container *c, void (*pass)(struct container *), void *arg)
{
	pass(c);
}

/* One extent with data, and two holes. Each begins at its epoch. */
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

	return take(&batch, arg);
}

bool
daos_iov_cmp(const uint64_t *a, const uint64_t *b)
{
	return *a == *b;
}
