/*
 * What the helper can do, as a table for pbin_serve().
 */
#pragma once

#include "pbin/pbin.h"

extern const struct pbin_method helper_methods[];
extern const size_t             helper_n_methods;
/* Served under the name daos_firmware_helper only. */
extern const struct pbin_method helper_firmware_methods[];
extern const size_t             helper_n_firmware_methods;
