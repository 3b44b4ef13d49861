/* An NVMe controller as SPDK's driver sees it: registers, doorbells and queues in memory. */
#pragma once

#define CONTROLLER_BAR_BYTES 0x4000

/* Powers up the drive of that address behind these zeroed registers, until the process ends. */
void controller_start(const char *address, void *registers);
