/*
 * Pure: when the server asks upstream's engine for a list of drives by itself. The engine leaks memory
 * with each list, and reports a drive that fails, vanishes or appears in an event.
 * See DEFECT_DRIVE_LIST_LEAK.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Times of the loop. 0: never. */
struct srv_list_age {
	uint64_t listed_ms;
	uint64_t changed_ms; /* by an event or a command */
	uint64_t failed_ms;  /* an event has reported a drive as faulty or gone */
};

bool srv_list_is_due(const struct srv_list_age *age, uint64_t now_ms, bool is_routine);
