/*
 * The tables of shards and devices: one small LMDB file, daos_sys/smd, and its rows in memory. They
 * tell what exists; a shard's own file is made after its row and removed before it.
 */
#include <endian.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <uuid/uuid.h>

#include "common/advice.h"
#include "common/crc.h"
#include "common/fs.h"
#include "common/str.h"
#include "store/store_private.h"

#define MAP_BYTES (256 * MIB)
#define FILE_MODE 0660
#define DIR_MODE  0775
#define RESERVED  (256 * KIB) /* so that a pool can be destroyed on a full file system */
#define KEY_LEN   20

/* What table "shards" holds below pool and target; the numbers of the clusters follow. */
struct row {
	uint32_t crc; /* of the key and the rest */
	uint32_t state;
	uint64_t scm_bytes;
	uint64_t data_bytes;
	uint64_t cluster_bytes;
	uint8_t  device[16];
	uint32_t n_clusters;
	uint32_t maker;
};

/* What table "devices" holds below the UUID. */
struct device_row {
	uint32_t crc;
	uint32_t faulty;
};

struct device {
	uint8_t  uuid[16];
	uint64_t size_bytes, cluster_bytes;
	bool    *used; /* one a cluster */
	uint32_t n_clusters, n_free;
	bool     faulty;
	uint32_t errors[SMD_CHECKSUM_ERROR + 1];
};

struct smd {
	pthread_mutex_t lock;
	char           *path;
	MDB_env        *env;
	MDB_dbi         shards, devices;
	VEC(struct smd_shard) rows; /* ordered by pool and target */
	struct device *device;
	size_t         n_devices;
	uint32_t       max_io_errors;
};

static void
make_key(uint8_t key[KEY_LEN], const uint8_t pool[16], unsigned target)
{
	uint32_t be = htobe32(target);

	memcpy(key, pool, 16);
	memcpy(key + 16, &be, sizeof(be));
}

/* The checksum of a record that begins with it. */
static uint32_t
checksum(const void *key, size_t key_len, const void *record, size_t len)
{
	return crc32c(crc32c(0, key, key_len), (const uint8_t *)record + sizeof(uint32_t),
		      len - sizeof(uint32_t));
}

static void
free_row(struct smd_shard *row)
{
	free(row->damage);
	free(row->clusters);
}

/* ---- devices in memory ---- */

static int
find_device(const struct smd *m, const uint8_t uuid[16])
{
	for (size_t i = 0; i < m->n_devices; i++)
		if (memcmp(m->device[i].uuid, uuid, 16) == 0)
			return (int)i;
	return -1;
}

static int
size_device(struct device *d, uint64_t cluster_bytes)
{
	d->cluster_bytes = cluster_bytes;
	d->n_clusters    = (uint32_t)MIN(d->size_bytes / cluster_bytes, UINT32_MAX);
	d->n_free        = d->n_clusters;
	free(d->used);
	d->used = calloc(MAX(d->n_clusters, 1U), sizeof(*d->used));
	return d->used != NULL ? 0 : -ENOMEM;
}

static int
init_devices(struct smd *m, const struct store_opts *o)
{
	int r = 0;

	m->device = calloc(MAX(o->n_devices, 1UL), sizeof(*m->device));
	if (m->device == NULL)
		return -ENOMEM;
	for (; m->n_devices < o->n_devices && r == 0; m->n_devices++) {
		struct device *d = &m->device[m->n_devices];

		d->size_bytes = o->devices[m->n_devices].size_bytes;
		if (uuid_parse(o->devices[m->n_devices].uuid.s, d->uuid) != 0)
			return -EINVAL;
		r = size_device(d, o->cluster_bytes);
	}
	return r;
}

/* Marks a shard's clusters as used when the file is read. */
static int
claim_clusters(struct smd *m, struct smd_shard *row)
{
	struct device *d;
	int            r;

	row->device_index = row->n_clusters > 0 ? find_device(m, row->device) : -1;
	if (row->device_index < 0)
		return 0;
	d = &m->device[row->device_index];
	if (d->cluster_bytes != row->cluster_bytes && d->n_free == d->n_clusters) {
		r = size_device(d, row->cluster_bytes); /* another size was configured since */
		if (r < 0)
			return r;
	}
	if (d->cluster_bytes != row->cluster_bytes)
		return -EBADMSG;
	for (uint32_t i = 0; i < row->n_clusters; i++) {
		uint32_t c = row->clusters[i];

		if (c >= d->n_clusters) { /* the device has become smaller */
			row->device_index = -1;
			continue;
		}
		if (d->used[c])
			return -EBADMSG;
		d->used[c] = true;
		d->n_free--;
	}
	return 0;
}

static int
take_clusters(struct smd *m, struct smd_shard *row, uint64_t data_bytes)
{
	struct device *d = m->n_devices > 0 ? &m->device[row->target % m->n_devices] : NULL;
	uint64_t       n;

	row->device_index = -1;
	if (data_bytes == 0)
		return 0;
	if (d == NULL || d->faulty)
		return -ENOSPC;
	n = (data_bytes + d->cluster_bytes - 1) / d->cluster_bytes;
	if (n > d->n_free)
		return -ENOSPC;
	row->clusters = calloc(n, sizeof(*row->clusters));
	if (row->clusters == NULL)
		return -ENOMEM;
	for (uint32_t c = 0; row->n_clusters < n; c++)
		if (!d->used[c]) {
			d->used[c]                       = true;
			row->clusters[row->n_clusters++] = c;
		}
	d->n_free -= row->n_clusters;
	memcpy(row->device, d->uuid, sizeof(row->device));
	row->device_index  = (int)(d - m->device);
	row->cluster_bytes = d->cluster_bytes;
	return 0;
}

static void
drop_clusters(struct smd *m, const struct smd_shard *row)
{
	struct device *d = row->device_index >= 0 ? &m->device[row->device_index] : NULL;

	for (uint32_t i = 0; d != NULL && i < row->n_clusters; i++) {
		d->used[row->clusters[i]] = false;
		d->n_free++;
	}
}

/* ---- rows in memory ---- */

/* Where the row is, or belongs. */
static size_t
position(const struct smd *m, const uint8_t pool[16], unsigned target, bool *found)
{
	size_t low = 0, high = m->rows.n;

	*found = false;
	while (low < high) {
		size_t                  mid = low + (high - low) / 2;
		const struct smd_shard *row = &m->rows.v[mid];
		int                     c   = memcmp(row->pool, pool, 16);

		if (c == 0)
			c = (row->target > target) - (row->target < target);
		if (c == 0) {
			*found = true;
			return mid;
		}
		if (c < 0)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

static struct smd_shard *
find_row(const struct smd *m, const uint8_t pool[16], unsigned target)
{
	bool   found;
	size_t at = position(m, pool, target, &found);

	return found ? &m->rows.v[at] : NULL;
}

/* Adds a row, which then belongs to the table. */
static int
insert(struct smd *m, const struct smd_shard *row)
{
	bool   found;
	size_t at = position(m, row->pool, row->target, &found);
	int    r  = found ? -EEXIST : vec_push(&m->rows, *row);

	if (r < 0)
		return r;
	memmove(&m->rows.v[at + 1], &m->rows.v[at], (m->rows.n - 1 - at) * sizeof(*m->rows.v));
	m->rows.v[at] = *row;
	return 0;
}

/* ---- the file ---- */

static int
unpack_row(const MDB_val *key, const MDB_val *data, struct smd_shard *ret)
{
	struct row       row;
	struct smd_shard s;
	uint32_t         target;
	size_t           len;

	if (key->mv_size != KEY_LEN || data->mv_size < sizeof(row))
		return -EBADMSG;
	memcpy(&row, data->mv_data, sizeof(row));
	memcpy(&target, (uint8_t *)key->mv_data + 16, sizeof(target));
	len = (size_t)row.n_clusters * sizeof(*s.clusters);
	if (row.crc != checksum(key->mv_data, KEY_LEN, data->mv_data, data->mv_size) ||
	    row.state >= _SMD_STATE_MAX || data->mv_size - sizeof(row) != len)
		return -EBADMSG;
	s = (struct smd_shard){.target        = be32toh(target),
			       .state         = row.state,
			       .scm_bytes     = row.scm_bytes,
			       .data_bytes    = row.data_bytes,
			       .cluster_bytes = row.cluster_bytes,
			       .n_clusters    = row.n_clusters,
			       .maker         = row.maker,
			       .clusters      = malloc(MAX(len, 1UL))};
	if (s.clusters == NULL)
		return -ENOMEM;
	memcpy(s.clusters, (uint8_t *)data->mv_data + sizeof(row), len);
	memcpy(s.pool, key->mv_data, sizeof(s.pool));
	memcpy(s.device, row.device, sizeof(s.device));
	*ret = s;
	return 0;
}

static int
load_shard(struct smd *m, const MDB_val *key, const MDB_val *data)
{
	struct smd_shard row = {0};
	int              r   = unpack_row(key, data, &row);

	if (r == 0)
		r = claim_clusters(m, &row);
	if (r == 0)
		r = insert(m, &row);
	if (r < 0)
		free_row(&row);
	return r;
}

static int
load_device(struct smd *m, const MDB_val *key, const MDB_val *data)
{
	struct device_row row;
	int               i;

	if (key->mv_size != 16 || data->mv_size != sizeof(row))
		return -EBADMSG;
	memcpy(&row, data->mv_data, sizeof(row));
	if (row.crc != checksum(key->mv_data, 16, &row, sizeof(row)))
		return -EBADMSG;
	i = find_device(m, key->mv_data);
	if (i >= 0)
		m->device[i].faulty = row.faulty != 0;
	return 0;
}

static int
load(struct smd *m, MDB_txn *txn, MDB_dbi dbi,
     int (*fn)(struct smd *m, const MDB_val *key, const MDB_val *data))
{
	MDB_cursor *cursor;
	MDB_val     key, data;
	int         rc = mdb_cursor_open(txn, dbi, &cursor), r = 0;

	if (rc != 0)
		return shard_errno(rc);
	while (r == 0 && (rc = mdb_cursor_get(cursor, &key, &data, MDB_NEXT)) == 0)
		r = fn(m, &key, &data);
	mdb_cursor_close(cursor);
	return r < 0 || rc == MDB_NOTFOUND ? r : shard_errno(rc);
}

static int
open_file(struct smd *m)
{
	MDB_txn *txn = NULL;
	int      fd, rc = mdb_env_create(&m->env), r;

	if (rc == 0)
		rc = mdb_env_set_mapsize(m->env, MAP_BYTES);
	if (rc == 0)
		rc = mdb_env_set_maxdbs(m->env, 2);
	if (rc == 0)
		rc =
		    mdb_env_open(m->env, m->path, MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOTLS, FILE_MODE);
	if (rc == 0)
		rc = mdb_env_get_fd(m->env, &fd);
	if (rc != 0)
		return shard_errno(rc);
	if (flock(fd, LOCK_EX | LOCK_NB) != 0)
		return errno == EWOULDBLOCK ? -EBUSY : -errno;
	(void)fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, RESERVED); /* the file also works without it */
	rc = mdb_txn_begin(m->env, NULL, 0, &txn);
	if (rc == 0)
		rc = mdb_dbi_open(txn, "shards", MDB_CREATE, &m->shards);
	if (rc == 0)
		rc = mdb_dbi_open(txn, "devices", MDB_CREATE, &m->devices);
	r = shard_errno(rc);
	if (r == 0)
		r = load(m, txn, m->devices, load_device);
	if (r == 0)
		r = load(m, txn, m->shards, load_shard);
	if (r < 0) {
		mdb_txn_abort(txn);
		return r;
	}
	return shard_errno(mdb_txn_commit(txn));
}

int
smd_open(const struct store_opts *o, struct smd **ret, struct fault *f)
{
	_cleanup_(freep) char *sys_dir = str_format("%s/daos_sys", o->dir);
	struct smd            *m       = calloc(1, sizeof(*m));
	int                    r       = -ENOMEM;

	if (m == NULL || sys_dir == NULL) {
		free(m);
		return fault_plain(f, r, "%s: out of memory", o->dir);
	}
	pthread_mutex_init(&m->lock, NULL);
	m->max_io_errors = o->max_io_errors;
	m->path          = str_format("%s/smd", sys_dir);
	if (m->path != NULL)
		r = init_devices(m, o);
	if (r == 0)
		r = fs_mkdir_all(sys_dir, DIR_MODE);
	if (r == 0)
		r = open_file(m);
	if (r == 0) {
		*ret = m;
		return 0;
	}
	if (r == -EBUSY)
		(void)fault_plain(f, r, "%s/smd is in use by another engine", sys_dir);
	else if (r == -EBADMSG)
		(void)fault_plain(f, r,
				  "%s/smd is damaged; restore it from a copy or, if the "
				  "rank's pools are not needed, " ADVICE_FOLLOW_DISCARD,
				  sys_dir);
	else
		(void)fault_plain(f, r, "%s/smd: %s", sys_dir, strerror(-r));
	smd_close(m);
	return r;
}

struct smd *
smd_close(struct smd *m)
{
	if (m == NULL)
		return NULL;
	if (m->env != NULL)
		mdb_env_close(m->env);
	vec_foreach (&m->rows, row)
		free_row(row);
	vec_fini(&m->rows);
	for (size_t i = 0; i < m->n_devices; i++)
		free(m->device[i].used);
	free(m->device);
	pthread_mutex_destroy(&m->lock);
	free(m->path);
	free(m);
	return NULL;
}

/* Puts a record, or removes it when data is NULL. */
static int
write_record(struct smd *m, MDB_dbi dbi, void *key_bytes, size_t key_len, void *data_bytes,
	     size_t len)
{
	MDB_val  key  = {.mv_data = key_bytes, .mv_size = key_len};
	MDB_val  data = {.mv_data = data_bytes, .mv_size = len};
	MDB_txn *txn;
	uint32_t crc;
	int      rc = mdb_txn_begin(m->env, NULL, 0, &txn);

	if (rc != 0)
		return shard_errno(rc);
	if (data_bytes != NULL) {
		crc = checksum(key_bytes, key_len, data_bytes, len);
		memcpy(data_bytes, &crc, sizeof(crc));
		rc = mdb_put(txn, dbi, &key, &data, 0);
	} else {
		rc = mdb_del(txn, dbi, &key, NULL);
	}
	if (rc == 0)
		return shard_errno(mdb_txn_commit(txn));
	mdb_txn_abort(txn);
	return shard_errno(rc);
}

static int
write_shard(struct smd *m, const struct smd_shard *s, enum smd_state state)
{
	size_t                 clusters_len = s->n_clusters * sizeof(*s->clusters);
	_cleanup_(freep) void *record       = malloc(sizeof(struct row) + clusters_len);
	uint8_t                key[KEY_LEN];
	struct row             row = {.state         = state,
				      .scm_bytes     = s->scm_bytes,
				      .data_bytes    = s->data_bytes,
				      .cluster_bytes = s->cluster_bytes,
				      .n_clusters    = s->n_clusters,
				      .maker         = s->maker};

	if (record == NULL)
		return -ENOMEM;
	memcpy(row.device, s->device, sizeof(row.device));
	memcpy(record, &row, sizeof(row));
	if (clusters_len > 0)
		memcpy((uint8_t *)record + sizeof(row), s->clusters, clusters_len);
	make_key(key, s->pool, s->target);
	return write_record(m, m->shards, key, KEY_LEN, record, sizeof(row) + clusters_len);
}

/* ---- shards ---- */

int
smd_find(struct smd *m, const uint8_t pool[16], unsigned target, struct smd_shard *ret)
{
	const struct smd_shard *row;

	pthread_mutex_lock(&m->lock);
	row = find_row(m, pool, target);
	if (row != NULL) {
		*ret        = *row;
		ret->damage = NULL;
	}
	pthread_mutex_unlock(&m->lock);
	return row != NULL ? 0 : -ENOENT;
}

int
smd_add(struct smd *m, const uint8_t pool[16], unsigned target, uint64_t scm_bytes,
	uint64_t data_bytes, uint32_t maker)
{
	struct smd_shard row = {.target     = target,
				.state      = SMD_CREATING,
				.scm_bytes  = scm_bytes,
				.data_bytes = data_bytes,
				.maker      = maker};
	int              r;

	memcpy(row.pool, pool, sizeof(row.pool));
	pthread_mutex_lock(&m->lock);
	r = vec_reserve(&m->rows, m->rows.n + 1); /* so that insert() cannot fail */
	if (r == 0)
		r = take_clusters(m, &row, data_bytes);
	if (r == 0)
		r = write_shard(m, &row, row.state);
	if (r == 0)
		r = insert(m, &row);
	if (r < 0) {
		drop_clusters(m, &row);
		free_row(&row);
	}
	pthread_mutex_unlock(&m->lock);
	return r;
}

int
smd_set_state(struct smd *m, const uint8_t pool[16], unsigned target, enum smd_state state)
{
	struct smd_shard *row;
	int               r = -ENOENT;

	pthread_mutex_lock(&m->lock);
	row = find_row(m, pool, target);
	if (row != NULL)
		r = write_shard(m, row, state);
	if (r == 0)
		row->state = state;
	pthread_mutex_unlock(&m->lock);
	return r;
}

int
smd_remove(struct smd *m, const uint8_t pool[16], unsigned target)
{
	uint8_t key[KEY_LEN];
	bool    found;
	size_t  at;
	int     r = 0;

	make_key(key, pool, target);
	pthread_mutex_lock(&m->lock);
	at = position(m, pool, target, &found);
	if (found)
		r = write_record(m, m->shards, key, KEY_LEN, NULL, 0);
	if (found && r == 0) {
		drop_clusters(m, &m->rows.v[at]);
		free_row(&m->rows.v[at]);
		vec_remove(&m->rows, at);
	}
	pthread_mutex_unlock(&m->lock);
	return r;
}

void
smd_set_damage(struct smd *m, const uint8_t pool[16], unsigned target, const char *text)
{
	struct smd_shard *row;

	pthread_mutex_lock(&m->lock);
	row = find_row(m, pool, target);
	if (row != NULL && !row->damaged) {
		row->damage  = strdup(text);
		row->damaged = true;
	}
	pthread_mutex_unlock(&m->lock);
}

void
smd_set_opened(struct smd *m, const uint8_t pool[16], unsigned target)
{
	struct smd_shard *row;

	pthread_mutex_lock(&m->lock);
	row = find_row(m, pool, target);
	if (row != NULL)
		row->opened = true;
	pthread_mutex_unlock(&m->lock);
}

void
smd_set_space(struct smd *m, const uint8_t pool[16], unsigned target,
	      const struct store_space *space)
{
	struct smd_shard *row;

	pthread_mutex_lock(&m->lock);
	row = find_row(m, pool, target);
	if (row != NULL) {
		row->space       = *space;
		row->space_known = true;
	}
	pthread_mutex_unlock(&m->lock);
}

void
smd_each(struct smd *m, smd_fn fn, void *arg)
{
	pthread_mutex_lock(&m->lock);
	vec_foreach (&m->rows, row)
		fn(row, arg);
	pthread_mutex_unlock(&m->lock);
}

/* ---- devices ---- */

static int
make_faulty(struct smd *m, struct device *d)
{
	struct device_row row = {.faulty = 1};

	d->faulty = true;
	return write_record(m, m->devices, d->uuid, sizeof(d->uuid), &row, sizeof(row));
}

void
smd_device_error(struct smd *m, int device_index, enum smd_error kind)
{
	struct device *d = &m->device[device_index];

	pthread_mutex_lock(&m->lock);
	d->errors[kind]++;
	if (kind != SMD_CHECKSUM_ERROR && m->max_io_errors > 0 && !d->faulty &&
	    d->errors[SMD_READ_ERROR] + d->errors[SMD_WRITE_ERROR] >= m->max_io_errors)
		(void)make_faulty(m, d); /* not noted: the next start finds out again */
	pthread_mutex_unlock(&m->lock);
}

bool
smd_device_faulty(struct smd *m, int device_index)
{
	bool faulty;

	pthread_mutex_lock(&m->lock);
	faulty = m->device[device_index].faulty;
	pthread_mutex_unlock(&m->lock);
	return faulty;
}

int
smd_device_info(struct smd *m, const uint8_t device[16], struct store_device_info *ret)
{
	int i;

	pthread_mutex_lock(&m->lock);
	i = find_device(m, device);
	if (i >= 0) {
		const struct device *d = &m->device[i];

		*ret = (struct store_device_info){
		    .cluster_bytes   = d->cluster_bytes,
		    .total_bytes     = d->n_clusters * d->cluster_bytes,
		    .free_bytes      = d->n_free * d->cluster_bytes,
		    .faulty          = d->faulty,
		    .read_errors     = d->errors[SMD_READ_ERROR],
		    .write_errors    = d->errors[SMD_WRITE_ERROR],
		    .checksum_errors = d->errors[SMD_CHECKSUM_ERROR],
		};
	}
	pthread_mutex_unlock(&m->lock);
	return i < 0 ? -ENOENT : 0;
}

int
smd_set_faulty(struct smd *m, const uint8_t device[16])
{
	int i, r = -ENOENT;

	pthread_mutex_lock(&m->lock);
	i = find_device(m, device);
	if (i >= 0)
		r = make_faulty(m, &m->device[i]);
	pthread_mutex_unlock(&m->lock);
	return r;
}
