/* Checks, without writing anything, that periodic backups can be saved. */
#include <string.h>

#include "common/fs.h"
#include "server/host/directory.h"
#include "server/host/preflight.h"

int
srv_check_backup_dir(const struct cfg_server *cfg, struct fault *f)
{
	const char *dir = cfg->ms_backup_dir;
	int         r;

	if (str_empty(dir) || dir[0] != '/') /* validation reports a relative path */
		return 0;
	r = srv_dir_check_writable(dir);
	if (r == 0)
		return 0;
	(void)fault_plain(f, r, "ms_backup_dir %s cannot be %s on this host: %s", dir,
			  fs_is_dir(dir) ? "written" : "created", strerror(-r));
	fault_resolve(f, "make it a directory that the user of daos_server can write");
	return r;
}
