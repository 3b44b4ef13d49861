/* The subjects that every command of dmg spells alike: --hosts and --ranks. */
#pragma once

#include "cli/cli.h"

extern const struct cli_subject dmg_subjects[];
