/* The faults of an engine follow from its program. */
#include "harness/faults.h"

#include "common/engine_faults.h"
#include "harness/harness_private.h"
#include "harness/launch.h"

const struct har_faults *
har_instance_faults(const struct har_instance *i)
{
	static const struct har_faults none, all = {.left = ENGINE_FAULTS_ALL};

	return i->binary != NULL && !har_launch_uses_spdk(i->binary) ? &none : &all;
}
