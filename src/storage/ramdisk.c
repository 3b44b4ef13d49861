/* Recognizes the embedded engine by its files beside daos_nvme.conf. */
#include "ramdisk.h"

#include <fcntl.h>

#include "common/engine_mark.h"
#include "common/fs.h"
#include "common/log.h"
#include "common/str.h"

bool
stor_ramdisk_is_only_copy(const struct stor_engine *e)
{
	_cleanup_(freep) char *db = NULL, *key = NULL;
	_cleanup_(closep) int  fd                                = -EBADF;
	char                   magic[sizeof(ENGINE_SYSDB_MAGIC)] = "";

	if (e->nvme_conf == NULL)
		return false;
	db  = fs_join(e->nvme_conf, "../daos_sys/sys_db");
	key = fs_join(e->nvme_conf, "../daos_sys/rank_key");
	/* The key decides when sys_db is damaged. Without memory, keeping the data is safer. */
	if (db == NULL || key == NULL || fs_exists(key))
		return true;
	fd = open(db, O_RDONLY | O_CLOEXEC);
	return fd >= 0 && read(fd, magic, sizeof(magic) - 1) > 0 &&
	       str_eq(magic, ENGINE_SYSDB_MAGIC);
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
