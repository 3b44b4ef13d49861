/* Replaces the hosts' lists of drives, which would fill most of an answer, with the shared drives. */
#pragma once

#include "health/facts.pb-c.h"

/* What the changed facts point to. */
struct srv_drive_facts {
	Health__HostFacts *hosts;
	Health__Drive    **shared;
};

/* Changes *facts and its rows of hosts, but not the HostFacts that those pointed to. 0 or -ENOMEM. */
int  srv_drive_facts_condense(struct srv_drive_facts *memory, Health__SystemFacts *facts);
void srv_drive_facts_fini(struct srv_drive_facts *memory);
