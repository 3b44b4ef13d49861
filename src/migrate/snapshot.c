/* A snapshot directory of upstream's server: meta.json, and state.bin with its size and checksum. */
#include <endian.h>
#include <inttypes.h>
#include <limits.h>
#include <openssl/evp.h>

#include "common/fs.h"
#include "common/ranks.h"
#include "migrate/migrate_private.h"
#include "replica/replica.h"
#include "replica/upstream_files.h"

#define META_VERSION  1
#define META_MAX      MIB
#define CRC_TEXT_SIZE 13 /* 8 bytes in base64 */

/* CRC-64/XZ */
uint64_t
mig_crc64(struct mig_bytes data)
{
	uint64_t table[256];
	uint64_t crc = UINT64_MAX;

	for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
		table[i] = i;
		for (int bit = 0; bit < 8; bit++)
			table[i] = table[i] >> 1 ^ (table[i] & 1) * 0xC96C5795D7870F42ULL;
	}
	for (size_t i = 0; i < data.len; i++)
		crc = table[(uint8_t)crc ^ data.p[i]] ^ crc >> 8;
	return ~crc;
}

static const char *
crc_text(uint64_t crc, char text[CRC_TEXT_SIZE])
{
	uint64_t bytes = htobe64(crc);

	(void)EVP_EncodeBlock((uint8_t *)text, (const uint8_t *)&bytes,
			      sizeof(bytes)); /* the length */
	return text;
}

/* ---- reading ---- */

struct meta {
	uint64_t size;
	char     crc[2 * CRC_TEXT_SIZE]; /* "": none */
};

static int
decode_meta(struct mig_bytes text, bool needs_crc, struct meta *meta, struct mig_db *db,
	    struct fault *f)
{
	_cleanup_(mig_json_fini) struct mig_json j = mig_json_parse(text, f);
	json_t  *servers = mig_json_find(mig_json_find(j.root, "Configuration"), "Servers");
	uint64_t version = mig_json_u64(&j, j.root, "Version");

	if (j.err == 0 && version != META_VERSION)
		return fault_plain(f, -ENOTSUP, "unknown snapshot version %" PRIu64, version);
	meta->size         = mig_json_u64(&j, j.root, "Size");
	db->position.index = mig_json_u64(&j, j.root, "Index");
	if (mig_json_find(j.root, "Term") != NULL)
		db->position.term = mig_json_u64(&j, j.root, "Term");
	if (needs_crc || mig_json_find(j.root, "CRC") != NULL)
		(void)snprintf(meta->crc, sizeof(meta->crc), "%s",
			       mig_json_text(&j, j.root, "CRC"));
	for (size_t i = 0; i < json_array_size(servers); i++) {
		json_t     *server  = json_array_get(servers, i);
		const char *address = mig_json_text(&j, server, "Address");

		mig_db_add_server(db, mig_bytes_of(address, strlen(address)),
				  mig_json_u64(&j, server, "Suffrage") == 0);
	}
	return j.err;
}

static int
decode_state(struct mig_bytes text, const struct meta *meta, struct mig_db *db, struct fault *f)
{
	char crc[CRC_TEXT_SIZE];

	if (text.len != meta->size)
		return fault_plain(f, -EPROTO,
				   "it has %zu bytes, but " MIG_META_FILE " says %" PRIu64,
				   text.len, meta->size);
	if (!str_empty(meta->crc) && !str_eq(meta->crc, crc_text(mig_crc64(text), crc)))
		return fault_plain(f, -EPROTO, "its checksum differs from that in " MIG_META_FILE);
	return mig_state_read(text, &db->image, f);
}

static int
describe(struct mig_db *db)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct strbuf                            pools = STRBUF_INIT;
	struct sys_ms_snapshot                  *s     = &db->status.snapshot;

	vec_foreach (&db->image.members, m)
		if (rank_set_add(&ranks, (*m)->rank) == -ENOMEM)
			return -ENOMEM;
	strbuf_add(&pools, "");
	vec_foreach (&db->image.pools, p)
		strbuf_addf(&pools, "%s%s", pools.len > 0 ? "," : "", (*p)->uuid.s);
	s->index        = db->position.index;
	s->term         = db->position.term;
	s->map_version  = db->image.map_version;
	s->data_version = db->image.data_version;
	s->ranks        = rank_set_text(&ranks);
	s->pools        = strbuf_take(&pools);
	return s->ranks != NULL && s->pools != NULL ? 0 : -ENOMEM;
}

int
mig_snapshot_read(const char *path, bool needs_crc, struct mig_db *db, struct fault *f)
{
	_cleanup_(freep) char *meta_text = NULL;
	_cleanup_(freep) char *state     = NULL;
	struct meta            meta      = {0};
	char                   file[PATH_MAX];
	size_t                 len;
	int                    r;

	(void)snprintf(file, sizeof(file), "%s/" MIG_META_FILE, path);
	r = fs_read_file(file, META_MAX, &meta_text, &len);
	if (r == 0)
		r = decode_meta(mig_bytes_of(meta_text, len), needs_crc, &meta, db, f);
	if (r < 0)
		return mig_file_fault(f, r, file);
	(void)snprintf(file, sizeof(file), "%s/" MIG_STATE_FILE, path);
	r = fs_read_file(file, MIG_FILE_MAX, &state, &len);
	if (r == 0)
		r = decode_state(mig_bytes_of(state, len), &meta, db, f);
	return r < 0 ? mig_file_fault(f, r, file) : describe(db);
}

/* ---- writing ---- */

static void
write_servers(struct strbuf *b, const char *voters)
{
	while (*voters != '\0') {
		int len = (int)strcspn(voters, ",");

		mig_write_comma(b);
		strbuf_addf(b, "{\"Suffrage\":0,\"ID\":\"%.*s\",\"Address\":\"%.*s\"}", len, voters,
			    len, voters);
		voters += len + (voters[len] == ',');
	}
}

static int
write_file(const char *dir, const char *name, const struct strbuf *content)
{
	_cleanup_(freep) char *path = fs_join(dir, name);

	if (path == NULL || strbuf_error(content) < 0)
		return -ENOMEM;
	return fs_write_atomic(path, content->s, content->len, REP_FILE_MODE);
}

int
mig_snapshot_write(const char *dir, const struct sys_image *img, const char *voters,
		   const struct mig_position *at, uint64_t *ret_crc, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf state = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf meta  = STRBUF_INIT;
	char                                 id[64];
	char                                 crc[CRC_TEXT_SIZE];
	char                                 parent[PATH_MAX];
	char                                 path[PATH_MAX];
	int                                  r = mig_state_write(img, &state, f);

	if (r < 0)
		return r;
	*ret_crc = mig_crc64(mig_bytes_of(state.s, state.len));
	(void)snprintf(id, sizeof(id), "%" PRIu64 "-%" PRIu64 "-%llu", at->term, at->index,
		       at->written_ns / MIG_NS_PER_MS);
	strbuf_addf(&meta,
		    "{\"Version\":%d,\"ID\":\"%s\",\"Index\":%" PRIu64 ",\"Term\":%" PRIu64 ",",
		    META_VERSION, id, at->index, at->term);
	strbuf_add(&meta, "\"Configuration\":{\"Servers\":[");
	write_servers(&meta, voters);
	strbuf_addf(&meta, "]},\"ConfigurationIndex\":1,\"Size\":%zu,\"CRC\":\"%s\"}\n", state.len,
		    crc_text(*ret_crc, crc));

	(void)snprintf(parent, sizeof(parent), "%s/" REP_UPSTREAM_SNAPSHOTS, dir);
	(void)snprintf(path, sizeof(path), "%s/%s", parent, id);
	r = fs_mkdir_all(path, REP_DIR_MODE);
	if (r == 0)
		r = write_file(path, MIG_STATE_FILE, &state);
	if (r == 0)
		r = write_file(path, MIG_META_FILE, &meta);
	if (r == 0)
		r = fs_fsync_dir(parent);
	return r < 0 ? fault_plain(f, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}
