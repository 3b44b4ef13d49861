/* The faults of upstream's engine that can cost data, and the versions that have them. */
#pragma once

#include <stdint.h>

/* A set of faults is a mask of these bits. The values are sent between servers. */
enum engine_fault {
	ENGINE_FAULT_STALE_READS     = 1 << 0, /* a restart hides writes that await their commit */
	ENGINE_FAULT_WRONG_PARITY    = 1 << 1, /* a restart skips erasure-code aggregation */
	ENGINE_FAULT_WRONG_BLOCKS    = 1 << 2, /* a rebuild gives extents a wrong epoch */
	ENGINE_FAULT_SKIPPED_OBJECTS = 1 << 3, /* the reintegration of a pool's leader omits some */
	ENGINE_FAULT_FAULTY_TARGETS  = 1 << 4, /* it reintegrates a target whose drive is faulty */
	ENGINE_FAULT_MOVED_SHARDS    = 1 << 5, /* reads miss values during a second rebuild */
};

#define ENGINE_FAULTS_ALL       ((uint32_t)((ENGINE_FAULT_MOVED_SHARDS << 1) - 1))
#define ENGINE_VERSION_EMBEDDED "embedded"

struct engine_release {
	const char *version;     /* "2.8.0" or ENGINE_VERSION_EMBEDDED; "" for an unknown one */
	uint32_t    faults;      /* without corrections */
	uint32_t    correctable; /* those for which src/corrections knows its functions */
};

/* Never NULL: an unknown version has all faults, and no corrections. */
const struct engine_release *engine_release_find(const char *version);
/* The name in the manual, such as "wrong parity". */
const char *engine_fault_name(enum engine_fault fault);
