/* Recognizes a zombie by its status file. */
#include "common/zombie.h"

#include <string.h>

#include "common/fs.h"
#include "common/str.h"

bool
process_is_zombie(const char *proc_dir)
{
	_cleanup_(freep) char *path   = str_format("%s/status", proc_dir);
	_cleanup_(freep) char *status = NULL;

	if (path == NULL || fs_read_file(path, MIB, &status, NULL) < 0)
		return false;
	/* The state is that of the main thread, which can end before the others. */
	return strstr(status, "\nState:\tZ") != NULL && strstr(status, "\nThreads:\t1\n") != NULL;
}
