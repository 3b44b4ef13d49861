/* A directory gets its new owner after its contents, so that user cannot change it meanwhile. */
#include "common/owner.h"

#include <errno.h>
#include <fts.h>
#include <sys/stat.h>
#include <unistd.h>

int
owner_copy_to_tree(const char *model, char *tree)
{
	char *const roots[] = {tree, NULL};
	struct stat st;
	FTSENT     *e;
	FTS        *walk;
	int         r = 0;

	if (geteuid() != 0)
		return 0;
	if (stat(model, &st) != 0)
		return -errno;
	if (st.st_uid == 0)
		return 0;
	walk = fts_open(roots, FTS_PHYSICAL, NULL);
	if (walk == NULL)
		return -errno;
	while (r == 0 && (e = fts_read(walk)) != NULL)
		if (e->fts_info != FTS_D && lchown(e->fts_accpath, st.st_uid, st.st_gid) != 0)
			r = -errno;
	(void)fts_close(walk); /* opened for reading */
	return r;
}
