/*
 * Preloaded into upstream's engine. While the directory that LONG_REBUILD names has a file
 * `hold-RANK`, that rank reports to each rebuild that it has more to copy. Once the rebuild is past
 * its scan, the rank also creates the file `held`.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

struct progress { /* struct ds_migrate_status */
	uint64_t records, objects, bytes;
	int      status;
	uint32_t is_copying : 1;
};

int ds_migrate_query_status(void *pool, uint32_t version, unsigned generation, int operation,
			    bool is_scanned, struct progress *progress);

int
ds_migrate_query_status(void *pool, uint32_t version, unsigned generation, int operation,
			bool is_scanned, struct progress *progress)
{
	int (*next)(void *, uint32_t, unsigned, int, bool, struct progress *);
	uint32_t (*own_rank)(void);
	const char *path = getenv("LONG_REBUILD");
	char        hold[32];

	*(void **)&next     = dlsym(RTLD_NEXT, "ds_migrate_query_status");
	*(void **)&own_rank = dlsym(RTLD_DEFAULT, "dss_self_rank");
	(void)snprintf(hold, sizeof(hold), "hold-%u", own_rank());

	int rc        = next(pool, version, generation, operation, is_scanned, progress);
	int directory = path != NULL ? open(path, O_DIRECTORY | O_CLOEXEC) : -1;

	if (directory < 0)
		return rc;
	if (progress != NULL && faccessat(directory, hold, F_OK, 0) == 0) {
		progress->is_copying = 1;
		if (is_scanned)
			(void)mknodat(directory, "held", S_IFREG | 0600, 0); /* it may exist */
	}
	close(directory);
	return rc;
}
