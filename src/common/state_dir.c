#include "common/state_dir.h"

#include <stdlib.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"

char *
state_dir_dup(const char *fallback)
{
	const char *dir = getenv("STATE_DIRECTORY");

	if (str_empty(dir))
		return strdup(fallback);
	/* systemd separates several directories by colons. */
	return strndup(dir, fs_is_dir(dir) ? strlen(dir) : strcspn(dir, ":"));
}
