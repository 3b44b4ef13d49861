/*
 * SPDK is a module of the helper, loaded for the first drive that only SPDK reaches: its libraries take
 * longer to load than most requests take to do.
 *
 * The helper is root's whoever starts it, so what it loads must be root's, too.
 */
#include "module.h"

#include <dlfcn.h>
#include <limits.h>
#include <pthread.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "common/str.h"

bool
dev_only_root_changes(const char *path)
{
	char        real[PATH_MAX];
	struct stat st;

	if (realpath(path, real) == NULL)
		return false;
	for (char *end = real + strlen(real); end != NULL; end = strrchr(real, '/')) {
		*end = '\0';
		if (stat(end == real ? "/" : real, &st) != 0 || st.st_uid != 0 ||
		    (st.st_mode & (S_IWGRP | S_IWOTH)) != 0)
			return false;
	}
	return true;
}

/*
 * A program with more rights than its caller loads nothing but what was installed: the caller may have chosen
 * where it stands. Others look beside themselves first, which is where a build has the module.
 */
static char *
find_module(void)
{
	char *beside = getauxval(AT_SECURE) ? NULL : fs_beside_us(DEV_MODULE_FILE);

	if (beside != NULL && fs_exists(beside))
		return beside;
	free(beside);
	return fs_exists(DEV_MODULE_INSTALLED) ? strdup(DEV_MODULE_INSTALLED) : NULL;
}

bool
dev_module_exists(void)
{
	_cleanup_(freep) char *path = find_module();

	return path != NULL;
}

int
dev_module_open(const char *path, const struct dev_user_ops **ret, struct fault *f)
{
	void *handle = dlopen(path, RTLD_NOW | RTLD_LOCAL);
	void *ops    = handle ? dlsym(handle, DEV_MODULE_SYMBOL) : NULL;
	int   r;

	if (ops != NULL) {
		*ret = ops;
		return 0;
	}
	r = fault_plain(f, -ELIBACC, "the helper's module does not fit the installed SPDK: %s",
			dlerror());
	fault_resolve(f,
		      "rebuild the module (%s) for the installed SPDK, whose libraries ldconfig must "
		      "know; or remove daos-control-plane-spdk to use upstream's helper",
		      path);
	return r;
}

static int
load(const struct dev_user_ops **ret, struct fault *f)
{
	_cleanup_(freep) char *path = find_module();
	int                    r;

	if (path == NULL)
		return fault_plain(
		    f, -ENOENT, "the module for SPDK (" DEV_MODULE_INSTALLED ") is not installed");
	if (str_eq(path, DEV_MODULE_INSTALLED) && !dev_only_root_changes(path)) {
		r = fault_plain(f, -EPERM, "others than root can change %s", path);
		fault_resolve(
		    f, "make it and every directory above it root's, and writable for root only");
		return r;
	}
	return dev_module_open(path, ret, f);
}

int
dev_module_load(const struct dev_user_ops **ret, struct fault *f)
{
	static pthread_mutex_t            lock = PTHREAD_MUTEX_INITIALIZER;
	static const struct dev_user_ops *loaded;
	int                               r = 0;

	(void)pthread_mutex_lock(&lock);
	if (loaded == NULL)
		r = load(&loaded, f);
	if (r == 0)
		*ret = loaded;
	(void)pthread_mutex_unlock(&lock);
	return r;
}

int
dev_module_check(const struct dev_env *env, struct fault *f)
{
	const struct dev_user_ops *ops;

	return env == NULL && dev_module_exists() ? dev_module_load(&ops, f) : 0;
}
