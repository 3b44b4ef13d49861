/* Predicts whether a directory can be used, without creating it. Blocking. */
#pragma once

/*
 * The longest part of path that exists, in fresh memory. -ENOTDIR if that part is no directory. A
 * dangling link exists too: mkdir() fails on it.
 */
int srv_dir_find_existing(const char *path, char **ret);
/* Returns 0 if the calling user can list and write the directory, or create it with its parents. */
int srv_dir_check_writable(const char *path);
