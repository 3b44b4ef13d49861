/*
 * The parts of the store, for the files of this room.
 *
 *   store.c   the loop's side: checks what is asked for and hands it to a target
 *   target.c  a target's thread: its queue, batches, answers
 *   shard.c   one shard's LMDB file: life, space
 *   value.c   entries in a shard's transaction
 *   record.c  bytes of the records, with checksums
 *   extent.c  free space on the device, kept in the shard's file
 *   bulk.c    reads and writes of the device
 *   smd.c     the tables of shards and devices, shared by all targets
 */
#pragma once

#include <lmdb.h>
#include <pthread.h>

#include "common/vec.h"
#include "store/bulk.h"
#include "store/store.h"

/* ---- the tables of shards and devices (smd.c); any thread ---- */

enum smd_state {
	SMD_CREATING, /* being made; undone when the engine starts again */
	SMD_READY,
	SMD_DESTROYING, /* being removed; gone on with when the engine starts again */
	_SMD_STATE_MAX
};

struct smd_shard {
	uint8_t        pool[16];
	uint32_t       target;
	enum smd_state state;
	uint64_t       scm_bytes, data_bytes;
	uint8_t        device[16]; /* with data_bytes: where, and which clusters in order */
	uint32_t      *clusters;
	uint32_t       n_clusters;
	uint64_t       cluster_bytes;
	uint32_t       maker; /* see store_shard_create() */
	/* not stored: */
	int                device_index; /* in store_opts; -1: not there */
	bool               opened;       /* since the engine started */
	char              *damage;       /* see store_shard_info; NULL in copies */
	bool               damaged;
	bool               space_known; /* as of when it was last in use */
	struct store_space space;
};

struct smd;

/* Locks the file against other processes. Errors of store_open(). */
int         smd_open(const struct store_opts *o, struct smd **ret, struct fault *f);
struct smd *smd_close(struct smd *m);
/*
 * Copies the row, without damage; -ENOENT. The clusters are borrowed until the row is removed, which
 * only its target does.
 */
int smd_find(struct smd *m, const uint8_t pool[16], unsigned target, struct smd_shard *ret);
/* Adds a row in state CREATING, durably; it takes clusters for row->data_bytes. -ENOSPC. */
int smd_add(struct smd *m, const uint8_t pool[16], unsigned target, uint64_t scm_bytes,
	    uint64_t data_bytes, uint32_t maker);
/* Each durable. The clusters of a removed row are free. */
int  smd_set_state(struct smd *m, const uint8_t pool[16], unsigned target, enum smd_state state);
int  smd_remove(struct smd *m, const uint8_t pool[16], unsigned target);
void smd_set_damage(struct smd *m, const uint8_t pool[16], unsigned target, const char *text);
void smd_set_opened(struct smd *m, const uint8_t pool[16], unsigned target);
void smd_set_space(struct smd *m, const uint8_t pool[16], unsigned target,
		   const struct store_space *space);
/* Runs fn under the lock. */
typedef void (*smd_fn)(const struct smd_shard *row, void *arg);
void smd_each(struct smd *m, smd_fn fn, void *arg);

enum smd_error { SMD_READ_ERROR, SMD_WRITE_ERROR, SMD_CHECKSUM_ERROR };

/* Counts an error of a device; with too many of them it is faulty. */
void smd_device_error(struct smd *m, int device_index, enum smd_error kind);
bool smd_device_faulty(struct smd *m, int device_index);
int  smd_device_info(struct smd *m, const uint8_t device[16], struct store_device_info *ret);
int  smd_set_faulty(struct smd *m, const uint8_t device[16]);

/* ---- records (record.c); pure ---- */

#define REC_KEY_MAX    (16 + STORE_KEY_MAX)
#define REC_INLINE_MAX 1024 /* smaller values lie in the entry's record */

/* An entry's record, below container and key. */
struct rec_entry {
	uint64_t    version;
	uint64_t    size_bytes;
	const void *value; /* when size_bytes <= REC_INLINE_MAX */
};

#define REC_ENTRY_HEAD 24
#define REC_PIECE_HEAD 8
#define REC_PIECE_KEY  16

/* Length of the record of an entry. */
size_t rec_entry_len(uint64_t size_bytes);
void   rec_entry_pack(void *dst, const MDB_val *key, const struct rec_entry *e);
/* e->value points into the record. -EBADMSG. */
int rec_entry_unpack(const MDB_val *key, const MDB_val *data, struct rec_entry *ret);

/* A piece of a value on the SCM: a checksum and the bytes. */
void rec_piece_key(uint8_t dst[REC_PIECE_KEY], uint64_t version, uint32_t part, uint32_t piece);
void rec_piece_pack(void *dst, const uint8_t key[REC_PIECE_KEY], const void *data, size_t len);

/* A piece of a value on the device: where it begins, and the checksum of its bytes. */
struct rec_bulk {
	uint64_t start; /* block */
	uint32_t len, crc;
};

#define REC_BULK_LEN 24

void rec_bulk_pack(void *dst, const uint8_t key[REC_PIECE_KEY], const struct rec_bulk *b);

/* Either of them. */
struct rec_piece {
	size_t          len;
	const void     *data; /* NULL: on the device, at bulk */
	struct rec_bulk bulk;
};

int rec_piece_unpack(const uint8_t key[REC_PIECE_KEY], const MDB_val *data, struct rec_piece *ret);

/* ---- space on the device (extent.c); the target's thread ---- */

struct extent {
	uint64_t start, blocks;
};

struct shard;

/* A new shard: all is free. */
int extent_init(struct shard *s, MDB_txn *txn);
/* Takes `blocks` in a row, or the longest row there is. -ENOSPC. */
int extent_take(struct shard *s, MDB_txn *txn, uint64_t blocks, struct extent *ret);
/* Gives back, from the next transaction on. */
int extent_give(struct shard *s, const struct extent *e);
/* At the end of a transaction: puts back what was given. */
int extent_settle(struct shard *s, MDB_txn *txn);

/* ---- a shard's file (shard.c); the target's thread ---- */

struct shard {
	uint8_t         pool[16];
	unsigned        target;
	uint64_t        scm_bytes, data_bytes;
	char           *path;
	MDB_env        *env;
	MDB_dbi         entries, pieces, pending, head, free, fits;
	int             device_index;
	uint64_t        cluster_bytes;
	const uint32_t *clusters;
	struct bulk    *bulk;        /* the target's; NULL: no device, or a faulty one */
	bool            bulk_failed; /* the last transaction, because of the device */
	uint64_t        idle_ms;     /* after which an unfinished value is forgotten */
	/* as of the transaction under way: */
	uint64_t next_version;
	uint64_t room_pages;      /* of the file, that it may still fill */
	uint64_t free_blocks;     /* of the device */
	VEC(struct extent) given; /* back, by this transaction */
};

/* LMDB's error numbers as negative errnos. */
int shard_errno(int rc);
int shard_path(const char *dir, const uint8_t pool[16], unsigned target, char **ret);
/* Makes the file and reserves its space. Nothing stays on failure. */
int shard_create(const char *dir, const struct smd_shard *row, struct fault *f);
int shard_remove(const char *dir, const uint8_t pool[16], unsigned target);
/* Whether the file is whole (audit.c); the fault does not name it. */
int shard_audit(const struct shard *s, struct fault *f);
int shard_open(const char *dir, const struct smd_shard *row, struct shard **ret, struct fault *f);
struct shard *shard_close(struct shard *s);
int           shard_space(struct shard *s, struct store_space *ret);
/*
 * The same of a shard that is not open, which then takes no memory. Looks through the file first, unless it was opened
 * before; errors as of shard_open().
 */
int shard_look(const char *dir, const struct smd_shard *row, struct store_space *ret,
	       struct fault *f);
/* A write transaction; commit makes it durable. */
int  shard_begin(struct shard *s, MDB_txn **ret);
int  shard_commit(struct shard *s, MDB_txn *txn);
void shard_abort(struct shard *s, MDB_txn *txn);
/* Reads or writes the device, in the shard's own numbering of blocks; see bulk.h. */
int shard_bulk_write(struct shard *s, uint64_t block, const void *data, size_t len);
int shard_bulk_read(struct shard *s, uint64_t block, void *buf, size_t len,
		    struct bulk_reads *reads);

/* ---- entries (value.c); the target's thread ---- */

struct job;

/*
 * Does a job that writes, in txn. After one of the errors value_is_refusal() tells, txn is as it was
 * before; after others it must be aborted.
 */
int  value_write(struct shard *s, MDB_txn *txn, struct job *j);
bool value_is_refusal(int err);
/* Removes some entries of a container; 1 when there are more. */
int value_clear(struct shard *s, MDB_txn *txn, struct job *j);
/* Removes the parts of values that never became whole. */
int value_clear_pending(struct shard *s, MDB_txn *txn);
/* Does a job that reads; j->reads are to be waited for, also after an error, and then checked. */
int value_read(struct shard *s, MDB_txn *txn, struct job *j);
int value_check(struct job *j);

/* ---- jobs and threads (target.c) ---- */

enum job_op {
	JOB_CREATE,
	JOB_DESTROY,
	JOB_CONT_DESTROY,
	JOB_REPORT, /* made by a target: its text is in buffer */
	_JOB_READS, /* from here on: several can wait for the device together */
	JOB_SPACE = _JOB_READS,
	JOB_GET,
	JOB_LIST,
	_JOB_WRITES, /* from here on: several can share a transaction */
	JOB_PUT = _JOB_WRITES,
	JOB_BEGIN,
	JOB_PART,
	JOB_END,
	JOB_DELETE,
};

/* One thing asked for: filled by store.c, worked on by the target's thread, then the loop's again. */
struct job {
	struct job *next;
	enum job_op op;
	uint8_t     pool[16];
	MDB_val     key; /* of the entry: container and key, in key_bytes */
	uint8_t     key_bytes[REC_KEY_MAX];

	uint64_t    scm_bytes, data_bytes; /* create */
	uint32_t    maker;
	const void *data;                  /* put, part */
	size_t      len;
	uint64_t    version, size_bytes; /* begin, part, end, get */
	uint32_t    part;
	unsigned    max; /* list */

	int                err; /* results */
	struct store_space space;
	struct store_value value;
	void              *buffer;   /* what value.data and items point into */
	bool               is_spare; /* the buffer has BULK_MAX bytes and is used again */
	VEC(struct rec_bulk)
	bulks; /* parts of the buffer that come from the device, start: place there */
	struct bulk_reads  reads;
	struct store_item *items;
	size_t             n_items;

	union {
		store_done_cb  done;
		store_space_cb space;
		store_begin_cb begin;
		store_get_cb   get;
		store_list_cb  list;
		void (*report)(const char *text, void *arg);
	} cb;
	void *arg;
};

/* Jobs that are done, on their way to the loop. Any thread adds. */
struct answers;

struct target {
	const struct store_opts *opts;
	struct smd              *smd;
	struct answers          *answers;
	unsigned                 index;
	pthread_t                thread;
	bool                     started;
	pthread_mutex_t          lock; /* guards the queue and stop */
	pthread_cond_t           wake;
	struct job              *head, **tail;
	bool                     stop;
	/* the loop's: has jobs, but is not to wake yet */
	bool           is_held;
	struct target *next_held;
	/* the thread's own: */
	VEC(struct shard *) shards; /* open ones, latest use last */
	struct bulk *bulk;          /* opened when first needed */
	int          bulk_index;    /* of its device */
	size_t       open_max;      /* of shards */
	time_t       quiet_until;   /* no report about descriptors before this time */
};

int answers_new(struct loop *l, struct answers **ret);
/* Runs the callbacks of what is done and frees it. */
struct answers *answers_free(struct answers *a);
void            answers_add(struct answers *a, struct job *list);

int  target_start(struct target *t);
void target_submit(struct target *t, struct job *j);
/* Waits for the work under way; the rest is answered with -ECANCELED. */
void target_stop(struct target *t);
