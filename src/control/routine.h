/* For monitors that repeat their requests by themselves. */
#pragma once

struct daosctl;

/* Servers may answer this context's later requests from a recent list of drives (rpc/routine.h). */
void ctl_set_routine(struct daosctl *c);
