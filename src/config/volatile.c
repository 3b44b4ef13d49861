/* The advice is for a new system only, because a formatted engine cannot change its tiers. */
#include "config/volatile.h"

const char *
cfg_volatile_drives_notice(const struct cfg_server *cfg, cfg_is_embedded_fn is_embedded)
{
	for (size_t i = 0; i < cfg->n_engines; i++) {
		const struct cfg_engine *engine = &cfg->engines[i];
		const struct cfg_tier   *scm    = cfg_engine_scm(engine);

		if (scm == NULL || scm->class != CFG_CLASS_RAM || !cfg_engine_has_bdevs(engine))
			continue;
		if (is_embedded != NULL && is_embedded(cfg, engine))
			return CFG_VOLATILE_DRIVES ". The embedded engine has no MD-on-SSD; for a "
						   "new system, use class dir";
		if (!cfg_engine_md_on_ssd(engine))
			return CFG_VOLATILE_DRIVES
			    ". For a new system, use MD-on-SSD, as in " CFG_EXAMPLES_DIR
			    "/server-template-md-on-ssd.yml";
	}
	return NULL;
}
