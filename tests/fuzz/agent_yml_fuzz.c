/* daos_agent.yml: any text is refused with a problem, or gives a usable configuration. */
#include <assert.h>

#include "agent/daemon.h"
#include "agent/fabric_table_private.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_(cfg_problems_fini) struct cfg_problems             problems = CFG_PROBLEMS_INIT;
	_cleanup_(agent_fabric_table_fini) struct agent_fabric_table table    = {0};
	struct cfg_agent                                            *cfg      = NULL;
	int r = cfg_agent_load_text("fuzz", (const char *)data, size, &cfg, &problems);

	assert(r == 0 || r == -ENOMEM || problems.n_errors > 0);
	if (r == 0) {
		assert(cfg->hosts.n > 0);
		(void)agent_check_config(cfg, &problems);
		(void)agent_fabric_table_from_config(&table, cfg);
		(void)cfg_agent_mapped_user(cfg, 1000);
	}
	free(cfg_problems_print(&problems));
	(void)cfg_agent_free(cfg);
	return 0;
}
