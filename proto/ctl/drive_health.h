/*
 * A drive's health inside this project. The public struct is frozen and lacks newer fields, so text,
 * JSON and the comparison of hosts read the message.
 */
#pragma once

#include <daos_control/storage.h>

#include "ctl/smd.pb-c.h"

/* Every `health` of a struct daosctl_nvme_device must point to the `exported` of one of these. */
struct drive_health {
	struct daosctl_nvme_health exported; /* only for callers of the C API */
	const Ctl__BioHealthResp  *message;
};

/* NULL if the health is not known. */
static inline const Ctl__BioHealthResp *
drive_health_message(const struct daosctl_nvme_health *health)
{
	return health != NULL ? ((const struct drive_health *)health)->message : NULL;
}
