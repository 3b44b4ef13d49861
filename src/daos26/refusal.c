/* Reads the refusals of servers with another version, and decides which calls 2.6 does not get. */
#include <stdio.h>
#include <string.h>

#include "common/foreign_phrases.h"
#include "common/str.h"
#include "common/version.h"
#include "daos26/daos26.h"
#include "daos26_private.h"

#define UNNUMBERED "2.0 or older"

bool
daos26_is_version_refusal(const struct rpc_status *s, char ret[DAOS26_VERSION_SIZE])
{
	static const struct {
		enum fault_code code;
		const char     *before; /* the server's version */
	} forms[] = {
	    {FAULT_SERVER_INCOMPATIBLE_COMPONENTS, FOREIGN_SERVER_COMPONENT},
	    {FAULT_SERVER_NO_COMPATIBILITY_INSECURE, FOREIGN_INSECURE_VERSIONS},
	};

	if (s->local || s->detail != RPC_DETAIL_FAULT)
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		const char *at = strstr(s->fault.description, forms[i].before);

		if (s->fault.code == forms[i].code && at != NULL)
			return sscanf(at + strlen(forms[i].before), "%15[0-9.]", ret) == 1;
	}
	/* Such a server takes our version for a part of the system's name. */
	(void)snprintf(ret, DAOS26_VERSION_SIZE, UNNUMBERED);
	return s->fault.code == FAULT_SERVER_WRONG_SYSTEM &&
	       strstr(s->fault.description, "-" DAOS_VERSION FOREIGN_NAMES_DIFFER) != NULL;
}

void
daos26_explain_version(struct rpc_status *s, const char *version)
{
	struct fault f = FAULT_INIT;

	if (strncmp(version, DAOS_VERSION, strlen("2.8.")) == 0)
		return;
	(void)fault_set(&f, FAULT_SERVER_INCOMPATIBLE_COMPONENTS,
			"the server runs DAOS %s, which is not compatible with this program",
			version);
	fault_resolve(&f, "use the dmg of that release; this one works with DAOS 2.8, and reads "
			  "DAOS 2.6");
	rpc_status_from_fault(s, &f);
}

/* For a read that asks for something which 2.6 does not have; otherwise NULL. */
static const char *
missing_feature(const ProtobufCMessage *req)
{
	if (req->descriptor == &ctl__storage_scan_req__descriptor) {
		const Ctl__ScanNvmeReq *nvme = ((const Ctl__StorageScanReq *)req)->nvme;

		if (nvme != NULL && nvme->memratio > 0 && nvme->memratio < 1)
			return "memory ratio";
	} else if (req->descriptor == &mgmt__system_get_prop_req__descriptor) {
		const Mgmt__SystemGetPropReq *m = (const Mgmt__SystemGetPropReq *)req;

		for (size_t i = 0; i < m->n_keys; i++)
			if (str_eq(m->keys[i], "self_heal"))
				return "system property self_heal";
	}
	return NULL;
}

bool
daos26_may_send(const struct rpc_step *call)
{
	/* Before adding one, compare its messages with those of each 2.6 (spec/daos-2.6.md). */
	static const char *const reads[] = {
	    "FirmwareQuery",    "GetAttachInfo",   "LeaderQuery",   "ListContainers",
	    "ListPools",        "NetworkScan",     "PoolGetACL",    "PoolGetProp",
	    "PoolQuery",        "PoolQueryTarget", "SmdQuery",      "StorageScan",
	    "SystemCheckQuery", "SystemGetAttr",   "SystemGetProp", "SystemCheckGetPolicy",
	    "SystemQuery",
	};

	if (call->req->descriptor == &ctl__smd_manage_req__descriptor) {
		const Ctl__SmdManageReq *m = (const Ctl__SmdManageReq *)call->req;

		return m->op_case == CTL__SMD_MANAGE_REQ__OP_LED &&
		       m->led->led_action == CTL__LED_ACTION__GET;
	}
	for (size_t i = 0; i < ARRAY_SIZE(reads); i++)
		if (str_eq(call->method->name, reads[i]))
			return missing_feature(call->req) == NULL;
	return false;
}

int
daos26_change_fault(struct fault *f, const char *version)
{
	/* Tables of hosts and ranks show no resolution, so the description has the way on too. */
	int r = fault_set(f, FAULT_SERVER_INCOMPATIBLE_COMPONENTS,
			  "nothing was changed: the server runs DAOS %s, which only the dmg of 2.6 "
			  "can change",
			  version);

	fault_resolve(f, "use the dmg of DAOS 2.6 (docs/trial.md), or move the servers "
			 "(docs/from-2.6.md)");
	return r;
}

void
daos26_refuse(struct rpc_status *s, const struct rpc_step *call, const char *version)
{
	const char  *feature = missing_feature(call->req);
	struct fault f       = FAULT_INIT;

	if (feature != NULL) {
		(void)fault_set(&f, FAULT_SERVER_INCOMPATIBLE_COMPONENTS,
				"the server runs DAOS %s, which has no %s", version, feature);
		fault_resolve(&f, "leave it out of the command");
	} else {
		(void)daos26_change_fault(&f, version);
	}
	rpc_status_from_fault(s, &f);
}
