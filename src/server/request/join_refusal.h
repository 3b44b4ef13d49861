/* Text that the leader adds to a refused join, and that the joining server acts on. */
#pragma once

/* The requested rank is another host's. The joining server then reports no failure under that rank. */
#define SRV_TEXT_FOREIGN_RANK "belongs to another host"
/* The host belongs to another system. It reports no failure under its rank either. */
#define SRV_TEXT_OTHER_SYSTEM "system identity mismatch"
