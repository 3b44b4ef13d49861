/* Compares configured paths by the places that they lead to. The functions block. */
#pragma once

#include "common/util.h"

/* Whether path is dir or lies below it, as written or after following links. Neither has to exist. */
bool stor_path_is_within(const char *path, const char *dir);
/* Whether both name the same file or block device. */
bool stor_path_is_same(const char *a, const char *b);
