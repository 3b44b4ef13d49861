/* Words of a refused join that servers of releases up to 0.5 look for. They must not change. */
#pragma once

#include "common/foreign_phrases.h"

/* The requested rank is another host's. The joining server then reports no failure under that rank. */
#define SRV_TEXT_FOREIGN_RANK FOREIGN_RANK_TAKEN
/* The host belongs to another system. It reports no failure under its rank either. */
#define SRV_TEXT_OTHER_SYSTEM "system identity mismatch"
