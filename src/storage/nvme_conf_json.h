/* What the writer, the reader and the editor of daos_nvme.conf share. */
#pragma once

#include <jansson.h>

#include "storage_private.h"

#define STOR_METHOD_RANGE   "hotplug_busid_range"
#define STOR_METHOD_HOTPLUG "bdev_nvme_set_hotplug"

/* Appends the entry of a range to those of daos_data, unless the range is empty. 0 or -ENOMEM. */
int stor_nvme_conf_add_range(json_t *entries, const struct stor_range *range);
/* The parameters of STOR_METHOD_HOTPLUG; NULL on no memory. */
json_t *stor_nvme_conf_switch(bool is_on);
/* The text of a file in upstream's layout, in fresh memory. 0 or -ENOMEM. */
int stor_nvme_conf_dump(const json_t *root, char **ret);
/* Replaces the engine's file. */
int stor_nvme_conf_save(const struct stor_host *h, const struct stor_engine *e, const char *text,
			struct fault *f);
