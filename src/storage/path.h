/* Compares configured paths by the places that they lead to. The functions block. */
#pragma once

#include <limits.h>

#include "common/util.h"

/*
 * The path as the mount table shows it: absolute, without links, dots or extra slashes. It need not
 * exist. A path that cannot be resolved is copied. Returns ret.
 */
char *stor_path_resolve(const char *path, char ret[PATH_MAX]);
/* The same, but a path with a link that a user other than root can replace is only copied. */
char *stor_path_resolve_trusted(const char *path, char ret[PATH_MAX]);
/* Whether path is dir or lies below it, as written or after following links. Neither has to exist. */
bool stor_path_is_within(const char *path, const char *dir);
/* Whether both name the same file or block device. */
bool stor_path_is_same(const char *a, const char *b);
