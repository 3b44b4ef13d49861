/*
 * Files of /sys and the like below the injectable root.
 */
#pragma once

#include "common/fault.h"
#include "device/device.h"

#define SYSFS_PATH_MAX 512

static inline const char *
dev_root(const struct dev_env *env)
{
	return env ? env->root : NULL;
}

/* printf of a path below the root; a path that is too long is cut, and then does not exist. */
char *dev_sysfs_path(const struct dev_env *env, char buf[SYSFS_PATH_MAX], const char *fmt, ...)
    _printf_(3, 4);
/* One line without blanks at its ends into buf; "" and a negative errno when it cannot be read. */
int dev_sysfs_read(const char *path, char *buf, size_t size);
/* A number; `missing` when there is none. */
int64_t dev_sysfs_read_i64(const char *path, int base, int64_t missing);
int     dev_sysfs_write(const char *path, const char *text);
/* Base name of what a link points to; "" when there is no link. */
void dev_sysfs_link(const char *path, char *buf, size_t size);
/* Waits until fn(arg) is true, at most `ms`. */
bool dev_sysfs_wait(bool (*fn)(void *arg), void *arg, unsigned ms);

/* Runs a program through the environment's function, or really. */
int dev_run(const struct dev_env *env, char *const *argv, char **ret_out);
