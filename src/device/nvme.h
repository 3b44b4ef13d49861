/*
 * What the files about drives share.
 */
#pragma once

#include "batch.h"

/* Identity, link, namespaces, health of an open drive. Errors are in the job's fault. */
int dev_drive_describe(const struct dev_env *env, struct dev_job *j, struct pbin_nvme_ctrlr *ret);
/* Replaces a description that failed by the drive's address, state UNKNOWN and the error as info. */
int dev_drive_describe_failure(const struct dev_drive *d, const struct fault *why,
			       struct pbin_nvme_ctrlr *ret);
/* After a bind the kernel adds block devices in the background. Waits at most 10 s for them. */
void dev_drive_await_blocks(const struct dev_env *env, const struct dev_drive *d);
/* Fault 302 when a format would refuse the drive as in use. Changes nothing. */
int dev_drive_check_format(const struct dev_env *env, const struct dev_drive *d, struct fault *f);
/*
 * The drives at the addresses given, each once; without any, all that can be reached. Fault 303 for a text that is no address, 304
 * for a drive that is not there.
 */
int dev_drives_select(const struct dev_env *env, char *const *addrs, size_t n, dev_drives *ret,
		      struct fault *f);
