/* Root may run these commands for a server that runs as another user, so what they write gets its owner. */
#include "ms_storage.h"

#include <libgen.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#include "common/advice.h"
#include "common/fs.h"
#include "common/log.h"
#include "common/owner.h"
#include "harness/superblock.h"
#include "storage/offline.h"

#define SERVICE_USER "daos_server"
#define DIR_MODE     0775

int
ds_open_storage(const struct cfg_server *cfg, struct stor_host **ret, struct fault *f)
{
	struct stor_host_opts opts = {.cfg = cfg, .uid = geteuid(), .gid = getegid()};
	int                   r    = stor_host_new(&opts, ret, f);

	if (r < 0 || stor_host_n_engines(*ret) == 0)
		return r;
	r = stor_mount_superblock(*ret, 0, f);
	/* The failed device of another engine must not prevent a recovery of the database. */
	for (unsigned i = 1; r == 0 && i < stor_host_n_engines(*ret); i++) {
		struct fault why = FAULT_INIT;

		if (stor_mount_superblock(*ret, i, &why) < 0)
			log_notice("engine %u is left out: %s", i, why.description);
	}
	return r;
}

static const char *
superblock_path(const struct ds_ms *ms, unsigned idx)
{
	return stor_superblock_path(ms->storage, idx);
}

static bool
is_blank(const struct ds_ms *ms)
{
	return access(superblock_path(ms, 0), F_OK) != 0 && errno == ENOENT;
}

void
ds_ms_read_storage(const struct ds_ms *ms, struct ds_ms_storage *ret)
{
	*ret = (struct ds_ms_storage){.is_blank  = is_blank(ms),
				      .is_erased = stor_superblock_is_erased(ms->storage, 0)};
	for (unsigned i = 0; i < stor_host_n_engines(ms->storage); i++) {
		struct har_superblock sb;

		if (har_superblock_read(superblock_path(ms, i), &sb, NULL) < 0)
			continue; /* the server reports a damaged one */
		if (sb.valid_rank) {
			ret->engines[ret->n_engines++] = sb.uuid;
			ret->highest_rank              = MAX(ret->highest_rank, sb.rank);
		}
		ret->identity        = ret->identity ?: sb.system_id;
		ret->followed_number = MAX(ret->followed_number, sb.database.number);
	}
}

/* ---- blank storage ---- */

static bool
is_scm_class(const struct ds_ms *ms, enum cfg_class class)
{
	return str_empty(ms->cfg->control_metadata.path) &&
	       cfg_engine_scm(&ms->cfg->engines[0])->class == class;
}

int
ds_ms_check_storage(const struct ds_ms *ms, struct fault *f)
{
	struct stor_need need;
	int              r;

	if (!is_blank(ms) ||
	    (str_empty(ms->cfg->control_metadata.device) && !is_scm_class(ms, CFG_CLASS_DCPM)))
		return 0;
	r = stor_engine_check(ms->storage, 0, &need, f);
	if (r < 0 || !need.scm)
		return r;
	(void)fault_plain(f, -ENOENT, "the device for %s is not formatted: %s", ms->dir,
			  need.reason);
	fault_advise(f, ADVICE(START_SERVER, .hosts = ms->local), "start daos_server here");
	fault_advise(
	    f, ADVICE(FORMAT_HOSTS, .hosts = ms->local),
	    "Only if the device is new, format it: " CMD_HARM(
		FORMAT_HOSTS, "dmg storage format -l " HOST_ARG) "; then stop the server and "
								 "repeat the command",
	    ms->local);
	return -ENOENT;
}

/* A server that runs as root does not mind the owner. */
static int
give_to_service(const char *dir)
{
	const struct passwd *user = geteuid() == 0 ? getpwnam(SERVICE_USER) : NULL;

	return user != NULL && chown(dir, user->pw_uid, user->pw_gid) != 0 ? -errno : 0;
}

int
ds_ms_prepare_storage(const struct ds_ms *ms, struct fault *f)
{
	_cleanup_(freep) char *copy = strdup(ms->dir);
	const char            *parent;
	bool                   is_new;
	int                    r;

	if (copy == NULL || !is_blank(ms))
		return copy == NULL ? -ENOMEM : 0;
	parent = dirname(copy);
	is_new = !fs_exists(parent);
	r      = fs_mkdir_all(parent, DIR_MODE);
	if (is_scm_class(ms, CFG_CLASS_RAM)) { /* the privileged helper makes its mount point */
		is_new = true;
		r      = stor_engine_mount(ms->storage, 0, f);
		if (r < 0)
			return r;
	}
	if (r == 0 && is_new)
		r = give_to_service(parent);
	return r < 0 ? fault_plain(f, r, "cannot create %s: %s", parent, strerror(-r)) : 0;
}

/* ---- superblocks ---- */

static int
rewrite_superblock(const struct ds_ms *ms, const char *path, uint64_t identity, struct fault *f)
{
	_cleanup_(freep) char *copy = strdup(path);
	struct har_superblock  sb;
	int                    r;

	if (har_superblock_read(path, &sb, NULL) < 0 || (identity != 0 && sb.system_id == identity))
		return 0;
	sb.system_id = identity;
	sb.database  = (struct db_ref){0};
	if (identity == 0)
		sb.has_rank = sb.valid_rank = false;
	r = copy != NULL ? har_superblock_write(path, &sb, f) : -ENOMEM;
	if (r < 0)
		return r;
	r = owner_copy_to_tree(ms->dir, copy);
	return r < 0 ? fault_plain(f, r, "cannot set the owner of %s: %s", path, strerror(-r)) : 0;
}

static int
rewrite_superblocks(const struct ds_ms *ms, uint64_t identity, struct fault *f)
{
	int r = 0;

	for (unsigned i = 0; r == 0 && i < stor_host_n_engines(ms->storage); i++)
		r = rewrite_superblock(ms, superblock_path(ms, i), identity, f);
	return r;
}

int
ds_ms_set_identity(const struct ds_ms *ms, uint64_t identity, struct fault *f)
{
	int r = rewrite_superblocks(ms, identity, f);

	if (r < 0)
		fault_wrap(f, "the database is restored, but repeat the command");
	return r;
}

int
ds_ms_reset_engines(const struct ds_ms *ms, struct fault *f)
{
	return rewrite_superblocks(ms, 0, f);
}
