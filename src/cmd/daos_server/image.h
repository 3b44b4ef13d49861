/* How this process was started, so that it can start itself again. */
#pragma once

#include "common/vec.h"

struct ds_image {
	char *executable; /* the running file, links resolved */
	char *program;    /* the path that was executed: absolute, links not resolved */
	VEC(char *) argv; /* ends with NULL */
	/* Without --auto-format, for the start after an erase beside hosts that wait for a format. */
	VEC(char *) argv_to_wait;
	char *cmdline; /* holds the strings of argv */
};

/* *image must be zeroed. Call ds_image_fini() also on failure. */
int  ds_image_init(struct ds_image *image);
void ds_image_fini(struct ds_image *image);
