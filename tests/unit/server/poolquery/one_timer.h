/* A mocked clock with one timer. Link with timer_wraps of meson.build. */
#pragma once

#include "loop/loop.h"

static struct mock_clock {
	uint64_t      now_ms, due_ms; /* UINT64_MAX: the timer is stopped */
	loop_timer_cb cb;
	void         *arg;
} mock_clock;

__typeof__(loop_now_ms)       __wrap_loop_now_ms;
__typeof__(loop_timer_new)    __wrap_loop_timer_new;
__typeof__(loop_timer_start)  __wrap_loop_timer_start;
__typeof__(loop_timer_active) __wrap_loop_timer_active;
__typeof__(loop_timer_free)   __wrap_loop_timer_free;

uint64_t
__wrap_loop_now_ms(const struct loop *l)
{
	return mock_clock.now_ms;
}

int
__wrap_loop_timer_new(struct loop *l, loop_timer_cb cb, void *arg, struct loop_timer **ret)
{
	mock_clock.due_ms = UINT64_MAX;
	mock_clock.cb     = cb;
	mock_clock.arg    = arg;
	*ret              = (struct loop_timer *)&mock_clock;
	return 0;
}

void
__wrap_loop_timer_start(struct loop_timer *t, uint64_t after_ms, uint64_t repeat_ms)
{
	mock_clock.due_ms = mock_clock.now_ms + after_ms;
}

bool
__wrap_loop_timer_active(const struct loop_timer *t)
{
	return mock_clock.due_ms != UINT64_MAX;
}

struct loop_timer *
__wrap_loop_timer_free(struct loop_timer *t)
{
	return NULL;
}

static inline void
advance(uint64_t ms)
{
	mock_clock.now_ms += ms;
	while (mock_clock.due_ms <= mock_clock.now_ms) {
		mock_clock.due_ms = UINT64_MAX;
		mock_clock.cb((struct loop_timer *)&mock_clock, mock_clock.arg);
	}
}
