/*
 * Says what this server does that upstream's does not, for one configuration. It asks the same
 * functions as a start, so the preview and the server agree. docs/migration.md has the reasons.
 */
#include "takeover_changes.h"

#include <inttypes.h>

#include "common/engine_defects.h"
#include "common/engine_program.h"
#include "common/fs_memory.h"
#include "common/state_dir.h"
#include "config/defaults.h"
#include "harness/commits.h"
#include "harness/corrections.h"
#include "harness/forecast.h"
#include "harness/launch.h"

struct preview {
	const struct cfg_server *cfg;
	struct strbuf           *out;
	struct strbuf            settings;   /* the lines about those that the site should add */
	bool                     has_faults; /* an engine is, or may be, upstream's */
};

static void
add_library(const struct preview *p, const struct engine_program *program,
	    const struct har_forecast *forecast)
{
	_cleanup_(freep) char *library = NULL;
	struct fault           f       = FAULT_INIT;

	if (engine_release_find(program->version)->faults == 0)
		strbuf_add(p->out,
			   "gets no library, because it is the embedded engine, which cannot "
			   "read the pools of upstream's engine.\n");
	else if (p->cfg->disable_engine_corrections)
		strbuf_add(p->out, "gets no corrections, because disable_engine_corrections is "
				   "set. It keeps all its faults (docs/engine-faults.md).\n");
	else if (forecast->has_result && engine_faults_are_uncorrected(forecast->left))
		strbuf_add(p->out, "counts as uncorrected, because daos_qualify found no fault "
				   "corrected (docs/engine-faults.md).\n");
	else if (!program->is_script && engine_faults_are_uncorrected(forecast->left))
		strbuf_add(p->out, "gets no corrections, because there are none for its version. "
				   "It keeps all its faults (docs/engine-faults.md).\n"
				   "      To get corrections, test it with daos_qualify "
				   "(docs/qualification.md).\n");
	else if (har_corrections_find_library(&library, &f) < 0)
		strbuf_addf(p->out, "gets no corrections, because %s.\n", f.description);
	else
		strbuf_addf(
		    p->out,
		    "gets the library %s through LD_PRELOAD.\n      %s faults that return "
		    "wrong data (docs/engine-faults.md). The engine's files and data format "
		    "stay the same.\n      To run without it, set "
		    "disable_engine_corrections: true.\n",
		    library,
		    program->is_script ? "If this script passes it on to an engine of a known "
					 "version, it corrects"
				       : "It corrects");
	if (forecast->has_result)
		strbuf_addf(p->out, "      The result in %s selects the corrections.\n",
			    p->cfg->engine_qualification);
	else if (!str_empty(forecast->ignored))
		strbuf_addf(p->out, "      %s.\n", forecast->ignored);
}

static void
add_engine(struct preview *p, size_t index, const char *self)
{
	const struct cfg_engine *engine   = &p->cfg->engines[index];
	_cleanup_(freep) char   *path     = NULL;
	struct engine_program    program  = {0};
	struct har_forecast      forecast = {.left = ENGINE_FAULTS_ALL};

	if (har_launch_find_binary(p->cfg, engine, self, getenv("PATH"), &path, NULL) < 0) {
		strbuf_addf(p->out,
			    "    Engine %zu was not checked, because its program is missing.\n",
			    index);
	} else {
		program  = engine_program_read(path);
		forecast = har_forecast(p->cfg, index, path, &program, NULL);
		strbuf_addf(p->out, "    Engine %zu (%s%s%s) ", index, path,
			    str_empty(program.version) ? "" : ", ", program.version);
		add_library(p, &program, &forecast);
	}
	p->has_faults |= forecast.left != 0;
	if ((forecast.left & ENGINE_FAULT_STALE_READS) != 0 && !har_commits_are_configured(engine))
		strbuf_addf(&p->settings,
			    "    " ENGINE_SYNC_COMMITS " in env_vars of engine %zu: without it, a "
			    "restart can lose updates, and health warns.\n      It costs "
			    "" ENGINE_SYNC_COMMITS_COST ".\n",
			    index);
}

static void
add_pools(const struct preview *p)
{
	strbuf_addf(
	    p->out,
	    "  Pools:\n"
	    "    A pool with rd_fac 1 or more waits for dead hosts if their exclusion would "
	    "exceed its rd_fac.\n"
	    "      Its clients then wait too, also in containers with a higher rd_fac, "
	    "which upstream's server goes on serving.\n"
	    "    After a stop of all ranks or a power failure, no pool excludes a late "
	    "host for %" PRId64 " s (power_on_wait).\n",
	    p->cfg->power_on_wait > 0 ? p->cfg->power_on_wait : CFG_POWER_ON_WAIT_S);
}

static void
add_backups(struct preview *p)
{
	const struct cfg_server *cfg        = p->cfg;
	bool                     is_default = str_empty(cfg->ms_backup_dir);
	_cleanup_(freep) char   *state      = state_dir_dup(SERVICE_STATE_DIR);
	_cleanup_(freep) char   *usual = state != NULL ? str_format("%s/backups", state) : NULL;
	const char              *dir   = is_default ? usual : cfg->ms_backup_dir;

	strbuf_add(p->out, "  Backups:\n");
	if (cfg->disable_ms_backup) {
		strbuf_add(p->out,
			   "    This replica saves none, because disable_ms_backup is set.\n");
		return;
	}
	if (dir == NULL) {
		p->out->error = -ENOMEM;
		return;
	}
	strbuf_addf(p->out,
		    "    This replica saves the system database in %s every %" PRId64
		    " s, and keeps %" PRId64 " files.\n",
		    dir,
		    cfg->ms_backup_interval > 0 ? cfg->ms_backup_interval : CFG_BACKUP_INTERVAL_S,
		    cfg->ms_backup_keep > 0 ? cfg->ms_backup_keep : CFG_BACKUP_KEEP);
	if (fs_backing_of(dir) == FS_BACKING_UNKNOWN)
		strbuf_addf(&p->settings,
			    "    ms_backup_dir on a disk: %s is " FS_BACKING_UNKNOWN_TEXT ".\n",
			    dir);
	else if (fs_backing_of(dir) == FS_BACKING_MEMORY)
		strbuf_addf(&p->settings,
			    "    ms_backup_dir on a disk: %s is in memory, so a reboot erases the "
			    "backups.\n",
			    dir);
	else if (is_default && str_empty(getenv("STATE_DIRECTORY")))
		strbuf_add(
		    &p->settings,
		    "    ms_backup_dir, unless this project's systemd unit starts the server: "
		    "otherwise it saves no backups, and health warns.\n");
}

void
ds_add_takeover_changes(const struct cfg_server *cfg, struct strbuf *out)
{
	_cleanup_(freep) char *self = realpath("/proc/self/exe", NULL);
	struct preview         p    = {.cfg = cfg, .out = out, .settings = STRBUF_INIT};

	strbuf_add(out, "What will change:\n  Engines:\n");
	for (size_t i = 0; i < cfg->n_engines; i++)
		add_engine(&p, i, self);
	add_pools(&p);
	add_backups(&p);
	strbuf_addf(out, "  Settings to add:%s\n%s", p.settings.len > 0 ? "" : " none",
		    strbuf_str(&p.settings));
	if (p.has_faults)
		strbuf_add(out, "  Containers:\n"
				"    The takeover repairs no earlier damage. Check each container "
				"afterwards, before any rank is excluded or drained:\n"
				"      see \"Check the containers\" in docs/migration.md.\n");
	out->error = out->error ?: p.settings.error;
	strbuf_fini(&p.settings);
}
