/*
 * Preloaded into upstream's server, it reports the adapters of the reference host in place of CaRT.
 * They are those of tests/lib/reference_host/hwprobe. Mercury reverses the order of libfabric.
 */
#include <stddef.h>

struct protocol {
	const struct protocol *next;
	const char            *class_name, *name, *device;
};

int  crt_protocol_info_get(const char *wanted, const struct protocol **ret);
void crt_protocol_info_free(const struct protocol *list);

static const struct protocol protocols[] = {
    {&protocols[1], "ofi", "tcp", "lo"},
    {&protocols[2], "ofi", "tcp", "ib1"},
    {&protocols[3], "ofi", "tcp", "ib0"},
    {&protocols[4], "ofi", "tcp;ofi_rxm", "lo"},
    {&protocols[5], "ofi", "tcp;ofi_rxm", "ib1"},
    {&protocols[6], "ofi", "tcp;ofi_rxm", "ib0"},
    {&protocols[7], "ofi", "verbs;ofi_rxm", "mlx5_1"},
    {NULL, "ofi", "verbs;ofi_rxm", "mlx5_0"},
};

int
crt_protocol_info_get(const char *wanted, const struct protocol **ret)
{
	*ret = protocols;
	return 0;
}

void
crt_protocol_info_free(const struct protocol *list)
{
}
