/*
 * A module that calls one function of SPDK, or with AS_LIBRARY the SPDK that it was built with.
 * meson.build links them so that the call cannot be resolved at run time.
 */
#include "device/module.h"

void spdk_removed_function(void *ctrl);

#ifdef AS_LIBRARY
void
spdk_removed_function(void *ctrl)
{
}
#else
extern const struct dev_user_ops dev_spdk;
const struct dev_user_ops        dev_spdk = {.detach = spdk_removed_function};
#endif
