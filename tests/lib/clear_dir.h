/* Empties a directory, as the unmount of a mocked file system does. */
#pragma once

#include <dirent.h>
#include <stdlib.h>

#include "common/fs.h"
#include "common/str.h"

/* Keeps the entry `except`, which may be NULL. */
static inline int
clear_dir(const char *path, const char *except)
{
	struct dirent **entries = NULL;
	int             n       = scandir(path, &entries, NULL, NULL);
	int             r       = n < 0 ? -errno : 0;

	for (int i = 0; i < n; i++) {
		const char            *name = entries[i]->d_name;
		_cleanup_(freep) char *full = str_format("%s/%s", path, name);

		if (r == 0 && !str_eq(name, ".") && !str_eq(name, "..") && !str_eq(name, except))
			r = full != NULL ? fs_remove_tree(full) : -ENOMEM;
		free(entries[i]);
	}
	free((void *)entries);
	return r;
}
