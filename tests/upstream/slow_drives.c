/*
 * Preloaded into upstream's engine. While the file that SLOW_DRIVES names exists, each request to a drive
 * of class kdev or file is late.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>

#define DELAY_US 50000

/* From libaio, whose header an installation may lack. */
int io_submit(void *context, long count, void *requests);

int
io_submit(void *context, long count, void *requests)
{
	static _Thread_local int (*next)(void *, long, void *);
	const char *flag = getenv("SLOW_DRIVES");

	if (next == NULL)
		*(void **)&next = dlsym(RTLD_NEXT, "io_submit");
	if (flag != NULL && access(flag, F_OK) == 0)
		usleep(DELAY_US);
	return next(context, count, requests);
}
