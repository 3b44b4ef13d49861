/* The health that the privileged helper has read from a drive, as the message of an engine. */
#pragma once

#include "ctl/smd.pb-c.h"
#include "pbin/messages.h"

/* Sets the fields that a drive reports. Those that only an engine counts keep their values. */
void srv_put_helper_health(const struct pbin_nvme_health *from, Ctl__BioHealthResp *to);
