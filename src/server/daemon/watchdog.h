/* Turns a hung state loop into a crash, from which the server recovers. */
#pragma once

#include "common/fault.h"

#define SRV_WATCHDOG_BEAT_MS 1000

/* Watches the calling thread, which is the main one. Does nothing if it is watched already. */
int  srv_watchdog_start(struct fault *f);
void srv_watchdog_stop(void);
/* Call it every SRV_WATCHDOG_BEAT_MS. */
void srv_watchdog_beat(void);

/*
 * How much of a period without a beat counts as hung. state is the thread's letter in /proc, and
 * cpu_ms the processor time that it used in the period.
 */
uint64_t srv_watchdog_hung_ms(char state, uint64_t cpu_ms);
