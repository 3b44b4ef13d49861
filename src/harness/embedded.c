/* Looks at the files in an engine's daos_sys directory. */
#include "harness/embedded.h"

#include <fcntl.h>
#include <string.h>

#include "common/advice.h"
#include "common/engine_mark.h"
#include "common/fs.h"
#include "common/log.h"
#include "common/reserve.h"
#include "common/str.h"
#include "config/config.h"
#include "harness/harness_private.h"
#include "harness/launch.h"
#include "harness/starts.h"
#include "storage/storage.h"

/* The directory above daos_sys: that of daos_nvme.conf, or else the SCM mount. */
static char *
state_dir(const struct har_instance *i)
{
	const char            *conf = stor_nvme_conf_path(i->h->opts.storage, i->idx);
	const struct cfg_tier *scm  = cfg_engine_scm(&i->h->opts.cfg->engines[i->idx]);

	if (conf != NULL)
		return fs_join(conf, "..");
	return scm != NULL ? strdup(scm->scm_mount) : NULL;
}

static bool
file_starts_with(const char *path, const char *prefix)
{
	_cleanup_(closep) int fd        = open(path, O_RDONLY | O_CLOEXEC);
	char                  start[16] = "";

	return fd >= 0 && read(fd, start, sizeof(start) - 1) > 0 && str_starts(start, prefix);
}

char *
har_embedded_mark_path(const struct har_instance *i)
{
	_cleanup_(freep) char *dir = state_dir(i);

	return dir != NULL ? fs_join(dir, "daos_sys/sys_db") : NULL;
}

bool
har_embedded_is_marked(const char *path)
{
	return path != NULL && file_starts_with(path, ENGINE_SYSDB_MAGIC);
}

/* Requests ask this, and must not wait for the disk. It cannot change while the engine runs. */
bool
har_embedded_owns_storage(const struct har_instance *i)
{
	_cleanup_(freep) char *path = NULL;

	if (i->state == HAR_STATE_READY)
		return i->is_embedded;
	path = har_embedded_mark_path(i);
	return har_embedded_is_marked(path);
}

int
har_embedded_check_program(unsigned idx, const char *binary, struct fault *f)
{
	if (!har_launch_uses_spdk(binary))
		return 0;
	if (file_starts_with(binary, "#!")) {
		log_notice("engine %u: the embedded engine wrote this storage; engine_path %s is a "
			   "script and must start that engine",
			   idx, binary);
		return 0;
	}
	(void)fault_plain(
	    f, -EINVAL,
	    "the embedded engine wrote this storage, but engine_path selects another program: %s",
	    binary);
	fault_resolve(f, "set engine_path to the embedded daos_engine or, if its pools are not "
			 "needed, " ADVICE_FOLLOW_DISCARD);
	return -EINVAL;
}

void
har_embedded_make_room(const struct har_instance *i)
{
	_cleanup_(freep) char *dir   = state_dir(i);
	_cleanup_(freep) char *mount = NULL;

	if (dir == NULL || reserve_release(dir, RESERVE_START_BYTES) == 0)
		return;
	mount = reserve_mount_point(dir);
	log_error("file system %s is full: the reserve of engine %u is in use; free some space",
		  mount != NULL ? mount : dir, i->idx);
}

int
har_embedded_stored_key(const struct har_instance *i, struct rank_key *ret)
{
	_cleanup_(freep) char *dir = state_dir(i);

	return dir != NULL ? rank_key_load(dir, ret) : -ENOMEM;
}

void
har_embedded_set_key(struct har_instance *i, const struct rank_key *key)
{
	i->rank_key = *key;
}

void
har_embedded_set_last_start(struct har_instance *i, uint64_t incarnation)
{
	i->last_start = incarnation;
}

void
har_embedded_set_starts(struct har_instance *i, const struct start_history *starts)
{
	i->starts = *starts;
}

struct start_history
har_instance_starts(const struct har_instance *i)
{
	return har_embedded_owns_storage(i)
		   ? i->starts
		   : har_starts_read(i->superblock_path, i->sb.incarnation);
}
