/* Reads the reservations among the facts. */
#pragma once

#include "admin/reservation.h"
#include "health/facts.pb-c.h"

/* The reservation of facts->hosts[index]; NULL: it has none. */
const Admin__Reservation *health_host_reservation(const Health__SystemFacts *facts, size_t index);
/* The same for all hosts at once. The caller frees the array. NULL: out of memory. */
const Admin__Reservation **health_reservations_by_host(const Health__SystemFacts *facts);

/* The options of dmg that continue a plan as it began, each after a space: " --drain". */
#define HEALTH_PLAN_OPTIONS_SIZE 40
void health_plan_options(const Admin__Reservation *plan, char out[HEALTH_PLAN_OPTIONS_SIZE]);
/* Why the drain or the reintegration of a reservation is stalled; NULL: it is not. */
const char *health_reservation_stall(const Admin__Reservation *r);
