/* The methods of the management service that are not idempotent changes. */
#include "control/method.h"

#include "common/str.h"

static const struct {
	const char          *method;
	enum ctl_method_kind kind;
} kinds[] = {
    {"GetAttachInfo", CTL_METHOD_READ},
    {"LeaderQuery", CTL_METHOD_READ},
    {"ListContainers", CTL_METHOD_READ},
    {"ListPools", CTL_METHOD_READ},
    {"PoolExtend", CTL_METHOD_CHANGE_ONCE},
    {"PoolGetACL", CTL_METHOD_READ},
    {"PoolGetProp", CTL_METHOD_READ},
    {"PoolQuery", CTL_METHOD_READ},
    {"PoolQueryTarget", CTL_METHOD_READ},
    {"PoolRebuildStart", CTL_METHOD_CHANGE_ONCE},
    {"PoolRebuildStop", CTL_METHOD_CHANGE_ONCE},
    {"PoolUpgrade", CTL_METHOD_CHANGE_ONCE},
    {"ReplicaStatus", CTL_METHOD_READ},
    {"SystemCheckRepair", CTL_METHOD_CHANGE_ONCE},
    {"SystemCheckStart", CTL_METHOD_CHANGE_ONCE},
    {"SystemErase", CTL_METHOD_CHANGE_ONCE},
    {"SystemGetAttr", CTL_METHOD_READ},
    {"SystemGetProp", CTL_METHOD_READ},
    {"SystemQuery", CTL_METHOD_READ},
    {"SystemRebuildManage", CTL_METHOD_CHANGE_ONCE},
};

enum ctl_method_kind
ctl_method_kind(const char *method)
{
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		if (str_eq(kinds[i].method, method))
			return kinds[i].kind;
	return CTL_METHOD_CHANGE;
}

bool
ctl_method_may_be_outdated(const char *method)
{
	return str_eq(method, "GetAttachInfo");
}

bool
ctl_method_is_scan(const char *method)
{
	return str_eq(method, "StorageScan") || str_eq(method, "NetworkScan") ||
	       str_eq(method, "SmdQuery") || str_eq(method, "FirmwareQuery");
}
