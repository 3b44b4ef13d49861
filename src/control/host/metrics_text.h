/*
 * Metrics in Prometheus' text format, read into the structs of the installed API.
 */
#pragma once

#include <daos_control/telemetry.h>

#include "common/fault.h"
#include "transport/arena.h"

#define METRICS_TEXT_MAX (64U * 1024U * 1024U) /* bytes */
#define METRIC_SETS_MAX  16384

/*
 * Reads `text`, which is cut into pieces by it. *ret is sorted by name; its memory is the arena's. -EBADMSG with a plain
 * fault that names the line, -E2BIG, -ENOMEM.
 */
int metrics_read(struct ctl_arena *a, char *text, struct daosctl_metrics *ret, struct fault *f);
