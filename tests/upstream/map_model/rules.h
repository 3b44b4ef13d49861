/* The corrections, apart from upstream's headers, whose names they share. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Installs the corrections of the pool's map, but for the defects that this text names. */
void install_corrections(const char *without);
/* Calls ds_pool_map_tgts_update() as libpool.so does. */
int change_targets(void *uuid, void *map, void *list, int operation, bool whole_rank,
		   uint32_t *ret_version);
/* Calls pool_buf_extract() as libpool.so does. */
int extract_map(void *map, void *ret);
/* Calls rebuild_iv_update() as an engine does that reports to the leader. */
int send_report(void *report);
