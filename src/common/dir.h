/* Walks a directory where one that cannot be opened counts as empty. */
#pragma once

#include <dirent.h>

#include "common/util.h"

struct dir_walk {
	DIR        *dir;
	const char *name; /* of the entry; also "." and ".." */
};

/* `e` is a struct dir_walk that the loop declares. It may be left in any way. path may be NULL. */
#define dir_foreach(path, e)                                                                       \
	for (_cleanup_(dir_walk_end) struct dir_walk e = dir_walk_begin(path); dir_walk_next(&(e));)

static inline struct dir_walk
dir_walk_begin(const char *path)
{
	return (struct dir_walk){.dir = path != NULL ? opendir(path) : NULL};
}

static inline bool
dir_walk_next(struct dir_walk *w)
{
	const struct dirent *entry = w->dir != NULL ? readdir(w->dir) : NULL;

	if (entry != NULL)
		w->name = entry->d_name;
	return entry != NULL;
}

static inline void
dir_walk_end(struct dir_walk *w)
{
	if (w->dir != NULL)
		(void)closedir(w->dir); /* it was only read */
}
