/* The ids in the event history, apart from those in the rows of the RPC policy table. */
#pragma once

#define EVENT_RAS_COUNT 31

/* Indexed by the number of the RAS event. */
extern const char *const event_ras_ids[EVENT_RAS_COUNT];
/* Ends with NULL. dmg warns about a filter for an id that is missing here. */
extern const char *const event_server_ids[];
