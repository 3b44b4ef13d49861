/* Why a component failed, kept for HealthSvc. */
#pragma once

#include "common/fault.h"

/* The latest failure of one component; empty when there is none. */
struct srv_cause {
	char text[1600];
};

void srv_cause_set(struct srv_cause *cause, const char *text);
/* Records the description and the resolution. NULL clears the cause. */
void srv_cause_set_fault(struct srv_cause *cause, const struct fault *f);
