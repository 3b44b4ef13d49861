/*
 * A release without the trait untimed-writes stores the time of a write in each tree, for good. One
 * with it trusts these times but does not renew them, so aggregation skips its writes and leaves
 * wrong parity. Only the correction of stored-times prevents that.
 */
#include "harness/write_times.h"

#include "common/engine_defects.h"
#include "config/config.h"
#include "harness/harness_private.h"

#define DISABLED "disable_engine_corrections is set"

static bool
is_upstream(const char *version)
{
	return !str_empty(version) && !str_eq(version, ENGINE_VERSION_EMBEDDED);
}

static const char *
first_release_with_times(void)
{
	for (size_t k = 0; k < ENGINE_RELEASE_COUNT; k++)
		if (!engine_release_has(engine_releases[k].version, DEFECT_UNTIMED_WRITES))
			return engine_releases[k].version;
	return "the later release";
}

static int
refuse(const char *version, const char *why, struct fault *f)
{
	return fault_plain(f, -EPERM,
			   "DAOS %s would write wrong parity into pools that %s or later has used, "
			   "because it lacks the correction of stored-times%s%.300s; " MARK_FIX
			   "let it have its corrections, or install the later release again, as "
			   "docs/upgrade.md describes",
			   version, first_release_with_times(), str_empty(why) ? "" : ": ", why);
}

int
har_write_times_admit(struct har_instance *i, struct fault *f)
{
	const char *version = i->faults.version.text;

	if (!is_upstream(version))
		return 0;
	if (!engine_release_has(version, DEFECT_UNTIMED_WRITES)) {
		i->sb.has_write_times = true;
		return 0;
	}
	if (!i->sb.has_write_times || (i->faults.defects & DEFECT_BIT(DEFECT_STORED_TIMES)) == 0)
		return 0;
	(void)refuse(version,
		     i->h->opts.cfg->disable_engine_corrections ? DISABLED : i->faults.failure, f);
	fault_wrap(f, "engine %u", i->idx);
	return -EPERM;
}

bool
har_instance_has_write_times(const struct har_instance *i)
{
	return i->sb.has_write_times;
}

int
har_write_times_predict(const struct cfg_server *cfg, const char *binary, struct fault *f)
{
	struct engine_program program;

	if (!cfg->disable_engine_corrections)
		return 0;
	program = engine_program_read(binary);
	if (!is_upstream(program.version) ||
	    !engine_release_has(program.version, DEFECT_UNTIMED_WRITES))
		return 0;
	return refuse(program.version, DISABLED, f);
}
