/* Decides by the version of an engine whether it may run. */
#include "harness/engine_version.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/engine_faults.h"
#include "common/engine_program.h"
#include "common/log.h"
#include "common/str.h"
#include "harness/harness_private.h"

#define SUPPORTED_SERIES "2.8"

static enum har_engine_version
too_old(const char *name, const char *version, struct fault *f)
{
	(void)fault_plain(f, -EPROTONOSUPPORT,
			  "engine program %s is DAOS %s, but this server needs " SUPPORTED_SERIES
			  ": it would misread the events of an older engine",
			  name, version);
	fault_resolve(f, "upgrade upstream's packages to " SUPPORTED_SERIES
			 " on all servers, or set engine_path to an engine of that version");
	return HAR_ENGINE_VERSION_REFUSED;
}

/* Its request for a reintegration has other fields, and it answers ours with DER_INVAL. */
static enum har_engine_version
too_new(const char *name, const char *version, struct fault *f)
{
	(void)fault_plain(f, -EPROTONOSUPPORT,
			  "engine program %s is DAOS %s, but this server needs " SUPPORTED_SERIES
			  ": it could reintegrate no rank with a later engine",
			  name, version);
	fault_resolve(f, "install upstream's packages of " SUPPORTED_SERIES
			 " on this host, or set engine_path to an engine of that version");
	return HAR_ENGINE_VERSION_REFUSED;
}

static enum har_engine_version
unknown(const char *name, struct fault *f)
{
	(void)fault_plain(f, -ENODATA,
			  "the DAOS version of engine program %s cannot be determined; " MARK_FIX
			  "make sure that the engine is " SUPPORTED_SERIES,
			  name);
	return HAR_ENGINE_VERSION_UNKNOWN;
}

static enum har_engine_version
judge_file(const char *path, const char *name, struct fault *f)
{
	struct engine_program program = engine_program_read(path);
	const char           *version = program.version;

	if (str_eq(version, ENGINE_VERSION_EMBEDDED))
		return HAR_ENGINE_VERSION_SUPPORTED;
	if (program.has_old_events)
		return too_old(name, "older than " SUPPORTED_SERIES, f);
	if (str_empty(version))
		return unknown(name, f);
	if (str_starts(version, SUPPORTED_SERIES "."))
		return HAR_ENGINE_VERSION_SUPPORTED;
	if (strverscmp(version, SUPPORTED_SERIES) < 0)
		return too_old(name, version, f);
	return too_new(name, version, f);
}

enum har_engine_version
har_engine_version_of_file(const char *program, struct fault *f)
{
	return judge_file(program, program, f);
}

int
har_engine_version_check(const char *program, struct fault *f)
{
	struct fault found = FAULT_INIT;

	if (judge_file(program, program, &found) != HAR_ENGINE_VERSION_REFUSED)
		return 0;
	*f = found;
	return -EPROTONOSUPPORT;
}

enum har_engine_version
har_engine_version_of_process(pid_t pid, const char *started, struct fault *f)
{
	char                    exe[32];
	char                    name[PATH_MAX] = "";
	enum har_engine_version verdict        = HAR_ENGINE_VERSION_UNKNOWN;

	(void)snprintf(exe, sizeof(exe), "/proc/%d/exe", (int)pid);
	if (readlink(exe, name, sizeof(name) - 1) > 0)
		verdict = judge_file(exe, name, f);
	return verdict != HAR_ENGINE_VERSION_UNKNOWN ? verdict : judge_file(started, started, f);
}

int
har_instance_check_version(struct har_instance *i, pid_t pid, struct fault *f)
{
	enum har_engine_version version;
	struct fault            found = FAULT_INIT;

	if (i->state != HAR_STATE_STARTING)
		return 0; /* har_instance_notify_ready() refuses the message */
	version = har_engine_version_of_process(pid, i->binary, &found);
	if (version == HAR_ENGINE_VERSION_SUPPORTED)
		return 0;
	fault_wrap(&found, "engine %u", i->idx);
	if (version != HAR_ENGINE_VERSION_REFUSED) {
		log_notice("%s", found.description);
		return 0;
	}
	har_instance_fail_start(i, &found);
	return fault_plain(f, -EPROTONOSUPPORT, "engine %u has an unsupported version", i->idx);
}
