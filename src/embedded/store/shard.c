/*
 * A shard's file, <SCM>/<pool>/vos-<target>: an LMDB environment as large as the space reserved for
 * it, allocated to its end. One thread uses it, so LMDB's own locks are off.
 */
#include <endian.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <uuid/uuid.h>

#include "common/crc.h"
#include "common/fs.h"
#include "common/str.h"
#include "store/store_private.h"

#define FILE_MODE   0660
#define DIR_MODE    0770
#define FORMAT      1
#define ENV_FLAGS   (MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOTLS | MDB_NORDAHEAD)
#define PAGES_SPARE 64 /* never filled by values, so that a full shard can still remove them */

/* What each transaction leaves behind it. */
struct head {
	uint32_t crc; /* of the rest */
	uint32_t format;
	uint8_t  pool[16];
	uint32_t target;
	uint32_t zero;
	uint64_t txn;
	uint64_t next_version;
	uint64_t free_blocks; /* on the device */
};

static MDB_val head_key = {.mv_data = (char[]){"head"}, .mv_size = 4};

int
shard_errno(int rc)
{
	switch (rc) {
	case 0:
		return 0;
	case MDB_NOTFOUND:
		return -ENOENT;
	case MDB_MAP_FULL:
	case MDB_TXN_FULL:
		return -ENOSPC;
	case MDB_CORRUPTED:
	case MDB_PAGE_NOTFOUND:
	case MDB_INVALID:
	case MDB_VERSION_MISMATCH:
	case MDB_INCOMPATIBLE:
	case MDB_PANIC:
		return -EBADMSG;
	default:
		return rc > 0 ? -rc : -EIO;
	}
}

int
shard_path(const char *dir, const uint8_t pool[16], unsigned target, char **ret)
{
	char text[UUID_TEXT_LEN + 1];

	uuid_unparse_lower(pool, text);
	*ret = str_format("%s/%s/vos-%u", dir, text, target);
	return *ret != NULL ? 0 : -ENOMEM;
}

/* ---- one transaction ---- */

static uint32_t
head_crc(const struct head *h)
{
	return crc32c(0, (const uint8_t *)h + sizeof(h->crc), sizeof(*h) - sizeof(h->crc));
}

static int
write_head(struct shard *s, MDB_txn *txn)
{
	struct head h    = {.format       = FORMAT,
			    .target       = s->target,
			    .txn          = mdb_txn_id(txn),
			    .next_version = s->next_version,
			    .free_blocks  = s->free_blocks};
	MDB_val     data = {.mv_data = &h, .mv_size = sizeof(h)};

	memcpy(h.pool, s->pool, sizeof(h.pool));
	h.crc = head_crc(&h);
	return shard_errno(mdb_put(txn, s->head, &head_key, &data, 0));
}

/* txn_id is the latest transaction's: a head of another one means that the tree is not the latest. */
static int
read_head(struct shard *s, MDB_txn *txn, size_t txn_id)
{
	struct head h;
	MDB_val     data;
	int         rc = mdb_get(txn, s->head, &head_key, &data);

	if (rc == MDB_NOTFOUND || (rc == 0 && data.mv_size != sizeof(h)))
		return -EBADMSG;
	if (rc != 0)
		return shard_errno(rc);
	memcpy(&h, data.mv_data, sizeof(h));
	if (h.crc != head_crc(&h) || h.txn != txn_id || h.target != s->target ||
	    memcmp(h.pool, s->pool, sizeof(h.pool)) != 0)
		return -EBADMSG;
	s->next_version = h.next_version;
	s->free_blocks  = h.free_blocks;
	return h.format == FORMAT ? 0 : -ENOTSUP;
}

/*
 * Pages that are free: those behind the last one used, and those on LMDB's free list, which only a
 * transaction that reads can see.
 */
static int
count_free(struct shard *s, uint64_t *ret)
{
	MDB_txn    *txn;
	MDB_envinfo info;
	MDB_stat    stat;
	MDB_cursor *cursor;
	MDB_val     key, data;
	uint64_t    pages;
	size_t      n;
	int         rc = mdb_env_info(s->env, &info);

	if (rc == 0)
		rc = mdb_env_stat(s->env, &stat);
	if (rc == 0)
		rc = mdb_txn_begin(s->env, NULL, MDB_RDONLY, &txn);
	if (rc != 0)
		return shard_errno(rc);
	rc = mdb_cursor_open(txn, 0, &cursor); /* table 0 is the free list */
	if (rc != 0) {
		mdb_txn_abort(txn);
		return shard_errno(rc);
	}
	pages = info.me_mapsize / stat.ms_psize - info.me_last_pgno - 1;
	while ((rc = mdb_cursor_get(cursor, &key, &data, MDB_NEXT)) == 0) {
		memcpy(&n, data.mv_data, sizeof(n));
		pages += n;
	}
	mdb_cursor_close(cursor);
	mdb_txn_abort(txn);
	if (rc != MDB_NOTFOUND)
		return shard_errno(rc);
	*ret = pages > PAGES_SPARE ? pages - PAGES_SPARE : 0;
	return 0;
}

int
shard_begin(struct shard *s, MDB_txn **ret)
{
	MDB_txn *txn;
	int      r = count_free(s, &s->room_pages);

	if (r == 0)
		r = shard_errno(mdb_txn_begin(s->env, NULL, 0, &txn));
	if (r < 0)
		return r;
	r = read_head(s, txn, mdb_txn_id(txn) - 1);
	if (r < 0) {
		mdb_txn_abort(txn);
		return r;
	}
	*ret = txn;
	return 0;
}

void
shard_abort(struct shard *s, MDB_txn *txn)
{
	mdb_txn_abort(txn);
	s->given.n = 0;
	if (s->bulk != NULL)
		(void)bulk_wait(
		    s->bulk); /* its blocks are free again: nothing may be written late */
}

int
shard_commit(struct shard *s, MDB_txn *txn)
{
	int r = extent_settle(s, txn);

	if (r == 0)
		r = write_head(s, txn);
	if (r == 0 && s->bulk != NULL) {
		r              = bulk_flush(s->bulk); /* the values before what points to them */
		s->bulk_failed = r < 0;
	}
	if (r == 0)
		return shard_errno(mdb_txn_commit(txn));
	shard_abort(s, txn);
	return r;
}

/* ---- the device ---- */

/*
 * Where a block lies on the device, and how many of len bytes lie there in a row: up to the end of
 * the cluster.
 */
static uint64_t
place(const struct shard *s, uint64_t block, size_t len, size_t *ret_len)
{
	uint64_t at = block * BULK_BLOCK, within = at % s->cluster_bytes;

	*ret_len = MIN(len, s->cluster_bytes - within);
	return s->clusters[at / s->cluster_bytes] * s->cluster_bytes + within;
}

static bool
on_device(const struct shard *s, uint64_t block, size_t len)
{
	uint64_t blocks = s->data_bytes / BULK_BLOCK;

	return block < blocks && len <= (blocks - block) * BULK_BLOCK;
}

int
shard_bulk_write(struct shard *s, uint64_t block, const void *data, size_t len)
{
	int r = s->bulk == NULL ? -EIO : on_device(s, block, len) ? 0 : -EBADMSG;

	while (r == 0 && len > 0) {
		size_t   n;
		uint64_t offset = place(s, block, len, &n);

		r    = bulk_write(s->bulk, offset, data, n);
		data = (const uint8_t *)data + n;
		block += n / BULK_BLOCK;
		len -= n;
	}
	return r;
}

int
shard_bulk_read(struct shard *s, uint64_t block, void *buf, size_t len, struct bulk_reads *reads)
{
	int r = s->bulk == NULL ? -EIO : on_device(s, block, len) ? 0 : -EBADMSG;

	while (r == 0 && len > 0) {
		size_t   n;
		uint64_t offset = place(s, block, len, &n);

		r   = bulk_read(s->bulk, offset, buf, n, reads);
		buf = (uint8_t *)buf + n;
		block += n / BULK_BLOCK;
		len -= n;
	}
	return r;
}

int
shard_space(struct shard *s, struct store_space *ret)
{
	struct store_space space = {.scm_total_bytes  = s->scm_bytes,
				    .data_total_bytes = s->data_bytes};
	MDB_stat           stat;
	uint64_t           pages;
	int                r = count_free(s, &pages);

	if (r == 0)
		r = shard_errno(mdb_env_stat(s->env, &stat));
	if (r < 0)
		return r;
	space.scm_free_bytes  = pages * stat.ms_psize;
	space.data_free_bytes = s->free_blocks * BULK_BLOCK;
	*ret                  = space;
	return 0;
}

/* ---- life ---- */

struct shard *
shard_close(struct shard *s)
{
	if (s == NULL)
		return NULL;
	if (s->env != NULL)
		mdb_env_close(s->env);
	vec_fini(&s->given);
	free(s->path);
	free(s);
	return NULL;
}

static int
open_tables(struct shard *s, MDB_txn *txn, unsigned flags)
{
	int rc = mdb_dbi_open(txn, "entries", flags, &s->entries);

	if (rc == 0)
		rc = mdb_dbi_open(txn, "pieces", flags, &s->pieces);
	if (rc == 0)
		rc = mdb_dbi_open(txn, "pending", flags, &s->pending);
	if (rc == 0)
		rc = mdb_dbi_open(txn, "head", flags, &s->head);
	if (rc == 0)
		rc = mdb_dbi_open(txn, "free", flags, &s->free);
	if (rc == 0)
		rc = mdb_dbi_open(txn, "fits", flags, &s->fits);
	return rc == MDB_NOTFOUND ? -EBADMSG : shard_errno(rc);
}

/* The environment and a first transaction; both only read when flags have MDB_RDONLY. */
static int
begin_env(struct shard *s, unsigned flags, MDB_txn **ret)
{
	int rc = mdb_env_create(&s->env);

	if (rc == 0)
		rc = mdb_env_set_mapsize(s->env, s->scm_bytes);
	if (rc == 0)
		rc = mdb_env_set_maxdbs(s->env, 8);
	if (rc == 0)
		rc = mdb_env_open(s->env, s->path, ENV_FLAGS | flags, FILE_MODE);
	return rc == 0 ? mdb_txn_begin(s->env, NULL, flags, ret) : rc;
}

/* The environment with its tables; a file that is new, when flags have MDB_CREATE. */
static int
open_env(struct shard *s, unsigned flags)
{
	MDB_txn *txn;
	int      rc = begin_env(s, 0, &txn), r;

	if (rc != 0)
		return shard_errno(rc);
	r = open_tables(s, txn, flags);
	if (r == 0 && (flags & MDB_CREATE) != 0)
		r = extent_init(s, txn);
	if (r == 0)
		r = (flags & MDB_CREATE) != 0 ? write_head(s, txn)
					      : read_head(s, txn, mdb_txn_id(txn) - 1);
	if (r == 0)
		return shard_errno(mdb_txn_commit(txn));
	mdb_txn_abort(txn);
	return r;
}

static int
new_shard(const char *dir, const struct smd_shard *row, struct shard **ret)
{
	struct shard *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return -ENOMEM;
	memcpy(s->pool, row->pool, sizeof(s->pool));
	s->target        = row->target;
	s->scm_bytes     = row->scm_bytes;
	s->data_bytes    = row->n_clusters * row->cluster_bytes;
	s->device_index  = row->device_index;
	s->clusters      = row->clusters;
	s->cluster_bytes = row->cluster_bytes;
	s->next_version  = 1;
	if (shard_path(dir, row->pool, row->target, &s->path) < 0) {
		free(s);
		return -ENOMEM;
	}
	*ret = s;
	return 0;
}

/* Truncated or extended files are found before LMDB maps them. */
static int
check_size(const struct shard *s, struct fault *f)
{
	struct stat st;

	if (stat(s->path, &st) != 0 && errno != ENOENT)
		return fault_plain(f, -errno, "%s: %s", s->path, strerror(errno));
	if (errno == ENOENT && !fs_exists(s->path))
		return fault_plain(f, -EBADMSG, "%s is missing", s->path);
	if ((uint64_t)st.st_size != s->scm_bytes)
		return fault_plain(f, -EBADMSG, "%s is damaged: it has %ju bytes instead of %ju",
				   s->path, (uintmax_t)st.st_size, (uintmax_t)s->scm_bytes);
	return 0;
}

/* What only the first opening since the engine started has to do. */
static int
first_opening(struct shard *s)
{
	MDB_txn *txn;
	int      r = shard_begin(s, &txn);

	if (r < 0)
		return r;
	r = value_clear_pending(s, txn);
	if (r == 1)
		return shard_commit(s, txn);
	shard_abort(s, txn);
	return r;
}

/* The shard of a file whose size is right; looked through when that has not been done. */
static int
find_file(const char *dir, const struct smd_shard *row, struct shard **ret, struct fault *f)
{
	struct fault  why = FAULT_INIT;
	struct shard *s;
	int           r = new_shard(dir, row, &s);

	if (r < 0)
		return fault_plain(f, r, "out of memory");
	r = check_size(s, f);
	if (r == 0 && !row->opened) {
		r = shard_audit(s, &why);
		if (r < 0)
			(void)fault_plain(f, r, "%s%s: %s", s->path,
					  r == -EBADMSG ? " is damaged" : "", why.description);
	}
	if (r < 0) {
		shard_close(s);
		return r;
	}
	*ret = s;
	return 0;
}

static int
fail_open(struct shard *s, int r, struct fault *f)
{
	(void)fault_plain(f, r, "%s%s: %s", s->path, r == -EBADMSG ? " is damaged" : "",
			  strerror(-r));
	shard_close(s);
	return r;
}

int
shard_open(const char *dir, const struct smd_shard *row, struct shard **ret, struct fault *f)
{
	struct shard *s;
	int           r = find_file(dir, row, &s, f);

	if (r < 0)
		return r;
	r = open_env(s, 0);
	if (r == 0 && !row->opened)
		r = first_opening(s);
	if (r < 0)
		return fail_open(s, r, f);
	*ret = s;
	return 0;
}

int
shard_look(const char *dir, const struct smd_shard *row, struct store_space *ret, struct fault *f)
{
	struct shard *s;
	MDB_txn      *txn;
	int           r = find_file(dir, row, &s, f);

	if (r < 0)
		return r;
	r = shard_errno(begin_env(s, MDB_RDONLY, &txn));
	if (r == 0) {
		int rc = mdb_dbi_open(txn, "head", 0, &s->head);

		r = rc == MDB_NOTFOUND ? -EBADMSG : shard_errno(rc);
		if (r == 0)
			r = read_head(s, txn, mdb_txn_id(txn));
		mdb_txn_abort(txn);
	}
	if (r == 0)
		r = shard_space(s, ret);
	if (r < 0)
		return fail_open(s, r, f);
	shard_close(s);
	return 0;
}

/* What cannot succeed must neither fill the disk until it fails nor be mapped. */
static int
check_space(const char *dir, uint64_t bytes)
{
	struct statvfs v;

	if (statvfs(dir, &v) != 0)
		return -errno;
	return (uint64_t)v.f_bavail * v.f_frsize < bytes ? -ENOSPC : 0;
}

/* Takes the whole space now, and makes the file's name last. */
static int
reserve(const struct shard *s, const char *pool_dir)
{
	int fd, r = shard_errno(mdb_env_get_fd(s->env, &fd));

	if (r == 0)
		r = -posix_fallocate(fd, 0, (off_t)s->scm_bytes);
	if (r == 0 && fsync(fd) != 0)
		r = -errno;
	return r < 0 ? r : fs_fsync_dir(pool_dir);
}

/* No target may remove a pool's empty directory while another is about to put its file there. */
static pthread_rwlock_t pool_dirs_lock = PTHREAD_RWLOCK_INITIALIZER;

int
shard_create(const char *dir, const struct smd_shard *row, struct fault *f)
{
	_cleanup_(freep) char *pool_dir = NULL;
	struct shard          *s;
	int                    r = new_shard(dir, row, &s);

	if (r < 0)
		return fault_plain(f, r, "out of memory");
	pool_dir = strndup(s->path, (size_t)(strrchr(s->path, '/') - s->path));
	pthread_rwlock_rdlock(&pool_dirs_lock);
	r = pool_dir != NULL ? fs_mkdir_all(pool_dir, DIR_MODE) : -ENOMEM;
	if (r == 0)
		r = fs_fsync_dir(dir);
	if (r == 0 && unlink(s->path) != 0 && errno != ENOENT)
		r = -errno;
	if (r == 0)
		r = check_space(dir, s->scm_bytes);
	if (r == 0)
		r = open_env(s, MDB_CREATE);
	pthread_rwlock_unlock(&pool_dirs_lock);
	if (r == 0)
		r = reserve(s, pool_dir);
	if (r < 0)
		(void)fault_plain(f, r, "%s: %s", s->path, strerror(-r));
	shard_close(s);
	return r;
}

int
shard_remove(const char *dir, const uint8_t pool[16], unsigned target)
{
	_cleanup_(freep) char *path = NULL;
	int                    r;

	if (shard_path(dir, pool, target, &path) < 0)
		return -ENOMEM;
	if (unlink(path) != 0 && errno != ENOENT)
		return -errno;
	*strrchr(path, '/') = '\0';
	pthread_rwlock_wrlock(&pool_dirs_lock);
	(void)rmdir(path); /* other targets, or the pool service, may still have files there */
	pthread_rwlock_unlock(&pool_dirs_lock);
	/* The caller drops the row next, and with it the reason to repeat this after a power cut. */
	r = fs_fsync_dir(path);
	return r == -ENOENT ? fs_fsync_dir(dir) : r;
}
