/* The periods after which a list of drives is repeated. */
#include "server/engines/list_age.h"

/* In case that an event was lost. */
#define REPEAT_MS 300000
/* The engine reports a change before it has completed it. */
#define CHANGE_MS 60000
/* The engine switches the LED of a failed drive by itself, and a list at that moment can deadlock it. */
#define LED_MS 2000

static bool
is_within(uint64_t then_ms, uint64_t period_ms, uint64_t now_ms)
{
	return then_ms != 0 && now_ms < then_ms + period_ms;
}

bool
srv_list_is_due(const struct srv_list_age *age, uint64_t now_ms, bool is_routine)
{
	if (is_within(age->failed_ms, LED_MS, now_ms))
		return false;
	return !is_routine || is_within(age->changed_ms, CHANGE_MS, age->listed_ms) ||
	       !is_within(age->listed_ms, REPEAT_MS, now_ms);
}
