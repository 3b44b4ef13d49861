/* The parts of the correction of wrong blocks. */
#pragma once

#include "corrections/correction_private.h"

/* hole_epochs.c */
extern struct import compare_import;

/* extent_epochs.c */
extern struct import merge_import;
const char          *merge_check(void);

/* small_extents.c */
extern struct import size_import;

/* stripes.c */
extern struct import iterate_import, remove_import;
