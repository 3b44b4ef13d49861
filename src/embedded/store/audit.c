/*
 * Looking through a shard's file before its first use: LMDB's own structure, the checksums of entries,
 * and that the two tables of free space agree. Pieces of values are checked when they are read.
 */
#include <endian.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>

#include "common/str.h"
#include "store/check.h"
#include "store/store_private.h"

struct audit {
	uint64_t end;                     /* of the latest free run */
	uint64_t blocks[2], mix[2], n[2]; /* of "free" and "fits" */
};

static void
count(struct audit *a, unsigned table, uint64_t start, uint64_t blocks)
{
	a->n[table]++;
	a->blocks[table] += blocks;
	a->mix[table] += (start + 1) * (blocks | 1) * 0x9E3779B97F4A7C15ULL;
}

/* Free runs by their start: apart from each other, or they would be one. */
static int
audit_free(struct audit *a, const MDB_val *key, const MDB_val *data)
{
	uint64_t start, blocks;

	if (data == NULL || key->mv_size != sizeof(start) || data->mv_size != sizeof(blocks))
		return -EBADMSG;
	memcpy(&start, key->mv_data, sizeof(start));
	memcpy(&blocks, data->mv_data, sizeof(blocks));
	start  = be64toh(start);
	blocks = be64toh(blocks);
	if (blocks == 0 || start + blocks < start || (a->n[0] > 0 && start <= a->end))
		return -EBADMSG;
	a->end = start + blocks;
	count(a, 0, start, blocks);
	return 0;
}

static int
audit_fits(struct audit *a, const MDB_val *key)
{
	uint64_t v[2];

	if (key->mv_size != sizeof(v))
		return -EBADMSG;
	memcpy(v, key->mv_data, sizeof(v));
	count(a, 1, be64toh(v[1]), be64toh(v[0]));
	return 0;
}

static int
audit_record(const char *table, const MDB_val *key, const MDB_val *data, void *arg)
{
	struct rec_entry e;

	if (str_eq(table, "entries"))
		return data != NULL ? rec_entry_unpack(key, data, &e) : -EBADMSG;
	if (str_eq(table, "free"))
		return audit_free(arg, key, data);
	if (str_eq(table, "fits"))
		return audit_fits(arg, key);
	return 0;
}

int
shard_audit(const struct shard *s, struct fault *f)
{
	_cleanup_(closep) int fd = open(s->path, O_RDONLY | O_CLOEXEC);
	struct audit          a  = {0};
	void                 *map;
	int                   r;

	if (fd < 0)
		return fault_plain(f, -errno, "%s", strerror(errno));
	map = mmap(NULL, s->scm_bytes, PROT_READ, MAP_SHARED, fd, 0);
	if (map == MAP_FAILED)
		return fault_plain(f, -errno, "%s", strerror(errno));
	r = check_lmdb(map, s->scm_bytes, audit_record, &a, f);
	(void)munmap(map, s->scm_bytes); /* fails only for bad arguments */
	if (r == 0 && (a.blocks[0] != a.blocks[1] || a.mix[0] != a.mix[1] || a.n[0] != a.n[1] ||
		       a.end > s->data_bytes / BULK_BLOCK))
		r = fault_plain(f, -EBADMSG, "the tables of free space differ");
	return r;
}
