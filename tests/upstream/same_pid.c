/*
 * Preloaded into upstream's engine, so that libfabric sees the same pid in each run.
 * An engine in a container often gets its former pid after a reboot, and any other by chance.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FIXED_PID 42

pid_t
getpid(void)
{
	Dl_info caller;

	if (dladdr(__builtin_return_address(0), &caller) != 0 &&
	    strstr(caller.dli_fname, "libfabric") != NULL)
		return FIXED_PID;
	return (pid_t)syscall(SYS_getpid);
}
