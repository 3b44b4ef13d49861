/* Reads a sample of each shard's values from a candidate device and checks their checksums. */
#include "store/survey.h"

#include <string.h>
#include <uuid/uuid.h>

#include "common/crc.h"
#include "common/fs.h"
#include "common/str.h"
#include "store/label.h"
#include "store/store_private.h"

struct store_survey {
	const char *dir;
	struct smd *smd;
	VEC(struct smd_shard) rows; /* of the shards that have clusters */
	int err;
};

struct pieces {
	VEC(struct rec_bulk) list;
};

static void
add_row(const struct smd_shard *row, void *arg)
{
	struct store_survey *s = arg;

	if (row->state == SMD_READY && row->n_clusters > 0 && s->err == 0)
		s->err = vec_push(&s->rows, *row);
}

int
store_survey_open(const char *dir, struct store_survey **ret, struct fault *f)
{
	struct store_survey *s = calloc(1, sizeof(*s));
	int                  r;

	if (s == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	s->dir = dir;
	r      = smd_open(&(struct store_opts){.dir = dir}, &s->smd, f);
	if (r == 0)
		smd_each(s->smd, add_row, s);
	if (s->err < 0)
		r = fault_plain(f, s->err, "out of memory");
	if (r < 0) {
		store_survey_close(s);
		return r;
	}
	*ret = s;
	return 0;
}

struct store_survey *
store_survey_close(struct store_survey *s)
{
	if (s == NULL)
		return NULL;
	vec_fini(&s->rows);
	smd_close(s->smd);
	free(s);
	return NULL;
}

static bool
lies_on(const struct smd_shard *row, const struct uuid *device)
{
	struct uuid own;

	uuid_unparse_lower(row->device, own.s);
	return device == NULL || str_eq(own.s, device->s);
}

uint64_t
store_survey_extent(struct store_survey *s, const struct uuid *device)
{
	uint64_t end = 0;

	vec_foreach (&s->rows, row) /* a shard's clusters are in ascending order */
		if (lies_on(row, device))
			end = MAX(end, ((uint64_t)row->clusters[row->n_clusters - 1] + 1) *
					   row->cluster_bytes);
	return end;
}

static int
list_pieces(struct shard *s, struct pieces *ret)
{
	MDB_txn    *txn;
	MDB_cursor *cursor = NULL;
	MDB_val     key, data;
	int         rc = mdb_txn_begin(s->env, NULL, MDB_RDONLY, &txn), r = 0;

	if (rc != 0)
		return shard_errno(rc);
	rc = mdb_cursor_open(txn, s->pieces, &cursor);
	while (rc == 0 && r == 0) {
		struct rec_piece p;

		rc = mdb_cursor_get(cursor, &key, &data, MDB_NEXT);
		if (rc == 0 && key.mv_size == REC_PIECE_KEY && data.mv_size == REC_BULK_LEN &&
		    rec_piece_unpack(key.mv_data, &data, &p) == 0 && p.data == NULL)
			r = vec_push(&ret->list, p.bulk);
	}
	mdb_cursor_close(cursor);
	mdb_txn_abort(txn);
	return r < 0 || rc == MDB_NOTFOUND ? r : shard_errno(rc);
}

static void
compare_piece(struct shard *s, const struct rec_bulk *p, uint8_t *buf, struct store_evidence *e)
{
	struct bulk_reads reads = {0};
	int               r     = shard_bulk_read(s, p->start, buf, p->len, &reads);
	/* The first block may be the relocated one, which says nothing about the candidate. */
	size_t skip = p->start == 0 ? MIN(p->len, BULK_BLOCK) : 0;

	bulk_wait_for(s->bulk, &reads);
	if (r < 0 || reads.err < 0 || crc32c(0, buf, p->len) != p->crc) {
		e->mismatches++;
		return;
	}
	e->matches++;
	e->distinctive = e->distinctive || !bulk_is_zero(buf + skip, p->len - skip);
}

/* Compares up to `samples` pieces, spread evenly from the newest to the oldest. */
static int
compare_shard(struct shard *s, size_t samples, struct store_evidence *e)
{
	_cleanup_(freep) uint8_t *buf    = aligned_alloc(BULK_BLOCK, BULK_MAX);
	struct pieces             pieces = {0};
	int                       r      = buf != NULL ? list_pieces(s, &pieces) : -ENOMEM;
	size_t                    n      = pieces.list.n;

	samples = MIN(samples, n);
	for (size_t i = 0; r == 0 && i < samples; i++)
		compare_piece(s, &pieces.list.v[n - 1 - i * n / samples], buf, e);
	vec_fini(&pieces.list);
	return r;
}

int
store_survey_compare(struct store_survey *s, const struct uuid *device, const char *path,
		     struct store_evidence *ret, struct fault *f)
{
	_cleanup_(freep) char *block  = store_label_block_path(s->dir, device);
	struct store_evidence  e      = {0};
	struct bulk           *bulk   = NULL;
	size_t                 shards = 0;
	int r = block != NULL ? bulk_open(path, fs_exists(block) ? block : NULL, &bulk) : -ENOMEM;

	vec_foreach (&s->rows, row)
		shards += lies_on(row, device);
	vec_foreach (&s->rows, row) {
		struct shard *shard = NULL;

		if (r < 0 || shards == 0 || !lies_on(row, device))
			continue;
		r = shard_open(s->dir, row, &shard, NULL);
		if (r == 0) {
			row->opened = true; /* audited: once is enough for all candidates */
			shard->bulk = bulk;
			r = compare_shard(shard, MAX(STORE_SURVEY_SAMPLES / shards, 1UL), &e);
		}
		shard_close(shard);
		if (r == -EBADMSG) {
			e.incomplete = true;
			r            = 0;
		}
	}
	bulk_close(bulk);
	if (r < 0)
		return fault_plain(f, r, "cannot read the shards of device %s in %s: %s", device->s,
				   s->dir, strerror(-r));
	*ret = e;
	return 0;
}
