/*
 * What an engine keeps on its storage: for each pool and target a shard, which holds the entries of
 * the pool's containers. An entry is a value of 1 byte to STORE_VALUE_MAX below a key.
 *
 * Threads: everything is called from the loop's thread. Each target has a thread of its own that
 * does the work, in the order it was asked for; writes that wait together become durable together.
 * When a function returns 0, its callback runs once on the loop, later; when it returns a negative
 * errno (-ENOMEM, -EINVAL) the callback never runs. What is passed by pointer, keys and data too,
 * is the caller's and stays untouched until the callback.
 *
 * Errors that callbacks know: -ENOENT (no such shard, or entry), -ENOSPC, -EBADMSG (damaged: the
 * engine's log names the file and what is wrong with it), -EIO, -ENOMEM, -ECANCELED (the store was
 * closed).
 */
#pragma once

#include "common/fault.h"
#include "common/uuid.h"
#include "loop/loop.h"

#define STORE_PART_BYTES  MIB /* values travel in parts of this size, the last one shorter */
#define STORE_VALUE_MAX   GIB
#define STORE_KEY_MAX     480 /* bytes */
#define STORE_LIST_MAX    1024
#define STORE_TARGETS_MAX 1024

struct store;

/* ---- life ---- */

/* A file or block device for large values. */
struct store_device {
	struct uuid uuid;
	const char *path;
	uint64_t    size_bytes;
	bool        labelled; /* its first block is relocated, see label.h */
};

struct store_opts {
	const char                *dir; /* the SCM mount */
	unsigned                   targets;
	uint64_t                   cluster_bytes; /* unit in which devices are given to shards */
	const struct store_device *devices; /* those that hold data; target t uses t modulo n */
	size_t                     n_devices;
	uint32_t                   max_io_errors; /* after so many a device is faulty; 0: never */
	uint64_t                   idle_ms;       /* 0: STORE_IDLE_MS, see store_put_begin() */
	/* Tells what an administrator has to know: damaged files, failing devices. On the loop; may be NULL. */
	void (*report)(const char *text, void *arg);
	void *report_arg;
};

/*
 * Opens what is there: shards come back as they were, a creation that had not ended is undone, a
 * removal is ended. Blocking. -EBUSY when another process uses the directory; -EBADMSG when the
 * table of shards is damaged. A damaged shard is no error here: see store_shards().
 */
int store_open(struct loop *l, const struct store_opts *o, struct store **ret, struct fault *f);
/* Ends the threads after the work under way; work not begun ends with -ECANCELED before this returns. */
struct store *store_close(struct store *s);

/* ---- shards ---- */

typedef void (*store_done_cb)(int err, void *arg);

/*
 * Makes a shard and reserves its space: scm_bytes on the SCM mount (at least STORE_SHARD_MIN) and
 * data_bytes, rounded up to clusters, on the target's device. 0 when it exists with these sizes, -EBADMSG when it is damaged,
 * -EEXIST when with others. -ENOSPC leaves nothing behind. maker is a number of the caller's, for store_shard_info; one that is
 * there keeps its own.
 */
#define STORE_SHARD_MIN (4 * MIB)
int store_shard_create(struct store *s, const struct uuid *pool, unsigned target,
		       uint64_t scm_bytes, uint64_t data_bytes, uint32_t maker, store_done_cb cb,
		       void *arg);
/* Removes a shard, damaged or not, and gives its space back. 0 when there is none. */
int store_shard_destroy(struct store *s, const struct uuid *pool, unsigned target, store_done_cb cb,
			void *arg);

struct store_space {
	uint64_t scm_total_bytes, scm_free_bytes;
	uint64_t data_total_bytes, data_free_bytes;
	bool     device_unavailable; /* missing, too small or faulty: values on it give -EIO */
};

/* space is valid during the callback and NULL when err is not 0. */
typedef void (*store_space_cb)(int err, const struct store_space *space, void *arg);
int store_shard_space(struct store *s, const struct uuid *pool, unsigned target, store_space_cb cb,
		      void *arg);

struct store_shard_info {
	struct uuid pool;
	unsigned    target;
	uint64_t    scm_bytes, data_bytes; /* reserved */
	uint32_t    maker;
	uint64_t    data_id; /* of its part of the device, unlike that of others there */
	struct uuid device;  /* that has this part; empty when there is none */
	const char *damage;  /* why it cannot be used, with the file's name; else NULL */
};

/* Calls fn for each shard that exists, ordered by pool and target. At once. */
typedef void (*store_shard_fn)(const struct store_shard_info *i, void *arg);
void store_shards(struct store *s, store_shard_fn fn, void *arg);

/* ---- devices ---- */

struct store_device_info {
	uint64_t cluster_bytes, total_bytes,
	    free_bytes;  /* in whole clusters; free: given to no shard */
	bool     faulty; /* nothing is read from it or written to it any more */
	uint32_t read_errors, write_errors, checksum_errors; /* since the engine started */
};

/* -ENOENT. At once. */
int store_device_info(struct store *s, const struct uuid *device, struct store_device_info *ret);
/* Takes a device out of use, for good: 0, -ENOENT, or why it cannot be noted. Blocks for one write. */
int store_device_set_faulty(struct store *s, const struct uuid *device);

/* ---- entries ---- */

/* Where an entry is. */
struct store_at {
	struct uuid pool;
	unsigned    target;
	struct uuid cont;
	const void *key;
	size_t      key_len; /* 1 to STORE_KEY_MAX */
};

/* Stores a value of one part, 1 to STORE_PART_BYTES; it replaces what was there. Durable when err is 0. */
int store_put(struct store *s, const struct store_at *at, const void *value, size_t len,
	      store_done_cb cb, void *arg);

/*
 * A larger value is sent in parts and is there, whole, when store_put_end() succeeds; until then
 * the old one is read. begin gives the version to name in what follows. Parts may come in any order
 * and more than once. A value that is not worked on for STORE_IDLE_MS is forgotten (-ENOENT) when
 * the next one begins.
 */
#define STORE_IDLE_MS (10 * 60 * 1000ULL)
typedef void (*store_begin_cb)(int err, uint64_t version, void *arg);
int store_put_begin(struct store *s, const struct store_at *at, uint64_t size_bytes,
		    store_begin_cb cb, void *arg);
int store_put_part(struct store *s, const struct store_at *at, uint64_t version, uint32_t part,
		   const void *data, size_t len, store_done_cb cb, void *arg);
/* -ENODATA when parts are missing; 0 when it had been ended before. */
int store_put_end(struct store *s, const struct store_at *at, uint64_t version, store_done_cb cb,
		  void *arg);

struct store_value {
	uint64_t    version; /* another one for each value this shard ever held */
	uint64_t    size_bytes;
	const void *data; /* of the part asked for; valid during the callback */
	size_t      len;
};

/*
 * Reads one part. version 0 takes the value that is there; else -ESTALE when it is another one by
 * now. A part behind the end has len 0.
 */
typedef void (*store_get_cb)(int err, const struct store_value *v, void *arg);
int store_get(struct store *s, const struct store_at *at, uint64_t version, uint32_t part,
	      store_get_cb cb, void *arg);

/* -ENOENT when there is none. */
int store_delete(struct store *s, const struct store_at *at, store_done_cb cb, void *arg);

struct store_item {
	const void *key;
	size_t      key_len;
	uint64_t    size_bytes;
};

/* Up to max (STORE_LIST_MAX) entries of the container behind at->key (key_len 0: from the start), in the order of keys. */
typedef void (*store_list_cb)(int err, const struct store_item *items, size_t n, void *arg);
int store_list(struct store *s, const struct store_at *at, unsigned max, store_list_cb cb,
	       void *arg);

/* Removes all entries of a container; at->key is not looked at. 0 when there are none. */
int store_cont_destroy(struct store *s, const struct store_at *at, store_done_cb cb, void *arg);
