/*
 * Part of idle.so. A rank takes DELAY_MS to prepare a pool's next rebuild if it finds the file
 * slow-UUID-RANK beside its log. It removes that file when the delay begins.
 */
#include <dlfcn.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DELAY_MS 15000 /* less than the timeout of the leader's request */

int ds_pool_task_collective(const uint8_t *uuid, uint32_t states, void *function, void *arg,
			    uint32_t flags);

/* In a rebuild, the first call is the last step of the preparation. */
int
ds_pool_task_collective(const uint8_t *uuid, uint32_t states, void *function, void *arg,
			uint32_t flags)
{
	int (*next)(const uint8_t *, uint32_t, void *, void *, uint32_t);
	uint32_t (*own_rank)(void);
	int (*sleep_ms)(uint64_t);
	const char *log  = getenv("D_LOG_FILE");
	const char *name = log != NULL ? strrchr(log, '/') : NULL;
	char        path[NAME_MAX];
	Dl_info     caller;

	*(void **)&next     = dlsym(RTLD_NEXT, "ds_pool_task_collective");
	*(void **)&own_rank = dlsym(RTLD_DEFAULT, "dss_self_rank");
	*(void **)&sleep_ms = dlsym(RTLD_DEFAULT, "dss_sleep");
	if (name != NULL && dladdr(__builtin_return_address(0), &caller) != 0 &&
	    strstr(caller.dli_fname, "librebuild") != NULL) {
		(void)snprintf(path, sizeof(path), "%.*s/slow-%02x%02x%02x%02x-%u",
			       (int)(name - log), log, uuid[0], uuid[1], uuid[2], uuid[3],
			       own_rank());
		if (unlink(path) == 0)
			(void)sleep_ms(DELAY_MS);
	}
	return next(uuid, states, function, arg, flags);
}
