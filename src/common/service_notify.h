/* State notifications for the service manager, in the protocol of sd_notify(3). */
#pragma once

#include <stdint.h>

/*
 * Sends state, such as "READY=1", to the socket that NOTIFY_SOCKET names. Does nothing if the
 * variable is not set. A failure is logged: the service runs on without the notification.
 */
void service_notify(const char *state);
/* Sets the line that `systemctl status` shows: "what: why". Without a `what` it removes the line. */
void service_notify_status(const char *what, const char *why);
/* How often the manager wants "WATCHDOG=1" from this process, with time to spare; 0 for never. */
uint64_t service_watchdog_period_ms(void);
