/*
 * The one way from daos_server to a privileged helper.
 */
#pragma once

#include "pbin/pbin.h"

/* The address of the host bridge. An empty allow list would mean all drives. */
#define STOR_NO_DRIVE "0000:00:00.0"

/*
 * BLOCKING. pbin_call(), but a helper that is not ours gets no device that is in use. Such drives
 * are taken out of a prepare or reset and listed in the answer; any other request fails. A drive that
 * such a helper has not bound is reported likewise. PBIN_IN_USE runs the check alone.
 */
int stor_checked_call(const struct pbin_opts *o, const char *method,
		      const struct pbin_message *req_type, const void *req,
		      const struct pbin_message *resp_type, void *resp, struct fault *f);
