/*
 * A stand-in for upstream's engine, linked as that is: a program that exports its symbols, a library
 * that it links, and modules that it loads. It models the faults that src/corrections corrects.
 * The program is fake_engine.c, whose command `listen` first loads the modules from the library
 * path, provokes each fault, and prints "faults: NAME...".
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define NO_SUCH_CONTAINER (-2050)
#define PARITY_BIT        (UINT64_C(1) << 63)
#define HOLED             7
#define LAG_S             20

struct node {
	struct node *next, *prev;
};

struct piece {
	uint64_t    start, length, epoch;
	struct node node;
};

struct container {
	bool written;
	bool aggregated;
};

enum container_state { RETURNING, CACHED, DESTROYED }; /* the first byte of its UUID */

/* Words of two structures, at the engine's offsets. */
enum { QUERY_ITERATOR = 1, QUERY_OBJECT = 2, QUERY_START = 11, QUERY_LENGTH = 12, QUERY_END = 14 };
enum {
	OBJECT       = 0,
	CLASS        = 5,
	ITERATOR     = 9,
	NUMBER       = 18,
	LAST_WRITE   = 19,
	FIRST_WRITE  = 20,
	PARITY_START = 26,
	PARITY_EPOCH = 28,
	PASS_START   = 40,
	PASS_END     = 41,
};

typedef int (*extent_cb)(uint64_t iterator, void *extent, int type, void *query, void *arg,
			 void *actions);

struct object_id {
	uint64_t low, high, shard;
};

struct value {
	uint64_t akey[3], type, record_size, flags, count, *ranges;
};

struct batch {
	uint64_t      object[3], dkey[4];
	struct value *values;
	uint64_t      checksums[3], *akey_punched, *latest_epoch, **epochs;
	int           capacity, last;
	uint64_t      unused[3], *buffers, version;
};

/* program.c */
void stand_in_start(void);
int merge_recx(struct node *list, uint64_t start, uint64_t length, uint64_t epoch, uint64_t stripe);

/* library.c */
void       *drpc_listen(char *path, void *handler);
const char *d_errstr(int error);
uint64_t    d_hlc_get(void);
uint64_t    d_nsec2hlc(uint64_t ns);
void        advance_clock(unsigned seconds);
uint32_t    vos_get_agg_gap(void);
int vos_iterate_obj(void *range, void *anchors, void *enter, void *leave, void *arg, void *dtx);
int vos_iterate(uint64_t *query, int type, bool recursive, void *anchors, extent_cb enter,
		void *leave, void *arg, void *dtx);
uint64_t daos_iods_len(const uint64_t *size, int count);
int      ds_cont_fetch_ec_agg_boundary(unsigned *requests, unsigned char *uuid);
int      ds_cont_child_open_create(void *pool, const unsigned char *uuid, bool locked,
				   struct container **ret);
void     ds_cont_child_wait_ec_agg_pause(void *pool, int timeout_s);
void     ds_cont_ec_timestamp_update(struct container *c);
void     cont_aggregate_interval(struct container *c, void (*pass)(struct container *), void *arg);
int  dc_obj_enum_unpack(struct object_id id, void *keys, int n_keys, void *data, void *checksums,
			int (*take)(struct batch *, void *), void *arg);
bool daos_iov_cmp(const uint64_t *a, const uint64_t *b);

/* vos_srv.c */
void     vos_ilog_last_update(const uint64_t *key, uint32_t type, uint64_t *ret, bool standalone);
uint64_t last_write_of(uint64_t key);

/* rebuild.c */
void start_rebuild(void);

/* object.c */
void print_faults(void);
