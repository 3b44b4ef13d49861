/* Packs, verifies and restores backup files. */
#include "system/backup.h"

#include <endian.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/backup.pb-c.h"
#include "common/crc.h"
#include "common/escape.h"
#include "common/fs.h"
#include "common/timestamp.h"
#include "system/db_private.h"
#include "system/seed_private.h"

#define MAGIC    "DAOSBKUP"
#define FORMAT   1
#define FILE_MAX (256 * MIB)

struct header {
	char     magic[sizeof(MAGIC) - 1];
	uint32_t crc_le;
};

struct sys_backup {
	Admin__BackupFile *file;
	struct sys_state   state;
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
	if (r == 0)
		r = sys_snapshot_pack(&t.scratch, ret, ret_len);
	sys_txn_end(&t);
	return r;
}

int
sys_backup_pack(const struct sys_db *db, const char *system, uint8_t **ret, size_t *ret_len)
{
	Admin__BackupFile      file     = ADMIN__BACKUP_FILE__INIT;
	struct header          header   = {.magic = MAGIC};
	_cleanup_(freep) void *snapshot = NULL;
	uint8_t               *data;
	size_t                 len;
	int                    r = pack_without_secrets(&db->state, &snapshot, &file.snapshot.len);

	if (r < 0)
		return r;
	file.format        = FORMAT;
	file.system        = (char *)(uintptr_t)system; /* only packed */
	file.time_ns       = loop_wall_ms(db->l) * 1000000;
	file.lineage       = db->generation.lineage;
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

bool
sys_backup_detect(const char *path)
{
	_cleanup_(closep) int fd                   = -EBADF;
	char                  magic[sizeof(MAGIC)] = "";
	struct stat           st;

	if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
		fd = open(path, O_RDONLY | O_CLOEXEC);
	return fd >= 0 && read(fd, magic, sizeof(magic) - 1) > 0 && str_eq(magic, MAGIC);
}

static int
unpack(const uint8_t *data, size_t len, struct sys_backup *b, struct fault *f)
{
	struct header header;

	if (len <= sizeof(header))
		return fault_plain(f, -EPROTO, "the file is truncated");
	memcpy(&header, data, sizeof(header));
	data += sizeof(header);
	len -= sizeof(header);
	if (le32toh(header.crc_le) != crc32c(0, data, len))
		return fault_plain(f, -EPROTO, "wrong checksum: the file is damaged or truncated");
	b->file = admin__backup_file__unpack(NULL, len, data);
	if (b->file == NULL || b->file->format != FORMAT)
		return fault_plain(f, -EPROTO, "unknown format: use the release that wrote it");
	return sys_snapshot_unpack(b->file->snapshot.data, b->file->snapshot.len, &b->state, f);
}

int
sys_backup_read(const char *path, struct sys_backup **ret, struct fault *f)
{
	_cleanup_(sys_backup_freep) struct sys_backup *b    = calloc(1, sizeof(*b));
	_cleanup_(freep) char                         *data = NULL;
	size_t                                         len;
	int r = b != NULL ? fs_read_file(path, FILE_MAX, &data, &len) : -ENOMEM;

	if (r < 0)
		return fault_plain(f, r, "backup %s: %s", path, strerror(-r));
	r = unpack((const uint8_t *)data, len, b, f);
	if (r < 0) {
		fault_wrap(f, "backup %s", path);
		return r;
	}
	*ret = TAKE_PTR(b);
	return 0;
}

void
sys_backup_freep(struct sys_backup **b)
{
	if (*b == NULL)
		return;
	if ((*b)->file != NULL)
		admin__backup_file__free_unpacked((*b)->file, NULL);
	sys_state_fini(&(*b)->state);
	free(TAKE_PTR(*b));
}

void
sys_backup_describe(const struct sys_backup *b, struct strbuf *out)
{
	char taken[TIMESTAMP_SIZE];

	timestamp_utc(b->file->time_ns, taken);
	escape_addf(out, "  System: %s\n  Taken: %s\n  DB Version: %" PRIu64 "\n  Ranks: %zu\n",
		    b->file->system, taken, b->state.data_version, b->state.members.n);
	vec_foreach (&b->state.pools, p)
		escape_addf(out, "  Pool: %s %s\n", (*p)->uuid.s, (*p)->label);
}

/* Most systems have the default name, so the UUIDs of their engines tell them apart. */
static bool
has_only_other_engines(const struct sys_members *saved, const struct sys_backup_target *t)
{
	size_t           known  = t->n_engines;
	size_t           shared = 0;
	struct sys_state local;

	for (size_t i = 0; i < t->n_engines; i++)
		shared += sys_members_by_uuid(saved, &t->engines[i]) != NULL;
	if (sys_state_load(t->dir, &local, NULL) == 0) {
		known += local.members.n;
		vec_foreach (&local.members, m)
			shared += sys_members_by_uuid(saved, &(*m)->uuid) != NULL;
		sys_state_fini(&local);
	}
	return known > 0 && shared == 0;
}

int
sys_backup_check_members(const struct sys_members *saved, const struct sys_backup_target *t,
			 struct fault *f)
{
	if (!has_only_other_engines(saved, t))
		return 0;
	return fault_plain(f, -EXDEV,
			   "the backup is of another system, or from before a reformat: "
			   "it has none of the engines that this host knows");
}

static bool
has_pools(const char *dir)
{
	_cleanup_(sys_state_fini) struct sys_state local = {0};

	return sys_state_load(dir, &local, NULL) == 0 && local.pools.n > 0;
}

static bool
has_member_at(const struct sys_members *saved, const char *addresses)
{
	_cleanup_(freep) char *copy = strdup(addresses);

	for (char *rest = copy; rest != NULL;) {
		const char *address = strsep(&rest, ",");

		for (size_t i = 0; i < saved->n; i++)
			if (str_eq(saved->v[i]->addr, address))
				return true;
	}
	return false;
}

int
sys_backup_check_snapshot(const char *path, const struct sys_backup_target *t, struct fault *f)
{
	_cleanup_(sys_state_fini) struct sys_state state = {0};
	_cleanup_(freep) char                     *data  = NULL;
	struct sys_members                         saved;
	size_t                                     len;
	int                                        r = fs_read_file(path, FILE_MAX, &data, &len);

	if (r < 0)
		return fault_plain(f, r, "snapshot %s: %s", path, strerror(-r));
	r = sys_snapshot_unpack(data, len, &state, f);
	if (r < 0)
		return r;
	saved = sys_state_members(&state);
	if (saved.n == 0 || (has_member_at(&saved, t->replicas) && !has_pools(t->dir)))
		return 0;
	return sys_backup_check_members(&saved, t, f);
}

int
sys_backup_check_identity(const struct sys_backup *b, const struct sys_backup_target *t,
			  struct fault *f)
{
	struct sys_members    saved = sys_state_members(&b->state);
	struct sys_generation local;

	if (!str_eq(b->file->system, t->system))
		return fault_plain(f, -EXDEV,
				   "the backup is of another system: its name is %.64s, not %s",
				   b->file->system, t->system);
	if (sys_generation_read(t->dir, &local, NULL) == 0 && local.lineage != 0 &&
	    local.lineage == b->file->lineage)
		return 0;
	return sys_backup_check_members(&saved, t, f);
}

int
sys_backup_restore(const struct sys_backup *b, const char *dir, const char *address,
		   struct sys_ms_backup *ret, struct fault *f)
{
	struct sys_seed seed = {
	    .dir      = dir,
	    .address  = address,
	    .state    = &b->state,
	    .origin   = SYS_ORIGIN_RESTORE,
	    .after_ns = b->state.admin_ns,
	};

	return sys_db_seed(&seed, ret, f);
}
