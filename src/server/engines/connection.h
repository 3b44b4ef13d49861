/* Examines and resets one TCP connection of an engine, by a copy of its descriptor. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/*
 * Whether data is being retransmitted to a peer that has sent no acknowledgement for limit_ms.
 * A peer that is only too busy to read still acknowledges.
 */
bool srv_connection_is_unanswered(int fd, uint32_t limit_ms);
/* The engine then gets an error on its own descriptor. Returns 0 or a negative errno. */
int srv_connection_reset(int fd);
