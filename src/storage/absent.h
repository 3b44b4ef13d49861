/* Lets a later format tell storage that is not mounted from blank storage. */
#pragma once

#include "storage/storage.h"

/*
 * Records where the file system of a formatted engine is mounted. It blocks. A failure is not reported:
 * it must not keep the engine from starting, and the next start tries again.
 */
void stor_record_mount_point(const struct stor_host *h, unsigned idx);
