/* Drives whose pools a reboot erases. That is valid, so commands only give a notice. */
#pragma once

#include "config/config.h"

/* The start of each notice. */
#define CFG_VOLATILE_DRIVES                                                                        \
	"a reboot erases the host's pools, also the data on its drives: their metadata is only "   \
	"on a ramdisk"

/* Makes `config generate` use MD-on-SSD. The installation creates that directory. */
#define CFG_METADATA_OPTION "--control-metadata-path /var/lib/daos"

typedef bool (*cfg_is_embedded_fn)(const struct cfg_server *cfg, const struct cfg_engine *engine);

/*
 * Returns the notice, a constant, or NULL if no engine has such drives. is_embedded is NULL for the
 * configuration of another host, whose engine is then taken to be upstream's.
 */
const char *cfg_volatile_drives_notice(const struct cfg_server *cfg,
				       cfg_is_embedded_fn       is_embedded);
