/* Holds a start back until the server can use its interfaces. Blocking. */
#pragma once

#include "server/host/host.h"

/*
 * Reads host->ifs until the fabric interfaces are up and the control address exists, without a time limit.
 * After a minute it tells the service manager that the start is done, so that the boot can end.
 * It leaves other problems to srv_host_prepare(). -ECANCELED: a stop signal has ended the wait.
 */
int srv_network_wait(struct srv_host *host, struct fault *f);
