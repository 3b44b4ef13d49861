/* The checks of an engine's launch, also for a launch that is still to come. Blocking; any thread. */
#pragma once

#include <sys/types.h>

#include "common/fault.h"

struct cfg_server;
struct numa_layout;

/* Whether a program that was found may run on the engine's storage. */
int har_launch_check_program(unsigned idx, const char *binary, bool is_embedded_storage,
			     struct fault *f);

/* The engine as it is now. */
struct har_present_engine {
	unsigned idx;
	pid_t    pid; /* 0: it is not ready */
	bool     is_embedded_storage;
	bool     has_write_times; /* see write_times.h */
};

/*
 * Fails if the engine could not start with cfg, because of its program, its environment or its log
 * file. The fault quotes no variable's value.
 */
int har_launch_predict(const struct cfg_server *cfg, struct har_present_engine engine,
		       const char *server_path, struct fault *f);
/* Fails if upstream's engine would exit for lack of cores. cfg is completed as for a start. */
int har_launch_predict_cores(const struct cfg_server *cfg, unsigned idx, const char *server_path,
			     const struct numa_layout *layout, struct fault *f);
