/*
 * Opening paths that another user may have tampered with. A path is resolved one component at a
 * time, so a symbolic link cannot be swapped in between the check and the use.
 */
#pragma once

#include <sys/types.h>

#include "common/util.h"

enum path_links {
	PATH_NO_LINKS,  /* every symbolic link is refused */
	PATH_OWN_LINKS, /* links owned by root or by the effective user are followed */
};

/* An O_PATH descriptor of the file, or a negative errno. -ELOOP for a refused link. */
int path_resolve(const char *path, enum path_links links);
/* The same for the parent directory. *ret_name points to the last component within `path`. */
int path_resolve_parent(const char *path, enum path_links links, const char **ret_name);
/* Opens a regular file for reading. Anything else gives -EINVAL and is never opened. */
int path_open_regular(const char *path, enum path_links links);
/* strerror() with the meanings that -ELOOP and -EINVAL have here. */
const char *path_strerror(int err);

#define PATH_OF_FD_MAX 32
/* A path by which this process reaches an open file, for interfaces that take no descriptor. */
char *path_of_fd(int fd, char buf[PATH_OF_FD_MAX]);

/* Whether `path` is `dir` or lies below it, by whole components. Both must be normalized. */
bool path_is_within(const char *path, const char *dir);
