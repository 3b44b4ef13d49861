/* Recognizes the embedded engine by its files, and a ramdisk that the control metadata does not know. */
#include "ramdisk.h"

#include <fcntl.h>

#include "common/engine_mark.h"
#include "common/fs.h"
#include "common/log.h"
#include "common/str.h"
#include "leftovers.h"
#include "names.h"

bool
stor_ramdisk_is_only_copy(const struct stor_engine *e)
{
	_cleanup_(freep) char *db = NULL, *key = NULL;
	_cleanup_(closep) int  fd                                = -EBADF;
	char                   magic[sizeof(ENGINE_SYSDB_MAGIC)] = "";

	if (e->nvme_conf == NULL)
		return false;
	if (stor_dir_has(e->scm_mount, "daos_sys/smd"))
		return true;
	db  = fs_join(e->nvme_conf, "../daos_sys/sys_db");
	key = fs_join(e->nvme_conf, "../daos_sys/rank_key");
	/* The key decides when sys_db is damaged. Without memory, keeping the data is safer. */
	if (db == NULL || key == NULL || fs_exists(key))
		return true;
	fd = open(db, O_RDONLY | O_CLOEXEC);
	return fd >= 0 && read(fd, magic, sizeof(magic) - 1) > 0 &&
	       str_eq(magic, ENGINE_SYSDB_MAGIC);
}

bool
stor_ramdisk_is_cache(const struct stor_host *h, const struct stor_engine *e)
{
	return h->meta_path != NULL && !stor_ramdisk_is_only_copy(e);
}

int
stor_ramdisk_check_owner(const struct stor_host *h, const struct stor_engine *e,
			 const struct stor_scm_state *s, struct fault *f)
{
	bool has_superblock;

	if (h->meta_path == NULL || !s->mounted || s->foreign)
		return 0;
	has_superblock = stor_dir_has(e->scm_mount, "superblock");
	if (!has_superblock &&
	    (!stor_names_exist(e->scm_mount, STOR_NAME_POOL) || stor_engine_has_data(h, e) ||
	     stor_is_erased(e) || stor_dir_has(e->scm_mount, "superblock.erased")))
		return 0;
	return fault_plain(
	    f, -ENOTEMPTY,
	    "the ramdisk at %s holds %s, but %s/engine%u has no record of that; " MARK_FIX
	    "restore control_metadata and the order of the engines in the configuration. " MARK_OR
	    "Only if the data of that ramdisk and its devices is not needed, unmount it",
	    e->scm_mount, has_superblock ? "an engine with its superblock" : "pools", h->meta_dir,
	    e->idx);
}

void
stor_ramdisk_report_loss(const struct stor_host *h, const struct stor_engine *e,
			 const struct stor_scm_state *s)
{
	if (h->meta_path != NULL && !s->mounted && stor_ramdisk_is_only_copy(e))
		log_error("engine %u: the ramdisk at %s was lost in a reboot or an unmount, and "
			  "with it all pool data of this rank; use SCM of class dir to keep the "
			  "embedded engine's data across reboots",
			  e->idx, e->scm_mount);
}
