/* Examines and resets one TCP connection of an engine, by a copy of its descriptor. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The time since the peer's last acknowledgement. Returns false unless the connection is established. */
bool srv_connection_silence(int fd, uint32_t *ret_ms);
/*
 * Whether data is being retransmitted to a peer that has sent no acknowledgement for limit_ms.
 * A peer that is only too busy to read still acknowledges.
 */
bool srv_connection_is_unanswered(int fd, uint32_t limit_ms);
/* The engine then gets an error and an end of file on its own descriptor. Returns 0 or a negative errno. */
int srv_connection_reset(int fd);
