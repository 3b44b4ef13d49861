/* Whether this host is about to move from DAOS 2.6. */
#pragma once

#include "common/engine_program.h"
#include "config/config.h"

enum ds_engine_age {
	DS_ENGINE_CURRENT, /* or of an unknown version */
	DS_ENGINE_2_6,
	DS_ENGINE_BEFORE_2_6,
};

enum ds_engine_age ds_engine_age(const struct engine_program *program);
/* By the installed engine, and by the files that the last server has written. It blocks. */
bool ds_host_has_2_6(const struct cfg_server *cfg);
