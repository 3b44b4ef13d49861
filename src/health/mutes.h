/* Mutes: which findings one hides, and how a request changes the list. */
#pragma once

#include "health/health.h"

#define HEALTH_MUTE_MAX_DAYS   90
#define HEALTH_MUTE_REASON_MAX 200
#define HEALTH_MUTES_MAX_BYTES (96 * KIB) /* all mutes, packed */

/* Whether two mutes name the same problem, however bad it was at the time. */
bool health_mute_same(const Health__Mute *a, const Health__Mute *b);

/* -EINVAL with a fault for a request that must not be stored. */
int health_mutes_check(const Health__ChangeMutesReq *req, struct fault *f);

/*
 * The list after a checked request, without expired mutes. ret->mutes is one block for free(). Its
 * entries borrow from old and req. -E2BIG with a fault, or -ENOMEM.
 */
int health_mutes_change(const Health__MuteList *old, const Health__ChangeMutesReq *req,
			uint64_t now_ms, Health__MuteList *ret, struct fault *f);
