/* Packs, reads and describes backups. */
#include "system/backup.h"

#include <endian.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "admin/backup.pb-c.h"
#include "common/crc.h"
#include "common/escape.h"
#include "common/fd_io.h"
#include "common/timestamp.h"
#include "common/user_file.h"
#include "system/backup_private.h"
#include "system/db_private.h"
#include "system/generation_pb.h"
#include "system/seed_private.h"

#define MAGIC    "DAOSBKUP"
#define FORMAT   1
#define FILE_MAX (256 * MIB)

struct header {
	char     magic[sizeof(MAGIC) - 1];
	uint32_t crc_le;
};

/* The leader takes the rank key from its engine, or creates one, when the database has none. */
static int
pack_without_secrets(const struct sys_state *state, void **ret, size_t *ret_len)
{
	struct sys_txn t;
	int            r = sys_txn_begin(&t, state, 0, "backup");

	if (r < 0)
		return r;
	r                      = sys_txn_set_attr(&t, SYS_ATTR_RANK_KEY, "");
	t.scratch.data_version = state->data_version;
	t.scratch.admin_ns     = MAX(state->admin_ns, (uint64_t)1); /* see take_file() */
	t.scratch.admin_gaps   = state->admin_gaps;
	if (r == 0)
		r = sys_snapshot_pack(&t.scratch, ret, ret_len);
	sys_txn_end(&t);
	return r;
}

static int
pack(const struct sys_state *state, const struct sys_generation *g, const char *system,
     uint64_t time_ms, uint8_t **ret, size_t *ret_len)
{
	Admin__BackupFile      file     = ADMIN__BACKUP_FILE__INIT;
	struct header          header   = {.magic = MAGIC};
	_cleanup_(freep) void *snapshot = NULL;
	Sysdb__Generation      generation;
	uint8_t               *data;
	size_t                 len;
	int                    r = pack_without_secrets(state, &snapshot, &file.snapshot.len);

	if (r < 0)
		return r;
	sys_generation_to_pb(g, &generation);
	file.generation    = &generation;
	file.format        = FORMAT;
	file.system        = (char *)(uintptr_t)system; /* only packed */
	file.time_ns       = time_ms * 1000000;
	file.lineage       = g->system_id;
	file.snapshot.data = snapshot;

	len = admin__backup_file__get_packed_size(&file);
	if (sizeof(header) + len > FILE_MAX)
		return -EFBIG;
	data = malloc(sizeof(header) + len);
	if (data == NULL)
		return -ENOMEM;
	len           = admin__backup_file__pack(&file, data + sizeof(header));
	header.crc_le = htole32(crc32c(0, data + sizeof(header), len));
	memcpy(data, &header, sizeof(header));
	*ret     = data;
	*ret_len = sizeof(header) + len;
	return 0;
}

int
sys_backup_pack(const struct sys_db *db, const char *system, uint8_t **ret, size_t *ret_len)
{
	return pack(&db->state, &db->generation, system, loop_wall_ms(db->l), ret, ret_len);
}

int
sys_backup_repack(const struct sys_backup *b, const char *system, uint64_t time_ms, uint8_t **ret,
		  size_t *ret_len)
{
	return pack(&b->state, &b->generation, system, time_ms, ret, ret_len);
}

/* Unlike fs_read_file(), it waits for the writer of a pipe. */
static int
read_all(const char *path, struct strbuf *out)
{
	_cleanup_(closep) int fd = user_file_is_stdin(path)
				       ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3)
				       : open(path, O_RDONLY | O_NOCTTY | O_CLOEXEC);

	if (fd < 0)
		return -errno;
	return isatty(fd) ? -ENOTTY : fd_read_all(fd, FILE_MAX, out);
}

/* The program that decompresses such data, or NULL. */
static const char *
compressor_of(const char *data)
{
	static const struct {
		const char *magic, *program;
	} known[] = {
	    {"\x1f\x8b", "gzip"},        {"BZh", "bzip2"},
	    {"\3757zXZ", "xz"},          {"\x28\xb5\x2f\xfd", "zstd"},
	    {"\x04\x22\x4d\x18", "lz4"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(known); i++)
		if (str_starts(data, known[i].magic))
			return known[i].program;
	return NULL;
}

static int
take_file(const Admin__BackupFile *file, struct sys_backup *b, struct fault *f)
{
	int r;

	if (file == NULL || file->format != FORMAT)
		return fault_plain(f, -EPROTO, "unknown format: use the release that wrote it");
	b->system  = strdup(file->system);
	b->time_ns = file->time_ns;
	if (b->system == NULL)
		return -ENOMEM;
	if (file->generation != NULL)
		sys_generation_from_pb(file->generation, &b->generation);
	else
		b->generation.system_id = file->lineage;
	b->has_identity = file->generation != NULL && b->generation.system_id != 0;
	r = sys_snapshot_unpack(file->snapshot.data, file->snapshot.len, &b->state, f);
	if (r == 0 && b->state.admin_ns == 0) /* earlier releases recorded only the time */
		b->state.admin_ns = file->time_ns;
	return r;
}

static int
unpack_file(const uint8_t *data, size_t len, struct sys_backup *b, struct fault *f)
{
	struct header      header;
	Admin__BackupFile *file;
	int                r;

	if (len <= sizeof(header))
		return fault_plain(f, -EPROTO, "the file is truncated");
	memcpy(&header, data, sizeof(header));
	data += sizeof(header);
	len -= sizeof(header);
	if (le32toh(header.crc_le) != crc32c(0, data, len))
		return fault_plain(f, -EPROTO, "wrong checksum: the file is damaged or truncated");
	file = admin__backup_file__unpack(NULL, len, data);
	r    = take_file(file, b, f);
	if (file != NULL)
		admin__backup_file__free_unpacked(file, NULL);
	return r;
}

/* A snapshot that is still in its database directory has its generation beside it. */
static int
unpack_snapshot(const char *path, const struct strbuf *data, struct sys_backup *b, struct fault *f)
{
	const char            *slash = strrchr(path, '/');
	_cleanup_(freep) char *dir =
	    slash != NULL ? strndup(path, (size_t)(slash - path)) : strdup(".");

	b->kind = SYS_BACKUP_SNAPSHOT;
	if (dir == NULL)
		return -ENOMEM;
	if (str_starts(slash != NULL ? slash + 1 : path, "snapshot-"))
		(void)sys_generation_read(dir, &b->generation, NULL); /* else it is not known */
	return sys_snapshot_unpack(strbuf_str(data), data->len, &b->state, f);
}

static int
read_file(const char *path, struct sys_backup *b, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf data       = STRBUF_INIT;
	int                                  r          = read_all(path, &data);
	const char                          *compressor = compressor_of(strbuf_str(&data));

	if (r < 0)
		return fault_plain(f, r, "failed to read snapshot file \"%s\": %s", path,
				   r == -ENOTTY ? "it is a terminal" : strerror(-r));
	if (compressor != NULL)
		return fault_plain(
		    f, -EPROTO, "%s is compressed: pipe it through %s -dc and give - as the path",
		    path, compressor);
	if (str_starts(strbuf_str(&data), MAGIC)) {
		r = unpack_file((const uint8_t *)data.s, data.len, b, f);
		if (r < 0)
			fault_wrap(f, "backup %s", path);
	} else {
		r = unpack_snapshot(path, &data, b, f);
		if (r < 0)
			fault_wrap(f,
				   "failed to read snapshot file \"%s\", which is no backup either",
				   path);
	}
	return r;
}

/* A copy of the database that was set aside. */
static int
read_directory(const char *path, struct sys_backup *b, struct fault *f)
{
	b->kind = SYS_BACKUP_SNAPSHOT;
	return sys_generation_read(path, &b->generation, f) ?: sys_state_load(path, &b->state, f);
}

int
sys_backup_read(const char *path, struct sys_backup **ret, struct fault *f)
{
	_cleanup_(sys_backup_freep) struct sys_backup *b = calloc(1, sizeof(*b));
	int                                            r;

	if (b == NULL)
		return -ENOMEM;
	r = !user_file_is_stdin(path) && rep_dir_is_initialized(path) ? read_directory(path, b, f)
								      : read_file(path, b, f);
	if (r < 0)
		return r;
	if (b->generation.system_id == 0)
		b->generation.system_id =
		    sys_identity_parse(sys_state_attr(&b->state, SYS_ATTR_SYSTEM_ID));
	*ret = TAKE_PTR(b);
	return 0;
}

int
sys_backup_from_dir(const char *dir, struct sys_backup **ret, struct fault *f)
{
	_cleanup_(sys_backup_freep) struct sys_backup *b = calloc(1, sizeof(*b));
	int r = b != NULL ? sys_state_load(dir, &b->state, f) : -ENOMEM;

	if (r < 0)
		return r;
	b->kind = SYS_BACKUP_SNAPSHOT;
	(void)sys_generation_read(dir, &b->generation, NULL); /* else it is not known */
	if (b->generation.system_id == 0)
		b->generation.system_id =
		    sys_identity_parse(sys_state_attr(&b->state, SYS_ATTR_SYSTEM_ID));
	*ret = TAKE_PTR(b);
	return 0;
}

int
sys_backup_from_upstream(const struct sys_image *img, struct sys_backup **ret, struct fault *f)
{
	_cleanup_(sys_backup_freep) struct sys_backup *b = calloc(1, sizeof(*b));
	int r = b != NULL ? sys_image_to_state(img, &b->state, f) : -ENOMEM;

	if (r < 0)
		return r;
	b->kind = SYS_BACKUP_UPSTREAM;
	*ret    = TAKE_PTR(b);
	return 0;
}

void
sys_backup_freep(struct sys_backup **b)
{
	if (*b == NULL)
		return;
	free((*b)->system);
	sys_state_fini(&(*b)->state);
	free(TAKE_PTR(*b));
}

enum sys_backup_kind
sys_backup_kind(const struct sys_backup *b)
{
	return b->kind;
}

uint64_t
sys_backup_identity(const struct sys_backup *b)
{
	return b->generation.system_id;
}

void
sys_backup_describe(const struct sys_backup *b, bool members, struct strbuf *out)
{
	char identity[SYS_IDENTITY_TEXT_SIZE], generation[SYS_GENERATION_TEXT_SIZE];
	char taken[TIMESTAMP_SIZE];

	timestamp_utc(b->time_ns, taken);
	if (b->kind == SYS_BACKUP_FILE)
		escape_addf(out, "  System: %s\n  Taken: %s\n", b->system, taken);
	if (b->generation.system_id != 0)
		strbuf_addf(out, "  Identity: %s\n",
			    sys_identity_text(b->generation.system_id, identity));
	if (b->generation.id != 0)
		strbuf_addf(out, "  Generation: %s\n",
			    sys_generation_text(&b->generation, generation));
	strbuf_addf(out, "  DB Version: %" PRIu64 "\n  Ranks: %zu\n", b->state.data_version,
		    b->state.members.n);
	for (size_t i = 0; members && i < b->state.members.n; i++) {
		const struct sys_member *m     = b->state.members.v[i];
		const char              *state = sys_member_state_name(m->state);

		escape_addf(out, "  Rank: %" PRIu32 " %s %s %s\n", m->rank, m->uuid.s, m->addr,
			    state != NULL ? state : "unknown");
	}
	strbuf_addf(out, "  Pools: %zu\n", b->state.pools.n);
	vec_foreach (&b->state.pools, p) {
		escape_addf(out, "  Pool: %s %s", (*p)->uuid.s, (*p)->label);
		if ((*p)->state != SYS_POOL_READY)
			strbuf_addf(out, " (%s: a restore keeps its data)",
				    sys_pool_state_name((*p)->state));
		strbuf_add_char(out, '\n');
	}
}
