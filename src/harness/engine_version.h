/*
 * The DAOS version of an engine program. Upstream's engine has no option that prints it and does
 * not send it to the server, so it is read from the program's file. Nothing is executed.
 */
#pragma once

#include <sys/types.h>

#include "common/fault.h"

struct har_instance;

enum har_engine_version {
	HAR_ENGINE_VERSION_SUPPORTED, /* upstream's 2.8, or the embedded engine */
	HAR_ENGINE_VERSION_UNKNOWN,   /* accepted with a notice; a wrapper script, for example */
	HAR_ENGINE_VERSION_REFUSED,   /* older or newer than 2.8 */
};

/* Unless the engine is supported, f has the text of the notice or of the refusal. */
enum har_engine_version har_engine_version_of_file(const char *program, struct fault *f);
/* -EPROTONOSUPPORT when the program is refused. f is not touched otherwise. */
int har_engine_version_check(const char *program, struct fault *f);
/*
 * The verdict on a running engine, which may be another program than the one that was started.
 * If the process does not tell, the started program decides.
 */
enum har_engine_version har_engine_version_of_process(pid_t pid, const char *started,
						      struct fault *f);
/*
 * Called with the pid of the process that sent NotifyReady, before the message is passed on. Logs a
 * notice about an unknown version. An engine that is refused fails its start and is killed.
 */
int har_instance_check_version(struct har_instance *i, pid_t pid, struct fault *f);
