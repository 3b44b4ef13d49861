/* The scan from which a configuration is generated. */
#pragma once

#include <daos_control/storage.h>

#include "common/str.h"
#include "control/control_private.h"

/* Reads a host's answer to StorageScan; see storage.c. Returns false if it has recorded only an error. */
bool ctl_take_scan(struct ctl_fold *fold, const char *host, const struct rpc_status *status,
		   const ProtobufCMessage *message, struct daosctl_storage *ret);

/*
 * Groups the hosts as a basic scan does. With several hosts it also asks for the serial numbers, and adds
 * a line to `notes` for each drive that several of them see. Each line begins with "shared drive".
 */
int ctl_storage_inventory(struct daosctl *c, bool several_hosts, struct daosctl_storage_resp *ret,
			  struct strbuf *notes, struct daosctl_error *e);
